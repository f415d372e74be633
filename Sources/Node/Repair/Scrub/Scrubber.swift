// The scrub reads everything that is stored again at a low rate, and compares it with what the next owner has.
//
// What must hold:
//   - Each record of each owned group is read once in a pass. One that cannot be read is restored from the other owners.
//   - Each group's index is checked against its digest once in a pass (rule 11).
//   - Each range is compared with the next owner on the ring by one digest, and key by key if the digests differ. All owners walk,
//     so if every owner equals its next one, all are equal.
//   - The entries of secondary indexes are checked against the objects (`EntryScrub`).
//   - The walk changes no object. A key that differs is read at all owners, and that read repairs what is stale.
//   - A difference is no proof, because a write may be on its way. A large object that has changed since it was compared is left to
//     the next pass.
//
// The design's hash tree has two levels here, a range and its keys, and both are computed from what is read anyway. No write has a
// tree to keep. Tombstones are left out, because each owner reclaims them in its own time.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// Walks the store, and answers other owners' comparisons.
final class Scrubber: RepairPart {
    let context: RepairContext
    private let questions: WaitingQuestions
    private let antiEntropy: AntiEntropy
    private let reclaimer: Reclaimer
    let entries: EntryScrub
    private var state: ScrubState

    /// So many keys that differ are read at all owners in one tick.
    private static let repairsPerTick = 8
    /// So many intervals pass after each pass, so that a small store is not walked without a break.
    private static let restAfterAPass: Int64 = 16
    /// A handover reads as much as the scrub and is waited for, so beside it the walk is this many times slower.
    private static let slowerWhileSlotsMove = 16
    /// The next pass finds the other keys that differ in a range.
    private static let differingPerRange = 1_024
    /// A shorter wait for a comparison is not reported.
    private static let usualComparison = TimeSpan.seconds(1)

    init(_ context: RepairContext, _ questions: WaitingQuestions, _ antiEntropy: AntiEntropy, _ reclaimer: Reclaimer) {
        self.context = context
        self.questions = questions
        self.antiEntropy = antiEntropy
        self.reclaimer = reclaimer
        entries = EntryScrub(context)
        state = ScrubState(life: context.view.node.nonce)
    }

    func timerFired(_ now: Now, _ effects: inout Effects) {
        guard !view.hasStopped, settings.scrubInterval > .zero else { return }
        let rests = state.takeRest()
        effects.append(
            .setTimer(.scrub, at: now.monotonic + settings.scrubInterval * (rests ? Self.restAfterAPass : 1)))
        if rests { return reclaimer.scrubHasPassed() }
        guard service == .serving, !view.isStopping else {
            state.interrupt()
            return state.differing = []
        }
        guard state.differing.isEmpty else { return repairDiffering() }
        switch state.phase {
        case .reading: break
        // The next pass compares a range again whose answer is lost.
        case .comparing(let comparing):
            if now.monotonic - comparing.since >= settings.repairTimeout {
                state.advance(to: comparing.range.end, at: now.monotonic)
            }
        case .idle:
            state.turnsLeftOut = layout.moves.isEmpty ? 0 : (state.turnsLeftOut + 1) % Self.slowerWhileSlotsMove
            guard state.turnsLeftOut == 0 else { return }
            let may = context.mayBegin(.scrub, now)
            state.waitsSince = may ? nil : state.waitsSince ?? now.monotonic
            if may { readNextRange(now, &effects) }
        }
    }

    private func repairDiffering() {
        let taken = state.differing.prefix(Self.repairsPerTick)
        state.differing.removeFirst(taken.count)
        for (group, found) in taken {
            if let large = store.knownObject(group, found.key),
                store.digest(of: large, group, found.key) != found.digest
            {
                continue
            }
            events.append(.readAllOwners(group, found.key, .repair))
        }
    }

    // MARK: Reading a range

