// `coterie bench`: load on a cluster, through any of its doors, and what it took.

import ArgumentParser
import CCoterieSystem
import CoterieClient
import CoterieCommandSupport
import CoterieLab
import CoterieLoad
import CoteriePrimitives
import CoterieRing
import CoterieServer
import CoterieWire

struct BenchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bench", abstract: "Measure a cluster's throughput and latency.",
        discussion: """
            A closed loop (the default) measures throughput: connections × pipeline requests are in flight, and each \
            response starts the next request. An open loop (--rate) measures latency at a given load: requests arrive \
            at random (Poisson), and latency counts from the time a request was due. Requests in flight at the end \
            count for latencies and outcomes, but not for the rate.

            Before the measurement, every key is read, and is written if the workload reads it and it does not have \
            exactly one value. A put replaces the value that this run last saw. With --blind a put has no context, so \
            it can create siblings; a blind run keeps no state per key and suits millions of keys.

            Workloads of YCSB are ycsb-a (half updates), b (5 % updates), c (reads alone), d (5 % inserts, the newest \
            are read), f (half read, change, write: two requests), or a file of YCSB's.

            The native client sends each request to an owner. With the other protocols, connections are spread over \
            the nodes and runs are blind; --node HOST:PORT then names that protocol's port, which may belong to a \
            Redis server.

            Examples:
              coterie bench
              coterie bench --workload put --r 2 --w 2 --duration 30s
              coterie bench --workload mixed --reads 95 --distribution zipfian
              coterie bench --workload ycsb-d --door http
              coterie bench --door redis --connections 1000 --pipeline 1
              coterie bench --rate 5000 --duration 1m --json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(help: "The client protocol.") var door = LoadProtocol.native
    @Option(
        help: ArgumentHelp("The workload: put, get, mixed, ycsb-a, b, c, d, f, or a file.", valueName: "name|file"),
        completion: .list(Self.plainWorkloads + RequestMix.core.map(\.name)))
    var workload = "mixed"
    @Option(help: ArgumentHelp("The percentage of reads in a mixed workload.", valueName: "percent"))
    var reads = 50
    @Option(help: ArgumentHelp("How many different keys (default: the workload's, or 100000).", valueName: "count"))
    var keys: Int?
    @Option(help: "The key distribution (default: the workload's, or uniform).")
    var distribution: RequestMix.Popularity?
    @Option(help: ArgumentHelp("The skew of zipfian, more than 0 and less than 1.", valueName: "skew")) var theta = 0.99
    @Option(help: ArgumentHelp("Bytes of each value (default: the workload's, or 100).", valueName: "bytes"))
    var valueSize: Int?
    @Option(help: ArgumentHelp("The bucket type (default: default; through riak and http: lww).", valueName: "type"))
    var type: String?
    @Option(help: "The bucket; its keys are overwritten.") var bucket = "bench"

    @Option(help: ArgumentHelp("How long to measure.", valueName: "time")) var duration = TimeFlag(span: .seconds(10))
    @Option(help: ArgumentHelp("How long to run before measuring.", valueName: "time"))
    var warmup = TimeFlag(span: .seconds(2))
    @Option(help: ArgumentHelp("Measure this many requests instead of a duration.", valueName: "requests")) var count:
        Int?
    @Option(help: ArgumentHelp("Open loop: requests a second.", valueName: "requests")) var rate: Double?
    @Option(help: ArgumentHelp("Open loop: requests that arrive together, as in a pipeline.", valueName: "count"))
    var burst = 1
    @Option(help: ArgumentHelp("Connections; per node for the native client.", valueName: "count"))
    var connections = 4
    @Option(help: ArgumentHelp("Requests in flight per connection (closed loop).", valueName: "count"))
    var pipeline = 16
    @Option(help: ArgumentHelp("Threads of the client.", valueName: "count")) var threads = 1

    @Option(help: ArgumentHelp("Replicas that must answer a read.", valueName: "quorum")) var r: QuorumFlag?
    @Option(help: ArgumentHelp("Replicas that must acknowledge a write.", valueName: "quorum")) var w: QuorumFlag?
    @Option(help: ArgumentHelp("Owners that must have fsynced a write.", valueName: "quorum")) var dw: QuorumFlag?
    @Option(help: ArgumentHelp("The timeout of one request.", valueName: "time"))
    var timeout = TimeFlag(span: .seconds(10))
    @Flag(help: "Send puts without a context.") var blind = false
    @Flag(inversion: .prefixedNo, help: "Read all keys first, and write the missing ones.") var preload = true
    @Option(help: ArgumentHelp("The random seed for keys and arrivals.", valueName: "number")) var seed: UInt64 = 1
    @Option(
        help: ArgumentHelp(
            "Processes whose CPU time is shown (default: the nodes of the local cluster).", valueName: "pid,pid"))
    var pids: PidList?
    @Flag(help: "Print one JSON object.") var json = false

    func validate() throws {
        let ranges: [(String, Int?, ClosedRange<Int>)] = [
            ("reads", reads, 0 ... 100), ("keys", keys, 1 ... 20_000_000), ("value-size", valueSize, 0 ... 16 << 20),
            ("connections", connections, 1 ... (door == .native ? 64 : 50_000)), ("pipeline", pipeline, 1 ... 10_000),
            ("threads", threads, 1 ... 64), ("burst", burst, 1 ... 10_000),
        ]
        for case (let name, let value?, let allowed) in ranges where !allowed.contains(value) {
            throw ValidationError("--\(name) \(value): allowed are \(allowed.lowerBound) to \(allowed.upperBound)")
        }
        if connections * pipeline > 1_000_000 {
            throw ValidationError(
                "--connections \(connections) --pipeline \(pipeline): at most 1000000 requests under way")
        }
        if door == .redis, let type {
            throw ValidationError("--type \(type): all keys of the Redis protocol have the bucket type redis")
        }
        try require("count", count, atLeast: 1)
        if let rate, !(rate > 0 && rate <= 10_000_000) {
            throw ValidationError("--rate \(rate): more than 0, up to 10000000")
        }
        if burst > 1, rate == nil {
            throw ValidationError("--burst \(burst): it needs --rate; a closed loop has --pipeline")
        }
        guard theta > 0, theta < 1 else { throw ValidationError("--theta \(theta): more than 0 and less than 1") }
        for (name, time) in [("duration", duration), ("timeout", timeout)] where time.span <= .zero {
            throw ValidationError("--\(name): more than 0")
        }
        if threads > connections {
            throw ValidationError(
                "--threads \(threads): each thread needs a connection; --connections is \(connections)")
        }
    }

    static let plainWorkloads = ["put", "get", "mixed"]

    /// What `--workload`, `--reads` and `--distribution` say together.
    func mix() throws -> RequestMix {
        var mix = RequestMix(name: workload)
        if let reads = ["put": 0, "get": 100, "mixed": reads][workload] {
            (mix.read, mix.update, mix.popularity) = (Double(reads), Double(100 - reads), .uniform)
        } else {
            mix = try RequestMix.chosen(by: workload, besides: Self.plainWorkloads)
        }
        mix.popularity = distribution ?? mix.popularity
        return mix
    }

    func run() async throws {
        let known = try cluster.find()
        let plan = try BenchPlan(self, known)
        // Each connection takes one; many systems begin with 1,024.
        _ = coterie_allow_open_files()
        let processes = pids.map { $0.processes } ?? NodeProcess.ofLocalCluster(cluster)
        let run = BenchRun(plan: plan, processes: processes, showsProgress: Output.error.isTerminal && !json)
        let report = try await run.perform()
        if json {
            Output.standard.line(try JSONText.of(report))
        } else {
            for line in report.lines(on: .standard) { Output.standard.line(line) }
        }
        if report.isInterrupted { throw Interrupted(signal: 2) }
        if report.total.operations == 0 {
            throw CommandFailure(.failed, json ? "" : "no request succeeded: see the errors above")
        }
    }
}

extension RequestMix.Popularity: ExpressibleByArgument {}

/// `12,34` on the command line.
struct PidList: ExpressibleByArgument, Sendable {
    let processes: [NodeProcess]

    init?(argument: String) {
        var processes: [NodeProcess] = []
        for part in argument.split(separator: ",") {
            guard let pid = Int32(part), pid > 0 else { return nil }
            processes.append(NodeProcess(name: "pid \(pid)", pid: pid))
        }
        guard !processes.isEmpty else { return nil }
        self.processes = processes
    }
}
