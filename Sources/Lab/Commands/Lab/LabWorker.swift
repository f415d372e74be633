// The load of a measurement: requests arrive at random, whatever the answers do, and latency counts from the moment a request was
// due, so that a stall is seen by all whom it delays. Everything happens on one event loop, without a task for each request.

import CoterieCausality
import CoterieClient
import CoterieClientMachine
import CoterieHistory
import CoterieLab
import CoteriePrimitives
import CoterieTransport
import CoterieTypes
import CoterieWire
import Foundation
import NIOCore

/// Measures one setting. Confined to its client's event loop.
final class LabWorker: CompletionReceiver, @unchecked Sendable {
    /// The clients of one zone.
    struct Clients: Sendable {
        let zone: String?
        let writer: LoopClient
        /// Reads go through a client of their own. One client's reads avoid owners that have much to do for it, and so prefer the
        /// one that has just acknowledged a write: they would find it sooner than those of other clients.
        let reader: LoopClient
    }

    private struct Flight {
        let key: Int
        /// When it was due, and when it was sent.
        let due: Int64
        var sent: Int64 = 0
        let read: StalenessLedger.Read?
        /// Of a write: what its value says.
        let number: UInt64
        /// The key is written when it is answered.
        var isFollowed = false
        /// It counts in the curves of freshness alone.
        var isProbe = false
        var note: (process: ProcessNumber, record: RecordID)?
    }

    private enum Activity {
        case idle
        case loading(next: Int)
        case measuring(nextArrival: Int64, until: Int64)
        /// Every key is read from all replicas.
        case concluding(next: Int)
    }

    private let plan: LabPlan
    private let setting: QuorumSetting
    /// All on one event loop. Not empty.
    private let clients: [Clients]
    private var client: LoopClient { clients[0].writer }
    private let bucket: String
    private let options: RequestOptions
    private let requests: LabLoad
    private var draws: SeededGenerator
    private var ledger = StalenessLedger()
    private var keys: [ObjectKey] = []
    /// What was seen of each key: the next write replaces that, and nothing that was written at the same time.
    private var seen: [VersionVector] = []
    private var flights: [UInt64: Flight] = [:]
    private var lastFlight: UInt64 = 0
    private var activity = Activity.idle
    private var record = LabRecord()
    private var began: Int64 = 0
    private var loadFailures = 0
    /// Writes of the loading that wait to be made again.
    private var repetitions = 0
    private var whenDone: EventLoopPromise<LabRecord>?
    private var history: History?
    /// Sessions that have nothing under way: each does one thing after the other.
    private var idleProcesses: [ProcessNumber] = []
    private var processes: UInt32 = 0

    /// - Parameter bucket: a fresh one: what others wrote there would be values that nobody has written.
    init(_ plan: LabPlan, _ setting: QuorumSetting, bucket: String, clients: [Clients]) {
        self.plan = plan
        self.setting = setting
        self.bucket = bucket
        self.clients = clients
        options = plan.options(setting)
        requests = LabLoad(plan)
        draws = SeededGenerator(seed: plan.seed)
        if plan.keepsHistory {
            let rule = BucketRule(n: setting.n, kind: .siblings, sloppy: setting.sloppy ?? true)
            history = History(rules: ["n\(setting.n)": rule])
        }
        for _ in 0 ..< plan.keys { addKey() }
    }

    private static var now: Int64 { Instant(.now()).nanoseconds }

    /// As the client knows them; nil without a layout.
    private var owners: KeyOwners? {
        client.layout.map { layout in
            KeyOwners(layout: layout, groups: keys.map { Int(layout.partition(for: $0).rawValue) })
        }
    }

    private func addKey() {
        keys.append(ObjectKey(type: "n\(setting.n)", bucket: bucket, key: "user\(keys.count)"))
        seen.append(VersionVector())
    }

    // MARK: Phases

