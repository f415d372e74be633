// What a node tells a tracer: a span of each request that it carries, under the client's where that is known.

import CoterieClient
import CoterieHTTP
import CoterieRESP
import CoterieRing
import InMemoryTracing
import Logging
import NIOCore
import NIOHTTP1
import Testing
import Tracing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands
@testable import CoterieServer

@Suite(.serialized) struct SpanTests {
    private func settings(_ scratch: Scratch) throws -> NodeSettings {
        let base = try #require(PortCheck.freeBasePort(nodes: 1))
        let member = Member(
            number: MemberNumber(1), name: "n1", peer: Endpoint(host: "127.0.0.1", port: base + 1),
            http: Endpoint(host: "127.0.0.1", port: base + 1_001))
        var settings = NodeSettings(
            node: "n1", dataDirectory: scratch.path + "/n1",
            cluster: ClusterDefinition(name: "traced", partitions: 16, replicas: 1, members: [member], bucketTypes: nil)
        )
        settings.resp.port = base + 2_001
        return settings
    }

    @Test func aRequestIsOneSpanAtItsNodeUnderThatOfItsClient() async throws {
        let scratch = try Scratch()
        var settings = try settings(scratch)
        #expect(settings.activeTracer == nil, "nobody traces")
        let (tracer, clients) = (InMemoryTracer(), InMemoryTracer())
        settings.tracer = tracer
        let member = settings.cluster.members[0]
        var logger = Logger(label: "test")
        logger.logLevel = .critical
        let node = try CoterieNode(settings: settings, logger: logger)
        let port = settings.resp.port
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await node.run() }
            while (try? await AdminClient.status(at: member.http, timeout: .seconds(1)))?.service != "serving" {
                await pause(.milliseconds(10))
            }
            #expect(tracer.finishedSpans.isEmpty, "only what clients ask for is a request")

            // The native protocol says whose span it is.
            var configuration = CoterieClient.Configuration(seeds: [member.peer])
            configuration.tracer = clients
            try await CoterieClient.with(configuration: configuration) { client in
                _ = try await client.bucket("carts").put("alice", "milk")
            }
            let mother = try #require(clients.finishedSpans.first)
            let put = try #require(tracer.popFinishedSpans().first)
            #expect(put.operationName == "coterie put" && put.kind == .server)
            #expect(put.spanContext.traceID == mother.spanContext.traceID)
            #expect(put.spanContext.parentSpanID == mother.spanContext.spanID)
            #expect(put.attributes.get("db.collection.name") == .string("carts"))
            #expect(put.attributes.get("coterie.replicas.met") == .int64(1))

            // So do HTTP's headers.
            var call = HTTPCall(endpoint: member.http, method: .PUT, path: "/buckets/carts/keys/alice")
            call.headers = [
                ("Content-Type", "text/plain"), ("If-None-Match", "*"), (InMemoryTracer.traceIDKey, "t7"),
                (InMemoryTracer.spanIDKey, "s7"),
            ]
            call.body = ByteBuffer(string: "eggs")
            #expect(try await call.perform().status == 412)
            let refused = try #require(tracer.popFinishedSpans().first)
            #expect(refused.spanContext.traceID == "t7" && refused.spanContext.parentSpanID == "s7")
            #expect(refused.attributes.get("error.type") == .string("precondition_failed"))
            #expect(refused.status?.code == .error)

            // Redis' protocol cannot.
            _ = try await askRedis(port, ["INCR visits"], lines: 1)
            let spans = tracer.popFinishedSpans()
            #expect(spans.map(\.operationName) == ["coterie update"])
            #expect(spans.first?.spanContext.parentSpanID == nil)
            #expect(tracer.activeSpans.isEmpty)
            await node.stop()
            try await group.waitForAll()
        }
    }
}
