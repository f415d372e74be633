// The change feed, rule by rule (docs/internals/change-feed.md). The simulator has it under random faults.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisCommands
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

/// A consumer of the bucket of `key(_:)`.
private final class Watcher {
    let cluster: TestCluster
    let scope: ObjectKey
    var start: FeedStart

    init(_ cluster: TestCluster, from start: FeedStart = .now, of scope: ObjectKey = key("")) throws {
        (self.cluster, self.start, self.scope) = (cluster, start, scope)
        if start == .now { #expect(try changes() == []) }
    }

    func poll(through node: Int) throws(Failure) -> FeedBatch {
        let batch = try FeedBatch(cluster.call(node, ClientRequest(polling: scope, from: start)))
        start = .cursor(batch.cursor)
        return batch
    }

    /// Until it has caught up: `key=values`, sorted.
    func changes(through node: Int = 1) throws(Failure) -> [String] {
        var found: [String] = []
        while true {
            let batch = try poll(through: node)
            found += batch.changes.map { "\(String(buffer: $0.key))=\($0.object.values.joined(separator: ","))" }
            if batch.isCaughtUp { return found.sorted() }
        }
    }

    func failure(through node: Int = 1) -> Failure? {
        do {
            _ = try changes(through: node)
            return nil
        } catch {
            return error
        }
    }
}

extension TestCluster {
    fileprivate var feedReads: Int { numbers.reduce(0) { $0 + nodes[$1]!.machine.counters.feedReads } }

    /// Deletes in another bucket make the rounds go on.
    fileprivate func passRounds(_ count: UInt64) {
        let (other, goal) = (ObjectKey(type: "default", bucket: "other", key: "k"), reclaim(1).round + count)
        for _ in 0 ..< 200 where reclaim(1).round < goal {
            _ = call(1, ClientRequest(key: other, operation: .put(Content(ByteBuffer()), context: nil, condition: nil)))
            _ = call(1, ClientRequest(key: other, operation: .delete(context: nil, condition: nil)))
            pass(.seconds(3))
        }
    }
}

@Suite struct FeedTests {
    private func cluster(nodes: Int = 3, without omitted: OmittedRule? = nil, types: [BucketType]? = nil) throws
        -> TestCluster
    {
        var settings = ReplicationSettings()
        (settings.roundInterval, settings.scrubInterval, settings.omitted) = (.seconds(1), .zero, omitted)
        let cluster = try TestCluster(nodes: nodes, settings: settings, types: types)
        cluster.pass(.seconds(2))
        return cluster
    }

    @Test(arguments: [false, true]) func onlyAWatchersFeedLapsesAndOnlyAnHourAfterItsLastPoll(isSet: Bool) throws {
        var settings = ReplicationSettings()
        (settings.roundInterval, settings.exchangeInterval, settings.scrubInterval) = (.seconds(60), .seconds(5), .zero)
        let cluster = try TestCluster(settings: settings)
        let bucket = key("").prefixes.bucket
        func feeds() -> Set<String?> {
            Set((1 ... 3).map { cluster[$0].machine.overriddenProperties(bucket: bucket).feed?.description })
        }
        if isSet {
            let change = PropertiesChange(bucket: bucket, patch: .init([.feed], of: BucketProperties(feed: .standard)))
            cluster.feed(.setProperties(cluster.newToken(), change), to: MemberNumber(1))
        }
        cluster.pass(.seconds(20))
        let watcher = try Watcher(cluster)
        for node in [2, 3] {
            cluster.pass(.seconds(59 * 60))
            #expect(try feeds() == ["1h"] && watcher.changes(through: node) == [])
        }
        cluster.pass(.seconds(100 * 60))
        #expect(feeds() == [isSet ? "1h" : nil])
    }

    @Test func putsDeletesAndExpiriesAreReportedOnceThroughAnyNode() throws {
        let cluster = try cluster(nodes: 5)
        #expect(cluster.call(1, put("earlier", "v") { $0.w = .all }).isStored)
        let watcher = try Watcher(cluster)
        #expect(cluster[4].machine.overriddenProperties(bucket: key("").prefixes.bucket).feed?.description == "1h")
        #expect(cluster.call(2, put("a", "1")).isStored && cluster.call(3, put("a", "2")).isStored)
        #expect(cluster.call(2, put("b", "3") { $0.ttl = .seconds(2) }).isStored)
        #expect(try watcher.changes(through: 4) == ["a=1,2", "b=3"])
        #expect(try watcher.changes(through: 5) == [])
        #expect(cluster.call(1, delete("earlier")).isStored)
        cluster.pass(.seconds(5))
        #expect(try watcher.changes(through: 2) == ["b=", "earlier="])
    }

