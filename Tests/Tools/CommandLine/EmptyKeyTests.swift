// The native protocol takes an empty key only where Redis' clients can have one.

import CoterieClient
import CoteriePrimitives
import CoterieRedisTransfer
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@testable import CoterieOperatingCommands

@Suite struct EmptyKeyTests {
    @Test func onlyRedisCanWriteIt() async throws {
        try await Scratch.withCluster(nodes: 1) { scratch in
            let seeds = try scratch.cluster().members.map(\.peer)
            try await CoterieClient.with(configuration: .init(seeds: seeds)) { client in
                func refusal(_ operation: CoterieWire.Operation, _ type: String, key: String = "") async -> String? {
                    let request = ClientRequest(key: ObjectKey(type: type, bucket: "b", key: key), operation: operation)
                    do throws(CoterieError) { _ = try await client.perform(request) } catch { return error.message }
                    return nil
                }
                let put = CoterieWire.Operation.put(Content(ByteBuffer(string: "v")), context: nil, condition: nil)
                #expect(await refusal(put, "default")?.contains("the key has 0 bytes") == true)
                #expect(await refusal(put, "default", key: "\0\u{1}") == nil)
                #expect(await refusal(.get, "default") == nil)
                #expect(await refusal(.delete(context: nil, condition: nil), "default") == nil)
                let set = try #require(RedisValue(.string(ByteBuffer(string: "v"))).assignment).canonicalBytes()
                #expect(await refusal(.update(set, context: nil, id: nil), "redis") == nil)
            }
        }
    }
}
