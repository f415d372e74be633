// Rare paths that a swarm must reach: each is counted, and one that was never reached is reported, since what was never
// reached was never tested (as in FoundationDB's and TigerBeetle's simulators).

import CoterieClientMachine
import CoterieMembership
import CoteriePrimitives
import CoterieNodeMachine
import CoterieStorage
import CoterieWire

/// A rare path.
public enum Probe: String, Hashable, Sendable, CaseIterable {
    // The store.
    case checkpointUsed, checkpointWritten, compaction, tornTailCut, doubtfulStore, openingFailed, rottenMetadata
    case keyLost, writtenOff, corruptRecord, diskFull, ioError, writableAgain, operatorRestart, segmentReused
    // Identity and refill.
    case quarantined, refilled, identityRenewed, causalityFault, forgottenEarly
    // Deletes.
    case roundReached, markerReclaimed, tooOldRefused, droppedOnAdoption
    // Requests.
    case forwarded, replayed, digestHit, confirmedRead, hedgedRead, readRepair, repairSkipped, siblings, manySiblings,
        discardedSibling
    case storeBatch
    case markerRead, projectedRead, projectionMismatch, deltaRead, repeatedRead
    case unknownOutcome, overloaded, timeout, insufficientReplicas, preconditionFailed, tooManySiblings, ownerLost
    case notInSync, shuttingDown, gracefulStop, expired
    case listed, listingRefused, listedCutOff, listedAfterStart, counted, flushed
    // Other workloads.
    case storyChecked, changeWatched, cursorRefused, settingAcknowledged, entryRetired, copiesRestored, lateWriteHidden
    case waiterServed, pipelineChecked, localWrite
    // Wall clocks.
    case wrongClock
    // Replicated types.
    case updateRepeated, updateBehind, updateCatchesUp, updateElsewhere, operationRefused
    case eventTaken, eventLacking, folded
    case operationTooOld, sumOutlivedRemoval, summedRead
    // Ordered commands.
    case orderedCommand, commandRetried, commandRepeated, ambush, orderUndecided
    case groupTakenOver, batchAdopted, batchDropped, batchWithdrawn
    case rottenTailCut, majorityForgot, adoptedBlindly, orderingResumed
    // Transactions and pages.
    case batchRetested, procedureStalled, pagesCollected, deepTree, transactionUndone, watchHeld, watchBroken
    // Handovers.
    case slotTakenOver, layoutFinalised, layoutAborted, typeCreated
    case memberJoined, memberLeft, memberDestroyed, majorityLost, disksLost
    // Background work.
    case backgroundWaited, backgroundCut
    // Sloppy quorums.
    case hintKept, hintDelivered, hintDropped, hintRefused, hintLost, hintPutOff, fallbackWrite, fallbackRead
    // The network.
    case unsent, replacedConnection, datagramLost, datagramRepeated, datagramOvertaken, peerSuspected, peerDead
    case peerRefuted, peerBack
    // Clients.
    case clientLearntLayout, clientDeadline, clientUnreachable, clientLost
}

/// How often each was reached.
public struct ProbeCounts: Hashable, Sendable {
    /// In the order of the probes.
    public private(set) var counts = [Int](repeating: 0, count: Probe.allCases.count)

    public init() {}

    /// Nil unless there is one for each probe.
    public init?(counts: [Int]) {
        guard counts.count == self.counts.count else { return nil }
        self.counts = counts
    }

    public subscript(_ probe: Probe) -> Int { counts[probe.place] }

    /// Those that were reached, by name.
    public var byName: [String: Int] {
        Dictionary(uniqueKeysWithValues: Probe.allCases.filter { self[$0] > 0 }.map { ($0.rawValue, self[$0]) })
    }

    /// Probes that were not reached, in their order.
    public var unreached: [Probe] { Probe.allCases.filter { self[$0] == 0 } }

    public static func += (a: inout Self, b: Self) {
        for place in a.counts.indices { a.counts[place] += b.counts[place] }
    }

    mutating func reach(_ probe: Probe, times: Int = 1) { counts[probe.place] += times }
}

extension Probe {
    /// An enum without payloads is the number of its case. Its hash would be that of its name.
    fileprivate var place: Int { Int(unsafeBitCast(self, to: UInt8.self)) }
}

extension ProbeCounts {
    mutating func reach(note: Note) {
        switch note {
        case .quarantined: reach(.quarantined)
        case .identityRenewed: reach(.identityRenewed)
        case .recordCorrupt, .digestDisagrees: reach(.corruptRecord)
        case .writtenOff: reach(.writtenOff)
        case .writesRefused(.diskFull): reach(.diskFull)
        case .writesRefused: reach(.ioError)
        case .writesAccepted: reach(.writableAgain)
        case .manySiblings: reach(.manySiblings)
        case .causalityFault: reach(.causalityFault)
        case .memberChanged(let change): reach(change)
        case .slotTakenOver: reach(.slotTakenOver)
        case .clockIsWrong: reach(.wrongClock)
        case .dismissed: reach(.memberLeft)
        case .serving, .rebuildProgress, .lossEnded, .layoutLearnt, .layoutRefused, .malformedGossip, .hintsDropped,
            .hintRefused,
            .proposalEnded, .joinOffered, .clockIsRight, .partitionEmptied, .addressesRefused, .typesEmptied:
            break
        }
    }

