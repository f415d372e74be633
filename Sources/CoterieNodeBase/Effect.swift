// Everything that a node wants done, as values that can be compared, printed, recorded and replayed.
// The shell is one exhaustive switch over these, in production and in the simulator.

import CoterieMembership
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import DequeModule

/// One wish. What is large is boxed, since every effect is as large as the largest.
public enum Effect: Equatable, Sendable {
    case send(Message, to: MemberNumber)
    /// Leaves with the next message to that member, or a few milliseconds later: nobody waits for it, if all is well.
    case sendPatiently(Message, to: MemberNumber)
    /// To a client of the native protocol.
    case answer(Message, to: ConnectionToken)
    /// To a listener of this process.
    case reply(ReplyToken, ClientReply)
    /// A large request has not been carried out. The shell feeds it again when there is room for it.
    indirect case deferred(DeferredRequest)
    indirect case listed(ReplyToken, ListedPage.Status)
    /// Work that may block; comes back as `Input.disk`.
    case disk(DiskWork)
    /// Replaces the timer of that name.
    case setTimer(TimerName, at: Instant)
    case cancelTimer(TimerName)
    indirect case note(Note)
    /// A newer layout is durable here: the transport and the listeners act on it from now on.
    case adopt(Layout)
    /// All that was under way is answered and durable: the process may go.
    case stopped
}

/// Something that an operator may want to know. The shell logs it at the level that it carries.
public enum Note: Equatable, Sendable {
    /// The replica serves. After a lost store: everything was fetched.
    case serving
    /// The store is empty and its peers know this member: it is rebuilt from them before it serves.
    case quarantined
    case rebuildProgress(done: Int, of: Int)
    /// State that this identity minted on was lost: it mints under a new one from now on.
    case identityRenewed(reason: String)
    /// Of the records that are lost together, the first in each file.
    case recordCorrupt(RecordFault)
    /// So many records were found lost together, and all that the other owners can restore are back.
    case lossEnded(records: Int, stillLost: Int)
    /// An operator has given up what only the lost record of this key had.
    case writtenOff(ObjectKey)
    /// What the store's index points at in a group is not what was stored.
    case digestDisagrees(Group)
    case writesRefused(StorageFailure)
    case writesAccepted
    case manySiblings(ObjectKey, count: Int)
    /// A peer and this node disagree on what must be a fact (design, section 4, rules 3 and 5).
    case causalityFault(ObjectKey, peer: MemberNumber, text: String)
    /// The quota for hints is used up: the first hint since there was room for that target is not taken.
    case hintsDropped(MemberNumber, waiting: Int, bytes: Int)
    /// A target refuses a hint for what it holds.
    case hintRefused(ObjectKey, by: MemberNumber, ErrorCode)
    case layoutLearnt(Epoch)
    /// A slot's content is durable here.
    case slotTakenOver(SlotMove, keys: Int, bytes: Int)
    /// The last key is removed that was left here of a partition.
    case partitionEmptied(PartitionIndex)
    /// A newer layout cannot be acted on here, for this reason: the node stays where it is.
    case layoutRefused(Epoch, reason: String)
    /// What became of a proposal of this node, in words.
    case proposalEnded(String)
    /// A process asks to become a member, under that name and at that address. It is staged.
    case joinOffered(String, Endpoint)
    /// The layout of that epoch does not name this member any more: its process is to end.
    case dismissed(Epoch)
    /// A member is seen otherwise than before, and why.
    case memberChanged(MemberChange)
    /// A member's gossip cannot be read, for this reason.
    case malformedGossip(MemberNumber, String)
    /// This node's wall clock is so far from those of most others (behind, where negative); and no longer.
    case clockIsWrong(ahead: TimeSpan)
    case clockIsRight
}

/// The wishes of one or more inputs, in order. Reused, so that nothing is allocated for them.
public struct Effects: ~Copyable, Sendable {
    @usableFromInline package var list = UniqueDeque<Effect>(minimumCapacity: 64)

    public init() {}

    public mutating func append(_ effect: consuming Effect) { list.append(effect) }

    /// Moves the first one out, since a copy of one would retain whatever its message holds.
    @inlinable public mutating func next() -> Effect? { list.popFirst() }
}
