// Consecutive reads of a connection are at the node together. Nothing else passes an earlier request.

import CoterieFakeNode
import CoterieTestSupport
import CoterieWire
import NIOCore
import Synchronization
import Testing

@testable import CoterieHTTP

@Suite struct PipelinedReadTests {
    private let node = FakeNode()

    private func get(_ target: String, _ more: String = "") -> String {
        "GET \(target) HTTP/1.1\r\nHost: localhost\r\n\(more)\r\n"
    }

    private func put(_ key: String, _ value: String) -> String {
        "PUT /riak/b/\(key) HTTP/1.1\r\nHost: localhost\r\nContent-Type: a/b\r\nContent-Length: \(value.utf8.count)\r\n\r\n"
            + value
    }

    /// Makes the node hold its next requests.
    private func closeGate() -> Gate {
        let gate = Gate()
        node.state.withLock { ($0.gate, $0.requests) = (gate, []) }
        return gate
    }

    private var asked: Int { node.state.withLock { $0.requests.count } }

    @Test func readsRunSideBySideAndAreAnsweredInOrder() async throws {
        for index in 0 ..< 100 { node.putConcurrently("b", "k\(index)", "v\(index)") }
        try await withDoor(node) { port in
            try await RawConnection.with(port: port) { connection in
                let first = closeGate()
                try await connection.send(get("/riak/b/k0"))
                await first.someoneWaits()
                // The later reads are answered at the node before the first.
                node.state.withLock { $0.gate = nil }
                try await connection.send((1 ..< 100).map { get("/riak/b/k\($0)") }.joined())
                #expect(await eventually(within: 10) { asked >= 8 })
                #expect(asked == 8, "the window bounds what a connection holds")
                await first.open()
                for index in 0 ..< 100 { #expect(try await connection.answer().text == "v\(index)") }
            }
        }
    }

    /// A write, an answer that needs no node, a refusal and a listing.
    @Test(arguments: 0 ..< 4) func anyOtherRequestWaitsForItsTurnAndIsWaitedFor(kind: Int) async throws {
        node.putConcurrently("b", "k", "old")
        let others = [
            (put("new", "v"), 204), (get("/ping"), 200), (get("/riak/b/k?tll=1"), 400),
            (get("/buckets/b/keys?keys=true"), 200),
        ]
        try await withDoor(node) { port in
            try await RawConnection.with(port: port) { connection in
                let gate = closeGate()
                try await connection.end(
                    with: get("/riak/b/k") + get("/riak/b/new") + others[kind].0 + get("/riak/b/new"))
                #expect(await eventually(within: 10) { asked >= 2 })
                #expect(asked == 2 && node.state.withLock { $0.listed.isEmpty })
                await gate.open()
                for status in [200, 404, others[kind].1, kind == 0 ? 200 : 404] {
                    #expect(try await connection.answer().status == status)
                }
            }
        }
    }

    @Test func aReadThatEndsTheConnectionIsItsLast() async throws {
        try await withDoor(node) { port in
            try await RawConnection.with(port: port) { connection in
                try await connection.send(
                    get("/riak/b/a") + get("/riak/b/b", "Connection: close\r\n") + get("/riak/b/c"))
                #expect(try await connection.answer()["Connection"] == nil)
                #expect(try await connection.answer()["Connection"] == "close")
                await #expect(throws: (any Error).self) { try await connection.answer() }
                #expect(asked == 2)
            }
        }
    }
}
