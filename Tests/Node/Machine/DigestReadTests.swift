// A read sends the digest of the own replica, and another owner confirms it. The reads of a tick travel together.

import CoterieCausality
import CoterieMembership
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore
import Testing

@testable import CoterieNodeMachine

@Suite struct DigestReadTests {
    private let names = (0 ..< 8).map { "k\($0)" }

    /// Three nodes that all have the same of each key.
    private func cluster(_ change: (inout ReplicationSettings) -> Void = { _ in }) throws -> TestCluster {
        var settings = ReplicationSettings()
        settings.scrubInterval = .zero
        settings.membership.probeInterval = .seconds(60)
        change(&settings)
        let cluster = try TestCluster(settings: settings)
        for name in names { _ = cluster.call(1, put(name, "v") { $0.w = .all }) }
        cluster.settle()
        return cluster
    }

    private func questions(_ cluster: TestCluster) -> Questions { Questions(cluster) }

    /// What other owners are asked, and what they do not get.
    private final class Questions {
        var keys: [[String]] = []
        /// Fetches without a digest.
        var fetches = 0
        var isLost = false

        init(_ cluster: TestCluster) {
            cluster.showsBatches = true
            cluster.onSend = { message, _, _ in
                let fetches = message.parts.compactMap { if case .fetch(let fetch) = $0 { fetch } else { nil } }
                guard !fetches.isEmpty else { return true }
                self.fetches += fetches.count { $0.digest == nil }
                self.keys.append(fetches.map { String(buffer: $0.key.key) })
                return !self.isLost
            }
        }
    }

    private func isOver(_ cluster: TestCluster) -> Bool {
        cluster.settle()
        return cluster[1].machine.underWay == 0
    }

    @Test func theReadsOfATickAreOneQuestion() throws {
        let cluster = try cluster()
        let watch = questions(cluster)
        let reads = cluster.ask(1, names.map { get($0) })
        #expect(isOver(cluster))
        #expect(watch.keys == [names])
        #expect(watch.fetches == 0)
        for read in reads {
            let reply = try #require(cluster.reply(read))
            #expect(reply.values == ["v"])
            #expect((reply.receipt.met, reply.receipt.metPrimary) == (2, 2))
            #expect(reply.receipt.responders.map(\.answer) == [.value, .value])
        }
        #expect(cluster[1].machine.counters.confirmedReads == names.count)
    }

    @Test func aKeyThatIsAskedTwiceDiffersTwice() throws {
        let cluster = try cluster()
        cluster.part(1)
        #expect(cluster.call(2, put("new", "v")).isStored)
        cluster.onSend = nil
        let reads = cluster.ask(1, ["k0", "k0", "none", "new", "new", "new"].map { get($0) })
        #expect(isOver(cluster))
        #expect(reads.map { cluster.reply($0)?.values } == [["v"], ["v"], [], ["v"], ["v"], ["v"]])
    }