    private func begin(_ activity: Activity) -> EventLoopFuture<LabRecord> {
        let promise = client.eventLoop.makePromise(of: LabRecord.self)
        whenDone = promise
        self.activity = activity
        return promise.futureResult
    }

    /// Writes every key to all of its replicas.
    func load() -> EventLoopFuture<LabRecord> {
        let done = begin(.loading(next: 0))
        for _ in 0 ..< 64 { loadNext() }
        return done
    }

    /// Makes requests for so long, and waits for their answers.
    func measure(for span: TimeSpan) -> EventLoopFuture<LabRecord> {
        record = LabRecord()
        record.owners = owners
        began = Self.now
        let done = begin(.measuring(nextArrival: began, until: began + span.nanoseconds))
        arrive()
        return done
    }

    /// Reads every key from all replicas: what is missing then is lost.
    func conclude() -> EventLoopFuture<LabRecord> {
        record.lost = 0
        let done = begin(.concluding(next: 0))
        for _ in 0 ..< 64 { concludeNext() }
        return done
    }

    /// Makes no more requests; what is under way is waited for.
    func stop() {
        activity = .idle
        finishIfDone()
    }

    private func finishIfDone() {
        guard case .idle = activity, flights.isEmpty, let promise = whenDone else { return }
        whenDone = nil
        record.history = history
        promise.succeed(record)
    }

    private func loadNext() {
        guard case .loading(let key) = activity else { return }
        guard key < keys.count else {
            if flights.isEmpty, repetitions == 0 { stop() }
            return
        }
        activity = .loading(next: key + 1)
        write(key, due: Self.now)
    }

    private func concludeNext() {
        guard case .concluding(let key) = activity else { return }
        guard key < keys.count else {
            if flights.isEmpty { stop() }
            return
        }
        activity = .concluding(next: key + 1)
        read(key, due: Self.now, isProbe: true)
    }

    /// Makes every request that is due, and comes back when the next one is.
    private func arrive() {
        guard case .measuring(var next, let until) = activity else { return }
        let now = Self.now
        record.own.woke(Double(max(0, now - next)) / 1e6)
        while next <= now {
            guard next < until else { return stop() }
            issue(due: next)
            next += Int64(requests.wait(&draws) * 1e6) + 1
        }
        activity = .measuring(nextArrival: next, until: until)
        client.eventLoop.scheduleBehindSockets(deadline: Instant(nanoseconds: next).deadline) { self.arrive() }
    }

    // MARK: Requests

    private func issue(due: Int64) {
        switch requests.operation(&draws) {
        case .read: read(requests.key(among: keys.count, &draws), due: due)
        case .readModifyWrite: read(requests.key(among: keys.count, &draws), due: due, isFollowed: true)
        case .update: write(requests.key(among: keys.count, &draws), due: due)
        case .insert:
            addKey()
            write(keys.count - 1, due: due)
        }
    }

    private func read(_ key: Int, due: Int64, isFollowed: Bool = false, isProbe: Bool = false) {
        let read = ledger.readBegins(key, at: Self.now)
        submit(.get, Flight(key: key, due: due, read: read, number: 0, isFollowed: isFollowed, isProbe: isProbe))
    }

    private func write(_ key: Int, due: Int64) {
        let number = ledger.writeBegins(key, at: Self.now)
        let value = ValueID(number).payload(bytes: plan.valueSize)
        let context = seen[key].isEmpty ? nil : seen[key]
        submit(
            .put(Content(value), context: context, condition: nil),
            Flight(key: key, due: due, read: nil, number: number))
    }

