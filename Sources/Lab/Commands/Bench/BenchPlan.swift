// A benchmark, fully decided.

import ArgumentParser
import CoterieClient
import CoterieCommandSupport
import CoterieLab
import CoteriePrimitives
import CoterieRing
import CoterieServer
import CoterieTransport
import CoterieWire

/// What a run does. A value: the same for all threads.
package struct BenchPlan: Sendable {
    var door: BenchDoor
    /// Of the door; never empty.
    var endpoints: [Endpoint]
    package var routing: ClientSettings.Routing
    let security: ClientSecurity
    var mix: RequestMix
    /// At the beginning; inserts add some.
    package var keys: Int
    var theta: Double
    var valueSize: Int
    /// Where it is less than `valueSize`, each value is of some size between them.
    package var leastValueSize: Int
    var type: String
    package var bucket: String
    var duration: TimeSpan
    var warmup: TimeSpan
    package var count: Int?
    package var rate: Double?
    /// Requests that arrive together in an open loop.
    var burst = 1
    var connections: Int
    var pipeline: Int
    var threads: Int
    var timeout: TimeSpan
    package var options: RequestOptions
    var isBlind: Bool
    package var preloads: Bool
    var seed: UInt64

    /// The plan of `coterie bench` with these arguments.
    package init(arguments: [String], _ cluster: KnownCluster) throws {
        try self.init(BenchCommand.parse(arguments), cluster)
    }

    init(_ command: BenchCommand, _ cluster: KnownCluster) throws {
        door = command.door
        endpoints = cluster.nodes.compactMap(door.endpoint)
        routing = cluster.isChosen ? .seeds : .owners
        security = cluster.security
        guard door == .native || security.tls == nil && security.login == nil else {
            throw CommandFailure(
                .usage, "bench has TLS and logins only for the native protocol; for Redis' use redis-benchmark --tls")
        }
        mix = try command.mix()
        keys = command.keys ?? mix.keys ?? 100_000
        theta = command.theta
        valueSize = command.valueSize ?? mix.valueSize ?? 100
        leastValueSize = valueSize
        type = command.type ?? door.usualType
        bucket = command.bucket
        duration = command.duration.span
        warmup = command.warmup.span
        count = command.count
        rate = command.rate
        burst = command.burst
        connections = command.connections
        pipeline = command.pipeline
        threads = command.threads
        options = RequestOptions()
        options.r = command.r?.quorum
        options.w = command.w?.quorum
        options.dw = command.dw?.quorum
        timeout = command.timeout.span
        options.timeout = timeout
        isBlind = command.blind || door != .native
        preloads = command.preload && (mix.reads || !isBlind)
        seed = command.seed
    }

    /// Those that were chosen.
    var quorums: [(name: String, value: Quorum)] {
        [("r", options.r), ("w", options.w), ("dw", options.dw)].compactMap { name, value in value.map { (name, $0) } }
    }

    /// Requests under way in a closed loop.
    var inFlight: Int { connections * pipeline }

    /// Requests under way while keys are looked at or written beforehand: many, but no more than 64 MiB of values.
    var loadedAtOnce: Int { max(threads, min(512, (64 << 20) / max(1, valueSize))) }

    /// How many requests an open loop may have under way: what comes on top is counted as refused.
    static let maxOpenInFlight = 100_000

    /// How long connections are waited for; then the run begins with those that there are.
    package var connectionPatience: TimeSpan { clientSettings.connectTimeout * 2 + .milliseconds(Int64(connections)) }

    var clientSettings: ClientSettings {
        var settings = ClientSettings()
        settings.name = "coterie bench"
        settings.routing = routing
        settings.connectionsPerNode = max(1, connections / threads)
        settings.maxPending = rate == nil ? max(inFlight, loadedAtOnce) + 16 : Self.maxOpenInFlight
        settings.maxPendingBytes = 1 << 40
        settings.maxInFlightPerConnection = settings.maxPending
        // What is measured is one request, not the better of two.
        settings.hedgeAfter = nil
        return settings
    }

    /// One line about what is done.
    var title: String {
        let what = mix.name == "mixed" ? "\(Int(mix.read)) % get, \(Int(mix.update)) % put" : mix.name
        let skew = mix.popularity == .uniform ? "uniform" : "\(mix.popularity) \(theta)"
        let quorums = quorums.map { "\($0.name)=\($0.value)" }.joined(separator: " ")
        return "\(what), \(valueSize)-byte values, \(grouped(keys)) keys (\(skew)), type \(type)"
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

extension RequestMix {
    /// Whether any key is read.
    package var reads: Bool { read + readModifyWrite > 0 }
}
