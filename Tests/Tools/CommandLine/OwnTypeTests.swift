// A type of one's own, registered with a node that runs in this program: used over every door, without a line of its own
// there.

import CoterieCausality
import CoterieClient
import CoterieHTTP
import CoteriePrimitives
import CoterieRing
import CoterieServer
import CoterieTypes
import CoterieWire
import Foundation
import Logging
import NIOCore
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

/// The longest text that was offered; of equally long ones the first by its bytes.
private enum LongestText: ReplicatedType {
    static let name = "longest"

    static func apply(
        _ text: ByteBuffer, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        if text.readableBytes == 0 { throw .refused("a text has at least one byte") }
        return TypeChange(payloads: [text])
    }

    static func value(of object: CausalObject) throws(TypeFault) -> ByteBuffer {
        object.siblings.map(\.payload).max { a, b in
            a.readableBytes != b.readableBytes ? a.readableBytes < b.readableBytes : b.isOrderedBefore(a)
        } ?? ByteBuffer()
    }
}

@Suite(.serialized) struct OwnTypeTests {
    private func settings(_ scratch: Scratch) throws -> NodeSettings {
        let base = try #require(PortCheck.freeBasePort(nodes: 1))
        let member = Member(
            number: MemberNumber(1), name: "n1", peer: Endpoint(host: "127.0.0.1", port: base + 1),
            http: Endpoint(host: "127.0.0.1", port: base + 1_001))
        var types = TypeRegistry.builtIn
        try types.register(LongestText.self)
        var settings = NodeSettings(
            node: "n1", dataDirectory: scratch.path + "/n1",
            cluster: ClusterDefinition(
                name: "own", partitions: 16, replicas: 1, members: [member],
                bucketTypes: [
                    BucketType(name: "default", n: 1, kind: .siblings),
                    BucketType(name: "texts", n: 1, kind: TypeKind(rawValue: LongestText.name)),
                ]))
        settings.types = types
        return settings
    }

    @Test func itWorksOverEveryDoor() async throws {
        let scratch = try Scratch()
        let settings = try settings(scratch)
        let member = settings.cluster.members[0]
        var logger = Logger(label: "test")
        logger.logLevel = .critical
        let node = try CoterieNode(settings: settings, logger: logger)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await node.run() }
            while (try? await AdminClient.status(at: member.http, timeout: .seconds(1)))?.service != "serving" {
                await pause(.milliseconds(10))
            }
            // The native protocol.
            let client = try CoterieClient(configuration: .init(seeds: [member.peer]))
            let text = client.bucket("b", type: "texts").key("k", LongestText.self)
            for offered in ["milk", "butter", "tea"] { try await text.update(ByteBuffer(string: offered)) }
            #expect(try await text.value == ByteBuffer(string: "butter"))
            let refused = await #expect(throws: CoterieError.self) { try await text.update(ByteBuffer()) }
            #expect(refused?.code == .operationRefused)
            await client.close()
            // HTTP, where operations and values are the type's bytes.
            let value = try TypeJSON.value(ByteBuffer(string: "butter").canonicalBytes(), of: LongestText.name).line
            let door = AdminClient(cluster: try KnownCluster(list: "\(member.http.host):\(member.http.port)"))
            let read = try await door.get("/types/texts/buckets/b/datatypes/k", as: [String: JSONValue].self).answer
            #expect(read["value"]?.line == value, "\(read)")
            // The command line, which knows nothing of the type.
            let flags = ["--node", "\(member.http.host):\(member.http.port)"]
            let types = try await Binary.run(["type", "list"] + flags, in: scratch)
            #expect(types.status == 0 && types.output.contains("longest"), "\(types)")
            let explained = try await Binary.run(["explain", "b", "k", "--type", "texts"] + flags, in: scratch)
            #expect(explained.status == 0 && explained.output.contains("texts/b/k"), "\(explained)")
            await node.stop()
            try await group.waitForAll()
        }
    }
}
