// One thread's share of a run: makes requests, measures their answers. Everything on one event loop, without a task, a
// promise or a closure for each request.

import CoterieCausality
import CoterieLab
import CoteriePrimitives
import CoterieTransport
import Foundation
import Histogram
import NIOCore

/// Drives one client. Confined to its event loop.
package final class BenchWorker: BenchReceiver, @unchecked Sendable {
    /// What a worker does at a time.
    enum Activity {
        case idle
        /// Looks at each of its keys, and writes those that need it.
        case loading(next: Int)
        case closedLoop
        case openLoop(nextArrival: Int64)
    }

    private struct Flight {
        var start: Int64
        var key: Int32
        var operation: RequestMix.Operation
        var isMeasured: Bool

        var isRead: Bool { operation == .read || operation == .readModifyWrite }
    }

    let client: any BenchClient
    private let plan: BenchPlan
    private var keys: KeySpace
    private let number: Int
    /// Of the keys that it inserts. Not of the seed: a second run would find them there.
    private let origin = UInt64.random(in: 0 ..< 1 << 40)
    private var generator: SeededGenerator
    private let values: ByteBuffer
    /// What this worker has last seen of each key; empty of a blind run.
    private var contexts: [VersionVector]
    private var flights: [Flight] = []
    private var freeFlights: [Int] = []
    private var activity = Activity.idle
    private var underWay = 0
    /// What begins within is measured, however long it takes; nanoseconds of the event loop's clock.
    private var measureFrom = Int64.max
    private var measureUntil = Int64.max
    private var countLeft = Int.max
    private var record = BenchRecord()
    private var interval = BenchInterval()
    private var whenDone: EventLoopPromise<BenchRecord>?
    private var whenLoaded: EventLoopPromise<[VersionVector]>?
    private var loadFailures = 0

    /// Begins to connect. On that event loop.
    /// - Parameter number: which of `plan.threads`.
    package init(_ plan: BenchPlan, _ keys: KeySpace, number: Int, on eventLoop: any EventLoop) {
        self.plan = plan
        self.keys = keys
        self.number = number
        client = plan.door.client(plan, number: number, on: eventLoop)
        generator = SeededGenerator(seed: plan.seed &+ UInt64(number) &* 0x9e37_79b9)
        var pool = ByteBuffer()
        // Values are slices of one random pool: they differ, and cost nothing to make.
        for _ in 0 ..< (plan.valueSize + 65_536) / 8 + 1 { pool.writeInteger(generator.next()) }
        values = pool
        contexts = Array(repeating: VersionVector(), count: plan.isBlind ? 0 : keys.count)
        client.start(for: self)
    }

    private var eventLoop: any EventLoop { client.eventLoop }

    private static var now: Int64 { Instant(.now()).nanoseconds }

    // MARK: Phases

    /// Looks at this worker's share of the keys: what is written later replaces what is there. Where the workload
    /// reads, keys without a value or with several are written; by a blind run all of them, without a look. Fails when
    /// requests keep failing.
    /// - Returns: what was seen of each key.
    package func load() -> EventLoopFuture<[VersionVector]> {
        let promise = eventLoop.makePromise(of: [VersionVector].self)
        whenLoaded = promise
        activity = .loading(next: number)
        for _ in 0 ..< share(of: plan.loadedAtOnce) { loadNext() }
        finishLoadingIfDone()
        return promise.futureResult
    }

    /// Gives up.
    func stopLoading() {
        activity = .idle
        whenLoaded?.fail(CancellationError())
        whenLoaded = nil
    }

    /// What all workers together have seen of the keys.
    func know(_ contexts: [VersionVector]) { self.contexts = contexts }

    /// Runs until `until`, or until `count` requests are measured, and then until everything is answered.
    package func run(from: Int64, until: Int64, count: Int?) -> EventLoopFuture<BenchRecord> {
        let promise = eventLoop.makePromise(of: BenchRecord.self)
        whenDone = promise
        measureFrom = from
        measureUntil = until
        countLeft = count ?? .max
        record = BenchRecord()
        interval = BenchInterval()
        if plan.rate == nil {
            activity = .closedLoop
            for _ in 0 ..< share(of: plan.inFlight) { issue(at: Self.now) }
        } else {
            activity = .openLoop(nextArrival: Self.now)
            arrive()
        }
        return promise.futureResult
    }

    /// Makes no more requests; what is under way is waited for.
    package func stop() {
        activity = .idle
        finishIfDone()
    }

    /// What was done since the last call.
    package func takeInterval() -> BenchInterval {
        var taken = BenchInterval()
        swap(&taken, &interval)
        interval.total = taken.total
        return taken
    }

    private func share(of whole: Int) -> Int {
        whole / plan.threads + (number < whole % plan.threads ? 1 : 0)
    }

    // MARK: Requests

    private func issue(at start: Int64) {
        let operation = plan.mix.operation(for: generator.unit())
        guard operation == .insert else { return submit(operation, keys.draw(&generator), start) }
        if !plan.isBlind { contexts.append(VersionVector()) }
        submit(operation, keys.add(of: origin), start)
    }

    private func submit(_ operation: RequestMix.Operation, _ key: Int, _ start: Int64) {
        let flight = Flight(
            start: start, key: Int32(truncatingIfNeeded: key), operation: operation, isMeasured: measures(at: start))
        let slot: Int
        if let free = freeFlights.popLast() {
            slot = free
            flights[slot] = flight
        } else {
            slot = flights.count
            flights.append(flight)
        }
        underWay += 1
        client.submit(
            BenchRequest(
                key: keys[key], value: flight.isRead ? nil : drawValue(),
                context: flight.isRead || plan.isBlind ? nil : contexts[key]), tag: slot)
    }

    private func drawValue() -> ByteBuffer {
        let offset = generator.below(65_536)
        var length = plan.valueSize
        if plan.leastValueSize < length { length -= generator.below(length - plan.leastValueSize + 1) }
        return values.getSlice(at: offset, length: length) ?? ByteBuffer()
    }

    func answered(_ slot: Int, _ answer: BenchAnswer) {
        let flight = flights[slot]
        freeFlights.append(slot)
        underWay -= 1
        let now = Self.now
        let hasSucceeded = see(answer, flight)
        if case .loading = activity { return loaded(flight, answer) }
        count(answer, flight, now)
        let writeFollows = hasSucceeded && flight.operation == .readModifyWrite
        switch activity {
        case .closedLoop where now >= measureUntil || countLeft <= 0: stop()
        case .closedLoop where writeFollows, .openLoop where writeFollows: submit(.update, Int(flight.key), now)
        case .closedLoop: if hasSucceeded { issue(at: now) } else { issueSoon() }
        case .loading, .openLoop, .idle: finishIfDone()
        }
    }

    /// After a failure: not at once, or a cluster that refuses everything would keep this thread spinning.
    private func issueSoon() {
        underWay += 1
        eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(1)) {
            self.underWay -= 1
            if case .closedLoop = self.activity { self.issue(at: Self.now) } else { self.finishIfDone() }
        }
    }

    /// Notes what an answer tells of its key.
    /// - Returns: whether it is no failure.
    private func see(_ answer: BenchAnswer, _ flight: Flight) -> Bool {
        switch answer {
        case .failed: return false
        case .found(_, let context), .stored(let context):
            if !plan.isBlind, let context { contexts[Int(flight.key)] = context }
            if flight.operation == .insert { keys.isInserted(Int(flight.key)) }
            return true
        }
    }

    /// Whether one more request is measured; if so, it is counted off.
    private func measures(at instant: Int64) -> Bool {
        guard instant >= measureFrom, instant < measureUntil, countLeft > 0 else { return false }
        countLeft -= 1
        return true
    }

    private func count(_ answer: BenchAnswer, _ flight: Flight, _ now: Int64) {
        // In a closed loop what is left of the warm-up holds others back, perhaps until the end.
        guard flight.isMeasured || plan.rate == nil && measures(at: min(now, measureUntil - 1)) else { return }
        switch answer {
        case .failed(let failure):
            record.failed(failure)
            interval.failures += 1
            return
        case .found(let values, _): record.found(values)
        case .stored: break
        }
        record.succeeded(isRead: flight.isRead, nanoseconds: now - flight.start, isLate: now >= measureUntil)
        interval.operations += 1
        interval.total += 1
        interval.latencies.record(UInt64(max(now - flight.start, 0)))
    }

    private func finishIfDone() {
        guard case .idle = activity, underWay == 0, let promise = whenDone else { return }
        whenDone = nil
        promise.succeed(record)
    }

    // MARK: Open loop

    /// Makes every request that is due, and comes back when the next one is.
    private func arrive() {
        guard case .openLoop(var next) = activity else { return }
        let now = Self.now
        let rate = (plan.rate ?? 1) / Double(plan.threads * plan.burst)
        while next <= now {
            guard next < measureUntil, countLeft > 0 else { return stop() }
            for _ in 0 ..< plan.burst { issue(at: next) }
            // Exponential gaps are what makes arrivals independent of each other.
            next += Int64(-log(1 - generator.unit()) / rate * 1e9) + 1
        }
        activity = .openLoop(nextArrival: next)
        eventLoop.scheduleBehindSockets(deadline: Instant(nanoseconds: next).deadline) { self.arrive() }
    }

    // MARK: Loading

    private func loadNext() {
        guard case .loading(let key) = activity, key < keys.count else { return }
        activity = .loading(next: key + plan.threads)
        submit(plan.isBlind ? .update : .read, key, Self.now)
    }

    private func loaded(_ flight: Flight, _ answer: BenchAnswer) {
        if case .failed(let failure) = answer { return loadAgain(flight, failure) }
        if plan.mix.reads, case .found(let values, _) = answer, values != 1 {
            return submit(.update, Int(flight.key), Self.now)
        }
        interval.operations += 1
        interval.total += 1
        loadNext()
        finishLoadingIfDone()
    }

    private func loadAgain(_ flight: Flight, _ failure: BenchFailure) {
        loadFailures += 1
        guard loadFailures <= 1_000 else {
            activity = .idle
            whenLoaded?.fail(failure)
            whenLoaded = nil
            return
        }
        underWay += 1
        eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(5)) {
            self.underWay -= 1
            guard case .loading = self.activity else { return }
            self.submit(flight.operation, Int(flight.key), Self.now)
        }
    }

    private func finishLoadingIfDone() {
        guard case .loading(let next) = activity, next >= keys.count, underWay == 0 else { return }
        activity = .idle
        whenLoaded?.succeed(contexts)
        whenLoaded = nil
        contexts = []
    }
}
