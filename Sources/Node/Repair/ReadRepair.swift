// What follows a read: stale replicas are sent the merged object, and an own lost record is replaced.
//
// A lost record comes back by itself only if every other owner can tell what it holds, and one holds something. If it was the only
// copy, or a second owner has lost it too, an acknowledged write may be gone. The key then answers with errors until an operator
// writes the record off (as Ceph's `mark_unfound_lost` does). What must hold: **nothing is written off that an owner could still
// bring.** Each other owner has answered, after the loss was found, with what it holds or that it has lost the record too.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// Repairs replicas with what reads have found.
final class ReadRepair: RepairPart {
    let context: RepairContext
    private let reclaimer: Reclaimer
    private let handover: Handover

    private static let overtaken = Failure(.notInSync, "something has changed while the owners were asked: try again")

    init(_ context: RepairContext, _ reclaimer: Reclaimer, _ handover: Handover) {
        self.context = context
        self.reclaimer = reclaimer
        self.handover = handover
    }

    func readEnded(
        _ read: FinishedRead?, of key: ObjectKey, for purpose: OwnersReadPurpose, _ now: Now, _ effects: inout Effects
    ) {
        if case .writeOff(let token) = purpose { return endWriteOff(read, for: token, &effects) }
        // What was read under an older layout is not stored under a newer one (rule 8).
        if let read, read.epoch == layout.epoch { repair(after: read, now, &effects) }
        if purpose == .restoring { reclaimer.restorer.readEnded(read, of: key) }
    }

    private func repair(after read: FinishedRead, _ now: Now, _ effects: inout Effects) {
        if read.isLostEverywhere { handover.isLostEverywhere(read.key, read.group, &effects) }
        guard !read.stale.isEmpty else { return }
        let message = repair(of: read.key, in: read.group, read.merged.encoded(), round: read.round)
        for member in read.stale {
            guard context.budget.admits(.repairs, at: now.monotonic) else {
                counters.readRepairsSkipped += 1
                continue
            }
            context.budget.spend(.repairs, bytes: message.object.readableBytes)
            counters.readRepairs += 1
            if member != me {
                effects.append(.send(.store(message), to: member))
            } else if !store.lost.contains(read.key) {
                replica.receive(message, from: me, now, &effects)
            } else if read.hasAllOtherOwners {
                restore(by: read, &effects)
            }
        }
    }

    /// Owners that were asked before the loss may have lacked a write that the lost record had, so they are asked again.
    private func restore(by read: FinishedRead, _ effects: inout Effects) {
        guard store.lost.wasKnown(read.key, at: read.lossesBefore) else {
            return events.append(.readAllOwners(read.group, read.key, .repair))
        }
        guard !view.isTooOld(read.round),
            let failure = replaceLost(by: read, isVouchedFor: read.hasIntactOwner, &effects)
        else { return }
        replica.disk.putOff(after: failure, &effects)
    }

    private func replaceLost(by read: FinishedRead, isVouchedFor: Bool, _ effects: inout Effects) -> StorageFailure? {
        reclaimer.forgetTombstone(of: read.key)
        do throws(StorageFailure) {
            try store.replaceLost(read.key, read.group, by: read.merged, isVouchedFor: isVouchedFor, &effects)
            return nil
        } catch {
            return error
        }
    }

    // MARK: Writing off

    /// The answer comes when the change is durable. A record that is not lost stays as it is.
    func writeOff(_ key: ObjectKey, for token: ReplyToken, _ effects: inout Effects) {
        if view.isStopping { return refuse(token, Failure(.shuttingDown, "this node is stopping"), &effects) }
        guard store.lost.contains(key), let group = view.ownGroup(of: key) else {
            return context.whenDurable(.change(token))
        }
        guard service == .serving else {
            return refuse(token, Failure(.notInSync, "this node is being rebuilt"), &effects)
        }
        events.append(.readAllOwners(group, key, .writeOff(token)))
    }

    private func endWriteOff(_ read: FinishedRead?, for token: ReplyToken, _ effects: inout Effects) {
        guard let read else { return refuse(token, Self.overtaken, &effects) }
        guard store.lost.contains(read.key) else { return context.whenDurable(.change(token)) }
        let silent = read.silent.filter { $0 != me }
        guard silent.isEmpty else {
            return refuse(
                token,
                Failure(
                    .insufficientReplicas, "\(view.names(of: silent)) may have what is lost here, and must answer first"
                ), &effects)
        }
        guard store.lost.wasKnown(read.key, at: read.lossesBefore), read.epoch == layout.epoch, service == .serving,
            !view.isTooOld(read.round)
        else { return refuse(token, Self.overtaken, &effects) }
        if let failure = replaceLost(by: read, isVouchedFor: false, &effects) {
            return refuse(token, Failure(failure.code, "\(failure)"), &effects)
        }
        effects.append(.note(.writtenOff(read.key)))
        context.whenDurable(.change(token))
    }
}
