// The client within a service: life cycle, metrics, traces.

import CoterieClient
import InMemoryTracing
import MetricsTestKit
import Testing
import Tracing

func serve(with client: CoterieClient, until shutdown: () async -> Void) async {
    async let running: Void = client.run()
    await shutdown()
    await client.close()
    await running
}

@Suite struct ServiceTests {
    @Test func aGracefulShutdownWaitsForWhatWasAsked() async throws {
        let toys = try await ToyCluster.start()
        let client = try CoterieClient(configuration: .init(seeds: toys.endpoints))
        let (shutdowns, shutdown) = AsyncStream<Void>.makeStream()
        let running = Task { await serve(with: client) { for await _ in shutdowns {} } }
        let carts = client.bucket("carts")
        try await carts.put("alice", "milk")
        let asked = (0 ..< 50).map { number in Task { try await carts.put("k\(number)", "x") } }
        for task in asked.prefix(1) { _ = try await task.value }
        shutdown.finish()
        await running.value
        for task in asked {
            // Each was taken and done, or came too late and was not.
            let result = await task.result
            if case .failure(let error) = result { #expect((error as? CoterieError)?.outcome == .notApplied) }
        }
        let late = await #expect(throws: CoterieError.self) { try await carts.get("alice") }
        #expect(late?.code == .closed)
        try await toys.stop()
    }

    @Test func requestsAreTimedAndTraced() async throws {
        let toys = try await ToyCluster.start()
        let (metrics, tracer) = (TestMetrics(), InMemoryTracer())
        var configuration = CoterieClient.Configuration(seeds: toys.endpoints)
        configuration.metrics = metrics
        configuration.tracer = tracer
        try await CoterieClient.with(configuration: configuration) { client in
            let carts = client.bucket("carts")
            try await carts.put("alice", "milk")
            _ = try await carts.get("alice")
            _ = try await carts.get("alice")
            try await toys.conducts { _, _ in .fail(.preconditionFailed, .notApplied) }
            _ = try? await carts.put("alice", "eggs", condition: .absent)
        }
        func count(_ operation: String, _ outcome: String) throws -> Int {
            try metrics.expectTimer(
                "coterie_client_request_duration", [("operation", operation), ("outcome", outcome)]
            ).values.count
        }
        #expect(try count("put", "ok") == 1 && count("get", "ok") == 2 && count("put", "not_applied") == 1)
        let spans = tracer.finishedSpans
        #expect(spans.map(\.operationName) == ["coterie put", "coterie get", "coterie get", "coterie put"])
        #expect(spans.allSatisfy { $0.attributes.get("db.collection.name") == .string("carts") })
        #expect(spans.last?.attributes.get("error.type") == .string("precondition_failed"))
        try await toys.stop()
    }
}
