// Gets lost records back from the other owners, without waiting for clients or the scrub. It works in the steps of `Reclaimer`,
// within the budget for repairs. The reclaimer's walk reads the whole store once several records are found lost, and so finds the rest.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import DequeModule

/// The queue and the pace of restoring lost records.
final class Restorer: RepairPart {
    let context: RepairContext
    private var queue: Deque<ObjectKey> = []
    /// Keys for which an owner did not answer.
    private var postponed: [ObjectKey] = []
    private var underWay = 0
    /// How many of `LostRecords.found` have been queued.
    private var added: UInt64 = 0
    /// How many reads may be under way.
    private var window = 1
    /// The size of the largest object that has come back since the last step.
    private var largestRestored: Int?
    /// The wait, in ticks, before postponed keys are tried again.
    private var pause = 1
    private var ticksWaited = 0
    private var foundSinceSearch = 0
    /// Since when records are lost, as of the ticks.
    private var since: Instant?

    private static let widestWindow = 128
    /// The window keeps about this many bytes of objects under way.
    private static let windowBytes = 2 << 20
    private static let longestPause = 16
    /// A loss is over after this many ticks without work.
    private static let quietTicks = 3
    /// This many lost records suggest that there are more.
    private static let lossesPerSearch = 4
    private static let looksPerStep = 1_024

    init(_ context: RepairContext) { self.context = context }

    /// A record that this very step has found lost counts too, although its event has yet to come.
    var hasWork: Bool { !queue.isEmpty || underWay > 0 || added < store.lost.found }

    func add(_ key: ObjectKey) {
        queue.append(key)
        added += 1
        foundSinceSearch += 1
        ticksWaited = 0
    }

    /// Postponed keys are tried at the next tick.
    func hurry() { pause = 1 }

    /// Whether to begin a search of the store now. Records that a running search finds do not call for another.
    func wantsSearch(isSearching: Bool) -> Bool {
        let isWanted = !isSearching && foundSinceSearch >= Self.lossesPerSearch
        if isSearching || isWanted { foundSinceSearch = 0 }
        return isWanted
    }

    func tick(isSearching: Bool, _ now: Now, _ effects: inout Effects) {
        since = store.lost.count > 0 ? since ?? now.monotonic : nil
        guard store.lost.foundInPresentLoss > 0, !hasWork else { return }
        ticksWaited += 1
        if !postponed.isEmpty {
            guard ticksWaited >= pause else { return }
            queue.append(contentsOf: postponed)
            (postponed, pause, ticksWaited) = ([], min(2 * pause, Self.longestPause), 0)
        } else if !isSearching, ticksWaited >= Self.quietTicks {
            window = 1
            effects.append(.note(.lossEnded(records: store.endLoss(), stillLost: store.lost.count)))
        }
    }

    /// Reads the next lost records at the other owners.
    func step(_ now: Now) {
        if let bytes = largestRestored.take() {
            window = max(1, min(2 * window, Self.widestWindow, Self.windowBytes / max(1, bytes)))
        }
        guard !queue.isEmpty, replica.disk.takesMore, context.mayBegin(.repairs, now) else { return }
        for _ in 0 ..< Self.looksPerStep {
            guard underWay < window, let key = queue.popFirst() else { return }
            guard store.lost.contains(key), let group = view.ownGroup(of: key), group.n > 1,
                !omits(.restoringLostRecords)
            else { continue }
            if view.otherOwners(of: group).allSatisfy(view.isReachable) {
                underWay += 1
                events.append(.readAllOwners(group, key, .restoring))
            } else {
                postponed.append(key)
            }
        }
    }

    /// A key that all owners have answered for, and that cannot be restored, is left to an operator.
    func readEnded(_ read: FinishedRead?, of key: ObjectKey) {
        underWay -= 1
        if !store.lost.contains(key) {
            largestRestored = max(largestRestored ?? 0, read?.merged.memory ?? 0)
            hurry()
        } else if read.map({ !$0.silent.isEmpty || $0.stale.contains(me) && $0.hasAllOtherOwners }) ?? true {
            postponed.append(key)
        }
    }

    func waiting(at now: Instant) -> [Waiting] {
        guard store.lost.count > 0 else { return [] }
        let why = "they come back when all other owners are read; else see `coterie cluster write-off`"
        return [Waiting("\(store.lost.count) lost records", why: why, since: since, at: now)]
    }
}
