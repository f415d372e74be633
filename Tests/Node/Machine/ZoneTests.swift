// Local quorums, and requests that stay in their asker's zone.

import CoterieMembership
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import Testing

/// Nodes in two zones, the odd ones in z1 and the even ones in z0.
private final class Zones {
    let cluster: TestCluster
    /// The requests' messages that were sent from one zone to the other.
    var crossed: [Message] = []
    /// Messages between the zones are lost, and connections stay.
    var isLinkSilent = false
    /// Nodes that no store reaches.
    var deaf: Set<Int> = []

    init(nodes: Int = 5, replicas: Int = 3, without omitted: OmittedRule? = nil) throws {
        var settings = ReplicationSettings()
        (settings.scrubInterval, settings.omitted) = (.zero, omitted)
        settings.membership.probeInterval = .seconds(60)
        cluster = try TestCluster(nodes: nodes, replicas: replicas, zones: 2, settings: settings)
        cluster.swallow { [unowned self] message, from, to in
            let crosses = from % 2 != to % 2
            switch message {
            case .fetch, .store, .request: if crosses { crossed.append(message) }
            default: break
            }
            return crosses && isLinkSilent || deaf.contains(to) && (message.isStore || message.isOfAntiEntropy)
        }
    }

    deinit { cluster.onSend = nil }

    /// The first key that has so many owners in z1, and who owns it.
    func key(near count: Int, type: String = "default") throws -> (name: String, near: [Int], far: [Int], others: [Int])
    {
        let name = try #require(
            (0 ..< 500).map { "k\($0)" }.first { cluster.owners($0, type: type).count { $0 % 2 == 1 } == count })
        let owners = cluster.owners(name, type: type)
        let others = stride(from: 1, through: cluster.numbers.count, by: 2).filter { !owners.contains($0) }
        return (name, owners.filter { $0 % 2 == 1 }, owners.filter { $0 % 2 == 0 }, others)
    }

    func cutLink() {
        for a in cluster.numbers {
            for b in cluster.numbers where a.rawValue % 2 != b.rawValue % 2 { cluster.disconnect(a, b) }
        }
    }

    func write(
        _ node: Int, _ name: String, _ value: String = "v", type: String = "default",
        _ change: (inout RequestOptions) -> Void = { _ in }
    ) -> ClientReply {
        cluster.call(node, put(name, value, type: type) { Self.local(&$0, change) })
    }

    func read(
        _ node: Int, _ name: String, type: String = "default", _ change: (inout RequestOptions) -> Void = { _ in }
    ) -> ClientReply {
        cluster.call(node, get(name, type: type) { Self.local(&$0, change) })
    }

    private static func local(_ options: inout RequestOptions, _ change: (inout RequestOptions) -> Void) {
        (options.r, options.w, options.timeout) = (.localQuorum, .localQuorum, .seconds(2))
        change(&options)
    }
}

@Suite struct ZoneTests {
    @Test(arguments: [1, 2]) func aLocalQuorumNeverWaitsForTheOtherZone(near: Int) throws {
        let zones = try Zones()
        let key = try zones.key(near: near)
        zones.isLinkSilent = true
        for node in key.near + key.others {
            let written = zones.write(node, key.name, "\(node)")
            #expect(written.isStored && written.receipt.duration < .milliseconds(1))
            #expect(written.receipt.zone == Receipt.Zone(name: "z1", owners: near, met: near))
            #expect(written.receipt.asked == AskedQuorum(n: 3, quorum: near, durable: near))
            for reader in key.near + key.others {
                let read = zones.read(reader, key.name)
                #expect(read.values?.contains("\(node)") == true && read.receipt.duration < .milliseconds(1))
                #expect(read.receipt.zone == written.receipt.zone)
            }
        }
    }

    /// The write reaches one owner of three in the zone and both of the other zone, and the read asks the other two.
    @Test(arguments: [nil, OmittedRule.localCounting]) func answersOfOtherZonesDoNotCount(omitted: OmittedRule?) throws
    {
        let zones = try Zones(replicas: 5, without: omitted)
        zones.deaf = [3, 5]
        let written = zones.write(1, "k")
        zones.cluster.kill(1)
        zones.cutLink()
        let isMissed = written.isStored && zones.read(3, "k").values == []
        #expect(isMissed == (omitted != nil))
        guard omitted == nil else { return }
        #expect(written.failure?.outcome == .unknown && written.receipt.met == 3 && written.receipt.zone?.met == 1)
        #expect(written.failure?.message.hasSuffix("W-value unsatisfied: 1/2 (only the asker's zone counts)") == true)
    }