    @Test func aSnapshotComesInPagesAndMissesNoWriteBetweenThem() throws {
        let cluster = try cluster()
        let names = (0 ..< 2_500).map { "k\($0)" }
        _ = cluster.ask(1, names.map { put($0, "v") } + [put("x", "outside the prefix")])
        cluster.settle()
        #expect(cluster.call(1, delete("k0")).isStored)
        let watcher = try Watcher(cluster, from: .snapshot, of: key("k"))
        #expect(try watcher.poll(through: 1).changes.isEmpty)
        let first = try watcher.poll(through: 1)
        try #require(!first.isCaughtUp && !first.changes.isEmpty)
        let gone = String(buffer: first.changes[0].key)
        #expect(cluster.call(1, delete(gone)).isStored)
        let all = first.changes.map { "\(String(buffer: $0.key))=v" } + (try watcher.changes(through: 2))
        #expect(all.sorted() == (names.dropFirst().map { "\($0)=v" } + ["\(gone)="]).sorted())
    }

    @Test func aPageOfASnapshotThatIsReadAgainReportsWhatWasDeletedMeanwhile() throws {
        let cluster = try cluster()
        #expect(cluster.call(1, put("a", "v")).isStored && cluster.call(1, put("b", "v")).isStored)
        let watcher = try Watcher(cluster, from: .snapshot)
        let saved = try watcher.poll(through: 1).cursor
        #expect(try watcher.changes() == ["a=v", "b=v"])
        #expect(cluster.call(1, delete("a") { $0.w = .all }).isStored)
        #expect(try Watcher(cluster, from: .cursor(saved)).changes(through: 2) == ["a=", "b=v"])
    }

    @Test func aPollReadsOnlyTheKeysThatHaveChanged() throws {
        let cluster = try cluster()
        _ = cluster.ask(1, (0 ..< 500).map { put("k\($0)", "v") })
        cluster.settle()
        let watcher = try Watcher(cluster)
        #expect(cluster.call(2, put("new", "v") { $0.w = .all }).isStored)
        #expect(try watcher.changes() == ["new=v"])
        #expect(try watcher.changes(through: 2) == [])
        #expect(cluster.feedReads <= 2)
    }

    @Test func aCursorResumesAfterEveryNodeHasRestartedAndOneHasLostItsDisk() throws {
        let cluster = try cluster()
        #expect(cluster.call(1, put("a", "1")).isStored && cluster.call(1, put("b", "1")).isStored)
        let watcher = try Watcher(cluster)
        #expect(cluster.call(1, delete("a")).isStored && cluster.call(2, put("c", "2")).isStored)
        for node in 1 ... 3 {
            cluster.restart(node, wiped: node == 3)
            cluster.pass(.seconds(20))
        }
        #expect(try watcher.changes(through: 3) == ["a=", "c=2"])
    }

    @Test(arguments: [false, true]) func aStateThatOneOwnerAloneHasIsNotReported(isMutant: Bool) throws {
        let cluster = try cluster(without: isMutant ? .confirmingPages : nil)
        let watcher = try Watcher(cluster)
        cluster.swallow { message, from, _ in from == 1 && (message.isStore || message.isOfAntiEntropy) }
        #expect(cluster.call(1, put("k", "doomed") { $0.w = .one }).isStored)
        #expect((try? watcher.changes()) == (isMutant ? ["k=doomed"] : nil))
        cluster.restart(1, wiped: true)
        cluster.onSend = nil
        cluster.pass(.seconds(10))
        #expect(watcher.failure(through: 2)?.code == (isMutant ? .cursorTooOld : nil))
    }

    @Test(arguments: [false, true]) func anOwnerThatLagsReportsNoOlderState(isMutant: Bool) throws {
        let cluster = try cluster(without: isMutant ? .coveringCursors : nil)
        let watcher = try Watcher(cluster)
        cluster.swallow { message, from, to in (from == 3 || to == 3) && (message.isStore || message.isOfAntiEntropy) }
        #expect(cluster.call(1, put("k", "a")).isStored)
        #expect(try watcher.changes() == ["k=a"])
        cluster.swallow { message, _, to in to == 3 && (message.isStore || message.isOfAntiEntropy) }
        #expect(cluster.call(3, put("k", "b")).isStored)
        #expect(try watcher.changes(through: 3) == [isMutant ? "k=b" : "k=a,b"])
    }