    private func submit(_ operation: CoterieWire.Operation, _ flight: Flight) {
        var flight = flight
        var options = options
        switch activity {
        // An ordered setting also loads with ordered commands, so that every group has its holder before the measurement.
        case .loading: options.w = .all
        case .concluding: (options.r, options.ordered) = (.all, nil)
        case .idle, .measuring: break
        }
        let request = ClientRequest(key: keys[flight.key], operation: operation, options: options)
        if history != nil {
            let process = idleProcesses.popLast() ?? newProcess()
            if let record = history?.call(request, by: process, at: instant) { flight.note = (process, record) }
        }
        lastFlight += 1
        flight.sent = Self.now
        flights[lastFlight] = flight
        let zone = draws.pick(plan.clientZones)
        let local = clients.first { $0.zone == zone } ?? clients[0]
        (flight.read == nil ? local.writer : local.reader).submit(request, tag: lastFlight, to: self)
    }

    private func newProcess() -> ProcessNumber {
        processes += 1
        return ProcessNumber(processes)
    }

    private var instant: Instant { Instant(nanoseconds: Self.now) }

    // MARK: Answers

    func completed(_ tag: UInt64, _ completion: Completion) {
        guard let flight = flights.removeValue(forKey: tag) else { return }
        let now = Self.now
        write(completion, of: flight)
        record.requests += 1
        let failure = completion.failure
        if !flight.isProbe, began > 0 { record.ended(failure == nil, dueAfter: Double(flight.due - began) / 1e6) }
        if let failure {
            if !flight.isProbe { record.errors[failure.code.description, default: 0] += 1 }
            if case .loading = activity { return loadAgain(flight, failure) }
        } else {
            note(flight, completion, now)
        }
        switch activity {
        case .loading: loadNext()
        case .concluding: concludeNext()
        case .idle, .measuring: finishIfDone()
        }
    }

    private func note(_ flight: Flight, _ completion: Completion, _ now: Int64) {
        let isRead = flight.read != nil
        if !flight.isProbe { record.answered(isRead: isRead, after: Double(now - flight.due) / 1e6) }
        record.own.answered(after: Double(now - flight.sent) / 1e6, isRead: isRead)
        guard case .answered(let reply, _) = completion else { return }
        switch reply.result {
        case .object(let object):
            seen[flight.key].merge(object.context)
            guard let read = flight.read else { return }
            let numbers = object.siblings.compactMap { SeenValue($0).value?.rawValue }
            let verdict = ledger.verdict(on: read, showing: numbers)
            if case .concluding = activity {
                if verdict.behind > 0 { record.lost? += 1 }
                return
            }
            record.judged(verdict, showing: numbers.count, isProbe: flight.isProbe)
            if flight.isFollowed, case .measuring = activity { write(flight.key, due: now) }
        case .stored(let context, _):
            seen[flight.key].merge(context)
            ledger.writeIsAcknowledged(flight.key, flight.number, at: now)
            if case .measuring = activity { probe(flight.key) }
        case .failed: break
        }
    }

    /// Reads what was just acknowledged once more.
    private func probe(_ key: Int) {
        for wait in requests.looks(&draws) {
            client.eventLoop.assumeIsolated().scheduleTask(in: .nanoseconds(Int64(wait * 1e6))) {
                guard case .measuring = self.activity else { return }
                self.read(key, due: Self.now, isProbe: true)
            }
        }
    }

    /// A node that has just started may refuse; one that goes on refusing ends the run.
    private func loadAgain(_ flight: Flight, _ failure: Failure) {
        loadFailures += 1
        guard loadFailures < 1_000 else {
            activity = .idle
            whenDone?.fail(failure)
            whenDone = nil
            return
        }
        repetitions += 1
        client.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(20)) {
            self.repetitions -= 1
            self.write(flight.key, due: Self.now)
        }
    }

    /// Into the history.
    private func write(_ completion: Completion, of flight: Flight) {
        guard let note = flight.note else { return }
        switch completion {
        case .answered(let reply, _): history?.complete(note.record, with: reply, at: instant)
        case .unanswered(let unanswered): history?.complete(note.record, failure: unanswered.failure, at: instant)
        }
        idleProcesses.append(note.process)
    }
}