    private func readNextRange(_ now: Now, _ effects: inout Effects) {
        // A group without keys costs no tick of its own.
        var skipped = 0
        while let group = state.group(layout, me), skipped < state.groupCount {
            if state.start.readableBytes == 0, entries.step(in: group) || !replica.state.audit(group, &effects) {
                return
            }
            var keys = store.keys(in: group, from: state.start, limit: settings.scrubKeys + 1)
            if keys.isEmpty {
                state.advance(to: nil, at: now.monotonic)
                skipped += 1
                continue
            }
            let end = keys.count > settings.scrubKeys ? keys.removeLast() : nil
            state.phase = .reading
            return collect(
                RangeInProgress(purpose: .own, group: group, start: state.start, end: end, keys: keys[...]), now,
                &effects)
        }
    }

    private func collect(_ progress: consuming RangeInProgress, _ now: Now, _ effects: inout Effects) {
        var progress = progress
        while let bytes = progress.keys.first {
            let room = Int(settings.scanBatchBytes) - progress.bytes
            guard room > 0 else {
                (progress.end, progress.keys) = (bytes, [])
                break
            }
            let (key, result) = (ObjectKey(stored: bytes), store.reread(progress.group, bytes))
            if case .pending(let ticket) = result {
                store.readAhead(of: ticket, progress.keys.dropFirst(), bytes: room)
                return context.awaitLoad(ticket, progress.group, key, then: .range(progress))
            }
            add(result, key, to: &progress, now, &effects)
        }
        switch progress.purpose {
        case .own: compare(progress, now, &effects)
        case .answer(let compare, let member):
            let isSame =
                progress.end == nil && progress.entries.count == Int(compare.keys) && progress.digest == compare.digest
            answer(compare, isSame ? .same : .differs(progress.entries, end: progress.end), member, &effects)
        }
    }

    func loaded(
        _ result: ReadResult, _ key: ObjectKey, _ progress: RangeInProgress, _ now: Now, _ effects: inout Effects
    ) {
        var progress = progress
        add(result, key, to: &progress, now, &effects)
        collect(progress, now, &effects)
    }

    private func add(
        _ result: ReadResult, _ key: ObjectKey, to progress: inout RangeInProgress, _ now: Now, _ effects: inout Effects
    ) {
        progress.keys.removeFirst()
        counters.scrubbedKeys += 1
        context.budget.spend(.scrub, bytes: result.size)
        let local = store.interpret(result, key, &effects)
        if case .own = progress.purpose { entries.check(local, of: key, in: progress.group) }
        switch local {
        case .object(let object):
            progress.bytes += result.size
            reclaimer.found(object, progress.group, key, now)
            if !object.isTombstone { progress.entries.append(Comparison.Entry(key: key, digest: object.digest)) }
        case .corrupt:
            if case .own = progress.purpose {
                state.differing.append((progress.group, Comparison.Entry(key: key, digest: 0)))
            }
        case .absent, .pending: break
        }
    }

    // MARK: Comparing

    private func compare(_ range: RangeInProgress, _ now: Now, _ effects: inout Effects) {
        // A range that was interrupted meanwhile begins anew.
        guard case .reading = state.phase else { return }
        guard let partner = partner(in: range.group) else {
            return state.advance(to: range.end, at: now.monotonic)
        }
        let compare = Compare(
            exchange: view.node.nextCorrelationID(), epoch: layout.epoch, group: range.group, start: range.start,
            end: range.end,
            keys: UInt32(range.entries.count), digest: range.digest, maxKeys: UInt32(4 * settings.scrubKeys),
            maxBytes: settings.scanBatchBytes)
        state.phase = .comparing(
            ScrubState.Comparing(exchange: compare.exchange, partner: partner, since: now.monotonic, range: range))
        effects.append(.send(.compare(compare), to: partner))
    }

    /// The next owner on the ring, if it can be asked. Anti-entropy comes first if this node knows that it lacks something.
    private func partner(in group: Group) -> MemberNumber? {
        let owners = view.owners(of: group)
        guard !antiEntropy.suspects.contains(group), let place = owners.firstIndex(of: me), owners.count > 1 else {
            return nil
        }
        let next = owners[(place + 1) % owners.count]
        return view.isReachable(next) ? next : nil
    }

