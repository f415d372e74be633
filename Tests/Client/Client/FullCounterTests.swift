// A counter whose key has no room for more operation ids.

import CoterieClient
import CoterieTypes
import CoterieWire
import Testing

@Suite struct FullCounterTests {
    @Test func theClientGivesUpItsOwnIDButNeverTheCallers() async throws {
        try await withToys { client, toys in
            try await toys.conducts { _, request in
                guard case .update(_, _, _?) = request.request.operation else { return .serve }
                return .refuse(ReplicatedCounter.noRoomForID)
            }
            let counter = client.bucket("pages", type: "counters").counter("home")
            #expect(try await counter.increment(by: 5).id == nil)
            let error = await #expect(throws: CoterieError.self) {
                try await counter.increment(by: 5, id: client.newOperationID())
            }
            #expect(error?.code == .operationRefused && error?.outcome == .notApplied)
            #expect(try await counter.value == 5)
        }
    }
}