    @Test func aReadFailsAlthoughTheOtherZoneAnswers() throws {
        let zones = try Zones()
        let key = try zones.key(near: 1)
        #expect(zones.write(key.near[0], key.name) { $0.w = .all }.isStored)
        zones.cluster.kill(key.near[0])
        #expect(zones.read(key.others[0], key.name).failure?.code == .insufficientReplicas)
        #expect(zones.read(key.others[0], key.name) { $0.r = .one }.values == ["v"])
    }

    @Test func aMajorityElsewhereDoesNotProveThatAKeyIsMissing() throws {
        let zones = try Zones()
        let key = try zones.key(near: 1)
        zones.cluster.kill(key.near[0])
        for isBasic in [true, false] {
            let read = zones.read(key.others[0], key.name) { ($0.notfoundOK, $0.basicQuorum) = (false, isBasic) }
            #expect(read.failure?.code == .insufficientReplicas)
        }
    }

    /// The asker cannot reach its zone's owner, so an owner of the other zone mints the write.
    @Test(arguments: [nil, OmittedRule.askersZone]) func aForwardedWriteKeepsItsAskersZone(omitted: OmittedRule?) throws
    {
        let zones = try Zones(without: omitted)
        let key = try zones.key(near: 1)
        zones.cluster.disconnect(MemberNumber(UInt32(key.others[0])), MemberNumber(UInt32(key.near[0])))
        let receipt = zones.write(key.others[0], key.name).receipt
        #expect(key.far.contains(Int(receipt.coordinator.rawValue)))
        #expect((receipt.zone == Receipt.Zone(name: "z1", owners: 1, met: 1)) == (omitted == nil))
    }

    @Test func aZoneWithoutAnOwnerAsksAMajorityOfAll() throws {
        let zones = try Zones()
        let key = try zones.key(near: 0, type: "n1")
        let written = zones.write(1, key.name, type: "n1")
        #expect(written.isStored && written.receipt.zone == Receipt.Zone(name: "z1", owners: 0, met: 0))
        #expect(zones.read(3, key.name, type: "n1").values == ["v"])
    }

    @Test func onlyTheZonesNodesKeepHintsAndOnlyForItsOwners() throws {
        let zones = try Zones()
        let key = try zones.key(near: 2)
        zones.cluster.kill(key.far[0])
        #expect(zones.write(key.near[0], key.name).receipt.responders.allSatisfy { $0.role == .primary })
        zones.cluster.settle()
        #expect((1 ... 5).allSatisfy { $0 == key.far[0] || zones.cluster[$0].machine.hintsWaiting == 0 })
        zones.cluster.kill(key.near[1])
        let sloppy = zones.write(key.near[0], key.name, "w")
        #expect(sloppy.isStored && sloppy.receipt.zone?.met == 2)
        #expect(sloppy.receipt.responders.filter { $0.role == .fallback }.map { Int($0.member.rawValue) } == key.others)
        #expect(zones.read(key.near[0], key.name).values == ["v", "w"])
        // The other zone has a node that could keep a hint.
        zones.cluster.kill(key.others[0])
        let refused = zones.write(key.near[0], key.name, "x")
        #expect(refused.failure?.outcome == .notApplied)
        #expect(refused.failure?.message.contains("1 of 2 owners in the asker's zone reachable") == true)
        zones.cluster.restart(key.far[0])
        zones.cluster.pass(.seconds(10))
        #expect(zones.cluster.held(key.far[0], key.name)?.values == ["v", "w"])
    }

    @Test func anAskerWithoutAnyOwnerWritesAsTheFallbackOfItsZonesOwner() throws {
        let zones = try Zones()
        let key = try zones.key(near: 1)
        zones.cluster.kill(key.near[0])
        zones.cutLink()
        #expect(zones.write(key.others[0], key.name).isStored)
        zones.cluster.restart(key.near[0], reaching: key.others)
        zones.cluster.pass(.seconds(5))
        #expect(zones.cluster.held(key.near[0], key.name)?.values == ["v"])
    }

    @Test func otherCountsAreMetInAnyZoneAndTakeNoLocalQuorum() throws {
        let zones = try Zones()
        let key = try zones.key(near: 1)
        let receipt = zones.write(key.near[0], key.name) { $0.pw = .count(2) }.receipt
        #expect(receipt.metPrimary >= 2 && receipt.zone?.met == 1)
        let refused = zones.write(key.near[0], key.name) { $0.pw = .localQuorum }.failure
        #expect(refused == Failure(.badQuorum, "pw=local_quorum is not allowed: only r and w take local_quorum"))
    }

