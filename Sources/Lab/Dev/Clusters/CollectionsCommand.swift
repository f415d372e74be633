// `coterie-dev collections`: what an addition to a set costs at different sizes, and how large counters, sets and maps
// are after many updates. For `make bench PART=collections`.

import ArgumentParser
import CoterieCausality
import CoterieClient
import CoterieCommandSupport
import CoterieExperimentCommands
import CoterieOperatingCommands
import CoteriePrimitives
import CoterieServer
import CoterieTypes
import CoterieWire
import Foundation
import NIOCore

struct CollectionsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "collections",
        abstract: "Measure additions to sets of different sizes on a local cluster, and what many updates leave.",
        discussion: """
            Examples:
              coterie-dev collections --data /tmp/c
              coterie-dev collections --data /tmp/c --sizes 10 1000 --additions 1000 --updates 0
            """)

    @Option(help: ArgumentHelp("The local cluster's directory.", valueName: "dir"), completion: .directory)
    var data: String?
    @Option(parsing: .upToNextOption, help: ArgumentHelp("Elements of the sets.", valueName: "count"))
    var sizes = [10, 1_000, 100_000]
    @Option(help: ArgumentHelp("How many elements are then added, one after the other.", valueName: "count"))
    var additions = 500
    @Option(help: ArgumentHelp("Updates of a counter, a set and a map through all nodes.", valueName: "count"))
    var updates = 10_000
    @Option(help: ArgumentHelp("How long to wait for a counter to become small.", valueName: "seconds"))
    var patience = 120

    /// Elements that are added in one event.
    private static let batch = 1_000

    func validate() throws {
        try require("patience", patience, in: 0 ... 1_000_000)
        for size in sizes { try require("sizes", size, in: 1 ... 1_000_000) }
        try require("additions", additions, atLeast: 1)
    }

    func run() async throws {
        let cluster = try LocalCluster(in: LocalDirectory(data))
        let client = try CoterieClient(configuration: .init(seeds: cluster.members.map(\.peer)))
        do {
            for size in sizes { try await measure(size, client, cluster) }
            if updates > 0 { try await weigh(client) }
        } catch {
            await client.close(grace: .zero)
            throw error
        }
        await client.close()
    }

    // MARK: Additions

    private static func element(_ number: Int) -> ByteBuffer { ByteBuffer(string: "element-\(1_000_000 + number)") }

    private func measure(_ size: Int, _ client: CoterieClient, _ cluster: LocalCluster) async throws {
        let set = client.bucket("collections", type: "sets").set("of-\(size)")
        for start in stride(from: 0, to: size, by: Self.batch) {
            let elements = (start ..< min(size, start + Self.batch)).map(Self.element)
            try await set.update(SetOperation(adds: elements))
        }
        let watch = ClusterWatch(cluster: cluster)
        try await watch.heals(within: .seconds(60))
        let before = await Cost(watch, cluster)
        for number in 0 ..< additions { try await set.update(SetOperation(adds: [Self.element(size + number)])) }
        let cost = await Cost(watch, cluster) - before
        let each = { (total: Double) in String(format: "%.2f", total / Double(additions)) }
        Output.standard.line(
            "a set of \(grouped(size)) elements: an addition takes \(each(cost.seconds * 1_000)) ms, "
                + "\(each(cost.processorSeconds * 1_000)) ms of CPU time on all nodes; they send each other "
                + "\(grouped(cost.sent / additions)) bytes for it and store \(grouped(cost.stored / additions))")
    }

    /// What was spent since the nodes' starts.
    private struct Cost {
        var seconds: Double
        var processorSeconds: Double
        var sent: Int
        /// Bytes that the engines were asked to store, at all nodes.
        var stored: Int

        init(_ watch: ClusterWatch, _ cluster: LocalCluster) async {
            sent = await watch.sentBytes()
            stored = await watch.storedBytes()
            let spent = cluster.members.compactMap { cluster.process(of: $0) }.compactMap {
                NodeProcess(name: "", pid: $0.pid).processorMicroseconds
            }
            processorSeconds = Double(spent.reduce(0, +)) / 1_000_000
            seconds = Double(DispatchTime.now().uptimeNanoseconds) / 1_000_000_000
        }

        static func - (a: Cost, b: Cost) -> Cost {
            var cost = a
            cost.seconds -= b.seconds
            cost.processorSeconds -= b.processorSeconds
            cost.sent -= b.sent
            cost.stored -= b.stored
            return cost
        }
    }

    // MARK: Sizes

    private func weigh(_ client: CoterieClient) async throws {
        let (updates, elements) = (updates, 100)
        let counter = client.bucket("collections", type: "counters").counter("visits")
        try await ManyWriters.each(below: updates, "counted") { _ in try await counter.increment() }
        let set = client.bucket("collections", type: "sets").set("members")
        try await ManyWriters.each(below: updates, "added") { number in
            try await set.update(SetOperation(adds: [Self.element(number % elements)]))
        }
        let map = client.bucket("collections", type: "maps").map("profile")
        try await ManyWriters.each(below: updates, "updated") { number in
            if number % 2 == 0 {
                try await map.update("visits", ReplicatedCounter.self, .add(1))
            } else {
                try await map.update("name", ReplicatedRegister.self, ByteBuffer(string: "name-\(number)"))
            }
        }
        for (type, key, what) in [
            ("counters", "visits", "a counter"), ("sets", "members", "a set of \(elements) elements of 15 bytes"),
            ("maps", "profile", "a map of a counter and a register"),
        ] {
            let (first, last) = try await size(of: ObjectKey(type: type, bucket: "collections", key: key), client)
            Output.standard.line(
                "\(what) after \(grouped(updates)) updates: \(grouped(first)) bytes at first, \(grouped(last)) in the end"
            )
        }
    }

    /// Of the object, as it is sent and stored: now, and once it has not become smaller for ten seconds.
    private func size(of key: ObjectKey, _ client: CoterieClient) async throws -> (first: Int, last: Int) {
        func look() async throws -> Int {
            let reply = try await client.perform(ClientRequest(key: key, operation: .get))
            guard case .object(let object) = reply.result else {
                throw CommandFailure(.failed, "\(key) cannot be read: \(reply.result)")
            }
            return object.encodedSize
        }
        let first = try await look()
        var (last, calm) = (first, 0)
        for _ in 0 ..< patience where calm < 10 {
            try await Task.sleep(for: .seconds(1))
            let now = try await look()
            calm = now < last ? 0 : calm + 1
            last = min(last, now)
        }
        return (first, last)
    }
}
