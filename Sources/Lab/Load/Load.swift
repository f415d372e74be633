// The load engine: sessions that make a workload's requests through a client, and the record of their answers.
//
// Everything happens on the client's event loop, without a task, a promise or a lock for each request.

import CoterieHistory
import CoteriePrimitives
import CoterieTransport
import Foundation
import NIOCore

/// One run of a workload. Its `package` members may be used from any thread.
///
/// ```swift
/// let record = try await LoadTarget(.http, endpoints).withClient { client in
///     let load = Load(LedgerWorkload(keys), through: client, arrival: .open(rate: 500))
///     async let record = load.run()
///     await killANode()
///     load.stop()
///     return await record
/// }
/// ```
package final class Load: LoadReceiver, @unchecked Sendable {
    /// When a turn begins. A turn is a request and those that the workload lets follow from its answer.
    package enum Arrival: Sendable {
        /// Each session begins a turn when its last one is over.
        case closed(sessions: Int)
        /// `rate` turns a second, in bursts that arrive at random (Poisson) whatever the answers do. Latency counts from the time
        /// that a request was due, so that a stall shows in every request that it delays.
        case open(rate: Double, burst: Int = 1)

        /// The seconds until the next arrival. Exponential gaps make arrivals independent of each other.
        package static func gap(at rate: Double, _ draws: inout SeededGenerator) -> Double {
            -log(1 - draws.unit()) / rate
        }
    }

    /// A session, and the request that it has in flight.
    private struct Session {
        var due = Instant(nanoseconds: 0)
        var phase = 0
        var isRead = false
        var isMeasured = false
        var isOfWarmup = false
        var process: ProcessNumber?
        var record: RecordID?
    }

    private enum State { case running, stopping, finished }

    private let workload: any LoadWorkload
    private let client: any LoadClient
    private let eventLoop: any EventLoop
    private let arrival: Arrival
    private let history: HistoryRecorder?
    private var draws: SeededGenerator

    private var state = State.running
    /// Those of a closed loop come first. The others last for one turn, and their numbers are used again.
    private var sessions: [Session] = []
    private var closedSessions = 0
    private var unusedSessions: [Int] = []
    /// What may still make requests: sessions, planned turns, and the arrivals of an open loop.
    private var sources = 1
    private var inFlight = 0

    /// What is due in this time is measured, however long it takes.
    private var window = (from: Instant(nanoseconds: .max), until: Instant(nanoseconds: .max))
    private var countLeft = Int.max
    private var phaseRecords = [LoadRecord()]
    /// Nil until someone asks for intervals, because a second histogram makes each request dearer.
    private var interval: LoadRecord?
    private var endTimer: Scheduled<Void>?
    private var whenFinished: CheckedContinuation<LoadRecord, Never>?

    /// - Parameters:
    ///   - history: records every request for an object. It needs the native client, which alone tells dots and receipts.
    ///   - seed: of the arrivals.
    package init(
        _ workload: any LoadWorkload, through client: any LoadClient, arrival: Arrival,
        history: HistoryRecorder? = nil, seed: UInt64 = 1
    ) {
        (self.workload, self.client, self.arrival, self.history) = (workload, client, arrival, history)
        eventLoop = client.eventLoop
        // A workload with the same seed must not draw the same numbers.
        draws = SeededGenerator(seed: ~seed)
    }

    /// Runs until the duration is over, `count` requests are measured, the workload ends or `stop` is called, and then waits for the
    /// turns that have begun. Cancellation waits for nothing. Call it once; the workload is not used after it returns.
    @discardableResult
    package func run(warmup: TimeSpan = .zero, duration: TimeSpan? = nil, count: Int? = nil) async -> LoadRecord {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                eventLoop.execute { [self] in
                    whenFinished = continuation
                    countLeft = count ?? .max
                    begin(warmup: warmup, duration: duration)
                }
            }
        } onCancel: {
            eventLoop.execute { self.finish() }
        }
    }

    /// Begins no further turn.
    package func stop() { eventLoop.execute { self.beginStopping() } }

    /// Begins the next phase. A request counts in the phase in which it was sent.
    package func endPhase() { eventLoop.execute { self.phaseRecords.append(LoadRecord()) } }

    package var phases: [LoadRecord] { get async { await onLoop { self.phaseRecords } } }

    /// All phases so far.
    package var record: LoadRecord { get async { await onLoop { LoadRecord(sumOf: self.phaseRecords) } } }

    /// The answers that have come since the last call.
    package func takeInterval() async -> LoadRecord {
        await onLoop { exchange(&self.interval, with: LoadRecord()) ?? LoadRecord(sumOf: self.phaseRecords) }
    }

    private func onLoop<Result: Sendable>(_ body: @escaping @Sendable () -> Result) async -> Result {
        await withCheckedContinuation { continuation in eventLoop.execute { continuation.resume(returning: body()) } }
    }

    // MARK: Beginning and end

    private func begin(warmup: TimeSpan, duration: TimeSpan?) {
        let now = Instant(.now())
        window.from = now + warmup
        guard state == .running else { return finish() }
        if let duration {
            window.until = window.from + duration
            endTimer = eventLoop.scheduleTask(deadline: window.until.deadline) { self.beginStopping() }
        }
        switch arrival {
        case .open(let rate, let burst): arrive(from: now, rate: rate / Double(burst), burst: burst)
        case .closed(let count):
            (sessions, closedSessions) = (Array(repeating: Session(), count: count), count)
            sources += count
            for session in 0 ..< count { beginTurn(session, due: Instant(.now())) }
            endSource()
        }
    }

    /// Begins every turn that is due, and comes back when the next one is.
    private func arrive(from first: Instant, rate: Double, burst: Int) {
        let now = Instant(.now())
        var due = first
        while state == .running, due <= now {
            for _ in 0 ..< burst { beginTurn(newSession(), due: due) }
            due = due + TimeSpan(nanoseconds: Int64(min(Arrival.gap(at: rate, &draws), 1e9) * 1e9) + 1)
        }
        guard state == .running else { return }
        eventLoop.scheduleBehindSockets(deadline: due.deadline) { [due] in
            self.arrive(from: due, rate: rate, burst: burst)
        }
    }

    private func beginStopping() {
        if state == .running { state = .stopping }
        finishIfDone()
    }

    private func endSource() {
        sources -= 1
        finishIfDone()
    }

    private func finishIfDone() {
        if sources == 0 || state == .stopping && inFlight == 0 { finish() }
    }

    private func finish() {
        state = .finished
        endTimer.take()?.cancel()
        guard let continuation = whenFinished.take() else { return }
        var record = LoadRecord(sumOf: phaseRecords)
        record.span = max(min(Instant(.now()), window.until) - window.from, TimeSpan(nanoseconds: 1))
        continuation.resume(returning: record)
    }

    // MARK: Turns

    private func newSession() -> Int {
        sources += 1
        if let unused = unusedSessions.popLast() { return unused }
        sessions.append(Session())
        return sessions.count - 1
    }

    private func beginTurn(_ session: Int, due: Instant) {
        guard state == .running, due < window.until, countLeft > 0 else { return beginStopping() }
        perform(workload.next(in: session, due: due), in: session, at: due)
    }

    private func perform(_ step: consuming LoadStep, in session: Int, at now: Instant, leastPause: TimeSpan = .zero) {
        switch consume step {
        case .send(let request): send(request, in: session, due: now)
        case .pause(let span): endTurn(session, at: now, pause: max(span, leastPause))
        case .later(let delays, let request):
            for delay in delays { plan(request, after: delay) }
            endTurn(session, at: now, pause: leastPause)
        case .end: if case .open = arrival { beginStopping() } else { endSource() }
        }
    }

    private func endTurn(_ session: Int, at now: Instant, pause: TimeSpan) {
        guard session < closedSessions else {
            unusedSessions.append(session)
            return endSource()
        }
        guard pause > .zero, state == .running, countLeft > 0 else { return beginTurn(session, due: now) }
        after(pause) { self.beginTurn(session, due: Instant(.now())) }
    }

    private func plan(_ request: @escaping (_ session: Int) -> LoadRequest, after delay: TimeSpan) {
        sources += 1
        after(delay) { [self] in
            guard state == .running else { return }
            let session = newSession()
            sources -= 1
            send(request(session), in: session, due: Instant(.now()))
        }
    }

    private func after(_ delay: TimeSpan, _ body: @escaping () -> Void) {
        eventLoop.assumeIsolated().scheduleTask(in: .nanoseconds(delay.nanoseconds), body)
    }

    // MARK: Requests

    private func send(_ request: consuming LoadRequest, in number: Int, due: Instant) {
        guard countLeft > 0 else { return beginStopping() }
        var session = sessions[number]
        (session.due, session.phase, session.isRead) = (due, phaseRecords.count - 1, request.isRead)
        session.isOfWarmup = due < window.from
        session.isMeasured = request.isMeasured && takeMeasured(at: due)
        if session.isMeasured { phaseRecords[session.phase].requests += 1 }
        if let history, case .object(let asked) = request.body {
            let process = session.process ?? history.newProcess()
            (session.process, session.record) = (process, history.call(asked, by: process))
        }
        sessions[number] = session
        inFlight += 1
        client.submit(request, tag: number, to: self)
    }

    /// Whether a request at this time is measured; if so, it is counted off.
    private func takeMeasured(at instant: Instant) -> Bool {
        guard instant >= window.from, instant < window.until, countLeft > 0 else { return false }
        countLeft -= 1
        return true
    }

    package func answered(_ number: Int, _ reply: LoadReply) {
        guard state != .finished else { return }
        let (session, now) = (sessions[number], Instant(.now()))
        inFlight -= 1
        if reply.isAbandoned {
            // The operation stays open in the history, and a process has only one open operation.
            sessions[number].process = nil
        } else {
            if let record = session.record { history?.complete(record, with: reply) }
            count(reply, of: session, at: now)
        }
        sessions[number].record = nil
        // Without a pause, a cluster that refuses everything would keep this thread spinning.
        let leastPause = reply.failure == nil ? TimeSpan.zero : .milliseconds(1)
        let step = workload.answered(reply, in: number, due: session.due, at: now)
        perform(step, in: number, at: now, leastPause: leastPause)
        finishIfDone()
    }

    private func count(_ reply: LoadReply, of session: Session, at now: Instant) {
        if !session.isMeasured {
            // In a closed loop, a request of the warm-up that still waits holds others back, perhaps until the end.
            let last = min(now, Instant(nanoseconds: window.until.nanoseconds - 1))
            guard session.isOfWarmup, closedSessions > 0, takeMeasured(at: last) else { return }
            phaseRecords[session.phase].requests += 1
        }
        let (latency, isLate) = (now - session.due, now >= window.until)
        phaseRecords[session.phase].count(reply, isRead: session.isRead, latency: latency, isLate: isLate)
        interval?.count(reply, isRead: session.isRead, latency: latency, isLate: isLate)
    }
}
