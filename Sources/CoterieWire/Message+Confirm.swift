// What a coordinator asks about keys that it has itself: whether another owner has the same. One message asks it of many keys.

import CoteriePrimitives
import CoterieRing
import NIOCore

/// "I hold these: do you hold the same?"
public struct Confirm: Hashable, Sendable {
    public struct Key: Hashable, Sendable {
        public var partition: PartitionIndex
        public var key: ObjectKey
        /// The `CausalObject.digest` of what the asker holds.
        public var digest: UInt64
        /// Where a large object differs, only this is needed.
        public var abridgement: Abridgement?

        public init(partition: PartitionIndex, key: ObjectKey, digest: UInt64, abridgement: Abridgement? = nil) {
            self.partition = partition
            self.key = key
            self.digest = digest
            self.abridgement = abridgement
        }

        /// Of its key and its abridgement, at most.
        package var bytes: Int { key.bytes.readableBytes + (abridgement?.mostBytes ?? 0) }
    }
    public var exchange: UInt64
    public var epoch: Epoch
    public var keys: [Key]
    /// How much patience is left with the most patient of the requests that it is for.
    public var timeLeft: TimeSpan

    public init(exchange: UInt64, epoch: Epoch, keys: [Key], timeLeft: TimeSpan) {
        self.exchange = exchange
        self.epoch = epoch
        self.keys = keys
        self.timeLeft = timeLeft
    }
}

/// The answer to `Confirm`: the same of all keys but for these.
public struct Confirmed: Hashable, Sendable {
    public struct Exception: Hashable, Sendable {
        /// The key's place in the question.
        public var place: UInt32
        /// What is there instead; nil: it takes longer to tell, and is to be asked by itself.
        public var status: FetchReply.Status?

        public init(place: UInt32, status: FetchReply.Status?) {
            self.place = place
            self.status = status
        }
    }
    public var exchange: UInt64
    public var epoch: Epoch
    public var round: UInt64
    public var exceptions: [Exception]

    public init(exchange: UInt64, epoch: Epoch, round: UInt64, exceptions: [Exception] = []) {
        self.exchange = exchange
        self.epoch = epoch
        self.round = round
        self.exceptions = exceptions
    }
}
