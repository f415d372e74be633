// Keys of any type are each created once, and some removed again. Meanwhile nodes list, count and flush their buckets, above all nodes that
// are cut off or have just started.
//
// What must hold: **a listing, a count and a flush are majority reads.** Each has every key whose creation a majority had acknowledged before
// it began, and no key whose removal was acknowledged so. Otherwise it fails.

import CoterieCausality
import CoterieHistory
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// The workload `counts`.
final class Census: Workload {
    /// When a key's writes began, and when a majority had acknowledged them; `max`: not yet.
    private final class Entry {
        let key: ObjectKey
        let kind: TypeKind
        var context: VersionVector?
        var creation = (began: Int64.max, assured: Int64.max)
        var removal = (began: Int64.max, assured: Int64.max)

        init(_ key: ObjectKey, _ kind: TypeKind) { (self.key, self.kind) = (key, kind) }

        func mustShow(_ time: ClosedRange<Int64>) -> Bool {
            creation.assured < time.lowerBound && removal.began > time.upperBound
        }
        func mayShow(_ time: ClosedRange<Int64>) -> Bool {
            creation.began <= time.upperBound && removal.assured >= time.lowerBound
        }
    }

    /// The bucket type of the keys that are not Redis'.
    static let typeName = "listed"
    static let kinds: [TypeKind] = [
        .siblings, .lww, .counter, .bcounter, .set, .gset, .map, .register, .flag, .max, .min, .hll,
    ]

    private unowned let world: World
    private let pacer: Pacer
    private let entries: [Entry]
    private var violations: [Violation] = []

    init(in world: World) {
        (self.world, pacer) = (world, Pacer(.counts, in: world))
        let kind = world.layouts.first.bucketType(named: Self.typeName)?.kind ?? .siblings
        // A numbered database lies in one partition, and any other bucket in all.
        let bucket = pacer.draws.chance(1, in: 2) ? RedisDatabase.bucketName(7) : "counted"
        entries = (0 ..< (world.plan.sides[.counts] ?? 0) / 3).map { number in
            number.isMultiple(of: 2)
                ? Entry(ObjectKey(type: RedisDatabase.typeName, bucket: bucket, key: "k\(number)"), .redis)
                : Entry(ObjectKey(type: Self.typeName, bucket: "b", key: "k\(number)"), kind)
        }
        for entry in entries { world.keys.add(entry.key, mayHavePages: entry.kind == .redis) }
        world.observers.started.append { [unowned self] node in
            guard self.world.stage == .safety, !pacer.isDone else { return }
            self.world.after(Int64(pacer.draws.below(1_000 << pacer.draws.below(16)))) { [self] in
                survey(at: node, .listedAfterStart)
            }
        }
    }

    var isDone: Bool { pacer.isDone }

    func start() {
        pacer.start { [self] in
            guard let node = pacer.pickNode() else { return }
            let (choice, links) = (pacer.draws.below(10), world.network.links)
            if choice < 4, let entry = entries.first(where: { $0.creation.began == .max }) {
                return create(entry, at: node)
            }
            if choice == 4,
                let entry = pacer.draws.pick(entries.filter { $0.context != nil && $0.removal.began == .max })
            {
                return remove(entry, at: node) { _ in }
            }
            let cutOff = pacer.draws.pick(
                world.members.filter { one in world.members.contains { links.isCut($0.index, one.index) } })
            survey(at: cutOff ?? node, cutOff == nil ? .listed : .listedCutOff)
        }
    }

    // MARK: Writes

    private func create(_ entry: Entry, at node: SimulatedNode) {
        var request = creation(of: entry)
        request.options.sloppy = false
        entry.creation.began = world.now
        node.ask(request) { [self] answer in
            guard world.assurance(of: request, answer) == .majority,
                case .stored(let context, _)? = answer.reply?.result
            else {
                return
            }
            (entry.creation.assured, entry.context) = (world.now, context)
        }
    }

    private func creation(of entry: Entry) -> ClientRequest {
        let (key, value) = (entry.key, entry.key.key)
        func update(_ operation: some Canonical) -> ClientRequest {
            ClientRequest(key: key, operation: .update(operation.canonicalBytes(), context: nil, id: nil))
        }
        switch entry.kind {
        case .siblings, .lww:
            return ClientRequest(key: key, operation: .put(Content(value), context: nil, condition: nil))
        case .counter: return update(CounterOperation.add(1))
        case .bcounter: return update(BoundedCounterOperation.add(1))
        case .set: return update(SetOperation.add(value))
        case .gset, .hll: return update(ElementList(value))
        case .map: return update(MapOperation.update("count", ReplicatedCounter.self, .add(1)))
        case .register: return update(value)
        case .flag: return update(true)
        case .max, .min: return update(Int64(1))
        default:
            let collections = ["HSET", "RPUSH", "SADD", "ZADD"].map { ClientRequest($0, key, "1", "2") }
            return pacer.draws.chance(1, in: 3)
                ? update(RedisOperation.assign(value)) : collections[pacer.draws.below(4)]
        }
    }

