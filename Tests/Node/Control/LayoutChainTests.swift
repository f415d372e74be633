// The chain under faults: never two layouts with one number (INV 21), and an end to every proposal while a majority of the
// voters is connected and remembers.

import CoterieNodeBase
import CoteriePrimitives
import CoterieTestSupport
import CoterieWire
import Testing

@testable import CoterieControl

@Suite struct LayoutChainTests {
    @Test func aProposalBecomesTheNextVersionEverywhere() {
        let world = ChainWorld(.init(seed: 1))
        let version = world.propose(at: 2)
        world.run(.seconds(1))
        #expect(world.outcome(of: 2) == .decided)
        #expect(world.nodes.allSatisfy { $0.newest == version })
    }

    @Test func oneOfTwoOperatorsWinsAndTheOtherIsTold() {
        for seed in 0 ..< 50 {
            let world = ChainWorld(.init(seed: UInt64(seed)))
            world.propose(at: 0)
            world.propose(at: 4)
            world.run(.seconds(10))
            let outcomes = [world.outcome(of: 0), world.outcome(of: 4)]
            #expect(outcomes.contains(.decided) && outcomes.contains(.lost), "seed \(seed): \(outcomes)")
            #expect(world.violation == nil)
        }
    }

    @Test func onTheSmallerSideOfAPartitionNothingIsDecidedAndNothingIsLeftBehind() {
        let world = ChainWorld(.init(seed: 7))
        world.split([0, 0, 1, 1, 1])
        world.propose(at: 0, patience: .seconds(3))
        let other = world.propose(at: 3, patience: .seconds(3))
        world.run(.seconds(4))
        #expect(world.outcome(of: 0) == .notDecided(silent: (3 ... 5).map { MemberNumber(UInt32($0)) }))
        #expect(world.outcome(of: 3) == .decided)
        world.heal()
        world.propose(at: 0)
        world.run(.seconds(2))
        #expect(world.outcome(of: 0) == .lost, "it has learnt what was decided meanwhile")
        #expect(world.nodes.allSatisfy { $0.newest == other })
    }

    @Test func aLayoutWhoseProposerIsGoneIsSeenToItsEnd() {
        var ends = 0
        for seed in 0 ..< 200 {
            let world = ChainWorld(.init(seed: UInt64(seed)))
            guard let version = world.propose(at: 0) else { continue }
            // Some voter has accepted it, and the proposer knows nothing yet.
            let wasAccepted = world.run(atMost: .seconds(1)) { world in
                world.nodes.dropFirst().contains { $0.chain.votes?.pledge.accepted != nil }
            }
            world.crash(0)
            #expect(wasAccepted)
            world.run(.seconds(60))
            #expect(world.nodes.dropFirst().allSatisfy { $0.newest == version }, "seed \(seed)")
            ends += 1
        }
        #expect(ends == 200)
    }

    @Test func aNodeThatMissedTenVersionsCatchesUp() {
        let world = ChainWorld(.init(seed: 3))
        world.crash(4)
        for round in 0 ..< 10 {
            world.propose(at: round % 4)
            world.run(.seconds(2))
        }
        world.restart(4)
        world.propose(at: 4)
        world.run(.seconds(3))
        #expect(world.outcome(of: 4) == .lost)
        #expect(world.nodes[4].newest.epoch == Epoch(11))
    }

    @Test func aVoterThatLostItsStoreVotesAgainOnceTheOthersHaveToldIt() {
        let world = ChainWorld(.init(nodes: 3, seed: 5))
        world.restart(2, wiped: true)
        #expect(world.nodes[2].chain.votes?.canVote == false)
        world.run(.seconds(2))
        #expect(world.nodes[2].chain.votes?.isWhole == true)
        // Its vote is needed now.
        world.crash(0)
        world.propose(at: 1)
        world.run(.seconds(5))
        #expect(world.outcome(of: 1) == .decided)
    }

