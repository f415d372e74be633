// What the coordinator is told, and what it reports.

import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieWire

/// An input of `Coordinator`.
package enum CoordinatorInput {
    /// A request of one of this process's listeners.
    case request(ReplyToken, ClientRequest, at: KeyPlace? = nil)
    /// A request of a client of the native protocol.
    case clientRequest(Request, from: ConnectionToken, at: KeyPlace? = nil)
    /// A forwarded request, or a reply to this coordinator.
    case message(Message, from: MemberNumber)
    case unsent(Message, to: MemberNumber)
    case connected(MemberNumber, nonce: UInt64)
    case disconnected(MemberNumber)
    /// Some peer is seen otherwise, or the clock is confirmed: parked requests look again.
    case peersChanged
    case layoutAdopted
    case timer(TimerName)
    /// The periodic tick, once in `exchangeInterval`.
    case tick
    case stop
    /// The writes that were minted so far leave.
    case sendWrites
    /// The steps at the end of a tick, in this order.
    case resumeRequests
    case flush

    /// What the ordering machine has made of a command.
    case ordered(UInt64, OrderedOutcome, acceptors: [MemberNumber])

    // The local replica's events.
    case batchSettled(read: UInt64)
    case acknowledged(Exchanges, Responder.Answer)
    case loaded(WaitToken, ObjectKey, ReadResult)
    case roomChanged(write: UInt64)
    case hintsCollected(WaitToken, HintContent)
    case recordLost(ObjectKey)

    // What repair asks for.
    case readAllOwners(Group, ObjectKey, OwnersReadPurpose)
    /// Removes what has expired of a key. Unless it is urgent, a majority is read first.
    case expire(KeptKey, isUrgent: Bool)
    /// Removes some pages that a key has given up.
    case collect(KeptKey)
}

/// An event of `Coordinator`.
package enum CoordinatorEvent {
    /// The member is asked something that nobody else is, or has kept a request waiting.
    case answerOwed(by: MemberNumber)
    /// Requests have timed out that these members did not answer.
    case timedOut([MemberNumber])
    case toItself(Message)
    case order(OrderedCommand)
    /// A read has found something to repair, or was made for repair. The result is nil if the read was given up or never began.
    case readEnded(ObjectKey, OwnersReadPurpose, FinishedRead?)
    /// A removal that was not urgent has ended, or could not begin.
    case expiryEnded
    case foreground(ForegroundVerdict, span: TimeSpan)
}
