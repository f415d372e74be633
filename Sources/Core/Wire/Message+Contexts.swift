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
        public var partition: PartitionIndex
        public var key: ObjectKey

        public init(request: UInt64, partition: PartitionIndex, key: ObjectKey) {
            self.request = request
            self.partition = partition
            self.key = key
        }
    }

    public var epoch: Epoch
    public var keys: [Key]
    /// Names a query without keys, the flush before a listing. Its reply arrives behind all earlier writes of the other owner. Else 0.
    public var exchange: UInt64

    public init(epoch: Epoch, keys: [Key], exchange: UInt64 = 0) {
        self.exchange = exchange
        self.epoch = epoch
        self.keys = keys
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
