// Watchers that have caught up cause no polls, and still learn of every reason to poll.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import NIOCore
import Testing

/// Watchers at node 1 that ask again as soon as they are answered.
private final class Crowd {
    struct Watcher {
        let scope: ObjectKey
        var progress = FeedProgress(from: .now)
        var token: UInt64?
        var keys: Set<String> = []
        var failure: ErrorCode?
    }

    let cluster: TestCluster
    private(set) var watchers: [Watcher]

    init(watching prefixes: [String], nodes: Int = 3, feed: TimeSpan = .seconds(3_600)) throws {
        var settings = ReplicationSettings()
        (settings.roundInterval, settings.scrubInterval) = (.seconds(1), .zero)
        cluster = try TestCluster(nodes: nodes, settings: settings)
        cluster.pass(.seconds(2))
        cluster.set(BucketProperties(feed: FeedRetention(feed)))
        watchers = prefixes.map { Watcher(scope: key($0)) }
        pass(seconds: 2)
    }

    var polls: Int { cluster[1].machine.counters.feedPolls }
    var failures: Set<ErrorCode?> { Set(watchers.map(\.failure)) }

    func pass(seconds: Int) {
        for _ in 0 ..< 10 * seconds {
            for place in watchers.indices where watchers[place].token == nil {
                watchers[place].token = cluster.ask(1, watchers[place].progress.nextPoll(of: watchers[place].scope))
            }
            cluster.pass(.milliseconds(100))
            for place in watchers.indices { takeReply(&watchers[place]) }
        }
    }

    private func takeReply(_ watcher: inout Watcher) {
        guard let reply = watcher.token.flatMap(cluster.reply) else { return }
        (watcher.token, watcher.failure) = (nil, reply.result.failure?.code)
        guard let batch = try? FeedBatch(reply) else { return }
        _ = watcher.progress.take(batch)
        watcher.keys.formUnion(batch.changes.map { String(buffer: $0.key) })
    }
}

@Suite struct IdleWatcherTests {
    /// Node 1 owns only some of the keys.
    @Test func onlyTheWatchersOfAChangedKeyPoll() throws {
        let prefixes = (0 ..< 30).map { "p\($0)/" }
        let crowd = try Crowd(watching: prefixes, nodes: 5)
        let before = crowd.polls
        #expect(crowd.cluster.call(2, put("other", "v")).isStored)
        crowd.pass(seconds: 3)
        #expect(crowd.polls == before && crowd.failures == [nil])
        for prefix in prefixes.prefix(10) { #expect(crowd.cluster.call(2, put(prefix + "k", "v")).isStored) }
        crowd.pass(seconds: 1)
        #expect(crowd.watchers.map(\.keys) == prefixes.enumerated().map { $0 < 10 ? [$1 + "k"] : [] })
        #expect(crowd.polls <= before + 30)
    }

    @Test func equalWatchersShareTheirPolls() throws {
        let crowd = try Crowd(watching: Array(repeating: "", count: 300))
        #expect(crowd.cluster.call(2, put("k", "v")).isStored)
        crowd.pass(seconds: 1)
        #expect(crowd.watchers.allSatisfy { $0.keys == ["k"] } && crowd.polls < 60)
    }

    @Test func manyDifferentPollsBeginOneAfterTheOther() throws {
        let crowd = try Crowd(watching: [])
        let tokens = crowd.cluster.ask(1, (0 ..< 100).map { ClientRequest(polling: key("p\($0)"), from: .now) })
        #expect(crowd.polls < 10)
        crowd.cluster.pass(.seconds(1))
        #expect(tokens.allSatisfy { crowd.cluster.reply($0)?.answer != nil })
    }

    /// The owners that take over have not been asked before, so they report no changed keys.
    @Test(arguments: [false, true]) func anOwnerThatIsLostOrSilentHidesNoChange(isSilent: Bool) throws {
        let crowd = try Crowd(watching: [""], nodes: 5)
        for lost in 2 ... 5 {
            if isSilent {
                crowd.cluster.swallow { _, from, to in from == lost || to == lost }
            } else {
                crowd.cluster.kill(lost)
            }
            let names = (0 ..< 20).map { "k\(lost)-\($0)" }
            // Keys of node 1 would wake the watcher by themselves.
            let foreign = names.filter { !crowd.cluster.owners($0).contains(1) && crowd.cluster.owners($0)[0] == lost }
            for name in foreign { #expect(crowd.cluster.call(crowd.cluster.owners(name)[1], put(name, "v")).isStored) }
            crowd.pass(seconds: 6)
            #expect(crowd.watchers[0].keys.isSuperset(of: foreign))
            if isSilent { crowd.cluster.onSend = nil } else { crowd.cluster.restart(lost) }
            crowd.pass(seconds: 6)
        }
        #expect(!crowd.watchers[0].keys.isEmpty)
    }

    @Test func theyLearnThatTheFeedWaitsOrHasEnded() throws {
        let crowd = try Crowd(watching: ["a", "b"])
        for node in [2, 3] { crowd.cluster.kill(node) }
        crowd.pass(seconds: 1)
        #expect(crowd.failures == [.insufficientReplicas])
        for node in [2, 3] { crowd.cluster.restart(node) }
        crowd.pass(seconds: 4)
        #expect(crowd.failures == [nil])
        crowd.cluster.set(BucketProperties(feed: .off))
        crowd.pass(seconds: 1)
        #expect(crowd.failures == [.operationRefused])
    }

    @Test func theirCursorsOutliveTheRetention() throws {
        let crowd = try Crowd(watching: ["a"], feed: .seconds(3))
        let first = crowd.cluster.reclaim(1).round
        for number in 0 ..< 15 {
            #expect(crowd.cluster.call(1, put("k\(number)", "v")).isStored)
            #expect(crowd.cluster.call(1, delete("k\(number)")).isStored)
            crowd.pass(seconds: 1)
        }
        try #require(crowd.cluster.reclaim(1).round > first + 7)
        #expect(crowd.cluster.call(1, put("a", "v")).isStored)
        crowd.pass(seconds: 1)
        #expect(crowd.watchers[0].keys == ["a"] && crowd.failures == [nil])
    }
}
