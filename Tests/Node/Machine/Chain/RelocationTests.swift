// Members that are started at other addresses (Rules, section 12).

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import Testing

private func addresses(at host: Int) -> Member.Addresses {
    Member.Addresses(
        peer: Endpoint(host: "10.0.0.\(host)", port: 7101), http: Endpoint(host: "10.0.0.\(host)", port: 8101))
}

private func member(_ number: Int) -> MemberNumber { MemberNumber(UInt32(number)) }

extension TestCluster {
    fileprivate func move(_ number: Int, to addresses: Member.Addresses) {
        self.addresses[member(number)] = addresses
        restart(number)
    }

    /// What the layouts of all nodes say of a member.
    fileprivate func knownAddresses(of number: Int) -> Set<Member.Addresses?> {
        Set(nodes.values.map { $0.machine.layout.member(member(number))?.addresses })
    }
}

@Suite struct RelocationTests {
    @Test(arguments: 1 ... 3) func aMemberThatIsStartedElsewhereMovesThereAndKeepsItsSlots(_ number: Int) throws {
        let cluster = try TestCluster()
        #expect(cluster.call(number, put("k", "v")).isStored)
        cluster.move(number, to: addresses(at: 9))
        cluster.pass(.seconds(10))
        #expect(cluster[1].machine.layout == (try cluster.layout.relocating([member(number): addresses(at: 9)])))
        #expect(cluster.knownAddresses(of: number) == [addresses(at: 9)])
        #expect(cluster.call(number, get("k") { $0.r = .all }).values == ["v"])
    }

    @Test func twoMembersExchangeTheirAddresses() throws {
        let cluster = try TestCluster()
        let old = cluster.layout.members.map(\.addresses)
        cluster.kill(2)
        cluster.move(1, to: old[1])
        cluster.pass(.seconds(10))
        #expect(cluster.knownAddresses(of: 1) == [old[0]])
        #expect(cluster[1].notes.count { if case .addressesRefused = $0 { true } else { false } } == 1)
        #expect(cluster.status(1).waiting.contains { $0.what.hasPrefix("the move to") && $0.why.contains("n2") })
        cluster.move(2, to: old[0])
        cluster.pass(.seconds(10))
        #expect(cluster.knownAddresses(of: 1) == [old[1]] && cluster.knownAddresses(of: 2) == [old[0]])
    }

    @Test func aMoveWaitsForAMajority() throws {
        let cluster = try TestCluster()
        for number in [1, 2] { cluster.kill(number) }
        cluster.move(3, to: addresses(at: 9))
        cluster.pass(.seconds(30))
        #expect(cluster[3].machine.layout.epoch == Epoch(1))
        cluster.restart(1)
        cluster.pass(.seconds(30))
        #expect(cluster[1].machine.layout.member(member(3))?.addresses == addresses(at: 9))
    }

    @Test func aTransitionGoesOnAcrossAMove() throws {
        let handover = try Handover()
        let cluster = handover.cluster
        #expect(cluster.call(1, put("k", "v")).isStored)
        cluster.kill(handover.successor)
        try handover.begin()
        cluster.decidesByHand = false
        cluster.move(handover.successor, to: addresses(at: 9))
        cluster.pass(.seconds(30))
        let layout = cluster[1].machine.layout
        #expect(layout.moves.isEmpty && layout.owner(of: handover.partition, slot: 0) == member(handover.successor))
        #expect(cluster.knownAddresses(of: handover.successor) == [addresses(at: 9)])
        #expect(cluster.held(handover.successor, "k")?.values == ["v"])
    }

    @Test func onlyAMembersOwnStandingConnectionSpeaksForIt() throws {
        let cluster = try TestCluster()
        let claim = Message.joinRequest(JoinRequest(member: "n3", at: addresses(at: 3)))
        cluster.kill(3)
        cluster.move(1, to: addresses(at: 1))
        cluster.restart(3)
        cluster.feed(.peer(claim, from: member(3)), to: member(1))
        cluster.restart(3)
        cluster.feed(.peer(claim, from: member(2)), to: member(1))
        cluster.feed(.connection(claim, from: ConnectionToken(rawValue: 1)), to: member(1))
        cluster.pass(.seconds(10))
        #expect(cluster[1].machine.layout == (try cluster.layout.relocating([member(1): addresses(at: 1)])))
    }

    @Test func theAnnouncementOfAFormerMemberIsNoRequestToJoin() throws {
        let cluster = try TestCluster()
        let claim = Message.joinRequest(JoinRequest(member: "n7", at: addresses(at: 7)))
        cluster.feed(.connection(claim, from: ConnectionToken(rawValue: 1)), to: member(1))
        #expect(cluster[1].machine.stagedChanges.isEmpty)
    }

    /// Members move, crash and lose connections at random. Returns what was violated.
    private func violations(seed: UInt64, _ prepare: (TestCluster) -> Void = { _ in }) throws -> Set<String> {
        let cluster = try TestCluster(nodes: 5, seed: seed)
        prepare(cluster)
        var draws = SeededGenerator(seed: seed)
        var startedAt = cluster.layout.members.map { [$0.addresses] }
        var (layouts, found) = ([Epoch: Layout](), Set<String>())
        func check() {
            for layout in cluster.nodes.values.map(\.machine.layout) {
                if layouts.updateValue(layout, forKey: layout.epoch) ?? layout != layout { found.insert("two layouts") }
                if layout.owners != cluster.layout.owners { found.insert("slots have moved") }
                for (member, own) in zip(layout.members, startedAt) where !own.contains(member.addresses) {
                    found.insert("a foreign address")
                }
            }
        }
        for _ in 0 ..< 40 {
            let (number, other) = (1 + draws.below(5), 1 + draws.below(5))
            // So few hosts that members often take the address that another has just left.
            let free = (1 ... 7).map(addresses).filter { address in !startedAt.contains { $0.last == address } }
            switch draws.below(4) {
            case 0: cluster.kill(number)
            case 1: cluster.disconnect(member(number), member(other))
            default:
                let address = free[draws.below(free.count)]
                startedAt[number - 1].append(address)
                cluster.move(number, to: address)
            }
            for _ in 0 ..< draws.below(400) where cluster.step() { check() }
        }
        for number in 1 ... 5 { cluster.restart(number) }
        cluster.pass(.seconds(60))
        check()
        for number in 1 ... 5 where cluster.knownAddresses(of: number) != [startedAt[number - 1].last] {
            found.insert("a move has not come about")
        }
        return found
    }

    @Test(arguments: 1 ... 12 as ClosedRange<UInt64>) func randomMovesEndWhereTheMembersAre(seed: UInt64) throws {
        #expect(try violations(seed: seed) == [])
    }

    @Test func theCheckerNoticesForgedClaims() throws {
        let found = try violations(seed: 1) { cluster in
            cluster.rewrite = { message, from, _ in
                guard case .joinRequest = message else { return }
                message = .joinRequest(JoinRequest(member: "n\(from)", at: addresses(at: 100 + from)))
            }
        }
        #expect(found.contains("a foreign address"))
    }
}
