// What the replica is told, and what it reports.

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieStorage
import CoterieWire

/// An input of `Replica`.
package enum ReplicaInput {
    case start
    /// Takes the last barrier.
    case stop
    case timer(TimerName)
    /// The periodic tick, once in `exchangeInterval`.
    case tick
    case retry
    case store(Store, from: MemberNumber)
    /// `lateness`: about how long the fetch has waited at this node.
    case fetch(Fetch, from: MemberNumber, lateness: TimeSpan)
    case contextQuery(ContextQuery, from: MemberNumber)
    /// A write that waits for a newer layout, while other owners may make its quorum.
    case held(Store)
    case unsent(FetchReply, to: MemberNumber)
    /// A listener asks for the own replica of a key as it is.
    case inspect(ReplyToken, ObjectKey)
    case inspectHints(ReplyToken, ObjectKey, Group)
    /// Finished disk work. `resume` then goes through what has waited for it.
    case disk(DiskCompletion)
    /// The steps at the end of a tick, in this order. Between them the coordinator mints the writes of the tick.
    case acknowledge
    case commit
    case layoutAdopted
    case fencesFell
    case mayHaveMissedWrites
    /// What the introductions and rounds have found out about the store.
    case storeIsNew
    case storeWasLost
    case storeIsOldCopy
}

/// An event of `Replica`.
package enum ReplicaEvent {
    /// The start nonce is durable.
    case started
    case serviceChanged(Service)
    /// The last barrier has completed.
    case stopped
    /// The store has lost records and cannot tell which. The node answers with `storeWasLost`.
    case unknownRecordsLost
    case recordLost(ObjectKey)
    /// The key is to be read at all owners, so that the own replica is repaired.
    case needsRepair(Group, ObjectKey)
    /// A write has met a lost record in a partition that is being taken over.
    case takeoverDamaged(PartitionIndex)
    /// An object or an event of the group could not be stored.
    case storeFailed(Group)
    /// The disk takes writes again.
    case writable
    case toItself(Message)
    /// A barrier has completed or failed.
    case durable(WaitToken, StorageFailure?)
    /// The own answer to these writes of the coordinator.
    case acknowledged(Exchanges, Responder.Answer)
    /// A record has come from the disk, and is current. `isOvertaken`: the layout has changed since the read began.
    case loaded(WaitToken, Group, ObjectKey, ReadResult, isOvertaken: Bool)
    /// The batch that the coordinator's read with this request id has waited for is applied, or let go.
    case batchSettled(read: UInt64)
    /// Follows each load. A scan may have waited for it.
    case loadEnded(Group)
    /// The write with this request id may try again to get room on the disk.
    case roomChanged(write: UInt64)
    case hintsCollected(WaitToken, HintContent)
    /// A hint that is to be delivered has come from the disk; nil if it has changed meanwhile.
    case hintLoaded(HintPlace, ReadResult?)
    /// A hint was stored, over another one or not.
    case hintKept(replacing: HintPlace?)
    /// A hint was removed, or the store has refused that.
    case hintRemoved(HintPlace, StorageFailure?)

    // What was stored and is to be removed or folded later.
    case tombstoneStored(Tombstone)
    case expiryStored(KeptKey, at: WallTime, payloadBytes: Int)
    case handedBack(KeptKey, CausalObject)
    case worthFolding(KeptKey)
}

/// What the replica has to know of this node's takeovers. Repair publishes it.
package struct IncomingSlots {
    package struct Slot {
        package let slot: Int
        /// Nothing is left of an earlier time in the partition, so the node takes its writes.
        package let isCleared: Bool
        package let isDone: Bool

        package init(slot: Int, isCleared: Bool, isDone: Bool) {
            (self.slot, self.isCleared, self.isDone) = (slot, isCleared, isDone)
        }
    }

    package var slots: [PartitionIndex: Slot] = [:]
    package var hasLeftovers = false
    package var awaitsNextLayout = false

    package init() {}
}
