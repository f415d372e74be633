// The event loop of one plan.

import Foundation

final class Run {
    private static let timeoutSeconds = 30.0

    private let plan: Plan
    private let numbers: Numbers
    private let clients: [Client]
    private let listeners: [Listener]
    private let reminder: Reminder?
    /// Those of the clients, the listeners and the reminder, in this order.
    private let connections: [Connection]
    private var descriptors: [pollfd]
    private var lastProgress = seconds(of: CLOCK_MONOTONIC)

    /// Returns when every connection has been greeted.
    init(_ plan: Plan) throws {
        let numbers = Numbers(firstSerial: plan.firstSerial)
        (self.plan, self.numbers) = (plan, numbers)
        clients = try (0 ..< plan.connections).map { try Client(number: $0, of: plan, numbers: numbers) }
        listeners = try plan.listeners.map(Listener.init)
        reminder = try plan.reminder.map { try Reminder($0, port: plan.nodes[0].port) }
        connections = clients.map(\.connection) + listeners.map(\.connection) + (reminder.map { [$0.connection] } ?? [])
        descriptors = connections.map { pollfd(fd: $0.descriptor, events: 0, revents: 0) }
        try wait(for: "greetings") { clients.allSatisfy { $0.missingReplies == 0 } && listeners.allSatisfy(\.isReady) }
    }

    /// The time ends with the last reply, so requests that are under way at the deadline count with all their time.
    func measure() throws -> Outcome {
        var outcome = Outcome()
        let (began, cpuBefore) = (seconds(of: CLOCK_MONOTONIC), seconds(of: CLOCK_PROCESS_CPUTIME_ID))
        let deadline = began + (plan.seconds ?? .infinity)
        var sentAt = clients.map { _ in began }
        var latencies: [Double] = []
        var busy = 0
        func send(_ index: Int, at now: Double) throws {
            let count = try clients[index].sendPipeline()
            sentAt[index] = now
            outcome.requests += count
            if count > 0 { busy += 1 }
        }
        for index in clients.indices { try send(index, at: began) }
        while busy > 0 {
            try step(awaiting: "replies") { index in
                let now = seconds(of: CLOCK_MONOTONIC)
                latencies.append(now - sentAt[index])
                busy -= 1
                lastProgress = now
                if now < deadline { try send(index, at: now) }
            }
        }
        outcome.seconds = seconds(of: CLOCK_MONOTONIC) - began
        outcome.clientSeconds = seconds(of: CLOCK_PROCESS_CPUTIME_ID) - cpuBefore
        try wait(for: "an event of each request") { listeners.allSatisfy { $0.events >= outcome.requests } }
        outcome.p99Milliseconds = 1_000 * latencies.sorted()[latencies.count * 99 / 100]
        outcome.nextSerial = numbers.serial
        return outcome
    }

    private func wait(for what: String, until isDone: () -> Bool) throws {
        let deadline = seconds(of: CLOCK_MONOTONIC) + Self.timeoutSeconds
        while !isDone() {
            guard seconds(of: CLOCK_MONOTONIC) < deadline else { throw Failure("timed out waiting for \(what)") }
            try step(awaiting: what) { _ in }
        }
    }

    /// Serves the sockets that are ready. `answered` gets each client whose pipeline is complete.
    private func step(awaiting what: String, answered: (Int) throws -> Void) throws {
        for index in connections.indices { descriptors[index].events = connections[index].events }
        let due = reminder?.isDue == true ? reminder : nil
        let ready = poll(&descriptors, nfds_t(connections.count), due == nil ? Int32(1_000 * Self.timeoutSeconds) : 1)
        guard ready >= 0 else { throw Failure(call: "poll") }
        guard ready > 0 else {
            guard seconds(of: CLOCK_MONOTONIC) < lastProgress + Self.timeoutSeconds, let due else {
                throw Failure("timed out waiting for \(what)")
            }
            return try due.send()
        }
        for index in connections.indices where descriptors[index].revents != 0 {
            try connections[index].flush()
            guard descriptors[index].revents != Int16(POLLOUT) else { continue }
            try connections[index].receive()
            switch index {
            case clients.indices:
                let wasWaiting = clients[index].missingReplies > 0
                try clients[index].takeReplies()
                if wasWaiting, clients[index].missingReplies == 0 { try answered(index) }
            case ..<(clients.count + listeners.count): listeners[index - clients.count].takeEvents()
            default: try reminder?.takeReplies()
            }
        }
    }
}

private func seconds(of clock: clockid_t) -> Double {
    var time = timespec()
    clock_gettime(clock, &time)
    return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
}
