// Somebody lists buckets while all else goes on, a few items at a time, so that walks over keys begin and end anywhere. What comes must be
// keys of the run, in their order, and `ListingLaw` holds it to the promise of a majority read.
//
// In the end of every run, when all owners hold the same, every bucket is listed whole: each key that is there once, and no other. So is its
// index: the terms of the values that a read shows, and no others. And the owners' count of a Redis bucket is the number of its listed keys.

import CoterieCausality
import CoterieHistory
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// The workload `listings`.
final class Listings: Workload {
    /// A bucket that is listed whole.
    private struct Whole {
        let type: BucketType
        let prefix: ByteBuffer
        /// What the last read of each key had found before the listing began.
        let read: [Int: CausalObject]
        /// Whether the index is listed, and not the keys.
        let isOfTerms: Bool
        var progress: ListingProgress
        /// As they came.
        var found: [ListedPage.Item] = []
        /// Follows the listing, unless the type has no counts or the number of keys is a matter of time.
        var counting: CountProgress?

        var next: ListPage? { progress.next ?? counting?.next }
    }

    private unowned let world: World
    private let keys: KeyTable
    private let interval: TimeSpan
    private var draws: SeededGenerator
    /// Buckets that are still to be listed whole, the present one last; nil: that has not begun.
    private var left: [Whole]?
    /// A page of the present one is asked for.
    var isAsking = false

    private static let allTerms = IndexRange(
        index: ByteBuffer(string: RequestSource.index), least: ByteBuffer(), greatest: ByteBuffer(string: "~"))

    init(in world: World) {
        (self.world, keys, interval, draws) = (
            world, world.keys, world.plan.workload.listingInterval, world.draws.listing
        )
    }

    private var newest: Layout { world.layouts.newest }

    /// Its violations end the run at once.
    func check() -> [Violation] { [] }

    // MARK: Meanwhile

    func start() {
        guard interval > .zero else { return }
        world.after(1 + Int64(draws.below(2 * Int(interval.nanoseconds)))) { [self] in
            guard world.stage == .safety else { return }
            start()
            listAnywhere()
        }
    }

    /// Somebody asks some node for a part of some bucket.
    private func listAnywhere() {
        guard let node = draws.pick(world.members), node.state == .up, let key = draws.pick(keys),
            let layout = node.machine?.layout, let type = layout.bucketType(of: key)
        else { return }
        let (bucket, since) = (key.prefixes.bucket, world.history.position)
        var page = ListPage(
            exchange: 0, epoch: Epoch(0), group: layout.group(for: key, n: type.n),
            question: draws.chance(1, in: 4) ? .buckets(type: key.type) : .keys(bucket: bucket),
            start: draws.chance(1, in: 2) ? key.bytes : ByteBuffer(), maxItems: UInt32(1 + draws.below(4)))
        if type.kind.holdsContents, page.maxItems.isMultiple(of: 2), page.start.readableBytes == 0 {
            page.question = .terms(bucket: bucket, Self.allTerms)
        }
        ask(page, at: node) { [self, page] in
            if case .items(let items, let next)? = $0 { record(items, next, of: page, since: since) }
        }
    }

    /// - Parameter then: gets nil if nobody can list the page now.
    private func ask(_ page: ListPage, at node: SimulatedNode, then: @escaping (ListedPage.Status?) -> Void) {
        node.list(page) { [self] status in
            guard case .items(var items, let next)? = status else {
                guard case .refused? = status else { return then(status) }
                world.probes.reach(.listingRefused)
                return then(nil)
            }
            world.probes.reach(.listed)
            if !items.isEmpty, world.saboteur.strikes(.shortListing) { items.removeLast() }
            world.mix(UInt64(items.count) << 48 ^ 0x6c)
            if let fault = fault(in: items, next, of: page) { return world.end(with: Violation(.listings, fault)) }
            then(.items(items, next: next))
        }
    }

