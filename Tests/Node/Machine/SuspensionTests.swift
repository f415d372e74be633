// A group whose owners have mostly lost their records refuses ordered commands until an operator accepts that (Rules, section 10,
// rule 16).

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import Testing

@Suite struct SuspensionTests {
    /// Five nodes, of which the first two owners alone have the lock, and are down.
    private struct Locked {
        let cluster: TestCluster
        let owners: [Int]
        let lock: String

        init(without omitted: OmittedRule? = nil) throws {
            var settings = ReplicationSettings()
            settings.omitted = omitted
            cluster = try TestCluster(nodes: 5, settings: settings)
            (owners, lock) = (cluster.owners("k"), cluster.neighbours(of: "k", "lock")[0])
            try #require(cluster.call(owners[0], create("k", "v")).isStored)
            cluster.pass(.seconds(1))
            cluster.kill(owners[2])
            try #require(cluster.call(owners[0], create(lock, "first")).isStored)
            for owner in owners.prefix(2) { cluster.kill(owner) }
            cluster.restart(owners[2])
        }

        func wipeBoth() {
            for owner in owners.prefix(2) { cluster.restart(owner, wiped: true) }
            cluster.pass(.seconds(30))
        }

        /// Declares the owners lost, and moves their slots.
        func replace(_ lost: some Sequence<Int>) throws {
            cluster.decidesByHand = true
            var members = cluster.layout.members
            for owner in lost { members[owner - 1].standing = .lost }
            cluster.decide(try Plan(of: cluster.layout, members: members, acceptingLoss: true).next, at: owners[2])
            cluster.pass(.seconds(10))
            while !cluster.layout.moves.isEmpty {
                try #require(cluster.status(owners[2]).transition.mayBeFinalised)
                cluster.decide(cluster.layout.finalising(), at: owners[2])
                cluster.pass(.seconds(10))
            }
        }

        func takeLock(at node: Int) -> ClientReply { cluster.call(node, create(lock, "second")) }
    }

    @Test(arguments: [nil, OmittedRule.suspending]) func aLockIsNotWonTwiceUnasked(without omitted: OmittedRule?) throws
    {
        let locked = try Locked(without: omitted)
        locked.wipeBoth()
        let second = locked.takeLock(at: locked.owners[2])
        #expect(omitted == nil ? second.isSuspended : second.isStored, "\(second)")
    }

