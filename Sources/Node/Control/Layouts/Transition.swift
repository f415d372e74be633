// What one node knows of the transition to its layout (Rules, section 7).
//
// At most one move of each partition is under way, so epoch and partition name a move. What is known here stays true for as long as
// the epoch lasts: that a move is complete, and that a member has learnt this version durably.

import CoteriePrimitives
import CoterieRing

/// The transition as one member sees it.
package struct Transition {
    /// By partition, the attempt in which the successor had everything. The slot's owner has recorded that durably.
    private(set) var completions: [PartitionIndex: UInt64] = [:]
    /// Attempts whose successor has since lost what it had.
    package private(set) var void: Set<UInt64> = []
    /// Other members that have learnt this version durably.
    private(set) var learnt: Set<MemberNumber> = []
    /// Members that are not known to act under this version now.
    package private(set) var behind: Set<MemberNumber> = []
    /// Members that have spoken, since this node's start, under the version that this node had then. They knew of no later one.
    package internal(set) var heard: Set<MemberNumber> = []
    /// Slots that this node got with this version, and whose former owner may not have learnt the version yet.
    package internal(set) var fences: [PartitionIndex: DroppedSlot] = [:]
    /// This process has gone from the first layout to a later one in whose decision it had no part.
    var hasMissedFirstChange = false
    /// When the version was learnt; nil if that was before this incarnation.
    package internal(set) var since: Instant?

    /// All other members have yet to be heard under a new version. So have the successors of moves that go on: a successor that has
    /// missed a version, or crashes now, throws away what it had.
    mutating func begin(with others: [MemberNumber]) { (learnt, behind, completions) = ([], Set(others), [:]) }

    /// Whether the successor in this partition has everything, and that is recorded.
    package func isComplete(_ partition: PartitionIndex) -> Bool {
        completions[partition].map { !void.contains($0) } ?? false
    }

    /// Of two attempts the one that is not void counts.
    mutating func complete(_ partition: PartitionIndex, attempt: UInt64) {
        if !isComplete(partition) { completions[partition] = attempt }
    }

    mutating func areVoid(_ attempts: some Sequence<UInt64>) { void.formUnion(attempts) }

    /// The member speaks under this version. Returns whether that is news.
    mutating func isHere(_ member: MemberNumber) -> Bool {
        learnt.insert(member)
        return behind.remove(member) != nil
    }

    /// Another member reports that these members have learnt the version.
    mutating func haveLearnt(_ members: some Sequence<MemberNumber>) { learnt.formUnion(members) }

    /// The member has lost its store, or has yet to learn this version.
    mutating func isBehind(_ member: MemberNumber) { behind.insert(member) }

    /// Rule 5: whether nobody can answer for the slot any more under a layout that has its former owner. An owner that is lost for
    /// good learns nothing, so then all other members must have learnt the version.
    package func stands(_ dropped: DroppedSlot, in layout: Layout, at me: MemberNumber) -> Bool {
        if let member = layout.member(dropped.member), member.standing != .lost {
            return member.number == me || learnt.contains(member.number)
        }
        return layout.members.allSatisfy { $0.number == me || $0.standing == .lost || learnt.contains($0.number) }
    }
}