    @Test(arguments: [false, true]) func aDeleteIsKeptAsLongAsItsCursorIsValid(isMutant: Bool) throws {
        let cluster = try cluster(without: isMutant ? .keepingTombstonesForFeeds : nil)
        cluster.set(BucketProperties(feed: FeedRetention(.seconds(40))))
        #expect(cluster.call(1, put("k", "v")).isStored)
        let watcher = try Watcher(cluster)
        #expect(cluster.call(1, delete("k")).isStored)
        cluster.pass(.seconds(30))
        #expect(try watcher.changes() == (isMutant ? [] : ["k="]))
        cluster.pass(.seconds(120))
        #expect(cluster.copies("k") == 0)
    }

    @Test(arguments: [false, true]) func anOldCursorGetsAnErrorAndNoGap(isMutant: Bool) throws {
        let cluster = try cluster(without: isMutant ? .refusingOldCursors : nil)
        cluster.set(BucketProperties(feed: FeedRetention(.seconds(5))))
        #expect(cluster.call(1, put("k", "v")).isStored)
        let (sleeper, awake) = (try Watcher(cluster), try Watcher(cluster))
        #expect(cluster.call(1, delete("k")).isStored)
        var seen: [String] = []
        for _ in 0 ..< 30 {
            cluster.pass(.seconds(2))
            seen += try awake.changes()
        }
        #expect(seen == ["k="] && cluster.copies("k") == 0)
        #expect(sleeper.failure()?.code == (isMutant ? nil : .cursorTooOld))
    }

    @Test func aLongerFeedRevivesNoCursorAndKeepsWhatItPromises() throws {
        let cluster = try cluster()
        cluster.set(BucketProperties(feed: FeedRetention(.seconds(5))))
        let old = try Watcher(cluster)
        cluster.passRounds(12)
        #expect(cluster.call(1, put("k", "v")).isStored)
        let recent = try Watcher(cluster)
        #expect(cluster.call(1, delete("k")).isStored)
        cluster.pass(.seconds(3))
        cluster.set(BucketProperties(feed: FeedRetention(.seconds(600))))
        cluster.passRounds(20)
        #expect(old.failure()?.code == .cursorTooOld)
        #expect(try recent.changes() == ["k="])
    }

    @Test func withoutAMajorityTheFeedWaitsAndTheCursorStaysValid() throws {
        let cluster = try cluster()
        let watcher = try Watcher(cluster)
        #expect(cluster.call(1, put("k", "v")).isStored)
        for node in [2, 3] { cluster.kill(node) }
        #expect(watcher.failure()?.code == .insufficientReplicas)
        cluster.restart(2)
        cluster.pass(.seconds(3))
        #expect(try watcher.changes() == ["k=v"])
    }

    @Test func aCursorThatIsDamagedOrOfAnotherScopeIsRefused() throws {
        let cluster = try cluster()
        let cursor = try Watcher(cluster).poll(through: 1).cursor
        #expect(
            try Watcher(cluster, from: .cursor(cursor), of: key("p")).failure()?.message.contains(
                "another bucket or prefix") == true)
        for length in 0 ..< cursor.bytes.readableBytes {
            let cut = FeedCursor(bytes: ByteBuffer(bytes: cursor.bytes.readableBytesView.prefix(length)))
            #expect(try Watcher(cluster, from: .cursor(cut)).failure()?.message.contains("damaged") == true)
        }
    }

    @Test func aFeedThatIsSwitchedOffStaysOff() throws {
        let cluster = try cluster()
        cluster.set(BucketProperties(feed: .off))
        #expect(try Watcher(cluster, from: .snapshot).failure(through: 2)?.code == .operationRefused)
    }

    @Test func aChangeInThePagesOfARedisListIsReportedAsItsKeys() throws {
        let cluster = try cluster(types: BucketType.redisDatabases)
        #expect(cluster.call(1, transaction(["RPUSH", "list"] + (0 ..< 5).map(pageElement))).replies == [.integer(5)])
        let watcher = try Watcher(cluster, from: .snapshot, of: databaseKey(""))
        #expect(try watcher.changes().map { $0.prefix(5) } == ["list="])
        #expect(cluster.call(1, transaction(["RPUSH", "list", "x"])).replies == [.integer(6)])
        #expect(try watcher.changes().map { $0.prefix(5) } == ["list="])
    }

    /// The dot just below the unseen sibling is another key's, and an owner that got it in a context would never fetch that key.
    @Test func aWritersContextNamesOnlyEventsOfItsOwnKey() throws {
        let cluster = try cluster()
        let neighbour = try #require(cluster.neighbours(of: "k", "n").first)
        #expect(cluster.call(1, put(neighbour, "v")).isStored)
        #expect(cluster.call(1, put("k", "unseen") { $0.w = .all }).isStored)
        let context = try #require(cluster.call(2, put("k", "own")).context)
        #expect(context.lastDots.map(\.replica.member) == [MemberNumber(2)])
    }
}
