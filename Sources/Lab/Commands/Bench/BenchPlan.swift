// A benchmark, fully decided.

import CoterieClient
import CoterieCommandSupport
import CoterieLab
import CoterieLoad
import CoteriePrimitives
import CoterieRing
import CoterieServer
import CoterieTransport
import CoterieWire

/// What a run does. A value: the same for all threads.
struct BenchPlan: Sendable {
    /// With one endpoint for each node.
    private var target: LoadTarget
    private(set) var workload: MixWorkload.Plan
    let type: String
    let theta: Double
    let duration, warmup: TimeSpan
    let count: Int?
    let rate: Double?
    let burst, connections, pipeline, threads: Int
    let preloads: Bool
    let seed: UInt64

    init(_ command: BenchCommand, _ cluster: KnownCluster) throws {
        let (door, mix) = (command.door, try command.mix())
        guard door == .native || cluster.security.tls == nil && cluster.security.login == nil else {
            throw CommandFailure(
                .usage, "bench has TLS and logins only for the native protocol; for Redis' use redis-benchmark --tls")
        }
        (theta, duration, warmup) = (command.theta, command.duration.span, command.warmup.span)
        (count, rate, burst, seed) = (command.count, command.rate, command.burst, command.seed)
        (connections, pipeline, threads) = (command.connections, command.pipeline, command.threads)
        // Blind puts would pile up in a type that keeps siblings.
        type = command.type ?? (door == .native ? "default" : door == .redis ? "redis" : "lww")

        let keys = KeySpace(count: command.keys ?? mix.keys ?? 100_000, type: type, bucket: command.bucket)
        let valueSize = command.valueSize ?? mix.valueSize ?? 100
        workload = MixWorkload.Plan(mix, keys: keys, theta: theta)
        workload.valueSizes = valueSize ... valueSize
        workload.options = RequestOptions(r: command.r?.quorum, w: command.w?.quorum, dw: command.dw?.quorum)
        workload.options.timeout = command.timeout.span
        workload.isBlind = command.blind || door != .native
        preloads = command.preload && (workload.reads || !workload.isBlind)

        target = LoadTarget(door, cluster.nodes.compactMap { door.endpoint(of: $0) })
        target.security = cluster.security
        target.pipeline = pipeline
        target.keepsBurstsWhole = rate != nil
        target.setQuorums(of: workload.options)
        var settings = ClientSettings()
        settings.name = "coterie bench"
        settings.routing = cluster.isChosen ? .seeds : .owners
        settings.connectionsPerNode = max(1, connections / threads)
        settings.defaultTimeout = command.timeout.span
        // What an open loop asks beyond this is counted as refused.
        settings.maxPending = rate == nil ? max(inFlight, loadedAtOnce) + 16 : 100_000
        settings.maxPendingBytes = 1 << 40
        settings.maxInFlightPerConnection = settings.maxPending
        // What is measured is one request, not the better of two.
        settings.hedgeAfter = nil
        target.settings = settings
    }

    var door: LoadProtocol { target.spoken }
    var mix: RequestMix { workload.mix }
    var valueSize: Int { workload.valueSizes.upperBound }
    private var inFlight: Int { connections * pipeline }

    /// Requests in flight while the keys are preloaded: many, but no more than 64 MiB of values.
    var loadedAtOnce: Int { max(threads, min(512, (64 << 20) / max(1, valueSize))) }

    /// After this time, the run begins with the connections that there are.
    var connectionTimeout: TimeSpan { target.settings.connectTimeout * 2 + .milliseconds(Int64(connections)) }

    func target(ofThread thread: Int) -> LoadTarget {
        guard door != .native else { return target }
        var own = target
        let nodes = target.endpoints
        own.endpoints = stride(from: thread, to: connections, by: threads).map { nodes[$0 % nodes.count] }
        return own
    }

    func arrival(ofThread thread: Int) -> Load.Arrival {
        if let rate { return .open(rate: rate / Double(threads), burst: burst) }
        return .closed(sessions: inFlight / threads + (thread < inFlight % threads ? 1 : 0))
    }

    /// One line about what is done.
    var title: String {
        let what = mix.name == "mixed" ? "\(Int(mix.read)) % get, \(Int(mix.update)) % put" : mix.name
        let skew = mix.popularity == .uniform ? "uniform" : "\(mix.popularity) \(theta)"
        let quorums = workload.options.quorums.map { "\($0.name)=\($0.value)" }.joined(separator: " ")
        return "\(what), \(valueSize)-byte values, \(grouped(workload.keys.count)) keys (\(skew)), type \(type)"
            + (quorums.isEmpty ? "" : ", \(quorums)")
    }

    var loopTitle: String {
        let until = count.map { "\(grouped($0)) requests" } ?? SettingText.text(of: duration)
        let client =
            "\(threads) thread\(threads == 1 ? "" : "s"), "
            + "\(grouped(connections)) connection\(connections == 1 ? "" : "s") to "
            + (door == .native ? "each node" : "the \(door) listener")
        let warmup = SettingText.text(of: warmup)
        if let rate {
            let together = burst == 1 ? "" : " (\(burst) at a time)"
            return "open loop: \(grouped(Int(rate))) requests/s\(together), \(client), \(until) after \(warmup)"
        }
        return
            "closed loop: \(grouped(inFlight)) requests under way (\(grouped(connections)) × \(pipeline)), "
            + "\(client), \(until) after \(warmup)"
    }
}
