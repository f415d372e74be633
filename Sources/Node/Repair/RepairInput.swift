// What the repair machine is told, and what it reports.

import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieWire

/// An input of `RepairMachine`.
package enum RepairInput {
    case start
    case timer(TimerName)
    /// The periodic tick, once in `exchangeInterval`.
    case tick
    case retry
    /// The end of an event loop's tick, before its writes are acknowledged.
    case tickEnding
    case message(Message, from: MemberNumber)
    case unsent(Message, to: MemberNumber)
    case connected(MemberNumber)
    case disconnected(MemberNumber)

    // Requests of listeners and operators.
    case list(ReplyToken, ListPage)
    case writeOff(ReplyToken, ObjectKey)
    case setRate(BackgroundRate)
    /// The steps of following a layout, in this order. Requests follow between them.
    case layoutAdopted(after: Layout)
    case resumeUnderLayout

    // Control's events.
    case peersChanged
    case peerCaughtUp(MemberNumber)
    case peerHeardFirst(MemberNumber)
    case attemptsAreVoid
    case roundReached
    /// Something that a rebuild may have waited for has happened.
    case mayRebuild
    /// The replica's events.
    case replica(ReplicaEvent)

    // The coordinator's events.
    case readEnded(ObjectKey, OwnersReadPurpose, FinishedRead?)
    case expiryEnded
    case foreground(ForegroundVerdict, span: TimeSpan)
}

/// An event of `RepairMachine`.
package enum RepairEvent {
    case toItself(Message)
    /// The member is asked something that nobody else is.
    case answerOwed(by: MemberNumber)
    case readAllOwners(Group, ObjectKey, OwnersReadPurpose)
    case expire(KeptKey, isUrgent: Bool)
    case collect(KeptKey)
    /// See the cases of `ControlInput` with these names.
    case roundWanted(UInt64)
    case leftoversRemoved
    case moveCompleted(PartitionIndex, attempt: UInt64)
    case attemptVoided(UInt64)
    case successorScans(PartitionIndex, attempt: UInt64)
    case awaitWord(of: [MemberNumber])
}
