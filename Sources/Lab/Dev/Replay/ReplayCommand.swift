// `coterie-dev replay`: the load generator of `make bench`, the same for Coterie and for Valkey.

import ArgumentParser
import CoterieClient
import CoterieExperimentCommands
import CoterieLoad
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import Foundation
import Histogram
import NIOCore
import NIOPosix

struct ReplayCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "replay", abstract: "Send rendered requests to ports of this machine.",
        discussion: """
            Reads a plan as one line of JSON, connects, and prints an empty line. After another line of input it runs \
            the plan and prints the outcome as JSON. So the caller can read the servers' CPU clocks around the load \
            alone. Tests/Benchmarks/matrix makes the plans.
            """)

    /// The fields of a plan beyond those of `TemplateWorkload.Plan`.
    private struct Setup: Decodable {
        let ports: [Int]
        /// Sent on each connection before the measurement.
        let greeting: Data
        let greetingReplies: Int
        let reminder: Data?
        let listener: EventCounter.Plan?
    }

    private struct Outcome: Encodable {
        let requests: Int
        let seconds: Double
        /// Of a whole pipeline.
        let p99Milliseconds: Double
        let clientSeconds: Double
        let nextSerial: Int
    }

    private static let timeout = TimeSpan.seconds(30)

    func run() async throws {
        let json = Data((readLine() ?? "").utf8)
        let plan = try JSONDecoder().decode(TemplateWorkload.Plan.self, from: json)
        let setup = try JSONDecoder().decode(Setup.self, from: json)
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let client = try await connect(plan.connections, plan.protocol, setup, on: loop)
        let counter =
            if let plan = setup.listener { try await EventCounter.listening(plan, on: loop) } else {
                EventCounter?.none
            }
        let workload = TemplateWorkload(plan)
        let load = Load(workload, through: client, arrival: .closed(sessions: plan.connections))
        var reminding: Load?
        if let request = setup.reminder {
            let own = try await connect(1, .redis, setup, on: loop)
            reminding = Load(Reminder(request, beside: workload), through: own, arrival: .closed(sessions: 1))
        }
        try FileHandle.standardOutput.write(contentsOf: Data("\n".utf8))
        guard readLine() != nil else { throw ExitCode.failure }

        let reminders = Task { [reminding] in await reminding?.run() }
        let (began, cpuBefore) = (Instant(.now()), ProcessorClock.now)
        let record = await load.run(duration: plan.seconds.map { TimeSpan(nanoseconds: Int64($0 * 1e9)) })
        let cpu = ProcessorClock.now - cpuBefore
        reminding?.stop()
        let refusal = await reminders.value?.firstFailure
        if let failure = workload.failure ?? refusal { throw failure }
        try await counter?.reach(events: workload.requests)
        // The time ends with the last reply, so requests that are in flight at the deadline count with all their time.
        let outcome = Outcome(
            requests: workload.requests, seconds: Double((workload.lastReply - began).nanoseconds) / 1e9,
            p99Milliseconds: Double(record.latencies.valueAtPercentile(99)) / 1e6, clientSeconds: Double(cpu) / 1e9,
            nextSerial: workload.nextSerial)
        try FileHandle.standardOutput.write(contentsOf: JSONEncoder().encode(outcome) + Data("\n".utf8))
        // Closing the connections is work for the servers, so it waits until the caller has read their clocks.
        _ = readLine()
    }

    private func connect(_ count: Int, _ spoken: LoadProtocol, _ setup: Setup, on loop: any EventLoop) async throws
        -> PipeliningClient
    {
        let endpoints = (0 ..< count).map { Endpoint(host: "127.0.0.1", port: setup.ports[$0 % setup.ports.count]) }
        var target = LoadTarget(spoken, endpoints)
        target.settings.defaultTimeout = Self.timeout
        target.greeting = LoadRequest(
            .rendered(ByteBuffer(bytes: setup.greeting), replies: setup.greetingReplies, writes: false))
        let client = PipeliningClient(target, on: loop)
        try await client.awaitConnections(atMost: Self.timeout)
        return client
    }
}

/// Sends its two commands whenever no reply has come for a millisecond.
private final class Reminder: LoadWorkload {
    private let request: LoadRequest
    private let load: TemplateWorkload
    private static let silence = TimeSpan.milliseconds(1)

    /// Both workloads must run on one event loop.
    init(_ bytes: Data, beside load: TemplateWorkload) {
        request = LoadRequest(.rendered(ByteBuffer(bytes: bytes), replies: 2, writes: false), route: 0)
        self.load = load
    }

    func next(in session: Int, due: Instant) -> LoadStep {
        let left = load.lastReply + Self.silence - due
        return left > .zero ? .pause(left) : .send(request)
    }

    func answered(_ reply: LoadReply, in session: Int, due: Instant, at now: Instant) -> LoadStep {
        .pause(Self.silence)
    }
}
