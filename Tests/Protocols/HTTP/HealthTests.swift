// Readiness, and the text of `/metrics`.

import CoterieCausality
import CoterieFakeNode
import CoteriePrimitives
import CoterieRing
import CoterieWire
import Testing

@testable import CoterieHTTP

@Suite struct HealthTests {
    private let node = FakeNode()

    /// Of n1 among five, with some members disconnected.
    private func status(away: Set<UInt32>, _ change: (inout NodeStatus) -> Void = { _ in }) async -> NodeStatus {
        var status = await node.status()
        status.peers = (2 ... 5).map {
            NodeStatus.Peer(
                name: "n\($0)", number: $0, state: .alive, sinceMilliseconds: 0, connected: !away.contains($0))
        }
        change(&status)
        status.countPartitionsWithoutQuorum(in: LayoutDescription(node.layout, withOwners: true))
        return status
    }

    private func partitions(sharedBy one: UInt32, _ other: UInt32) -> Int {
        node.layout.partitions.count { Set(node.layout.slots(of: $0).map(\.rawValue)).isSuperset(of: [one, other]) }
    }

    @Test func oneAbsentReplicaLeavesTheNodeReady() async {
        #expect(await status(away: [2]).unreadiness == nil)
        #expect(await status(away: []) { $0.service = "refilling" }.unreadiness == nil)
        #expect(await status(away: []) { $0.service = "introducing" }.unreadiness == "the node is introducing")
    }

    @Test func twoAbsentReplicasAreCountedWithTheirCause() async {
        #expect(
            await status(away: [2, 3]).unreadiness
                == "\(partitions(sharedBy: 2, 3)) partitions lack a quorum: 2 of 5 members cannot be reached")
        #expect(
            await status(away: [2]) { $0.disk = "full" }.unreadiness
                == "\(partitions(sharedBy: 1, 2)) partitions lack a quorum: 1 of 5 members cannot be reached, this node's disk is full"
        )
    }

    @Test func aPeerThatSaysItRefillsDoesNotCount() async {
        var seen = await status(away: [2])
        let refilling = await status(away: []) { ($0.number, $0.service) = (3, "refilling") }
        seen.countPartitionsWithoutQuorum(in: LayoutDescription(node.layout, withOwners: true), others: [refilling])
        #expect(seen.partitionsWithoutQuorum == partitions(sharedBy: 2, 3))
    }

    @Test func requestsAreCountedByProtocolAndOutcome() async {
        var (measured, status) = (Measurements(), await node.status())
        status.cluster = "a \"b\"\\\n"
        let results: [(ClientResult, Int64)] = [
            (.stored(context: .init(), object: nil), 100),
            (.failed(Failure(.timeout, "", outcome: .unknown)), 20_000_000),
            (.failed(Failure(.timeout, "")), 101),
        ]
        for (result, length) in results {
            let receipt = Receipt(coordinator: node.member, epoch: Epoch(1), duration: .microseconds(length))
            measured.requests.count(ClientReply(result: result, receipt: receipt), of: .redis)
        }
        let lines = Set(MetricsText(status, measured).text.split(separator: "\n"))
        let expected: Set<Substring> = [
            #"coterie_info{cluster="a \"b\"\\\n",node="n1",version="0.0.1"} 1"#,
            #"coterie_requests_total{protocol="redis",outcome="ok"} 1"#,
            #"coterie_requests_total{protocol="redis",outcome="not_applied"} 1"#,
            #"coterie_requests_total{protocol="redis",outcome="unknown"} 1"#,
            #"coterie_requests_total{protocol="http",outcome="ok"} 0"#,
            #"coterie_request_errors_total{protocol="redis",code="timeout"} 2"#,
            #"coterie_request_duration_seconds_bucket{protocol="redis",le="0.0001"} 1"#,
            #"coterie_request_duration_seconds_bucket{protocol="redis",le="10.0"} 2"#,
            #"coterie_request_duration_seconds_bucket{protocol="redis",le="+Inf"} 3"#,
            #"coterie_request_duration_seconds_sum{protocol="redis"} 20.000201"#,
        ]
        #expect(expected.subtracting(lines) == [])
    }
}