    @Test func theSuspensionOutlastsRestartsAndEndsWithOneAcceptance() throws {
        let locked = try Locked()
        let (cluster, owners) = (locked.cluster, locked.owners)
        locked.wipeBoth()
        for node in 1 ... 5 { cluster.restart(node) }
        cluster.pass(.seconds(5))
        cluster.restart(owners[2], wiped: true)
        cluster.pass(.seconds(30))
        for node in 1 ... 5 { #expect(locked.takeLock(at: node).isSuspended) }
        #expect(cluster.call(1, orderedGet("k")).isSuspended)
        #expect(owners.allSatisfy(cluster.namesTheWriteOff))

        #expect(try cluster.resumeOrdering(at: owners[1]).isStored)
        #expect(!owners.contains(where: cluster.namesTheWriteOff))
        #expect(locked.takeLock(at: owners[0]).isStored)
        #expect(locked.takeLock(at: owners[2]).isUnmet)
    }

    @Test func plainRequestsAndTheRemovalOfTombstonesGoOn() throws {
        let locked = try Locked()
        let cluster = locked.cluster
        locked.wipeBoth()
        #expect(cluster.call(1, get("k") { $0.r = .all }).values == ["v"])
        #expect(cluster.call(1, delete("k") { $0.w = .all }).isStored)
        for _ in 0 ..< 30 where cluster.copies("k") > 0 { cluster.pass(.seconds(20)) }
        #expect(cluster.copies("k") == 0)
        #expect(locked.takeLock(at: 1).isSuspended)
    }

    @Test func aHolderThatHasMissedTheAcceptanceRefusesNothing() throws {
        let locked = try Locked()
        let (cluster, owners) = (locked.cluster, locked.owners)
        locked.wipeBoth()
        try #require(locked.takeLock(at: owners[0]).isSuspended)
        cluster.swallow { message, _, to in if case .ordering = message { to == owners[0] } else { false } }
        try #require(try cluster.resumeOrdering(at: owners[1]).isStored)
        cluster.onSend = nil
        #expect(locked.takeLock(at: owners[0]).isStored)
    }

    @Test func anAcceptanceWithoutAMajorityFailsAndLapses() throws {
        let locked = try Locked()
        let (cluster, owners) = (locked.cluster, locked.owners)
        locked.wipeBoth()
        for owner in owners.prefix(2) { cluster.kill(owner) }
        #expect(try cluster.resumeOrdering(at: owners[2]).failure?.code == .insufficientReplicas)
        for owner in owners.prefix(2) { cluster.restart(owner) }
        cluster.pass(.seconds(10))
        #expect(locked.takeLock(at: owners[2]).isSuspended)
    }

    @Test func oneWipedOwnerOfThreeNeedsNoOperator() throws {
        let locked = try Locked()
        locked.cluster.restart(locked.owners[0])
        locked.cluster.restart(locked.owners[1], wiped: true)
        locked.cluster.pass(.seconds(30))
        #expect(locked.takeLock(at: locked.owners[2]).isUnmet)
    }

    /// A command during the rebuild leaves a promise at the third owner, so the others count as lost.
    @Test(arguments: [false, true]) func aGroupThatNeverOrderedNeedsNoOperator(isAskedMeanwhile: Bool) throws {
        let cluster = try TestCluster(nodes: 5)
        let owners = cluster.owners("k")
        try #require(cluster.call(1, put("k", "v") { $0.w = .all }).isStored)
        cluster.swallow { message, _, _ in if case .scan = message { true } else { false } }
        for owner in owners.prefix(2) { cluster.restart(owner, wiped: true) }
        cluster.pass(.seconds(2))
        if isAskedMeanwhile { try #require(cluster.call(owners[2], create("k", "w")).failure?.outcome == .notApplied) }
        cluster.onSend = nil
        cluster.pass(.seconds(60))
        #expect(cluster.call(1, create("k", "w")).isUnmet)
    }

    @Test func aLossThatThePlanHasAcceptedNeedsNoSecondStep() throws {
        let locked = try Locked()
        try locked.replace(locked.owners.prefix(2))
        #expect(locked.takeLock(at: locked.owners[2]).isStored)
    }

    /// The plan asks for no acceptance, because only one owner is declared lost.
    @Test func aWipedOwnerAndALostOneAreAMajority() throws {
        let locked = try Locked()
        locked.cluster.restart(locked.owners[1], wiped: true)
        locked.cluster.pass(.seconds(5))
        try locked.replace([locked.owners[0]])
        #expect(locked.takeLock(at: locked.owners[2]).isSuspended)
    }

    @Test func aSoleOwnerThatStartsOnACopyIsSuspended() throws {
        let cluster = try TestCluster(nodes: 1, replicas: 1)
        try #require(cluster.call(1, orderedGet("k")).values == [])
        let copy = cluster[1].engine.backup()
        try #require(cluster.call(1, create("k", "first")).isStored)
        copy.isDoubtful = true
        cluster.restart(1, from: copy)
        cluster.pass(.seconds(10))
        #expect(cluster.call(1, create("k", "second")).isSuspended)
        #expect(try cluster.resumeOrdering(at: 1).isStored)
        #expect(cluster.call(1, create("k", "second")).isStored)
    }

    @Test func twoOldCopiesAreAMajority() throws {
        let cluster = try TestCluster(settings: .fastRounds())
        try #require(cluster.call(1, create("k", "v")).isStored)
        cluster.pass(.seconds(5))
        let copies = (1 ... 2).map { cluster[$0].engine.backup() }
        try #require(cluster.call(1, delete("k") { $0.w = .all }).isStored)
        cluster.pass(.seconds(30))
        for node in 1 ... 2 { cluster.kill(node) }
        for node in 1 ... 2 { cluster.restart(node, from: copies[node - 1]) }
        cluster.pass(.seconds(30))
        #expect(cluster.call(3, create("k", "w")).isSuspended)
    }
}

extension TestCluster {
    fileprivate func resumeOrdering(at node: Int) throws -> ClientReply {
        let token = newToken()
        feed(.resumeOrdering(token), to: MemberNumber(UInt32(node)))
        pass(settings.proposalTimeout + .seconds(1))
        return try #require(reply(token.rawValue))
    }

    fileprivate func namesTheWriteOff(_ node: Int) -> Bool {
        status(node).waiting.contains { $0.why.hasSuffix("coterie cluster write-off --accept-loss") }
    }
}

extension ClientReply {
    fileprivate var isSuspended: Bool {
        failure?.outcome == .notApplied && failure?.message.hasSuffix("coterie cluster write-off --accept-loss") == true
    }
}
