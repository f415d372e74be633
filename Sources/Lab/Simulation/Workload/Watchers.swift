// The consumers of a `FeedRun`, and its writer of keys with TTLs. They ask nodes that are drawn at random, and often pause.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// Builds a view of each bucket from its feed, and compares the views with the store in the end.
final class Watchers {
    private final class Watcher {
        let scope: ObjectKey
        let keys: [ObjectKey]
        var start = FeedStart.snapshot
        var view: [ByteBuffer: CausalObject] = [:]
        /// The view as of `start`. A watcher may apply a batch and then lose its cursor, as in a crash.
        var saved: [ByteBuffer: CausalObject] = [:]
        var nextPoll: Int64 = 0
        var isWaiting = false
        /// Why the last poll failed.
        var failure: Failure?

        init(_ keys: [ObjectKey]) {
            (scope, self.keys) = (ObjectKey(in: keys[0].prefixes.bucket, key: ByteBuffer()), keys)
        }
    }

    static let expiringType = "expiring"

    private let world: World
    private let retainedRounds: Int64
    private var draws: SeededGenerator
    private let watchers: [Watcher]
    private let expiring = (0 ..< 6).map { ObjectKey(type: expiringType, bucket: "b", key: "k\($0)") }
    private let calls: AsideCalls
    private var nextLook: Int64 = 0
    /// Nil until all owners hold the same. Then, the keys that no read has found equal to their view, and why.
    private var unequal: [ObjectKey: String]?
    private var wentBack: [String] = []
    private(set) var changes = 0
    private(set) var restarts = 0

    init(in world: World, retainedRounds: Int64, _ draws: SeededGenerator) {
        (self.world, self.retainedRounds, self.draws) = (world, retainedRounds, draws)
        calls = AsideCalls(in: world, self.draws.split())
        let buckets = Dictionary(grouping: world.keys + expiring) { $0.prefixes.bucket }
        watchers = buckets.values.sorted { $0[0] < $1[0] }.map(Watcher.init)
    }

    var areEqual: Bool { unequal?.isEmpty == true }
    var violations: [String] { wentBack + (unequal ?? [:]).values.sorted() }

    func beginJudging() {
        let keys = watchers.flatMap(\.keys)
        unequal = Dictionary(uniqueKeysWithValues: keys.map { ($0, "\($0) could not be read") })
    }

    func tend() {
        guard world.stage != .bootstrap, calls.hasReplies || world.now >= nextLook else { return }
        calls.deliver()
        for watcher in watchers where !watcher.isWaiting && world.now >= watcher.nextPoll { poll(watcher) }
        guard world.now >= nextLook else { return }
        nextLook = world.now + World.phaseStep
        if world.stage == .safety, draws.chance(1, in: 4) { writeExpiring() }
        if unequal != nil, draws.chance(1, in: 50) { for watcher in watchers { compare(watcher) } }
    }

    /// A first watcher's feed would keep tombstones for longer than a run lasts, so the property is set first.
    private func poll(_ watcher: Watcher) {
        watcher.isWaiting = true
        let bucket = watcher.scope.prefixes.bucket
        let feed = FeedRetention(world.plan.replication.roundInterval * retainedRounds)
        calls.ask { token, node in
            if watcher.start == .snapshot, node.machine?.overriddenProperties(bucket: bucket).feed == nil {
                return .setProperties(
                    token,
                    PropertiesChange(bucket: bucket, patch: PropertiesPatch([.feed], of: BucketProperties(feed: feed))))
            }
            return .client(token, ClientRequest(polling: watcher.scope, from: watcher.start, timeout: .seconds(4)))
        } then: { [unowned self] reply in
            let round = Int(world.plan.replication.roundInterval.nanoseconds)
            let sleeps =
                world.stage != .converging && draws.chance(1, in: 40) || unequal == nil && draws.chance(1, in: 200)
            let pause = draws.below(sleeps ? 14 * round + 1 : world.stage == .safety ? 20_000_000 : 200_000_000)
            (watcher.isWaiting, watcher.nextPoll) = (false, world.now + 1_000_000 + Int64(min(pause, 20_000_000_000)))
            if let reply, reply.answer != nil || reply.result.failure != nil { take(reply, watcher) }
        }
    }

    private func take(_ reply: ClientReply, _ watcher: Watcher) {
        do throws(Failure) {
            let batch = try FeedBatch(reply)
            for change in batch.changes {
                if let earlier = watcher.saved[change.key], !change.object.context.descends(earlier.context) {
                    wentBack.append("\(String(buffer: change.key)) went back from \(earlier) to \(change.object)")
                }
                watcher.view[change.key] = change.object.siblings.isEmpty ? nil : change.object
            }
            changes += batch.changes.count
            watcher.failure = nil
            if unequal == nil, !batch.changes.isEmpty, draws.chance(1, in: 8) { return }
            watcher.start = .cursor(batch.cursor)
            for change in batch.changes { watcher.saved[change.key] = watcher.view[change.key] }
        } catch {
            watcher.failure = error
            guard error.code == .cursorTooOld else { return }
            restarts += 1
            (watcher.start, watcher.view, watcher.saved) = (.snapshot, [:], [:])
        }
    }

    private func writeExpiring() {
        guard let key = draws.pick(expiring) else { return }
        let value = ByteBuffer(string: "v\(world.now)")
        var request = ClientRequest(key: key, operation: .put(Content(value), context: nil, condition: nil))
        if world.layout.bucketType(of: key)?.kind == .set {
            request.operation = .update(SetOperation(adds: [value]).canonicalBytes(), context: nil, id: nil)
        }
        request.options.ttl = .after(.milliseconds(Int64(1 + draws.below(400))))
        calls.ask { token, _ in
            .client(token, request)
        } then: { _ in
        }
    }

    /// Expiry and folding go on after all owners are equal, so a difference counts only if it lasts.
    private func compare(_ watcher: Watcher) {
        for key in watcher.keys where unequal?[key] != nil {
            var request = ClientRequest(key: key, operation: .get)
            (request.options.r, request.options.ordered) = (.all, .off)
            calls.ask { token, _ in
                .client(token, request)
            } then: { [unowned self] reply in
                guard unequal?[key] != nil else { return }
                if let failure = reply?.result.failure { unequal?[key] = "\(key) could not be read: \(failure)" }
                guard case .object(let read)? = reply?.result else { return }
                let rule = TypeRule(world.layout.bucketType(of: key)?.kind ?? .siblings, in: .standard)
                let (viewed, isThere) = (watcher.view[key.key], rule.isThere(read, at: .immediately))
                let why = watcher.failure.map { " (\($0))" } ?? ""
                unequal?[key] =
                    viewed?.liveDots == (isThere ? read.liveDots : nil)
                    ? nil : "\(key) is \(read), and in the view \(viewed?.description ?? "absent")\(why)"
            }
        }
    }
}
