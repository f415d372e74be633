// What a transition of the layout has members say to each other, beside the scans (Rules, section 7, rules 3 and 5).

import CoteriePrimitives

/// "Your slot's content is durable here": a successor to the slot's owner, again and again until it has recorded it.
public struct HandoverDone: Hashable, Sendable {
    public var epoch: Epoch
    /// Of one partition one slot is under way.
    public var partition: PartitionIndex
    public var slot: Int
    /// `Scan.attempt`.
    public var attempt: UInt64

    public init(epoch: Epoch, partition: PartitionIndex, slot: Int, attempt: UInt64) {
        self.epoch = epoch
        self.partition = partition
        self.slot = slot
        self.attempt = attempt
    }
}

/// "I have learnt this version durably, and know this of its transition." Each statement is true for as long as the epoch
/// lasts, so it may be told on.
public struct TransitionReport: Hashable, Sendable {
    /// A move whose successor had everything, as its owner has recorded.
    public struct Completion: Hashable, Sendable {
        public var partition: PartitionIndex
        public var attempt: UInt64

        public init(_ partition: PartitionIndex, attempt: UInt64) {
            self.partition = partition
            self.attempt = attempt
        }
    }

    public var epoch: Epoch
    /// Ascending by partition.
    public var complete: [Completion]
    /// Members that have learnt this version durably: those for whom somebody may wait, and the receiver. Ascending.
    public var learnt: [MemberNumber]
    /// Attempts that were complete, and whose successor has lost its store since. Ascending.
    public var void: [UInt64]

    public init(epoch: Epoch, complete: [Completion], learnt: [MemberNumber], void: [UInt64] = []) {
        self.epoch = epoch
        self.complete = complete
        self.learnt = learnt
        self.void = void
    }
}
