// The workload of a measurement. Each value names its write, so that every read can be checked for the writes that it has missed.

import CoterieCausality
import CoterieHistory
import CoterieLab
import CoterieLoad
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore

/// The requests of one setting, and what their answers show.
final class LabWorkload: LoadWorkload {
    private struct Asked {
        let key: Int
        let sent = Instant(.now())
        /// Nil for a write.
        var read: StalenessLedger.Read?
        /// The number of a write.
        var number: UInt64 = 0
        /// The key is written when the read is answered.
        var isFollowed = false
        /// The read counts only in the curves of freshness.
        var isProbe = false
    }

    /// The zones that have clients. Each has a writer and then a reader: one client's reads avoid owners that have much to do for it,
    /// and so would find its own writes sooner than other clients do.
    let zones: [String?]
    private(set) var keys: [ObjectKey] = []
    private(set) var record = LabRecord()
    private let plan: LabPlan
    private let place: (type: String, bucket: String)
    private let options: RequestOptions
    private let source: LabLoad
    private var draws: SeededGenerator
    private var ledger = StalenessLedger()
    /// What was seen of each key. The next write replaces that, and nothing that was written at the same time.
    private var seen: [VersionVector] = []
    private var asked: [Asked] = []
    private var began: Instant?
    private var lastWake = Instant(nanoseconds: 0)

    /// - Parameter bucket: a fresh one, since the values of others would be values that nobody has written.
    init(_ plan: LabPlan, _ setting: QuorumSetting, bucket: String) {
        (self.plan, place, options, source) = (plan, ("n\(setting.n)", bucket), plan.options(setting), LabLoad(plan))
        zones = plan.clientZones.isEmpty ? [nil] : Set(plan.clientZones).sorted()
        draws = SeededGenerator(seed: plan.seed)
        for _ in 0 ..< plan.keys { addKey() }
    }

    /// Forgets the figures so far.
    func resetRecord() { (record, began) = (LabRecord(), nil) }

    /// Writes every key to all its replicas. An ordered setting uses ordered commands, so that every partition has its holder.
    func loading() -> SequenceWorkload {
        SequenceWorkload(keys.indices, retries: 1_000) { [self] key, session in
            write(key, in: session, w: .all)
        } answered: { [self] reply, session in
            _ = learn(reply, asked[session], at: Instant(.now()))
            return nil
        }
    }

    /// Reads every key from all its replicas, and counts those that miss an acknowledged write.
    func countingLosses() -> SequenceWorkload {
        var all = options
        (all.r, all.ordered, record.lost) = (.all, nil, 0)
        return SequenceWorkload(keys.indices) { [self] key, session in
            read(key, in: session, all)
        } answered: { [self] reply, session in
            if learn(reply, asked[session], at: Instant(.now()))?.behind ?? 0 > 0 { record.lost? += 1 }
            return nil
        }
    }

    func next(in session: Int, due: Instant) -> LoadStep {
        began = began ?? due
        if due > lastWake {
            lastWake = Instant(.now())
            record.own.woke(Self.milliseconds(lastWake - due))
        }
        let operation = source.operation(&draws)
        if operation == .insert { addKey() }
        let key = operation == .insert ? keys.count - 1 : source.key(among: keys.count, &draws)
        if operation == .insert || operation == .update { return .send(write(key, in: session)) }
        return .send(read(key, in: session, options, isFollowed: operation == .readModifyWrite))
    }

    func answered(_ reply: LoadReply, in session: Int, due: Instant, at now: Instant) -> LoadStep {
        let asked = asked[session]
        record.requests += 1
        if !asked.isProbe { record.ended(reply.failure == nil, dueAfter: Self.milliseconds(due - (began ?? due))) }
        guard reply.failure == nil else { return .done }
        if !asked.isProbe { record.answered(isRead: asked.read != nil, after: Self.milliseconds(now - due)) }
        record.own.answered(after: Self.milliseconds(now - asked.sent), isRead: asked.read != nil)
        guard let verdict = learn(reply, asked, at: now) else {
            let delays = source.looks(&draws).map { TimeSpan(nanoseconds: Int64($0 * 1e6)) }
            return .later(delays) { [self] in read(asked.key, in: $0, options, isProbe: true) }
        }
        record.judged(verdict, showing: reply.found ?? 0, isProbe: asked.isProbe)
        let isOver = now - (began ?? now) >= plan.duration
        return asked.isFollowed && !isOver ? .send(write(asked.key, in: session)) : .done
    }

    private static func milliseconds(_ span: TimeSpan) -> Double { Double(span.nanoseconds) / 1e6 }

    private func addKey() {
        keys.append(ObjectKey(type: place.type, bucket: place.bucket, key: "user\(keys.count)"))
        seen.append(VersionVector())
    }

    /// Returns the verdict on a read that has succeeded.
    private func learn(_ reply: LoadReply, _ asked: Asked, at now: Instant) -> StalenessLedger.Verdict? {
        guard let context = reply.context else { return nil }
        seen[asked.key].merge(context)
        if let read = asked.read {
            return ledger.verdict(on: read, showing: reply.values.map { ValueID(reading: $0).rawValue })
        }
        ledger.writeIsAcknowledged(asked.key, asked.number, at: now.nanoseconds)
        return nil
    }

    private func read(
        _ key: Int, in session: Int, _ options: RequestOptions, isFollowed: Bool = false, isProbe: Bool = false
    ) -> LoadRequest {
        let read = ledger.readBegins(key, at: Instant(.now()).nanoseconds)
        asked.set(Asked(key: key, read: read, isFollowed: isFollowed, isProbe: isProbe), ofSession: session)
        var request = LoadRequest.get(keys[key], options)
        (request.route, request.isMeasured) = (drawWriter() + 1, !isProbe)
        return request
    }

    private func write(_ key: Int, in session: Int, w: Quorum? = nil) -> LoadRequest {
        var options = options
        options.w = w ?? options.w
        let number = ledger.writeBegins(key, at: Instant(.now()).nanoseconds)
        asked.set(Asked(key: key, number: number), ofSession: session)
        let value = ValueID(number).payload(bytes: plan.valueSize)
        var request = LoadRequest.put(keys[key], value, context: seen[key].isEmpty ? nil : seen[key], options)
        request.route = drawWriter()
        return request
    }

    private func drawWriter() -> Int { 2 * (zones.firstIndex(of: draws.pick(plan.clientZones)) ?? 0) }
}
