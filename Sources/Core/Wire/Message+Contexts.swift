// Before it mints an assignment, an owner asks the others which events of the key they have seen.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import NIOCore

/// Asks another owner for its causal context of each key.
public struct ContextQuery: Hashable, Sendable {
    public struct Key: Hashable, Sendable {
        /// The asker's number of the write; comes back in the reply.
        public var request: UInt64
        public var group: Group
        public var key: ObjectKey

        public init(request: UInt64, group: Group, key: ObjectKey) {
            self.request = request
            self.group = group
            self.key = key
        }
    }

    public var epoch: Epoch
    /// A row has nothing behind its key.
    package private(set) var rows: KeyRows
    /// Names a query without keys, the flush before a listing. Its reply arrives behind all earlier writes of the other owner. Else 0.
    public var exchange: UInt64

    public init(epoch: Epoch, keys: [Key], exchange: UInt64 = 0) {
        self.exchange = exchange
        self.epoch = epoch
        rows = KeyRows()
        for key in keys { append(key.key, in: key.group, for: key.request) }
    }

    package init(epoch: Epoch, rows: KeyRows, exchange: UInt64 = 0) {
        (self.epoch, self.rows, self.exchange) = (epoch, rows, exchange)
    }

    /// O(count).
    public var keys: [Key] { rows.map { Key(request: $0.exchange, group: $0.group, key: rows.key(of: $0)) } }

    package mutating func append(_ key: ObjectKey, in group: Group, for request: UInt64) {
        rows.append(atMost: KeyRow.headBytes + key.bytes.readableBytes) { $0.row(request, group, key) }
    }
}

/// The answer to a `ContextQuery`.
public struct ContextReply: Hashable, Sendable {
    public struct Answer: Hashable, Sendable {
        public var request: UInt64
        /// Empty where the owner has no object. Nil where it cannot tell at once, or refuses.
        public var context: VersionVector?

        public init(request: UInt64, context: VersionVector?) {
            self.request = request
            self.context = context
        }
    }

    /// What the sender has of one group, and the asker may lack.
    public struct Lead: Hashable, Sendable {
        public var group: Group
        /// Handled events that the asker has not advertised, and unapplied ordered writes. Nil if the sender may have forgotten some.
        public var events: PartitionClock?

        public init(group: Group, events: PartitionClock?) {
            self.group = group
            self.events = events
        }
    }

    public var epoch: Epoch
    public var answers: [Answer]
    /// The reply to a flush. Nil if the sender's replica is not to be read.
    public var leads: [Lead]?
    /// That of the query.
    public var exchange: UInt64

    public init(epoch: Epoch, answers: [Answer], exchange: UInt64 = 0) {
        self.exchange = exchange
        self.epoch = epoch
        self.answers = answers
    }
}