    func receive(_ comparison: Comparison, from member: MemberNumber, _ now: Now) {
        guard case .comparing(let comparing) = state.phase, comparing.exchange == comparison.exchange,
            comparing.partner == member
        else { return }
        var next = comparing.range.end
        switch comparison.status {
        case .refused: break
        case .same: counters.comparedRanges += 1
        case .differs(let entries, let end):
            let differing = Self.differing(comparing.range.entries, entries, before: end)
            counters.comparedRanges += 1
            counters.differingKeys += differing.count
            state.differing += differing.prefix(Self.differingPerRange).map { (comparing.range.group, $0) }
            next = end ?? next
        }
        state.advance(to: next, at: now.monotonic)
    }

    /// The keys that only one owner has, or both in different states. Each has its digest here, or 0.
    /// - Parameter end: where the other owner's list was cut off.
    private static func differing(_ own: [Comparison.Entry], _ others: [Comparison.Entry], before end: ByteBuffer?)
        -> [Comparison.Entry]
    {
        var found: [Comparison.Entry] = []
        var (i, j) = (0, 0)
        while i < own.count || j < others.count {
            if j == others.count || (i < own.count && own[i].key < others[j].key) {
                if end.map({ own[i].key.bytes.isOrderedBefore($0) }) ?? true { found.append(own[i]) }
                i += 1
            } else if i == own.count || others[j].key < own[i].key {
                found.append(Comparison.Entry(key: others[j].key, digest: 0))
                j += 1
            } else {
                if own[i].digest != others[j].digest { found.append(own[i]) }
                (i, j) = (i + 1, j + 1)
            }
        }
        return found
    }

    /// Another owner has read a range, and asks whether it is the same here.
    /// - Parameter hasWaited: the budget has admitted it after a wait.
    func receive(
        _ compare: Compare, from member: MemberNumber, hasWaited: Bool = false, _ now: Now, _ effects: inout Effects
    ) {
        if compare.epoch != layout.epoch {
            answer(compare, .refused(.wrongEpoch), member, &effects)
        } else if !shares(compare.group, with: member) {
            answer(compare, .refused(.notOwner), member, &effects)
        } else if service != .serving || antiEntropy.suspects.contains(compare.group) {
            answer(compare, .refused(.notInSync), member, &effects)
        } else if hasWaited || questions.mayAnswer(.compare(compare), of: member, now, &effects) {
            let most = min(Int(compare.maxKeys), 4 * settings.scrubKeys)
            var keys = store.keys(in: compare.group, from: compare.start, limit: most + 1)
            if let end = compare.end { keys.removeAll { !$0.isOrderedBefore(end) } }
            let cut = keys.count > most ? keys.removeLast() : nil
            collect(
                RangeInProgress(
                    purpose: .answer(compare, to: member), group: compare.group, start: compare.start, end: cut,
                    keys: keys[...]), now, &effects)
        }
    }

    private func answer(
        _ compare: Compare, _ status: Comparison.Status, _ member: MemberNumber, _ effects: inout Effects
    ) {
        effects.append(
            .send(.comparison(Comparison(exchange: compare.exchange, epoch: layout.epoch, status: status)), to: member))
    }

    // MARK: Status

    func status(at now: Instant) -> ScrubStatus {
        ScrubStatus(
            passes: state.passes, sinceLastPass: state.lastPass.map { now - $0 }, walked: state.walked,
            groups: state.groupCount, differing: state.differing.count)
    }

    func waiting(at now: Instant) -> [Waiting] {
        if case .comparing(let comparing) = state.phase, now - comparing.since >= Self.usualComparison {
            return [
                Waiting(
                    "scrub", why: view.obstacle(comparing.partner) ?? "it compares a range", since: comparing.since,
                    at: now, member: comparing.partner)
            ]
        }
        return state.waitsSince.map { [Waiting("scrub", why: context.budgetReason, since: $0, at: now)] } ?? []
    }
}
