// Gives the objects that an earlier release has stored their index entries. It is a first, fast pass of the scrub over the own store,
// and has the scrub's timer and budget while it gets on.
//
// What must hold: **the backlog passes a key only when that key has its entries.** Writes keep entries from the first start on, so one
// pass is enough, and it resumes after a restart.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieStorage
import NIOCore

/// Works off `IndexEntries.backlog`.
final class IndexBuilder: RepairPart {
    /// Keys of one group that are being indexed.
    struct Step {
        let group: Group
        var keys: ArraySlice<ByteBuffer>
        /// The group has no keys behind them.
        let endsGroup: Bool
        var position: ByteBuffer
        var bytes = 0
    }

    let context: RepairContext
    private var isReading = false
    /// The disk has refused entries since the last step began.
    private var isRefused = false
    private var since: Instant?

    /// Requests wait while a step reads its records.
    private static let keysPerStep = 256
    private static let pause = (usual: TimeSpan.milliseconds(2), blocked: TimeSpan.milliseconds(250))

    init(_ context: RepairContext) { self.context = context }

    func start(_ now: Now, _ effects: inout Effects) {
        guard store.entries.backlog != nil else { return }
        since = now.monotonic
        effects.append(.setTimer(.scrub, at: now.monotonic + Self.pause.blocked))
    }

    /// The scrub's timer has fired. False if the turn is left to the scrub.
    func takeTurn(_ now: Now, _ effects: inout Effects) -> Bool {
        guard let backlog = store.entries.backlog, !view.hasStopped else { return false }
        guard service == .serving, !view.isStopping, replica.disk.takesMore, !exchange(&isRefused, with: false) else {
            effects.append(.setTimer(.scrub, at: now.monotonic + Self.pause.blocked))
            return false
        }
        if !isReading, context.mayBegin(.scrub, now) { begin(at: backlog, &effects) }
        let pause = min(Self.pause.blocked, max(Self.pause.usual, context.budget.pause(before: .scrub)))
        effects.append(.setTimer(.scrub, at: now.monotonic + pause))
        return true
    }

    private func begin(at backlog: IndexEntries.Backlog, _ effects: inout Effects) {
        guard let group = groups(from: backlog).first else { return advance(to: nil) }
        let start = group == backlog.group ? backlog.start : ByteBuffer()
        let keys = store.keys(in: group, from: start, limit: Self.keysPerStep)
        goOn(Step(group: group, keys: keys[...], endsGroup: keys.count < Self.keysPerStep, position: start), &effects)
    }

    private func groups(from backlog: IndexEntries.Backlog) -> [Group] {
        store.groups.filter { $0.n > 0 && $0 >= backlog.group }
    }

    private func goOn(_ step: consuming Step, _ effects: inout Effects) {
        var step = step
        while let bytes = step.keys.first, !isRefused, step.bytes < Int(settings.scanBatchBytes),
            context.budget.hasCredit(.scrub)
        {
            let key = ObjectKey(stored: bytes)
            guard store.entries.mayHaveTerms(key) else {
                step.position = step.keys.removeFirst().next
                continue
            }
            let result = store.get(step.group, bytes)
            if case .pending(let ticket) = result {
                isReading = true
                store.readAhead(of: ticket, step.keys.dropFirst(), bytes: Int(settings.scanBatchBytes) - step.bytes)
                return context.awaitLoad(ticket, step.group, key, then: .indexing(step))
            }
            index(result, of: key, &step, &effects)
        }
        let following = Group(partition: step.group.partition, n: step.group.n + 1)
        advance(
            to: step.keys.isEmpty && step.endsGroup
                ? .init(group: following) : .init(group: step.group, start: step.position))
    }

    func loaded(_ result: ReadResult, _ key: ObjectKey, _ step: Step, _ effects: inout Effects) {
        var step = step
        isReading = false
        index(result, of: key, &step, &effects)
        goOn(step, &effects)
    }

    private func index(_ result: ReadResult, of key: ObjectKey, _ step: inout Step, _ effects: inout Effects) {
        context.budget.spend(.scrub, bytes: result.size)
        step.bytes += result.size
        let changes = store.entries.mending(store.interpret(result, key, &effects), of: key, step.group)
        guard store.entries.apply(changes, .growing) else { return isRefused = true }
        counters.indexedKeys += 1
        step.position = step.keys.removeFirst().next
    }

    private func advance(to next: IndexEntries.Backlog?) {
        // A full disk must not be filled further by records of a progress that is none.
        guard !isRefused else { return }
        do throws(StorageFailure) {
            try store.entries.advance(to: next)
            replica.barriers.request()
        } catch {
            isRefused = true
        }
    }

    func waiting(at now: Instant) -> [Waiting] {
        guard let backlog = store.entries.backlog else { return [] }
        let why = "\(groups(from: backlog).count) groups of an earlier release are not indexed yet; queries scan them"
        return [Waiting("secondary indexes", why: why, since: since, at: now)]
    }
}
