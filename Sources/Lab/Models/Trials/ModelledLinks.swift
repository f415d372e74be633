// The connections between modelled nodes. A message arrives no sooner than the one before it, and a message that nobody waits for
// leaves with the next one, or when its node's patience ends.

import CoterieLatency
import CoteriePrimitives

/// All connections of a modelled cluster. Times are in milliseconds.
struct ModelledLinks<Message> {
    private struct Connection {
        /// When the last piece left, arrives at the earliest, and is handled.
        var sent = -1.0
        var arrival = 0.0
        var handled = 0.0
        var waiting: [Message] = []
        /// When those leave at the latest.
        var due = 0.0
    }

    /// For each node, the first node of its zone.
    let zones: [Int]
    private let times: ClusterTimes
    private let samplers: (way: LatencySampler, farWay: LatencySampler, hop: LatencySampler, wake: LatencySampler)
    private var draws: SeededGenerator
    private var connections: [Connection]
    /// When each node's patience ends. A node has one timer for all its connections.
    private var timers: [Double]

    init(_ cluster: ModelledCluster, draws: SeededGenerator) {
        (times, self.draws) = (cluster.times, draws)
        zones = cluster.zones.compactMap(cluster.zones.firstIndex)
        samplers = (.init(times.way), .init(times.farWay), .init(times.hop), .init(times.wake))
        connections = Array(repeating: Connection(), count: cluster.nodes * cluster.nodes)
        timers = Array(repeating: 0, count: cluster.nodes)
    }

    /// Sends a piece. Returns when it is handled, and the waiting messages that it takes along in front of its own.
    mutating func send(from: Int, to: Int, at now: Double) -> (handled: Double, along: [Message]) {
        let index = from * zones.count + to
        // What leaves at the same moment is one piece, and what had to wait arrives together with what it waited for.
        if connections[index].sent < now {
            connections[index].sent = now
            let arrival = now + (zones[from] == zones[to] ? samplers.way.draw(&draws) : samplers.farWay.draw(&draws))
            if arrival > connections[index].arrival {
                connections[index].arrival = arrival
                connections[index].handled = max(
                    connections[index].handled, arrival + samplers.wake.draw(&draws) + samplers.hop.draw(&draws))
            }
        }
        return (connections[index].handled, exchange(&connections[index].waiting, with: []))
    }

    /// Lets a message wait. Returns when to ask `isDue`; nil if others wait already.
    mutating func putOff(_ message: Message, from: Int, to: Int, at now: Double) -> Double? {
        let index = from * zones.count + to
        connections[index].waiting.append(message)
        guard connections[index].waiting.count == 1 else { return nil }
        if timers[from] <= now { timers[from] = now + times.patience }
        let background = times.chatter.map { now - Elementary.ln(draws.positiveUnit()) * $0 } ?? .infinity
        connections[index].due = min(timers[from], background)
        return connections[index].due
    }

    /// Whether messages have waited long enough.
    func isDue(from: Int, to: Int, at now: Double) -> Bool {
        let index = from * zones.count + to
        return !connections[index].waiting.isEmpty && connections[index].due <= now
    }
}
