// The doors for Redis' and Riak's clients on real nodes: they answer alike on the machine's event loop and on loops of their own.

import CoteriePrimitives
import CoterieRing
import Foundation
import NIOCore
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

@Suite(.serialized) struct EventLoopsTests {
    /// Three nodes; in the end they must stop when they are asked to.
    private func withCluster(loops: Int, _ body: (LocalCluster) async throws -> Void) async throws {
        try await Scratch.withCluster(["--event-loops", "\(loops)"]) { scratch in
            let cluster = try scratch.cluster()
            try await body(cluster)
            #expect(await cluster.stop(cluster.members, patience: .seconds(60)) == [], "they had to be killed")
        }
    }

    @Test(arguments: [1, 4]) func pipelinesOfManyConnectionsKeepTheirOrder(loops: Int) async throws {
        try await withCluster(loops: loops) { cluster in
            let port = LocalCluster.respPort(beside: cluster.members[0].peer)
            try await withThrowingTaskGroup(of: Void.self) { tasks in
                for client in 0 ..< 6 {
                    tasks.addTask {
                        let commands = (0 ..< 10).flatMap { ["SET k\(client) \($0)", "GET k\(client)", "INCR all"] }
                        let lines = try await askRedis(port, commands, lines: 40)
                        #expect(lines.filter { !$0.hasPrefix(":") } == (0 ..< 10).flatMap { ["+OK", "$1", "\($0)"] })
                    }
                }
                try await tasks.waitForAll()
            }
            #expect(try await askRedis(port, ["GET all", "DBSIZE"], lines: 3) == ["$2", "60", ":7"])
            let left = try await askRedis(port, ["SET t x EX 1000", "TTL t"], lines: 2).last?.dropFirst()
            #expect((900 ... 1_000).contains(Int(left ?? "") ?? 0))
            #if os(Linux)
                #expect(try loopThreads(of: cluster.members[0], in: cluster) == loops)
            #endif
        }
    }

    @Test(arguments: [1, 2]) func aBucketHasWhatWasSetForItAndForItsType(loops: Int) async throws {
        try await withCluster(loops: loops) { cluster in
            // RpbSetBucketTypeReq with r = 1, RpbSetBucketReq with w = 3 and then with pw = 1, RpbGetBucketReq.
            let requests = [
                frame(32, "default", (15, 1)), frame(21, "b", (16, 3)), frame(21, "b", (17, 1)), frame(19, "b"),
            ]
            var answer = try await askRiak(LocalCluster.riakPort(beside: cluster.members[0].peer), requests)
            let stored: [UInt8] = [0, 0, 0, 1, 22]
            #expect(answer.readBytes(length: 15) == stored + stored + stored)
            // Fields 15, 16 and 17 of RpbBucketProps.
            #expect(answer.readableBytesView.contains([0x78, 1, 0x80, 1, 3, 0x88, 1, 1] as [UInt8]))
        }
    }

    /// Threads that SwiftNIO has named as those of a group that is not its shared one.
    private func loopThreads(of member: Member, in cluster: LocalCluster) throws -> Int {
        let tasks = "/proc/\(try #require(cluster.process(of: member)).pid)/task"
        return try FileManager.default.contentsOfDirectory(atPath: tasks).count {
            (try? String(contentsOfFile: "\(tasks)/\($0)/comm", encoding: .utf8))?.hasPrefix("NIO-ELT") ?? false
        }
    }

    private func frame(_ code: UInt8, _ name: String, _ property: (field: Int, value: UInt64)? = nil) -> ByteBuffer {
        var body = ByteBuffer(integer: code)
        body.writeField(1, string: name)
        if let property { body.writeField(2) { $0.writeField(property.field, varint: property.value) } }
        var frame = ByteBuffer(integer: UInt32(body.readableBytes))
        frame.writeImmutableBuffer(body)
        return frame
    }
}
