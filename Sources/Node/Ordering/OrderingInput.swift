// What the ordering machine is told, and what it reports.

import CoterieNodeBase
import CoteriePrimitives
import CoterieStorage
import CoterieWire

/// An input of `OrderingMachine`.
package enum OrderingInput {
    case command(OrderedCommand)
    case message(Ordering, from: MemberNumber)
    /// An operator accepts the loss for which this node's groups are suspended.
    case resume(ReplyToken)
    /// What was sent to the member may have been lost.
    case connected(MemberNumber)
    /// Some peer is seen otherwise, or the periodic tick has come.
    case review
    /// A newer layout is adopted, or the replica's service has changed. Either ends all holdings.
    case reset
    case timer
    /// The commands of the tick are run, and its steps leave.
    case tickEnding
    /// The steps so far leave.
    case sendSteps

    // The local replica's events.
    case loaded(Group, ObjectKey, ReadResult)
    case durable(Group, vote: UInt64, StorageFailure?)
}

/// An event of `OrderingMachine`.
package enum OrderingEvent {
    /// `acceptors`: the owners that are known to stand behind an answer.
    case ended(command: UInt64, OrderedOutcome, acceptors: [MemberNumber])
    case roundWanted(UInt64)
}
