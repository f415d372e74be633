// What one node knows of the transition of its layout, and what waits for it (design, section 7).
//
// Of each partition one move at most is under way, so that epoch and partition name it. What is known here is true for as
// long as the epoch lasts: that a move is complete, and that a member has learnt this version durably.

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import DequeModule

/// The transition as one member sees it.
struct Transition {
    /// Slots that this node takes over, by partition.
    var takeovers: [PartitionIndex: Takeover] = [:]
    /// Scans that were asked for, by exchange.
    var asked: [UInt64: AskedScan] = [:]
    /// Moves under way whose successor had everything, by partition: its owner has recorded it durably. With the attempt.
    private(set) var completions: [PartitionIndex: UInt64] = [:]
    /// Attempts whose successor has lost it since.
    private(set) var void: Set<UInt64> = []
    /// Members that have learnt this version durably, but for this one.
    private(set) var learnt: Set<MemberNumber> = []
    /// Members that are not known to act under this version now.
    private(set) var behind: Set<MemberNumber> = []
    /// Members that have spoken, since this node's start, under the version that it had then: they knew of no later one.
    var heard: Set<MemberNumber> = []
    /// Slots that this node got with this version, and whose former owner may not have learnt it yet.
    var fences: [PartitionIndex: DroppedSlot] = [:]
    /// Acknowledgements of such slots, behind their barriers.
    var held: [PartitionIndex: Deque<HeldAcknowledgement>] = [:]
    /// Partitions of which something is left here that is not this node's (any more).
    var leftovers: Set<PartitionIndex> = []
    /// Metadata that is yet to be written: before it is, nothing is taken over or removed.
    var changes: [MetadataChange] = []
    /// Ticks of anti-entropy since all were told.
    var ticks = 0
    /// This process has gone from the first layout to a later one in whose decision it had no part.
    var hasMissedFirstChange = false
    /// When the version was learnt; nil: before this life.
    var since: Instant?

    struct AskedScan {
        let partition: PartitionIndex
        let scan: Int
        let since: Instant
    }

    struct HeldAcknowledgement {
        let waiting: AwaitingBarrier
        let strength: BarrierStrength
        let since: Instant
    }

    /// So many ticks are waited for a report that may be lost, before all are told again.
    static let patience = 4

    init() {}

    /// A version has begun: everybody else is yet to be heard under it. So are the successors of moves that go on: one that has
    /// missed a version, or crashes now, throws away what it had.
    mutating func begin(with others: [MemberNumber]) {
        learnt = []
        behind = Set(others)
        completions = [:]
        asked = [:]
        ticks = 0
    }

    /// Whether the partition's move is complete: the successor has everything, and it is recorded.
    func isComplete(_ partition: PartitionIndex) -> Bool { completions[partition].map { !void.contains($0) } ?? false }

    /// The successor had everything in that attempt. Of two the one that is not void counts.
    mutating func complete(_ partition: PartitionIndex, attempt: UInt64) {
        if !isComplete(partition) { completions[partition] = attempt }
    }

    mutating func areVoid(_ attempts: some Sequence<UInt64>) { void.formUnion(attempts) }

    /// The member speaks under this version. Returns whether it was not known to.
    mutating func isHere(_ member: MemberNumber) -> Bool {
        learnt.insert(member)
        return behind.remove(member) != nil
    }

    /// Somebody else says so of them.
    mutating func haveLearnt(_ members: some Sequence<MemberNumber>) { learnt.formUnion(members) }

    /// The member speaks under an older version: it has lost its store, or has yet to learn this one.
    mutating func isBehind(_ member: MemberNumber) { behind.insert(member) }

    /// Who is gone from the layout is waited for no more.
    mutating func forget(_ member: MemberNumber) { behind.remove(member) }

    /// Rule 5: whether nobody can answer for the slot any more under a layout that has its former owner. One that is lost for
    /// good learns nothing: then all others must have.
    func stands(_ dropped: DroppedSlot, in layout: Layout, at me: MemberNumber) -> Bool {
        if let member = layout.member(dropped.member), member.standing != .lost {
            return member.number == me || learnt.contains(member.number)
        }
        return layout.members.allSatisfy {
            $0.number == me || $0.standing == .lost || learnt.contains($0.number)
        }
    }
}
