// What the coordinator tells repair about a read.

import CoterieCausality
import CoteriePrimitives

/// Why all owners of a key are read.
package enum OwnersReadPurpose: Equatable {
    /// Stale and lost replicas are repaired.
    case repair
    /// The same for a record of the lost-record queue, which is told when the read has ended.
    case restoring
    /// An operator writes off the own lost record.
    case writeOff(ReplyToken)
}

/// The result of a read that has all the answers it will get.
package struct FinishedRead {
    package let group: Group
    package let key: ObjectKey
    /// The layout under which the owners were asked.
    package let epoch: Epoch
    package let merged: CausalObject
    /// The oldest round in which any of the answers left a store.
    package let round: UInt64
    /// Owners that lack something of `merged`.
    package var stale: [MemberNumber] = []
    /// Owners that have told neither what they hold nor that they have lost it.
    package var silent: [MemberNumber] = []
    /// Whether every other owner has told what it holds.
    package var hasAllOtherOwners = false
    /// Whether some other owner has answered that has never lost a record of the group.
    package var hasIntactOwner = false
    /// Whether some owner has lost the record, and all others have none.
    package var isLostEverywhere = false
    /// How many lost records this node had found when the read began.
    package var lossesBefore: UInt64 = 0

    package init(group: Group, key: ObjectKey, epoch: Epoch, merged: CausalObject, round: UInt64) {
        self.group = group
        self.key = key
        self.epoch = epoch
        self.merged = merged
        self.round = round
    }
}

/// Whether clients' requests were slow in a window of time. Background work yields when they were.
package enum ForegroundVerdict: Equatable {
    /// There were too few requests to tell.
    case quiet
    case calm
    case slow

    /// The shortest window.
    package static let window = TimeSpan.milliseconds(100)
}