    /// Three of five, while one version is under way of which some have heard: each gets its vote back, and keeps it.
    @Test(arguments: 0 ..< 20 as Range<UInt64>) func votersThatLoseTheirStoresOneAfterAnotherGoOn(seed: UInt64) {
        let world = ChainWorld(.init(seed: seed))
        world.propose(at: 0)
        let isAccepted = world.run(atMost: .seconds(1)) { world in
            world.nodes.dropFirst().contains { $0.chain.votes?.pledge.accepted != nil }
        }
        world.crash(0)
        #expect(isAccepted)
        for node in 1 ... 3 {
            world.restart(node, wiped: true)
            #expect(world.run(atMost: .seconds(20)) { $0.nodes[node].chain.votes?.canVote == true })
        }
        world.run(.seconds(60))
        // The first may still have missed a version.
        for _ in 0 ..< 2 {
            world.propose(at: 4)
            world.run(.seconds(20))
        }
        #expect(world.outcome(of: 4) == .decided)
        #expect(world.violation == nil)
    }

    /// Only node 0 hears that node 2 asks for its vote, and node 2 loses its store again. The others help it, and need its vote soon.
    /// (Seed 675484116388: node 0 said ever after that the vote was out of date.)
    @Test func aQuestionThatCameToNothingDoesNotOutliveTheVoteThatWasGotBack() {
        let world = ChainWorld(.init(nodes: 4, seed: 5))
        // Ballots are far from the first.
        world.split([0, 1, 0, 1])
        for _ in 0 ..< 30 {
            world.propose(at: 0, patience: .milliseconds(5))
            world.run(.milliseconds(10))
        }
        world.restart(2, wiped: true)
        world.run(.seconds(10))
        #expect(world.nodes[2].chain.votes?.canVote == false)
        world.split([0, 1, 1, 1])
        world.restart(2, wiped: true)
        world.run(.seconds(10))
        #expect(world.nodes[2].chain.votes?.canVote == true)
        world.heal()
        world.restart(1, wiped: true)
        world.restart(3, wiped: true)
        world.run(.seconds(20))
        #expect(world.nodes.allSatisfy { $0.chain.votes?.canVote == true })
        world.propose(at: 1)
        world.run(.seconds(10))
        #expect(world.outcome(of: 1) == .decided)
    }

    @Test func whereAMajorityHasLostItsStoresNobodyVotesByGuessing() {
        let world = ChainWorld(.init(nodes: 3, seed: 5))
        world.crash(1)
        world.crash(2)
        world.restart(1, wiped: true)
        world.restart(2, wiped: true)
        world.propose(at: 0, patience: .seconds(20))
        world.run(.seconds(30))
        #expect(world.outcome(of: 0) == .notDecided(silent: [MemberNumber(2), MemberNumber(3)]))
        #expect(world.versions.count == 1)
    }

    // MARK: Random worlds

    @Test(arguments: [3, 4, 5, 7]) func neverTwoLayoutsWithOneNumber(nodes: Int) {
        var decided = 0
        for seed in 0 ..< 40 * seedsFactor {
            let plan = ChainWorld.Plan(
                nodes: nodes, seed: UInt64(seed), loss: 5, repeats: 10, changesVoters: seed % 2 == 1,
                setsClocksBack: seed % 4 > 1)
            let world = Self.storm(plan)
            #expect(world.violation == nil, "nodes \(nodes), seed \(seed): \(world.violation ?? "")")
            decided += world.versions.count - 1
        }
        #expect(decided > 40, "\(decided) versions: the storms are too strong to say anything")
    }

