// An object that is larger than a frame, on real nodes. Merges make such objects; lowering the limits makes one without
// depending on the timing of partitions.

import CoterieTestSupport
import CoterieRing
import NIOCore
import NIOHTTP1
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

@Suite struct OversizedObjectTests {
    private static let siblings = 10
    private static let flags =
        "--durability os --partitions 8 --limits-max-value-bytes 64KiB --limits-max-object-bytes 777KiB "
        + "--limits-max-frame-bytes 7777KiB"

    @Test func itIsReadRebuiltHandedOverAndOverwritten() async throws {
        try await Scratch.withCluster(nodes: 4, Self.flags.split(separator: " ").map(String.init)) { scratch in
            func run(_ command: String) async throws -> String {
                let ran = try await Binary.run(command.split(separator: " ").map(String.init), in: scratch)
                try #require(ran.status == 0, "\(command): \(ran.errors)")
                return ran.output
            }
            func ask(_ node: Int, _ path: String, put: ByteBuffer? = nil, context: String = "") async throws
                -> HTTPAnswer
            {
                let member = try #require(try scratch.cluster().members.first { $0.name == "n\(node)" })
                return try await HTTPCall(
                    endpoint: member.http, method: put == nil ? .GET : .PUT, path: path,
                    headers: [("Content-Type", "a/b"), ("X-Riak-Vclock", context)], body: put ?? ByteBuffer(),
                    timeout: .seconds(30)
                ).perform()
            }
            func vtags(_ node: Int, _ query: String) async -> [Substring] {
                guard let answer = try? await ask(node, "/riak/b/k?\(query)"), answer.status == 300 else { return [] }
                return Array(answer.text.split(separator: "\n").dropFirst())
            }

            for letter in 0 ..< UInt8(Self.siblings) {
                let value = ByteBuffer(repeating: UInt8(ascii: "a") + letter, count: 60_000)
                try #require(try await ask(1, "/riak/b/k?w=all", put: value).status == 204)
            }
            _ = try await run("local down")
            let file = ".coterie/cluster.yaml"
            let lowered = scratch.read(file).replacing("7777KiB", with: "448KiB").replacing("777KiB", with: "128KiB")
            try #require(lowered.contains("448KiB"))
            try scratch.write(lowered, to: file)
            _ = try await run("local up --detach")
            for node in 1 ... 4 {
                try #require(await eventually { await vtags(node, "pr=all").count == Self.siblings }, "n\(node)")
            }
            #expect(try await run("get b k --json").utf8.count > Self.siblings * 60_000, "the native client")

            // Of any two nodes one is an owner; a fallback or a wiped owner has nothing.
            for node in ["n1", "n2"] {
                _ = try await run("local kill \(node)")
                _ = try await run("local start \(node) --wipe")
                try #require(await eventually { await vtags(3, "pr=all&notfound_ok=false").count == Self.siblings })
            }
            _ = try await run("local remove-node n4")

            let listed = await vtags(1, "pr=all&notfound_ok=false")
            try #require(listed.count == Self.siblings)
            let one = try await ask(2, "/riak/b/k?vtag=\(listed[0])")
            #expect(one.body.readableBytes == 60_000)
            let context = try #require(one.header("X-Riak-Vclock"))
            #expect(try await ask(3, "/riak/b/k", put: ByteBuffer(string: "resolved"), context: context).status == 204)
            #expect(try await ask(1, "/riak/b/k").text == "resolved")
        }
    }
}