    /// Enters into the history which keys of its range a page has.
    private func record(_ items: [ListedPage.Item], _ next: ByteBuffer?, of page: ListPage, since: Int) {
        guard case .keys(let bucket) = page.question, world.plan.workload.embedding == nil else { return }
        for key in keys where key.isIn(bucket) && !key.isReserved {
            guard !key.bytes.isOrderedBefore(page.start), next.map(key.bytes.isOrderedBefore) ?? true,
                newest.group(for: key, n: Int(page.group.n)) == page.group
            else { continue }
            world.history.sight(key, isListed: items.contains { $0.name == key.key }, since: since)
        }
    }

    /// What no part of a listing may be, whatever goes on.
    private func fault(in items: [ListedPage.Item], _ next: ByteBuffer?, of page: ListPage) -> String? {
        // A page does not end among the terms of one key.
        let count = page.question.isOfTerms ? items.count { $0.name != items.last?.name } : items.count
        if count > Int(page.maxItems) { return "\(items.count) items came, and \(page.maxItems) were asked for" }
        var last = page.question.isOfTerms ? ByteBuffer() : page.start
        for item in items {
            let place: ByteBuffer
            switch page.question {
            case .buckets(let type):
                place = ObjectKey.bucketPrefix(type: type, bucket: item.name)
                guard keys.contains(where: { $0.isIn(place) }) else {
                    return "\(String(buffer: item.name)) is no bucket"
                }
            case .keys(let bucket), .count(let bucket), .terms(let bucket, _):
                // Its type need not be in the newest layout: a forced one lacks what only the lost members knew then.
                let key = ObjectKey(in: bucket, key: item.name)
                guard keys.number(of: key) != nil, page.groups.contains(newest.group(for: key, n: Int(page.group.n)))
                else { return "\(String(buffer: item.name)) is no key of \(page.group)" }
                if let term = item.term, let fault = fault(inEntry: term, key, next, of: page) { return fault }
                if item.term != nil { continue }
                place = key.bytes
                if place.isOrderedBefore(last) { return "\(key) comes out of its turn" }
            }
            last = place
        }
        if let next, next.isOrderedBefore(last) { return "it would go on before its last item" }
        return nil
    }

    /// An entry lies between the position at which its page began and that of the next page.
    private func fault(inEntry term: ByteBuffer, _ key: ObjectKey, _ next: ByteBuffer?, of page: ListPage) -> String? {
        let bucket = key.prefixes.bucket
        func isToCome(from start: ByteBuffer) -> Bool? {
            IndexPosition(decoding: start, in: bucket).map {
                $0.admits(term: term, key: key.key) && $0.scanned.map(key.key.isOrderedBefore) != true
            }
        }
        let isInTurn = isToCome(from: page.start) == true && next.map { isToCome(from: $0) == false } ?? true
        return isInTurn ? nil : "the term \(String(buffer: term)) of \(key) comes out of its turn"
    }

    // MARK: In the end

    /// Goes on with the listing of everything.
    func settle() -> Bool {
        // A key that is lost for good makes a listing of its partition impossible, as it must.
        guard world.settling.lost.isEmpty else { return true }
        if left == nil { left = wholeBuckets }
        guard let bucket = left?.last else { return true }
        guard !isAsking, var page = bucket.next, let node = draws.pick(world.members), node.state == .up else {
            return false
        }
        (page.maxItems, isAsking) = (UInt32(1 + draws.below(4)), true)
        ask(page, at: node) { [self] status in
            isAsking = false
            if let status { take(status) }
        }
        return false
    }

    var pending: [Pending] {
        guard let prefix = left?.last?.prefix, let key = keys.first(where: { $0.isIn(prefix) }) else { return [] }
        return [(.unlisted, "the bucket \(String(buffer: key.type))/\(String(buffer: key.bucket)) cannot be listed")]
    }

    private var wholeBuckets: [Whole] {
        var buckets: [Whole] = []
        for key in keys where !key.isPage {
            let prefix = ObjectKey.bucketPrefix(type: key.type, bucket: key.bucket)
            guard let type = newest.bucketType(named: key.type), !buckets.contains(where: { $0.prefix == prefix })
            else {
                continue
            }
            buckets.append(whole(type, prefix, isOfTerms: false))
            if type.kind.holdsContents, interval > .zero {
                buckets.append(whole(type, prefix, isOfTerms: true))
            }
        }
        return buckets
    }