    /// After any storm that leaves a majority its memory, whoever proposes succeeds.
    @Test(arguments: [3, 5]) func whenTheStormIsOverProposalsEnd(nodes: Int) {
        for seed in 0 ..< 20 * seedsFactor {
            let world = Self.storm(.init(nodes: nodes, seed: UInt64(seed), loss: 5, repeats: 10), losesStores: false)
            world.calm()
            world.run(.seconds(120))
            // The first one may have missed the last version.
            for index in [0, nodes - 1, 0] {
                let version = world.propose(at: index, patience: .seconds(60))
                world.run(.seconds(61))
                let outcome = world.outcome(of: index)
                guard outcome == .decided else {
                    #expect(
                        outcome == .lost && index == 0, "nodes \(nodes), seed \(seed): \(String(describing: outcome))")
                    continue
                }
                #expect(version != nil && world.nodes.allSatisfy { $0.newest == version }, "seed \(seed)")
            }
            #expect(world.outcome(of: 0) == .decided, "nodes \(nodes), seed \(seed)")
        }
    }

    /// Only node 4 hears node 3 ask for its vote. Node 3 loses its store again, and gets its vote from the others with a lower ballot.
    /// Then a majority needs both.
    @Test(arguments: [2, 3, 4]) func aVoteThatWasGotBackWithALowerBallotComesToCount(proposer: Int) {
        let world = ChainWorld(.init(seed: 5))
        world.split([0, 0, 0, 1, 1])
        world.restart(3, wiped: true)
        world.run(.seconds(5))
        world.split([0, 0, 0, 0, 1])
        world.restart(3, wiped: true, isEarly: true)
        #expect(world.run(atMost: .seconds(5)) { $0.nodes[3].chain.votes?.canVote == true })
        world.split([0, 0, 1, 1, 1])
        world.propose(at: proposer)
        world.run(.seconds(11))
        #expect(world.outcome(of: proposer) != .decided)
        // One more is there for a while, to give it its vote.
        world.split([0, 1, 1, 1, 1])
        world.run(.seconds(30))
        world.split([0, 0, 1, 1, 1])
        world.propose(at: proposer)
        world.run(.seconds(11))
        #expect(world.outcome(of: proposer) == .decided)
        #expect(world.violation == nil)
    }

    /// Node 4 has the promise of node 3, which loses its store. A layout is decided with the new node 3, and only node 0
    /// learns it. Then node 4 gets one promise more: with the old one it would have a majority that knows of nothing.
    /// (Node 3 asks with a low ballot, as its clock was set back.)
    private static func playOldPromise(_ breaks: ChainWorld.Mutant?) -> ChainWorld {
        let world = ChainWorld(.init(seed: 11, breaks: breaks))
        for _ in 0 ..< 2 {
            world.propose(at: 4)
            world.run(.seconds(1))
        }
        world.split([0, 0, 0, 1, 1])
        world.propose(at: 4, patience: .seconds(600))
        world.run(.milliseconds(100))
        world.split([0, 0, 0, 0, 1])
        world.restart(3, wiped: true, isEarly: true)
        world.run(.seconds(10))
        #expect(world.nodes[3].chain.votes?.isWhole == true)
        playOut(world)
        return world
    }

    @Test func aPromiseEndsWithTheStoreThatGaveIt() {
        let world = Self.playOldPromise(nil)
        #expect(world.violation == nil)
        #expect(world.nodes.allSatisfy { $0.newest == world.nodes[0].newest })
    }

    /// The same, where node 3 loses its store so late that its promise was for the version behind: nodes 3 and 4 know already what
    /// was decided; the others, who give node 3 its vote back, have accepted it and do not know. Nil: messages were too late for it.
    private static func playOldPromiseOfTheNextVersion(_ breaks: ChainWorld.Mutant?, seed: UInt64) -> ChainWorld? {
        let world = ChainWorld(.init(seed: seed, breaks: breaks))
        world.propose(at: 4)
        let isDecided = world.run(atMost: .seconds(1)) { world in
            if case .decided = world.nodes[4].chain.attempt?.phase { true } else { false }
        }
        world.split([0, 0, 0, 1, 1])
        // Its ballots get ahead of all others'.
        for _ in 0 ..< 30 {
            world.run(.milliseconds(10))
            world.propose(at: 4, patience: .milliseconds(5))
        }
        world.run(.milliseconds(10))
        world.propose(at: 4, patience: .seconds(600))
        world.run(.milliseconds(20))
        world.split([0, 0, 0, 0, 1])
        world.restart(3, wiped: true, isEarly: true)
        let isRestored = world.run(atMost: .seconds(5)) { $0.nodes[3].chain.votes?.canVote == true }
        guard isDecided, isRestored, world.nodes[3].newest.epoch == Epoch(1) else { return nil }
        world.run(.seconds(20))
        guard world.nodes.allSatisfy({ $0.newest.epoch == Epoch(2) }) else { return nil }
        #expect(world.nodes[3].chain.votes?.canVote == true)
        playOut(world)
        return world
    }

    /// Node 0 decides a version with nodes 1 and 3, and only it learns that. Then node 4 gets the promise of node 2.
    private static func playOut(_ world: ChainWorld) {
        world.split([0, 0, 1, 0, 2])
        world.propose(at: 0)
        _ = world.run(atMost: .seconds(1)) { world in
            if case .decided = world.nodes[0].chain.attempt?.phase { true } else { false }
        }
        world.split([0, 1, 2, 1, 2])
        world.run(.milliseconds(600))
        world.split([0, 1, 1, 1, 1])
        world.run(.seconds(30))
    }

    @Test func aPromiseEndsWithTheStoreThatGaveItAlsoForTheNextVersion() {
        let seeds = 0 ..< 20 as Range<UInt64>
        let worlds = seeds.compactMap { Self.playOldPromiseOfTheNextVersion(nil, seed: $0) }
        #expect(worlds.count > 5)
        #expect(worlds.allSatisfy { $0.violation == nil })
        let broken = seeds.compactMap { Self.playOldPromiseOfTheNextVersion(.countsOldPromises, seed: $0) }
        #expect(broken.contains { $0.violation != nil }, "of \(broken.count) none shows it")
    }

    /// Nodes 0, 1 and 2 decide who votes next: 0 and 3 to 6. Of those 0, 3 and 4 decide a version, which only 3 learns. Then node 0
    /// loses its store, and nodes 1 and 2, which know of nothing, give it its vote back.
    private static func playOtherVoters(_ breaks: ChainWorld.Mutant?) -> ChainWorld {
        let world = ChainWorld(.init(nodes: 7, seed: 3, breaks: breaks))
        world.propose(at: 0, voters: [0, 1, 2])
        world.run(.seconds(10))
        world.propose(at: 0, voters: [0, 3, 4, 5, 6])
        func decides(_ node: Int) -> Bool {
            world.run(atMost: .seconds(5)) { world in
                if case .decided = world.nodes[node].chain.attempt?.phase { true } else { false }
            }
        }
        #expect(decides(0))
        world.split([0, 1, 1, 0, 0, 0, 0])
        world.run(.milliseconds(50))
        world.split([0, 1, 1, 0, 0, 2, 2])
        world.propose(at: 3)
        #expect(decides(3))
        world.split([1, 1, 1, 3, 4, 2, 2])
        world.restart(0, wiped: true)
        world.run(.seconds(30))
        #expect(world.nodes[0].newest.epoch == Epoch(3))
        world.split([2, 1, 1, 3, 4, 2, 2])
        world.propose(at: 5)
        world.run(.seconds(11))
        world.heal()
        world.run(.seconds(30))
        return world
    }

    @Test func whereOthersDecideAVoteIsAskedBackAgain() {
        let world = Self.playOtherVoters(nil)
        #expect(world.violation == nil)
        #expect(world.nodes.allSatisfy { $0.newest.epoch == Epoch(4) })
    }

    @Test(arguments: ChainWorld.Mutant.allCases) func aBrokenChainIsFound(_ mutant: ChainWorld.Mutant) {
        // Random storms miss these.
        if mutant == .countsOldPromises { return #expect(Self.playOldPromise(mutant).violation != nil) }
        if mutant == .votesAmongOthers { return #expect(Self.playOtherVoters(mutant).violation != nil) }
        // Where the last search came to something; the others are tried behind it.
        let start = [ChainWorld.Mutant.ignoresAccepted: 160, .answersBeforeDurable: 2_160][mutant] ?? 0
        let found = (start ..< start + 4_000).first { seed in
            let plan = ChainWorld.Plan(
                nodes: 3 + seed % 3, seed: UInt64(seed), loss: 5, repeats: 10, breaks: mutant)
            return Self.storm(plan).violation != nil
        }
        #expect(found != nil, "\(mutant) was never seen")
    }

    /// Half a minute of proposals, crashes, lost stores and partitions.
    private static func storm(_ plan: ChainWorld.Plan, losesStores: Bool = true) -> ChainWorld {
        let world = ChainWorld(plan)
        for _ in 0 ..< 60 {
            let node = world.drawn(plan.nodes)
            switch world.drawn(10) {
            case 0 ..< 5: world.propose(at: node, patience: .milliseconds(Int64(100 + world.drawn(5_000))))
            case 5: world.crash(node)
            case 6, 7: world.restart(node, wiped: losesStores && world.drawn(2) == 0, isEarly: plan.setsClocksBack)
            case 8: world.split((0 ..< plan.nodes).map { _ in world.drawn(2) })
            default: world.heal()
            }
            world.run(.microseconds(Int64(1 + world.drawn(world.drawn(2) == 0 ? 10_000 : 1_000_000))))
            if world.violation != nil { break }
        }
        return world
    }
}
