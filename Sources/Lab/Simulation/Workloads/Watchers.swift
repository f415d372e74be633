// Consumers of the change feed. They watch buckets of the other workloads, and one of their own that gets writes with TTLs. They ask nodes
// that are drawn at random, and often pause.
//
// What must hold, unless a majority of a key's owners loses its disks:
//   - **A view that is built from the feed ends equal to the store.** A watcher that is told `cursor_too_old` begins a new view.
//   - **A key's events never go back**, whichever nodes answer.
//   - **A feed that outlasts every pause refuses no cursor.**

import CoterieCausality
import CoterieHistory
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// The workload `feed`.
final class Watchers: Workload {
    private final class Watcher {
        let bucket: ByteBuffer
        /// Whether the faults leave the feed's promise in force.
        let isChecked: Bool
        var start = FeedStart.snapshot
        var view: [ByteBuffer: CausalObject] = [:]
        /// The view as of `start`. A watcher may apply a batch and then lose its cursor, as in a crash.
        var saved: [ByteBuffer: CausalObject] = [:]
        /// Why the last poll failed.
        var failure: Failure?
        var isPolling = false

        init(_ bucket: ByteBuffer, isChecked: Bool) { (self.bucket, self.isChecked) = (bucket, isChecked) }
    }

    static let typeName = "watched"
    /// So many rounds outlast every pause of a watcher, and the five that a tombstone rests anyway.
    static let longFeed: Int64 = 100

    private unowned let world: World
    private let pacer: Pacer
    private let expiring = (0 ..< 4).map { ObjectKey(type: typeName, bucket: "b", key: "k\($0)") }
    private let rounds: Int64
    private var watchers: [Watcher] = []
    /// Whether all owners have come to hold the same.
    private var isSettling = false
    private var isOver = false
    private var violations: [Violation] = []

    init(in world: World) {
        (self.world, pacer) = (world, Pacer(.feed, in: world))
        rounds = world.plan.feedRounds ?? Int64(pacer.draws.weighted([3: 2, 15: 1]))
        var others = Set(world.keys.map { ObjectKey(in: $0.prefixes.bucket, key: ByteBuffer()) }).sorted()
        pacer.draws.shuffle(&others)
        for key in expiring { world.keys.add(key) }
        let lostDisks = world.promise.lostDisks
        watchers = (others.prefix(2) + [expiring[0]]).map {
            Watcher($0.prefixes.bucket, isChecked: 2 * lostDisks < world.history.rule(of: $0).n)
        }
    }

    var isDone: Bool { pacer.isDone }

    func start() {
        for watcher in watchers { poll(watcher) }
        pacer.start { [self] in
            guard let key = pacer.draws.pick(expiring), let node = pacer.pickNode() else { return }
            let value = ByteBuffer(string: "v\(world.now)")
            var request = ClientRequest(key: key, operation: .put(Content(value), context: nil, condition: nil))
            if world.history.rule(of: key).kind == .set {
                request.operation = .update(SetOperation(adds: [value]).canonicalBytes(), context: nil, id: nil)
            }
            request.options.ttl = .after(.milliseconds(Int64(1 + pacer.draws.below(400))))
            node.ask(request) { _ in }
        }
    }

