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
import Testing

@testable import CoterieHTTP

/// A node that predicts something.
private struct Predicting: NodeGateway {
    let node = FakeNode()

    var member: MemberNumber { node.member }
    var layout: Layout { node.layout }
    var limits: Limits { node.limits }
    var types: TypeRegistry { node.types }
    var faults: (any FaultInjection)? { nil }
    func perform(_ request: ClientRequest) async -> ClientReply { await node.perform(request) }
    func list(_ page: ListPage, until deadline: NIODeadline) async -> ListedPage.Status {
        await node.list(page, until: deadline)
    }
    func properties(type: ByteBuffer, bucket: ByteBuffer?) async -> Result<BucketProperties, Failure> {
        await node.properties(type: type, bucket: bucket)
    }
    func overrides(type: ByteBuffer, bucket: ByteBuffer?) async -> BucketProperties {
        await node.overrides(type: type, bucket: bucket)
    }
    func setProperties(_ properties: BucketProperties?, type: ByteBuffer, bucket: ByteBuffer?) async -> Failure? {
        await node.setProperties(properties, type: type, bucket: bucket)
    }
    func stagedChanges() async -> [StagedChange] { [] }
    func stage(_ change: StagedChange) async -> Failure? { nil }
    func unstage(_ node: String?) async -> Failure? { nil }
    func propose(_ layout: Layout) async -> Failure? { nil }
    func recover(without lost: [MemberNumber]) async -> Failure? { nil }
    func lostRecords() async -> [ObjectKey] { [] }
    func writeOff(_ key: ObjectKey) async -> Failure? { nil }
    func setBackgroundRate(_ change: BackgroundRateDescription) async -> BackgroundRateDescription { change }
    func status() async -> NodeStatus { await node.status() }
    func replica(of key: ObjectKey) async -> ReplicaView { await node.replica(of: key) }

    func freshness(n: Int) async -> FreshnessReport? {
        let times = FreshnessReport.Times(count: 1, quantiles: [1])
        return FreshnessReport(
            reads: times, writes: times, ownWrites: times,
            forecasts: [FreshnessReport.Forecast(n: n, r: 1, w: 2, stale: 0.0307, freshAfterMilliseconds: 1.85)])
    }
}

@Suite struct FreshnessReceiptTests {
    private func receipt(_ target: String, _ gateway: any NodeGateway) async throws -> String {
        let names = NameSource()
        let answer = try await Routes(gateway: gateway, drawName: { names.next() })
            .answer(Call(method: .get, target: target))
        return answer.headers[.receipt] ?? ""
    }

    @Test func aReceiptSaysHowSoonWritesAreSeenWhereItIsAsked() async throws {
        let asked = try await receipt("/buckets/b/keys/k?r=1&freshness=true", Predicting())
        #expect(asked.hasSuffix("; stale=3.07%; fresh_after_us=1850"), "\(asked)")
        let plain = try await receipt("/buckets/b/keys/k?r=1", Predicting())
        #expect(!plain.contains("stale"))
    }

    @Test func whatIsNotKnownIsNotInvented() async throws {
        #expect(try await receipt("/buckets/b/keys/k?r=1&freshness=true", FakeNode()).hasSuffix("; stale=unknown"))
    }
}
