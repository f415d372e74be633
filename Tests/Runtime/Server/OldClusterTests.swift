// Embedded nodes on real sockets and directories: which placement of Redis' keys their stores end up with.

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import Foundation
import Logging
import NIOCore
import NIOPosix
import Testing

@testable import CoterieServer

/// Three founders, which are started and stopped one by one.
private final class Founders {
    /// As a file gives it.
    let definition: ClusterDefinition
    private let root = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
    private let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    private var running: [(node: CoterieNode, task: Task<Void, any Error>, phases: AsyncStream<CoterieNode.Phase>)] = []

    init() async throws {
        var channels: [any Channel] = []
        for _ in 0 ..< 6 {
            let bootstrap = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            channels.append(try await bootstrap.bind(host: "127.0.0.1", port: 0).get())
        }
        let free = channels.map { Endpoint(host: "127.0.0.1", port: $0.localAddress?.port ?? 0) }
        for channel in channels { try await channel.close() }
        let members = (1 ... 3).map {
            Member(number: MemberNumber(UInt32($0)), name: "n\($0)", peer: free[$0 - 1], http: free[$0 + 2])
        }
        definition = ClusterDefinition(name: "test", partitions: 4, members: members)
        try FileManager.default.createDirectory(atPath: root, withIntermediateDirectories: true)
    }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    private func settings(_ number: Int) -> NodeSettings {
        NodeSettings(node: "n\(number)", dataDirectory: "\(root)/n\(number)", cluster: definition)
    }

    /// - Parameter asReleased: an empty store gets the first layout of earlier releases.
    func start(_ numbers: [Int], asReleased: Bool = false) throws {
        for number in numbers {
            var settings = settings(number)
            settings.cluster.placesRedisBySlot = !asReleased
            let (phases, phase) = AsyncStream<CoterieNode.Phase>.makeStream()
            let node = try CoterieNode(settings: settings, logger: logger) { phase.yield($0) }
            let task = Task {
                defer { phase.finish() }
                try await node.run()
            }
            running.append((node, task, phases))
        }
    }

    /// Waits until all serve, stops them, and returns whether each store places by slot.
    func serveAndStop() async throws -> [Bool] {
        for one in running { #expect(await one.phases.contains(.serving)) }
        for one in running { await one.node.stop() }
        for one in exchange(&running, with: []) { try await one.task.value }
        return try (1 ... 3).map { number in
            let store = try OpenedStore(settings: settings(number), logger: logger)
            return try Layout(decoding: try #require(store.engine.metadata("layout"))).placesRedisBySlot
        }
    }

    func wipe(_ numbers: [Int]) throws {
        for number in numbers { try FileManager.default.removeItem(atPath: settings(number).dataDirectory) }
    }
}

@Suite(.serialized, .timeLimit(.minutes(2))) struct OldClusterTests {
    @Test func aNewClusterPlacesBySlot() async throws {
        let founders = try await Founders()
        try founders.start([1, 2, 3])
        #expect(try await founders.serveAndStop() == [true, true, true])
    }

    /// The smaller number dials, so both ends of a refused connection are covered. Two empty nodes connect with each other first.
    @Test(arguments: [[], [1], [3], [1, 2]])
    func anOldClusterKeepsItsPlacementUnderItsOldDefinition(wiped: [Int]) async throws {
        let founders = try await Founders()
        try founders.start([1, 2, 3], asReleased: true)
        #expect(try await founders.serveAndStop() == [false, false, false])
        try founders.wipe(wiped)
        try founders.start(wiped)
        try await Task.sleep(for: .seconds(1))
        try founders.start([1, 2, 3].filter { !wiped.contains($0) })
        #expect(try await founders.serveAndStop() == [false, false, false])
    }
}
