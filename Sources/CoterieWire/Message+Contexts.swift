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
    /// Names a query without keys, whose reply only shows that all earlier writes of the other owner have arrived. Else 0.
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

    public var epoch: Epoch
    public var answers: [Answer]
    /// That of the query.
    public var exchange: UInt64

    public init(epoch: Epoch, answers: [Answer], exchange: UInt64 = 0) {
        self.exchange = exchange
        self.epoch = epoch
        self.answers = answers
    }
}
