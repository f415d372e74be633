// The prediction behind a receipt, for whoever asks for it.

import CoterieCausality
import CoterieFakeNode
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieTypes
import CoterieWire
import HTTPTypes
import NIOCore
import Synchronization
import Testing

@testable import CoterieHTTP

/// A node that predicts something.
private func predictingNode() -> FakeNode {
    let node = FakeNode()
    let times = FreshnessReport.Times(count: 1, quantiles: [1])
    node.state.withLock {
        $0.freshness = FreshnessReport(
            reads: times, writes: times, ownWrites: times,
            forecasts: [FreshnessReport.Forecast(n: 3, r: 1, w: 2, stale: 0.0307, freshAfterMilliseconds: 1.85)])
    }
    return node
}

@Suite struct FreshnessReceiptTests {
    private func receipt(_ target: String, _ gateway: any AdminGateway) async throws -> String {
        let names = NameSource()
        let answer = try await Routes(gateway: gateway, drawName: { names.next() })
            .answer(Call(method: .get, target: target))
        return answer.headers[.receipt] ?? ""
    }

    @Test func aReceiptSaysHowSoonWritesAreSeenWhereItIsAsked() async throws {
        let asked = try await receipt("/buckets/b/keys/k?r=1&freshness=true", predictingNode())
        #expect(asked.hasSuffix("; stale=3.07%; fresh_after_us=1850"), "\(asked)")
        let plain = try await receipt("/buckets/b/keys/k?r=1", predictingNode())
        #expect(!plain.contains("stale"))
    }

    @Test func whatIsNotKnownIsNotInvented() async throws {
        #expect(try await receipt("/buckets/b/keys/k?r=1&freshness=true", FakeNode()).hasSuffix("; stale=unknown"))
    }
}
