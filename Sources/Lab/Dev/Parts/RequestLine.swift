// One kind of request, counted from a client's bytes in to its bytes out, on a new cluster of three nodes.

import CoterieLoad
import NIOCore

/// 48 connections, spread over the nodes. In each round a node gets 16 requests, on average where they are pipelined.
struct RequestLine {
    private static let requestsOfNode = 16
    static let connections = SteppedCluster.nodes * requestsOfNode
    /// Longer than a node lets a write to the third owner, and its fsync, wait.
    private static let aftermath = TimeAmount.milliseconds(45)

    /// Requests that write the keys. The request with the number `n` goes to the node `n % 3`.
    struct Fill {
        let spoken: LoadProtocol
        let count: Int
        var atOnce = connections
        let exchange: (Int) -> Exchange
    }

    let spoken: LoadProtocol
    var pipeline = 1
    /// How many requests are counted: whole rounds, and fewer of dear requests.
    var rounds = 12
    let fill: Fill
    /// Is given each number once, from 0 upwards.
    let exchange: (Int) -> Exchange

    func measure(as name: String, times: Int) throws -> Part.Tally {
        let cluster = try SteppedCluster()
        defer { cluster.stop() }
        try fillKeys(of: cluster)
        let clients = try connect(to: cluster, from: Self.connections, speaking: spoken)
        // What is made at a connection's first requests is not the line's.
        let warming = max(2, pipeline)
        try play(0 ..< warming, by: clients, on: cluster)
        cluster.suspendBackgroundWork()
        let (records, messages) = (try cluster.countRecords(), cluster.messages)
        try Callgrind.profile(name) { try play(warming ..< warming + rounds * times, by: clients, on: cluster) }
        return Part.Tally(
            operations: rounds * times * Self.connections, records: try cluster.countRecords() - records,
            messages: cluster.messages - messages)
    }

    private func fillKeys(of cluster: SteppedCluster) throws {
        let clients = try connect(to: cluster, from: 0, speaking: fill.spoken)
        for number in 0 ..< fill.count {
            clients[number % clients.count].send(fill.exchange(number))
            if (number + 1).isMultiple(of: fill.atOnce) { try awaitReplies(to: clients, on: cluster) }
        }
        try awaitReplies(to: clients, on: cluster)
        // The owners exchange their clocks, as they have on a cluster that has run for a while.
        try cluster.run(for: .seconds(2))
    }

    private func connect(
        to cluster: SteppedCluster, from first: Int, speaking spoken: LoadProtocol
    ) throws -> [SteppedClient] {
        let clients = try (first ..< first + Self.connections).map {
            try SteppedClient($0, of: cluster, speaking: spoken)
        }
        try awaitReplies(to: clients, on: cluster)
        return clients
    }

    private func play(_ rounds: Range<Int>, by clients: [SteppedClient], on cluster: SteppedCluster) throws {
        func pipelines(before round: Int) -> Int { round * Self.requestsOfNode / pipeline * SteppedCluster.nodes }
        precondition((rounds.count * Self.requestsOfNode).isMultiple(of: pipeline), "\(rounds) ends within a pipeline")
        for round in rounds {
            for turn in pipelines(before: round) ..< pipelines(before: round + 1) {
                for number in turn * pipeline ..< (turn + 1) * pipeline {
                    clients[turn % clients.count].send(exchange(number))
                }
            }
            try awaitReplies(to: clients, on: cluster)
        }
        try cluster.run(for: Self.aftermath)
    }

    private func awaitReplies(to clients: [SteppedClient], on cluster: SteppedCluster) throws {
        try cluster.run(until: "all requests are answered") { try clients.allSatisfy { try $0.takeReplies() } }
    }
}
