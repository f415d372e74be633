// Wall clocks that are wrong: they decide nothing beyond what most members' clocks allow.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import Testing

@Suite struct WallClockTests {
    private let hour = TimeSpan.seconds(3_600)
    private let one = MemberNumber(1)

    private func ahead(_ cluster: TestCluster, _ node: Int) -> TimeSpan? {
        cluster.status(node).clockAhead
    }

    /// A value is put at one node, and ten seconds later another at one that cannot hear it; who reads all is shown this.
    private func shown(first: Int, then second: Int, skew: TimeSpan, _ settings: ReplicationSettings) throws
        -> [String]?
    {
        let cluster = try TestCluster(settings: settings)
        cluster.skews[one] = skew
        cluster.pass(.seconds(5))
        for other in [2, 3] { cluster.disconnect(one, MemberNumber(UInt32(other))) }
        #expect(cluster.call(first, put("k", "earlier", type: "lww") { $0.w = .one }).isStored)
        cluster.pass(.seconds(10))
        #expect(cluster.call(second, put("k", "later", type: "lww") { $0.w = .one }).isStored)
        for other in [2, 3] { cluster.connect(one, MemberNumber(UInt32(other))) }
        cluster.pass(.seconds(60))
        return cluster.call(3, get("k", type: "lww") { $0.r = .all }).values
    }

    @Test func aClockThatIsAheadDoesNotWinOverWhatIsWrittenLater() throws {
        #expect(try shown(first: 1, then: 2, skew: hour, ReplicationSettings()) == ["later"])
        var settings = ReplicationSettings()
        settings.maxClockSkew = hour * 2
        #expect(try shown(first: 1, then: 2, skew: hour, settings) == ["earlier"], "where it is followed, it wins")
    }

    @Test func aClockThatIsBehindDoesNotLoseToWhatWasWrittenBefore() throws {
        #expect(try shown(first: 2, then: 1, skew: hour * -1, ReplicationSettings()) == ["later"])
    }

    @Test func aClockThatJumpsIsNotFollowedForAMoment() throws {
        let cluster = try TestCluster()
        cluster.pass(.seconds(5))
        cluster.skews[one] = hour
        let now = cluster.now(of: one)
        let off = cluster[1].machine.clocks.time(at: now).milliseconds - cluster.now.wall.milliseconds
        #expect((-100 ... 0).contains(off), "off by \(off) ms")
    }

    @Test func onlyTheNodeWhoseClockIsWrongSaysSoAndOnce() throws {
        let cluster = try TestCluster()
        cluster.skews[one] = hour
        cluster.pass(.seconds(30))
        #expect(ahead(cluster, 2) == nil && ahead(cluster, 3) == nil)
        #expect(abs((ahead(cluster, 1) ?? .zero).milliseconds - hour.milliseconds) < 100)
        let peers = cluster.status(2).peers
        #expect(peers.map { (($0.clockAhead?.milliseconds ?? -1) + 500) / 1_000 } == [3_600, 0])
        cluster.skews[one] = .zero
        cluster.pass(.seconds(30))
        #expect(ahead(cluster, 1) == nil)
        let said = cluster[1].notes.compactMap { note -> String? in
            switch note {
            case .clockIsWrong: "wrong"
            case .clockIsRight: "right"
            default: nil
            }
        }
        #expect(said == ["wrong", "right"])
    }

    @Test func ofTwoClocksThatDifferNeitherIsCorrected() throws {
        let cluster = try TestCluster(nodes: 2, replicas: 2)
        cluster.skews[one] = hour
        cluster.pass(.seconds(10))
        let now = cluster.now(of: one)
        #expect(cluster[1].machine.clocks.time(at: now) == now.wall)
        #expect((ahead(cluster, 1) ?? .zero) > .zero && (ahead(cluster, 2) ?? .zero) < .zero)
    }
}