    private mutating func reach(_ change: MemberChange) {
        switch change.to {
        case .suspect: reach(.peerSuspected)
        case .dead: reach(.peerDead)
        case .alive: reach(change.from == .suspect ? .peerRefuted : .peerBack)
        }
    }

    mutating func reach(counters: Counters, since old: Counters) {
        reach(.forwarded, times: counters.forwarded - old.forwarded)
        reach(.replayed, times: counters.replayed - old.replayed)
        reach(.storeBatch, times: counters.storeBatches - old.storeBatches)
        reach(.digestHit, times: counters.digestHits - old.digestHits)
        reach(.confirmedRead, times: counters.confirmedReads - old.confirmedReads)
        reach(.projectedRead, times: counters.projectedReads - old.projectedReads)
        reach(.projectionMismatch, times: counters.projectionMismatches - old.projectionMismatches)
        reach(.deltaRead, times: counters.deltaReads - old.deltaReads)
        reach(.repeatedRead, times: counters.repeatedReads - old.repeatedReads)
        reach(.readRepair, times: counters.readRepairs - old.readRepairs)
        reach(.repairSkipped, times: counters.readRepairsSkipped - old.readRepairsSkipped)
        reach(.expired, times: counters.expired - old.expired)
        reach(.backgroundWaited, times: counters.backgroundWaits - old.backgroundWaits)
        reach(.backgroundCut, times: counters.backgroundCuts - old.backgroundCuts)
        reach(.discardedSibling, times: counters.discardedSiblings - old.discardedSiblings)
        reach(.updateRepeated, times: counters.repeatedUpdates - old.repeatedUpdates)
        reach(.updateCatchesUp, times: counters.updatesCatchingUp - old.updatesCatchingUp)
        reach(.updateBehind, times: counters.updatesBehind - old.updatesBehind)
        reach(.updateElsewhere, times: counters.updatesElsewhere - old.updatesElsewhere)
        reach(.eventTaken, times: counters.eventsTaken - old.eventsTaken)
        reach(.eventLacking, times: counters.eventsLacking - old.eventsLacking)
        reach(.groupTakenOver, times: counters.groupTakeovers - old.groupTakeovers)
        reach(.batchAdopted, times: counters.adoptedBatches - old.adoptedBatches)
        reach(.batchDropped, times: counters.droppedBatches - old.droppedBatches)
        reach(.batchWithdrawn, times: counters.withdrawnBatches - old.withdrawnBatches)
        reach(.batchRetested, times: counters.retestedBatches - old.retestedBatches)
        reach(.procedureStalled, times: counters.stalledProcedures - old.stalledProcedures)
        reach(.pagesCollected, times: counters.pageCollections - old.pageCollections)
        reach(.adoptedBlindly, times: counters.blindAdoptions - old.blindAdoptions)
        reach(.folded, times: counters.folds - old.folds)
        reach(.unknownOutcome, times: counters.unknown - old.unknown)
        reach(.roundReached, times: counters.rounds - old.rounds)
        reach(.markerReclaimed, times: counters.reclaimed - old.reclaimed)
        reach(.tooOldRefused, times: counters.tooOld - old.tooOld)
        reach(.droppedOnAdoption, times: counters.dropped - old.dropped)
        reach(.forgottenEarly, times: counters.forgottenEarly - old.forgottenEarly)
        reach(.hintKept, times: counters.hintsKept - old.hintsKept)
        reach(.hintDelivered, times: counters.hintsDelivered - old.hintsDelivered)
        reach(.hintDropped, times: counters.hintsDropped - old.hintsDropped)
        reach(.hintRefused, times: counters.hintsRefused - old.hintsRefused)
        reach(.hintPutOff, times: counters.hintsPutOff - old.hintsPutOff)
        reach(.hintLost, times: counters.hintsLost - old.hintsLost)
        reach(.hedgedRead, times: counters.hedgedReads - old.hedgedReads)
        reach(.fallbackRead, times: counters.fallbackReads - old.fallbackReads)
        reach(.fallbackWrite, times: counters.fallbackWrites - old.fallbackWrites)
    }

    mutating func reach(failure code: ErrorCode) {
        switch code {
        case .overloaded: reach(.overloaded)
        case .timeout: reach(.timeout)
        case .insufficientReplicas: reach(.insufficientReplicas)
        case .preconditionFailed: reach(.preconditionFailed)
        case .tooManySiblings: reach(.tooManySiblings)
        case .ownerLost: reach(.ownerLost)
        case .operationRefused: reach(.operationRefused)
        case .operationTooOld: reach(.operationTooOld)
        case .notInSync: reach(.notInSync)
        case .shuttingDown: reach(.shuttingDown)
        default: break
        }
    }

    mutating func reach(unanswered reason: Unanswered.Reason) {
        switch reason {
        case .deadline: reach(.clientDeadline)
        case .unreachable, .unauthenticated: reach(.clientUnreachable)
        case .lost: reach(.clientLost)
        case .overloaded: reach(.overloaded)
        case .cancelled, .closing: break
        }
    }
}
