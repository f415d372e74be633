// Turns the keys of dropped bucket types into tombstones, which are then collected like any others (Rules, section 11, rule 3).
//
// What must hold: **the store is marked as purged only when it holds no value of a dropped type.** One pass is enough, because the
// store takes no such value any more (`LocalStore.apply`). A pass counts for the layout under which it began, and only if it could
// empty every key that it met.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import NIOCore

/// Walks over the keys of dropped bucket types.
final class Purge: RepairPart {
    /// The keys of one type in one group that are still to be looked at.
    private struct Stretch {
        let group: Group
        let prefix: ByteBuffer
        var start: ByteBuffer
    }

    private struct Pass {
        let epoch: Epoch
        let since: Instant
        /// The next one last.
        var stretches: [Stretch]
        var emptied = 0
        var isWhole = true
    }

    let context: RepairContext
    private var pass: Pass?
    /// Records that are being read from disk.
    private var loading = 0

    init(_ context: RepairContext) { self.context = context }

    var hasWork: Bool { store.mayHoldDroppedValues }

    /// Looks at so many keys.
    func step(atMost count: Int, _ now: Now, _ effects: inout Effects) {
        guard hasWork else { return pass = nil }
        if pass?.epoch != layout.epoch { pass = Pass(epoch: layout.epoch, since: now.monotonic, stretches: stretches) }
        var left = count - loading
        while left > 0, replica.disk.takesMore, context.budget.hasCredit(.reclaim),
            var stretch = pass?.stretches.popLast()
        {
            let found = store.keys(in: stretch.group, from: stretch.start, limit: min(left, Self.keysAtOnce))
            let keys = found.prefix { $0.readableBytesView.starts(with: stretch.prefix.readableBytesView) }
            for bytes in keys { read(ObjectKey(stored: bytes), stretch.group, &effects) }
            left -= max(keys.count, 1)
            guard let last = keys.last else { continue }
            stretch.start = last.next
            pass?.stretches.append(stretch)
        }
        finishIfDone(&effects)
    }

    /// The budget is looked at between them.
    private static let keysAtOnce = 16

    /// Leftovers of lost partitions are removed anyway.
    private var stretches: [Stretch] {
        let groups = store.groups.filter { $0.n > 0 && (view.owns($0) || replica.state.takesOver($0)) }
        return layout.droppedTypes.flatMap { type in
            let prefix = ObjectKey.typePrefix(ByteBuffer(string: type.name))
            return groups.map { Stretch(group: $0, prefix: prefix, start: prefix) }
        }
    }

    private func read(_ key: ObjectKey, _ group: Group, _ effects: inout Effects) {
        let result = store.get(group, key.bytes)
        guard case .pending(let ticket) = result else { return empty(result, of: key, group, &effects) }
        loading += 1
        context.awaitLoad(ticket, group, key, then: .purge)
    }

    func loaded(_ result: ReadResult, of key: ObjectKey, _ group: Group, isOvertaken: Bool, _ effects: inout Effects) {
        loading -= 1
        // The pass of the newer layout meets the key again.
        if !isOvertaken { empty(result, of: key, group, &effects) }
    }

    private func empty(_ result: ReadResult, of key: ObjectKey, _ group: Group, _ effects: inout Effects) {
        context.budget.spend(.reclaim, bytes: result.size)
        guard service == .serving else {
            pass?.isWhole = false
            return
        }
        do throws(StorageFailure) {
            switch store.interpret(result, key, &effects) {
            case .object(let object) where !object.siblings.isEmpty: try store.empty(object, of: key, group)
            // A later read might succeed, and show the value.
            case .corrupt: try store.markLost(key, group)
            case .object, .absent, .pending: return
            }
            pass?.emptied += 1
            replica.barriers.request()
        } catch {
            pass?.isWhole = false
            replica.disk.putOff(after: error, &effects)
        }
    }

    /// The record of the next round follows the tombstones in the log, and so is durable only with them.
    private func finishIfDone(_ effects: inout Effects) {
        guard loading == 0, pass?.stretches.isEmpty == true, let done = pass.take(), done.isWhole else { return }
        store.purgedEpoch = done.epoch
        effects.append(.note(.typesEmptied(layout.droppedTypes.map(\.name), keys: done.emptied)))
    }

    func waiting(at now: Instant) -> [Waiting] {
        guard hasWork else { return [] }
        let names = layout.droppedTypes.map(\.name).joined(separator: ", ")
        let why =
            replica.disk.isReadOnly ? "the disk is full or failing" : "\(pass?.emptied ?? 0) keys are emptied so far"
        return [Waiting("the drop of \(names)", why: why, since: pass?.since, at: now)]
    }
}
