// What the control machine is told, and what it reports.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire

/// An input of `ControlMachine`.
package enum ControlInput {
    case start
    case stop
    /// The last barrier has completed.
    case stopped
    case timer(TimerName)
    /// The periodic tick, once in `exchangeInterval`.
    case tick
    case retry
    case message(Message, from: MemberNumber)
    /// A message on a client's connection.
    case clientMessage(Message, from: ConnectionToken)
    case unsent(Message, to: MemberNumber)
    case connected(MemberNumber, nonce: UInt64)
    case disconnected(MemberNumber)

    // An operator's requests.
    case setProperties(ReplyToken, PropertiesChange)
    /// The key's bucket has its first watcher.
    case feedWanted(ObjectKey)
    case propose(ReplyToken, Layout)
    case recover(ReplyToken, lost: [MemberNumber])
    case stage(ReplyToken, StagingChange)
    /// The member is asked something that nobody else is, or has kept a request waiting.
    case answerOwed(by: MemberNumber)
    /// Requests have timed out that these members did not answer; with none, what requests have noticed is passed on.
    case timedOut([MemberNumber])
    /// The steps of adopting a layout, in this order. The other machines follow the layout between them.
    case adopt(Layout)
    case announceLayout
    case decideNextLayout
    /// A record of control is durable, or has failed to become so.
    case durable(UInt64, StorageFailure?)
    /// The start nonce is durable.
    case started
    /// The replica has entered this state.
    case serviceChanged(Service)
    /// The store has lost records and cannot tell which. The votes may be among them.
    case votesLost
    /// The replica has begun its rebuild as an old copy, so the round may jump.
    case oldCopyMarked
    /// Repair wants all members to reach this round.
    case roundWanted(UInt64)
    /// The answer to `roundReached` and `peerCaughtUp`, after repair has advertised: a member must hear this node's clocks before its
    /// round. Nil stands for all members.
    case reportRound(to: MemberNumber?)
    /// Nothing is left of the partitions that this node has lost.
    case leftoversRemoved
    /// This node has taken over the slot of a lost owner.
    case moveCompleted(PartitionIndex, attempt: UInt64)
    /// This node has lost what it had taken over in that attempt.
    case attemptVoided(UInt64)
    /// The successor of this node's slot scans it.
    case successorScans(PartitionIndex, attempt: UInt64)
    /// These members have to be heard under the present layout.
    case awaitWord(of: [MemberNumber])
}

/// An event of `ControlMachine`.
package enum ControlEvent {
    /// Some member is seen otherwise than before.
    case peersChanged
    /// Other owners may have acknowledged writes without this node.
    case mayHaveMissedWrites
    /// The member has connected, or has caught up with this node's layout.
    case peerCaughtUp(MemberNumber)
    /// The member has spoken under this node's layout for the first time since the start.
    case peerHeardFirst(MemberNumber)
    /// A newer layout is durable here, and is to be adopted.
    case layoutIsDurable(Layout)
    case fencesFell
    case attemptsAreVoid
    case roundReached
    /// A member's round proves that the store is an old copy.
    case storeIsOldCopy
    /// Another member knew this member under another store.
    case storeWasLost
    /// No other member knew this member: the replica may serve.
    case storeIsNew
    /// A member has answered the introduction of a replica that is being rebuilt.
    case introductionAnswered
}