    private func whole(_ type: BucketType, _ prefix: ByteBuffer, isOfTerms: Bool) -> Whole {
        let question: ListingQuestion = isOfTerms ? .terms(bucket: prefix, Self.allTerms) : .keys(bucket: prefix)
        var whole = Whole(
            type: type, prefix: prefix, read: world.settling.found, isOfTerms: isOfTerms,
            progress: ListingProgress(question, of: type, in: newest))
        // About what its pages will be cut to.
        whole.progress.pageSize = 4
        let isTimeless = keys.indices.allSatisfy { place in
            !keys[place].isIn(prefix) || whole.read[place].flatMap { isThere($0, type.kind) } != nil
        }
        if type.kind.rawValue == RedisUnion.name, isTimeless {
            whole.counting = CountProgress(of: prefix, in: 0 ..< newest.partitionCount, n: UInt8(type.n))
        }
        return whole
    }

    private func take(_ status: ListedPage.Status) {
        guard var bucket = left?.popLast() else { return }
        do throws(Failure) {
            if bucket.progress.next == nil {
                try bucket.counting?.take(status)
            } else {
                bucket.found += try bucket.progress.take(status)
            }
        } catch {
            return world.end(with: Violation(.listings, error.message))
        }
        if bucket.next != nil {
            left?.append(bucket)
        } else if let fault = difference(bucket) {
            if isAsItWasRead(bucket) { return world.end(with: Violation(.listings, fault)) }
            left?.append(whole(bucket.type, bucket.prefix, isOfTerms: bucket.isOfTerms))
        }
        _ = settle()
    }

    /// Whether the bucket's keys hold what was read of each before the listing. A write that was held up on its way may have come since:
    /// then they are read again, and the bucket is listed again.
    private func isAsItWasRead(_ bucket: Whole) -> Bool {
        keys.indices.allSatisfy {
            !keys[$0].isIn(bucket.prefix) || world.settling.isEqualEverywhere($0, bucket.read[$0])
        }
    }

    /// What is there and not listed, or the other way round.
    private func difference(_ bucket: Whole) -> String? {
        for (place, key) in keys.enumerated() {
            guard key.isIn(bucket.prefix),
                let object = world.settling.found[place], let isThere = isThere(object, bucket.type.kind)
            else { continue }
            let items = bucket.found.filter { $0.name == key.key }
            if bucket.isOfTerms {
                let (listed, shown) = (
                    items.compactMap { $0.term.map { String(buffer: $0) } }.sorted(),
                    terms(of: object, bucket.type.kind)
                )
                if listed != shown { return "\(key) is found by the terms \(listed), and a read shows \(shown)" }
            } else if items.count != (isThere ? 1 : 0) {
                return "\(key) \(isThere ? "is there" : "is gone"), and was listed \(items.count) times: \(object)"
            }
        }
        guard let count = bucket.counting?.count, count != bucket.found.count else { return nil }
        return "\(count) keys of the type \(bucket.type.name) were counted, and \(bucket.found.count) were listed"
    }

    /// Of the values that a read shows, ascending.
    private func terms(of object: CausalObject, _ kind: TypeKind) -> [String] {
        let shown = kind == .lww ? [LastWriterWins.latest(in: object)].compactMap { $0 } : Array(object.siblings)
        return shown.flatMap { (try? Content(decoding: $0.payload))?.indexes ?? [] }.map(\.value).sorted()
    }

    /// Whether a client finds anything; nil where that is a matter of time.
    private func isThere(_ object: CausalObject, _ kind: TypeKind) -> Bool? {
        kind.rule.end(of: object) == nil ? kind.rule.isThere(object, at: world.trueTime) : nil
    }
}

extension ListingQuestion {
    fileprivate var isOfTerms: Bool { if case .terms = self { true } else { false } }
}

extension ObjectKey {
    /// Whether it lies in the bucket whose keys begin with this.
    fileprivate func isIn(_ prefix: ByteBuffer) -> Bool {
        bytes.starts(with: prefix)
    }
}
