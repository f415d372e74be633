// A client's choice of node when the cluster has zones. Nodes 1 and 3 are in z1, nodes 2 and 4 in z0.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import Testing

@testable import CoterieClientMachine

@Suite struct ZoneRoutingTests {
    private let layout = Rig.layout(zones: 2)

    private func localRead(_ rig: inout Rig, _ name: String = "k") -> [String] {
        var options = RequestOptions()
        options.r = .localQuorum
        return rig.call(name, .get, nil, options)
    }

    private func node(_ lines: [String]) -> Int { lines.first?.last?.wholeNumberValue ?? 0 }

    @Test func requestsGoToAnOwnerInTheClientsZone() {
        var rig = Rig.connected(layout) { $0.zone = "z0" }
        for name in (0 ..< 40).map({ "k\($0)" }) {
            let near = Rig.owners(name, in: layout).filter { $0 % 2 == 0 }
            #expect(node(rig.put(name)) == near[0])
            #expect(near.contains(node(rig.get(name))))
        }
    }

    @Test func withoutAZoneOnlyLocalQuorumsKeepToThatOfTheSeed() {
        var rig = Rig.connected(layout)
        #expect(Set((0 ..< 40).map { node(rig.get("k\($0)")) }) == [1, 2, 3, 4])
        #expect(Set((0 ..< 40).map { node(localRead(&rig, "k\($0)")) }) == [1, 3])
    }

    @Test func whenTheZoneIsDownALocalQuorumFailsAndOtherRequestsGoElsewhere() {
        var rig = Rig.connected(layout) { ($0.zone, $0.reachPatience) = ("z0", .zero) }
        for node in [2, 4] { _ = rig.down(node) }
        for node in [2, 4] where rig.machine.nodes[node - 1].isConnecting { _ = rig.refuse(node) }
        #expect(node(rig.get()) % 2 == 1)
        #expect(localRead(&rig) == ["2 unreachable notApplied"])
    }

    @Test func aZoneThatTheClusterLacksIsNamed() {
        var rig = Rig.connected(layout) { $0.zone = "west" }
        #expect(localRead(&rig) == [])
        #expect(
            rig.machine.calls[1].flatMap { rig.machine.obstacle(to: $0) }?.text
                == "local_quorum needs a node in the zone west: the cluster has only the zones z0, z1")
        #expect(rig.wait(2_100) == ["1 unreachable notApplied"])
    }

    @Test func aLocalQuorumWaitsForTheLayout() {
        var rig = Rig { $0.zone = "z0" }
        _ = rig.start()
        _ = rig.up(1)
        #expect(localRead(&rig) == [])
        #expect(!rig.tell(1, layout).contains("get #1 → 1"))
        #expect(rig.up(2).contains("get #1 → 2"))
    }
}