    @Test(arguments: [1, 2]) func anAssignmentIsRankedIfItsZoneHasAMajority(near: Int) throws {
        let zones = try Zones()
        let key = try zones.key(near: near, type: "lww")
        zones.isLinkSilent = true
        zones.cluster.skews[MemberNumber(UInt32(key.near[0]))] = .milliseconds(500)
        for (node, value) in [(key.near[0], "first"), (key.near[near - 1], "second")] {
            let receipt = zones.write(node, key.name, value, type: "lww").receipt
            #expect(receipt.isRanked == (near == 2) && receipt.duration < .milliseconds(1))
        }
        #expect(zones.read(key.others[0], key.name, type: "lww").values == ["second"])
    }

    @Test func anOrderedCommandNeedsItsMajorityAnyway() throws {
        let zones = try Zones()
        let key = try zones.key(near: 1)
        let receipt = zones.write(key.near[0], key.name) { $0.ordered = .all }.receipt
        #expect(receipt.isOrdered && receipt.zone == nil && receipt.metPrimary >= 2)
    }

    @Test func aSlotInHandoverLiesInItsOwnersZoneAndNeedsItsSuccessor() throws {
        let zones = try Zones()
        let (cluster, key) = (zones.cluster, try zones.key(near: 2))
        cluster.decidesByHand = true
        let partition = cluster.layout.partition(for: CoterieNodeTestSupport.key(key.name))
        let slot = try #require(cluster.layout.slots(of: partition).firstIndex { Int($0.rawValue) == key.near[1] })
        let successor = key.far == [2] ? 4 : 2
        let move = SlotMove(partition: partition, slot: slot, to: MemberNumber(UInt32(successor)))
        cluster.decide(try cluster.layout.beginning([move], members: cluster.layout.members), at: key.near[0])
        cluster.pass(.seconds(3))
        #expect(zones.write(key.near[0], key.name).receipt.zone == Receipt.Zone(name: "z1", owners: 2, met: 2))
        #expect(cluster.held(successor, key.name)?.values == ["v"])
        cluster.decide(cluster.layout.finalising(), at: key.near[0])
        cluster.pass(.seconds(3))
        let read = zones.read(key.others[0], key.name)
        #expect(read.values == ["v"] && read.receipt.zone == Receipt.Zone(name: "z1", owners: 1, met: 1))
    }

    // MARK: Preferring the zone

    @Test(arguments: [1, 2], [Quorum.one, .localQuorum])
    func aReadThatTheZoneCanAnswerSendsNothingAcross(near: Int, r: Quorum) throws {
        let zones = try Zones()
        let key = try zones.key(near: near)
        for values in [[], ["v"]] {
            if !values.isEmpty { #expect(zones.write(1, key.name) { $0.w = .all }.isStored) }
            zones.crossed = []
            for node in key.near + key.others { #expect(zones.read(node, key.name) { $0.r = r }.values == values) }
            zones.cluster.pass(.seconds(1))
            #expect(zones.crossed.isEmpty)
        }
    }

    @Test(arguments: [1, 2]) func aMajorityReadAsksTheOtherZoneOnlyForWhatItLacks(near: Int) throws {
        let zones = try Zones()
        let key = try zones.key(near: near)
        #expect(zones.write(1, key.name) { $0.w = .all }.isStored)
        for node in key.near + key.others + key.near + key.others {
            zones.crossed = []
            #expect(zones.read(node, key.name) { $0.r = .quorum }.values == ["v"])
            zones.cluster.settle()
            #expect(zones.crossed.count == 2 - near)
        }
    }

    @Test func aSilentOwnerInTheZoneIsReplacedByOneAcross() throws {
        let zones = try Zones()
        let key = try zones.key(near: 1)
        #expect(zones.write(1, key.name) { $0.w = .all }.isStored)
        zones.cluster.part(key.near[0])
        let read = zones.read(key.others[0], key.name) { $0.r = .one }
        #expect(read.values == ["v"] && read.receipt.duration < zones.cluster.settings.hintAfter)
    }

    @Test func aDifferenceWithinTheZoneIsRepairedEverywhere() throws {
        let zones = try Zones()
        let key = try zones.key(near: 2)
        zones.deaf = [key.near[1], key.far[0]]
        #expect(zones.write(key.near[0], key.name) { $0.w = .one }.isStored)
        zones.deaf = []
        #expect(zones.read(key.near[0], key.name) { $0.r = .one }.values == ["v"])
        zones.cluster.settle()
        for owner in key.near + key.far { #expect(zones.cluster.held(owner, key.name)?.values == ["v"]) }
    }

    @Test func aWriteIsForwardedWithinTheZone() throws {
        let zones = try Zones()
        let names = (0 ..< 200).map { "k\($0)" }.filter {
            zones.cluster.owners($0)[0] % 2 == 0 && !zones.cluster.owners($0).contains(1)
        }
        try #require(!names.isEmpty)
        for name in names { #expect(zones.cluster.call(1, put(name, "v")).receipt.coordinator.rawValue % 2 == 1) }
    }
}