    @Test func recordsOnDiskDoNotEndTheBatches() throws {
        let cluster = try cluster()
        cluster[1].engine.readsAreSlow = true
        for name in names { #expect(cluster.call(1, get(name)).values == ["v"]) }
        cluster[1].engine.readsAreSlow = false
        let watch = questions(cluster)
        _ = cluster.ask(1, names.map { get($0) })
        #expect(isOver(cluster))
        #expect(watch.keys == [names] && watch.fetches == 0)
    }

    /// R=1 is answered at once, and compared all the same.
    @Test func aReadOfOneReplicaWaitsForNoConfirmation() throws {
        let cluster = try cluster()
        let watch = questions(cluster)
        let read = cluster.ask(1, get("k0") { $0.r = .one })
        #expect(cluster.reply(read)?.values == ["v"])
        #expect(cluster.reply(read)?.receipt.met == 1)
        #expect(watch.keys == [["k0"]])
        #expect(isOver(cluster))
    }

    /// What differs, or is missing, is merged and repaired everywhere, whoever of the two is behind.
    @Test(arguments: [1, 2], [1, 2]) func whatDiffersIsReadAndRepaired(r: Int, stale: Int) throws {
        let cluster = try cluster()
        cluster.swallow { message, _, to in message.isStore && to == stale || message.isOfAntiEntropy }
        let writer = stale == 1 ? 2 : 1
        let old = cluster.call(writer, get("k0")).context
        _ = cluster.ask(writer, [put("k0", "new", context: old) { $0.w = .one }, put("new", "v") { $0.w = .one }])
        cluster.settle()
        cluster.swallow { message, _, _ in message.isOfAntiEntropy }
        for _ in 0 ..< 3 {
            let reads = cluster.ask(1, ["k0", "k1", "new"].map { get($0) { $0.r = .count(r) } })
            #expect(isOver(cluster))
            #expect(cluster.reply(reads[1])?.values == ["v"])
            if r == 2, stale != 1 { #expect(cluster.reply(reads[0])?.values == ["new"]) }
        }
        for node in 1 ... 3 {
            #expect(cluster.held(node, "k0")?.values == ["new"], "n\(node)")
            #expect(cluster.held(node, "new")?.values == ["v"], "n\(node)")
        }
    }

    /// Nobody has it: all owners are asked, and the client waits for one of them.
    @Test func aKeyThatIsMissingIsLookedForEverywhere() throws {
        let cluster = try cluster()
        let watch = questions(cluster)
        let read = cluster.ask(1, get("missing"))
        #expect(isOver(cluster))
        #expect(cluster.reply(read)?.object?.isEmpty == true)
        #expect(cluster.reply(read)?.receipt.responders.map(\.answer) == [.notFound, .notFound])
        #expect(watch.keys == [["missing"], ["missing"]])
    }

    @Test func aQuestionThatIsLostBecomesReadsOfTheOther() throws {
        let cluster = try cluster()
        let watch = questions(cluster)
        watch.isLost = true
        let reads = cluster.ask(1, names.map { get($0) { $0.timeout = .seconds(5) } })
        cluster.settle()
        watch.isLost = false
        #expect(reads.allSatisfy { cluster.reply($0) == nil })
        #expect(cluster[1].machine.underWay == names.count)
        cluster.pass(.milliseconds(200))
        #expect(reads.allSatisfy { cluster.reply($0)?.values == ["v"] })
        #expect(cluster[1].machine.counters.hedgedReads == names.count)
        cluster.pass(.seconds(5))
        #expect(isOver(cluster))
    }

    /// Reads that are answered, and wait for a comparison that never comes, are given up.
    @Test func whatIsNeverAnsweredIsForgotten() throws {
        let cluster = try cluster { $0.maxLingeringReads = 1 }
        questions(cluster).isLost = true
        for _ in 0 ..< 2 {
            let reads = cluster.ask(1, names.map { get($0) { ($0.r, $0.timeout) = (.one, .seconds(1)) } })
            #expect(reads.allSatisfy { cluster.reply($0)?.values == ["v"] })
            #expect(cluster[1].machine.coordinator.lingeringReads == 1)
            cluster.pass(.seconds(5))
            #expect(cluster[1].machine.coordinator.lingeringReads == 0)
        }
    }

    /// A timeout may end before a fetch counts as late.
    @Test func aShortTimeoutIsKept() throws {
        let cluster = try cluster()
        cluster.onSend = { message, _, _ in !message.isFetch }
        let read = cluster.ask(1, get("k0") { $0.timeout = .milliseconds(5) })
        cluster.pass(.milliseconds(6))
        #expect(cluster.reply(read)?.failure?.code == .timeout)
    }

    /// The other owner goes away with the question.
    @Test func whoGoesAwayIsReplaced() throws {
        let cluster = try cluster()
        var asked = 0
        cluster.onSend = { message, _, to in
            guard message.isFetch else { return true }
            asked = Int(to.rawValue)
            return false
        }
        let reads = cluster.ask(1, names.map { get($0) })
        cluster.settle()
        cluster.onSend = nil
        cluster.kill(asked)
        #expect(isOver(cluster))
        #expect(reads.allSatisfy { cluster.reply($0)?.values == ["v"] })
    }

    /// Each is made anew under the new layout.
    @Test func aNewLayoutMakesTheReadsAnew() throws {
        let cluster = try cluster()
        let watch = questions(cluster)
        watch.isLost = true
        let reads = cluster.ask(1, names.map { get($0) })
        cluster.settle()
        watch.isLost = false
        let types = cluster.layout.bucketTypes + [BucketType(name: "later", n: 3, kind: .siblings)]
        cluster.decide(try cluster.layout.changing(bucketTypes: types), at: 1)
        #expect(isOver(cluster))
        #expect(reads.allSatisfy { cluster.reply($0)?.values == ["v"] })
        #expect(reads.allSatisfy { cluster.reply($0)?.receipt.epoch == cluster.layout.epoch })
    }

    /// A confirmation counts only from the owner that was asked, and once.
    @Test func noOtherOwnersConfirmationCounts() throws {
        let cluster = try cluster()
        var asked: (Fetch, Int)?
        cluster.onSend = { message, _, to in
            guard case .fetch(let fetch) = message else { return true }
            asked = (fetch, Int(to.rawValue))
            return false
        }
        let read = cluster.ask(1, get("k0") { $0.timeout = .seconds(5) })
        let (fetch, owner) = try #require(asked)
        let confirmation = Message.fetchReply(
            FetchReply(exchange: fetch.exchange, epoch: fetch.epoch, round: 1, status: .same))
        cluster.deliver(confirmation, from: owner == 2 ? 3 : 2, to: 1)
        #expect(cluster.reply(read) == nil)
        cluster.deliver(confirmation, from: owner, to: 1)
        #expect(cluster.reply(read)?.values == ["v"])
        cluster.deliver(confirmation, from: owner, to: 1)
        #expect(isOver(cluster))
    }
}