    /// A first watcher's feed would keep tombstones for longer than a run lasts, so the property is set first.
    private func poll(_ watcher: Watcher) {
        watcher.isPolling = !isOver
        guard !isOver else { return }
        let node = world.members[pacer.draws.below(world.members.count)]
        node.call { token in
            guard node.machine?.overriddenProperties(bucket: watcher.bucket).feed == nil else {
                let scope = ObjectKey(in: watcher.bucket, key: ByteBuffer())
                return .client(token, ClientRequest(polling: scope, from: watcher.start, timeout: .seconds(4)))
            }
            let feed = BucketProperties(feed: FeedRetention(world.plan.replication.roundInterval * rounds))
            return .setProperties(
                token, PropertiesChange(bucket: watcher.bucket, patch: PropertiesPatch([.feed], of: feed)))
        } then: { [self] answer in
            if let reply = answer.reply, reply.answer != nil || reply.result.failure != nil { take(reply, watcher) }
            let sleeps = !isSettling && pacer.draws.chance(1, in: world.stage < .converging ? 40 : 100)
            let usual = world.stage == .safety ? 60_000_000 : isSettling ? 200_000_000 : 600_000_000
            let pause = pacer.draws.below(sleeps ? 14 * Int(world.plan.replication.roundInterval.nanoseconds) : usual)
            world.after(1_000_000 + Int64(rounds == Self.longFeed ? min(pause, 1_400_000_000) : pause)) { [self] in
                poll(watcher)
            }
        }
    }

    private func take(_ reply: ClientReply, _ watcher: Watcher) {
        do throws(Failure) {
            let batch = try FeedBatch(reply)
            for change in batch.changes {
                let key = ObjectKey(in: watcher.bucket, key: change.key)
                world.note("change", "\(key): \(change.object)")
                if watcher.isChecked, let earlier = watcher.saved[change.key],
                    goesBack(change.object, from: earlier, of: key)
                {
                    violations.append(Violation(.feed, key: key, "it went back from \(earlier) to \(change.object)"))
                }
                watcher.view[change.key] = change.object.siblings.isEmpty ? nil : change.object
            }
            world.probes.reach(.changeWatched, times: batch.changes.count)
            watcher.failure = nil
            if !isSettling, !batch.changes.isEmpty, pacer.draws.chance(1, in: 8) { return }
            watcher.start = .cursor(batch.cursor)
            for change in batch.changes { watcher.saved[change.key] = watcher.view[change.key] }
        } catch {
            watcher.failure = error
            guard error.code == .cursorTooOld else { return }
            world.probes.reach(.cursorRefused)
            if rounds == Self.longFeed { violations.append(Violation(.feed, "a long feed refuses a cursor: \(error)")) }
            (watcher.start, watcher.view, watcher.saved) = (.snapshot, [:], [:])
        }
    }

    /// An entry that was marked may have been retired since.
    private func goesBack(_ object: CausalObject, from earlier: CausalObject, of key: ObjectKey) -> Bool {
        earlier.context.unmarked.lastDots.contains {
            !object.context.covers($0) && world.workload(Retirement.self)?.marked[key]?.covers($0) != true
        }
    }

    /// Until the last TTL has passed, so that the views must show each expiry.
    func recover() -> Bool { world.now > world.stageBegan + TimeSpan.milliseconds(600).nanoseconds }

    func settle() -> Bool {
        isSettling = true
        isOver = pending.isEmpty
        for watcher in watchers where !watcher.isPolling { poll(watcher) }
        return isOver
    }

    var pending: [Pending] {
        guard isSettling, !world.settling.needsAnOperator else { return [] }
        let keys = world.keys
        return watchers.filter(\.isChecked).flatMap { watcher in
            keys.indices.compactMap { key -> Pending? in
                guard keys[key].bytes.starts(with: watcher.bucket), let read = world.settling.found[key] else {
                    return nil
                }
                let (viewed, isThere) = (
                    watcher.view[keys[key].key], keys.kind(of: key).rule.isThere(read, at: world.trueTime)
                )
                guard viewed?.liveDots != (isThere ? read.liveDots : nil) else { return nil }
                // A read shows a large counter as its sum, and the feed shows its entries.
                if keys.kind(of: key) == .counter, viewed.flatMap({ try? CounterSum($0) })?.asOneEntry == read {
                    return nil
                }
                let why = watcher.failure.map { " (\($0))" } ?? ""
                return (.unwatched, "\(keys[key]) is \(read), and in the view \(viewed?.description ?? "absent")\(why)")
            }
        }
    }

    func check() -> [Violation] { violations }
}