    private func remove(_ entry: Entry, at node: SimulatedNode, then: @escaping (_ hasSucceeded: Bool) -> Void) {
        var request =
            entry.kind == .redis
            ? ClientRequest("DEL", entry.key)
            : ClientRequest(key: entry.key, operation: .delete(context: entry.context, condition: nil))
        request.options.sloppy = false
        let isCreated = entry.context != nil
        entry.removal.began = min(entry.removal.began, world.now)
        node.ask(request) { [self] answer in
            if isCreated, case .stored? = answer.reply?.result, world.assurance(of: request, answer) == .majority {
                entry.removal.assured = min(entry.removal.assured, world.now)
            }
            then(answer.failure == nil)
        }
    }

    // MARK: Reads

    /// Lists, counts or flushes one of the buckets, page by page as the listeners do.
    private func survey(at node: SimulatedNode, _ probe: Probe) {
        guard node.state == .up, let some = pacer.draws.pick(entries), let layout = node.machine?.layout,
            let type = layout.bucketType(of: some.key)
        else { return }
        world.probes.reach(probe)
        let (bucket, began, choice) = (some.key.prefixes.bucket, world.now, pacer.draws.below(6))
        let own = entries.filter { $0.kind == some.kind }
        if some.kind == .redis, choice < 3 {
            return count(CountProgress(of: bucket, in: 0 ..< layout.partitionCount, n: UInt8(type.n)), at: node) {
                [self] count in
                world.probes.reach(.counted)
                let (least, most) = (
                    own.count { $0.mustShow(began ... world.now) }, own.count { $0.mayShow(began ... world.now) }
                )
                if count < least || count > most {
                    report(some, "\(node.number) counts \(count) keys, and there are \(least) to \(most)")
                }
            }
        }
        var progress = ListingProgress(.keys(bucket: bucket), of: type, in: layout)
        progress.pageSize = UInt32(pacer.draws.weighted([2: 1, 1_000: 2]))
        list(progress, at: node) { [self] names in
            let time = began ... world.now
            let (listed, missed) = (
                own.filter { names.contains($0.key.key) },
                own.first { !names.contains($0.key.key) && $0.mustShow(time) }
            )
            if let gone = listed.first(where: { !$0.mayShow(time) }) {
                report(gone, "\(node.number) lists it after its removal")
            }
            guard some.kind == .redis, choice == 3 else {
                return missed.map {
                    report($0, "\(node.number) does not list it, although a majority has acknowledged it")
                } ?? ()
            }
            flush(listed[...], at: node) { [self] in
                world.probes.reach(.flushed)
                if let missed { report(missed, "a flush at \(node.number) succeeds and leaves it") }
            }
        }
    }

    private func count(_ progress: CountProgress, at node: SimulatedNode, then: @escaping (Int) -> Void) {
        guard let page = progress.next else { return then(progress.count) }
        ask(page, at: node) { [self] status in
            var progress = progress
            if (try? progress.take(status)) != nil { count(progress, at: node, then: then) }
        }
    }

    private func list(
        _ progress: ListingProgress, at node: SimulatedNode, found: [ByteBuffer] = [],
        then: @escaping ([ByteBuffer]) -> Void
    ) {
        guard let page = progress.next else { return then(found) }
        ask(page, at: node) { [self] status in
            var progress = progress
            if let items = try? progress.take(status) {
                list(progress, at: node, found: found + items.map(\.name), then: then)
            }
        }
    }

    private func ask(_ page: ListPage, at node: SimulatedNode, then: @escaping (ListedPage.Status) -> Void) {
        node.list(page) { [self, life = node.life] status in
            guard let status else { return }
            world.after(100_000) { [self] in if node.life == life, world.stage <= .healing { then(status) } }
        }
    }

    private func flush(_ listed: ArraySlice<Entry>, at node: SimulatedNode, then: @escaping () -> Void) {
        guard let first = listed.first else { return then() }
        guard world.stage == .safety else { return }
        remove(first, at: node) { [self] in if $0 { flush(listed.dropFirst(), at: node, then: then) } }
    }

    private func report(_ entry: Entry, _ text: String) {
        world.note("census", text)
        violations.append(Violation(.listings, key: entry.key, text))
    }

    func check() -> [Violation] {
        OrderingLimits.excusing(violations, in: world, isMixed: true) {
            $0.key?.type == ByteBuffer(string: RedisDatabase.typeName)
        }
    }
}
