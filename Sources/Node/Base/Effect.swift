// Everything that a node wants done, as values that can be compared, printed, recorded and replayed.
// The shell is one exhaustive switch over these, in production and in the simulator.

import CoterieMembership
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import DequeModule

/// One action for the shell. Large payloads are boxed, because every effect has the size of the largest case.
public enum Effect: Equatable, Sendable {
    case send(Message, to: MemberNumber)
    /// Sent with the next message to that member, or a few milliseconds later. Normally nobody waits for it.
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
    /// All requests are answered and durable, so the process may exit.
    case stopped
}

/// A log event. The shell chooses its level and text.
public enum Note: Equatable, Sendable {
    /// The replica serves. After a lost store, the rebuild is complete.
    case serving
    /// The store is empty, and the peers know this member. The replica is rebuilt before it serves.
    case quarantined
    case rebuildProgress(done: Int, of: Int)
    /// State that this identity minted on was lost, so the replica has taken a new identity.
    case identityRenewed(reason: String)
    /// A corrupt record. Of records that are lost together, only the first in each file is reported.
    case recordCorrupt(RecordFault)
    /// These records were lost together, and all that the other owners can restore are back.
    case lossEnded(records: Int, stillLost: Int)
    /// An operator has given up what only the lost record of this key had.
    case writtenOff(ObjectKey)
    /// What the store's index points at in a group is not what was stored.
    case digestDisagrees(Group)
    case writesRefused(StorageFailure)
    case writesAccepted
    case manySiblings(ObjectKey, count: Int)
    /// A peer and this node disagree on what must be a fact (Rules, section 4, rules 3 and 5).
    case causalityFault(ObjectKey, peer: MemberNumber, text: String)
    /// The hint quota is used up. Reported for the target's first refused hint since there was room.
    case hintsDropped(MemberNumber, waiting: Int, bytes: Int)
    /// A target refuses a hint for its content.
    case hintRefused(ObjectKey, by: MemberNumber, ErrorCode)
    case layoutLearnt(Epoch)
    /// A slot's content is durable here.
    case slotTakenOver(SlotMove, keys: Int, bytes: Int)
    /// The last leftover key of a former partition is removed.
    case partitionEmptied(PartitionIndex)
    /// This node cannot act on a newer layout, and keeps its present one.
    case layoutRefused(Epoch, reason: String)
    /// What became of a proposal of this node, in words.
    case proposalEnded(String)
    /// A process asks to join under that name and address. The request is staged.
    case joinOffered(String, Endpoint)
    /// The layout cannot take this node's addresses, for that reason.
    case addressesRefused(String)
    /// No value of these dropped bucket types is left here.
    case typesEmptied([String], keys: Int)
    /// The layout of that epoch no longer names this member, so its process must end.
    case dismissed(Epoch)
    /// A member's liveness has changed.
    case memberChanged(MemberChange)
    /// A member's gossip cannot be decoded.
    case malformedGossip(MemberNumber, String)
    /// This node's wall clock leads the majority's by so much; negative if it is behind.
    case clockIsWrong(ahead: TimeSpan)
    case clockIsRight
}

/// The effects of one or more inputs, in order. The buffer is reused, to avoid allocations.
public struct Effects: ~Copyable, Sendable {
    @usableFromInline package var list = UniqueDeque<Effect>(minimumCapacity: 64)

    public init() {}

    public mutating func append(_ effect: consuming Effect) { list.append(effect) }

    /// Moves the first effect out. A copy would retain all that its message holds.
    @inlinable public mutating func next() -> Effect? { list.popFirst() }
}
