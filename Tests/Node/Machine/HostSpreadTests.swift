// With several nodes on a host, a write that needs fallbacks lies on W hosts if so many can take it.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import Testing

@Suite struct HostSpreadTests {
    /// Keys in most partitions, so that fallbacks come in many orders.
    private let names = (0 ..< 24).map { "k\($0)" }

    private func host(_ node: Int, _ cluster: TestCluster) -> String? {
        cluster.layout.member(MemberNumber(UInt32(node)))?.peer.host
    }

    private func nodes(besides node: Int, _ cluster: TestCluster) -> [Int] {
        (1 ... cluster.numbers.count).filter { host($0, cluster) == host(node, cluster) }
    }

    /// How many hosts had acknowledged the write when it was answered; 0 if it failed.
    private func hosts(of reply: ClientReply, _ cluster: TestCluster) -> Int {
        let copies = reply.receipt.responders.filter { reply.isStored && $0.answer != .failed }
        return Set(copies.map { host(Int($0.member.rawValue), cluster) }).count
    }

    /// The coordinator is the last owner, a node that forwards to it, or a fallback that mints.
    @Test(arguments: ["owner", "forwarded", "fallback"], 1 ... 4 as ClosedRange<UInt64>)
    func fallbacksOfDeadOwnersBringASecondHost(_ way: String, seed: UInt64) throws {
        let cluster = try TestCluster(nodes: 9, hosts: 3, seed: seed)
        let name = names[Int(seed)]
        let owners = cluster.owners(name)
        for owner in owners.dropFirst(way == "fallback" ? 0 : 1) { cluster.kill(owner) }
        let others = (1 ... 9).filter { !owners.contains($0) }
        for node in way == "owner" ? Array(repeating: owners[0], count: 6) : others {
            #expect(hosts(of: cluster.call(node, put(name, "v")), cluster) >= 2, "at \(node)")
        }
    }

    /// Every fallback shares a host with one of the two owners that are left, and may answer before the other owner.
    @Test func withAHostDownAWriteLiesOnBothOthers() throws {
        let cluster = try TestCluster(nodes: 9, hosts: 3)
        for node in nodes(besides: 3, cluster) { cluster.kill(node) }
        for name in names {
            for node in [1, 2] { #expect(hosts(of: cluster.call(node, put(name, "v")), cluster) == 2, "\(name)") }
        }
    }

    @Test func ownersOnOneHostWaitForAFallbackOnTheOther() throws {
        let cluster = try TestCluster(nodes: 6, hosts: 2)
        cluster.kill(2)
        let orphans = names.filter { cluster.owners($0).contains(2) }
        try #require(orphans.contains { cluster.owners($0).count { $0.isMultiple(of: 2) } == 1 })
        for name in orphans { #expect(hosts(of: cluster.call(1, put(name, "v")), cluster) == 2, "\(name)") }
    }

    @Test func aLocalQuorumLiesOnTwoHostsOfItsZone() throws {
        let cluster = try TestCluster(nodes: 12, replicas: 5, zones: 2, hosts: 6)
        for node in nodes(besides: 5, cluster) + [2, 4, 6, 8, 10, 12] { cluster.kill(node) }
        let replies = names.map { cluster.call(1, put($0, "v") { $0.w = .localQuorum }) }
        try #require(replies.contains { $0.receipt.asked.quorum == 2 })
        for reply in replies { #expect(hosts(of: reply, cluster) >= reply.receipt.asked.quorum, "\(reply)") }
    }

    @Test func aHostThatIsAloneTakesWritesAtOnce() throws {
        let cluster = try TestCluster(nodes: 9, hosts: 3)
        for node in nodes(besides: 2, cluster) + nodes(besides: 3, cluster) { cluster.kill(node) }
        cluster.pass(.seconds(5))
        for name in names {
            let token = cluster.ask(1, put(name, "v"))
            cluster.settle()
            #expect(cluster.reply(token)?.isStored == true, "\(name)")
        }
    }

    /// The other hosts have just fallen silent, so nobody suspects them yet.
    @Test func silentHostsDelayAWriteAndDoNotFailIt() throws {
        let cluster = try TestCluster(nodes: 9, hosts: 3)
        let name = try #require(
            names.first { name in
                let list = cluster.layout.preferenceList(for: cluster.layout.group(for: key(name), n: 3))
                return cluster.owners(name).contains(1)
                    && host(Int(list.fallbacks[0].rawValue), cluster) == host(1, cluster)
            })
        cluster.part(1, 4, 7)
        #expect(hosts(of: cluster.call(1, put(name, "v")), cluster) == 1)
    }

    @Test func aHostWithoutRoomIsPassedOver() throws {
        let cluster = try TestCluster(nodes: 9, hosts: 3)
        let owners = cluster.owners("k")
        for owner in owners.dropFirst() { cluster.kill(owner) }
        let full = nodes(besides: owners[1], cluster)
        cluster.rewrite = { message, from, _ in
            guard full.contains(from), case .storeReply(let reply) = message else { return }
            message = .storeReply(StoreReply(exchange: reply.exchange, epoch: reply.epoch, status: .refused(.diskFull)))
        }
        for _ in 0 ..< 6 { #expect(hosts(of: cluster.call(owners[0], put("k", "v")), cluster) == 2) }
    }

    @Test(arguments: [2, 3]) func withAllOwnersUpNoFallbackIsAsked(hosts: Int) throws {
        let cluster = try TestCluster(nodes: 6, hosts: hosts)
        var hints = 0
        cluster.swallow { message, _, _ in
            if case .store(let store) = message, store.hintFor != nil { hints += 1 }
            return false
        }
        for name in names { #expect(cluster.call(1, put(name, "v")).isStored) }
        #expect(hints == 0)
    }
}
