// Somebody lists buckets while all else goes on, a few items at a time, so that walks over keys begin and end anywhere. What comes
// must be keys of the run, in their order, and `ListingLaw` holds it to the promise of a majority read.
// In the end, when all owners hold the same, every bucket is listed whole, as listeners
// do it: each key that is there once, and no other. So is its index: the terms of the values that a read shows, and no others.
// And the owners' count of a Redis bucket is the number of its listed keys.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// Listings of a run.
struct Listings {
    struct Asked {
        let page: ListPage
        let node: Int
        /// It belongs to the listing of everything.
        let isOfAll: Bool
        /// `History.position` when it was asked for.
        let since: Int
    }

    /// A bucket that is listed whole.
    struct Whole {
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

    /// Parts that are not answered yet, by token.
    var asked: [ReplyToken: Asked] = [:]
    /// Buckets that are to be listed still, the present one last; nil: that has not begun.
    var left: [Whole]?

    mutating func forget(_ node: Int) { asked = asked.filter { $0.value.node != node } }
}

// MARK: Meanwhile

extension World {
    func scheduleListings() {
        guard plan.workload.listingInterval > .zero else { return }
        let mean = Int(plan.workload.listingInterval.nanoseconds)
        queue.push(.listing, 0, at: now + 1 + Int64(listingDraws.below(2 * mean)))
    }

    /// Somebody asks some node for a part of some bucket.
    func lookAtListings() {
        guard stage == .safety else { return }
        scheduleListings()
        guard let node = listingDraws.pick(members), node.state == .up, let key = listingDraws.pick(keys),
            let layout = node.machine?.layout, let type = layout.bucketType(of: key)
        else { return }
        let bucket = key.prefixes.bucket
        var page = ListPage(
            exchange: 0, epoch: Epoch(0), group: layout.group(for: key, n: type.n),
            question: listingDraws.chance(1, in: 4) ? .buckets(type: key.type) : .keys(bucket: bucket),
            start: listingDraws.chance(1, in: 2) ? key.bytes : ByteBuffer(),
            maxItems: UInt32(1 + listingDraws.below(4)))
        if storesIndexEntries, type.kind.holdsContents, page.maxItems.isMultiple(of: 2), page.start.readableBytes == 0 {
            page.question = .terms(bucket: bucket, Self.allTerms)
        }
        ask(page, at: node, isOfAll: false)
    }

    private func ask(_ page: ListPage, at node: SimulatedNode, isOfAll: Bool) {
        let token = nextToken()
        listings.asked[token] = Listings.Asked(page: page, node: node.index, isOfAll: isOfAll, since: history.position)
        feed(node, .list(token, page))
        settle(node)
    }

    private static let allTerms = IndexRange(
        index: ByteBuffer(string: RequestSource.index), least: ByteBuffer(), greatest: ByteBuffer(string: "~"))

    /// A part has come, or nobody can list it now.
    func listed(_ token: ReplyToken, _ status: ListedPage.Status) {
        guard let asked = listings.asked.removeValue(forKey: token) else {
            preconditionFailure("a listing is answered twice, or was never asked for")
        }
        guard case .items(var items, let next) = status else {
            if case .refused = status { probes.reach(.listingRefused) } else if asked.isOfAll { take(status) }
            return
        }
        probes.reach(.listed)
        if plan.canary == .shortListing, !items.isEmpty, canaryDraws.chance(1, in: 8) {
            items.removeLast()
            statistics.canaries += 1
        }
        digest.mix(UInt64(bitPattern: now) ^ UInt64(items.count) << 48 ^ 0x6c)
        if let fault = fault(in: items, next, of: asked.page) {
            end(with: Violation(.listings, key: nil, records: [], fault))
        } else if asked.isOfAll {
            take(.items(items, next: next))
        } else {
            record(items, next, of: asked)
        }
    }

    /// Enters into the history which keys of its range a page has.
    private func record(_ items: [ListedPage.Item], _ next: ByteBuffer?, of asked: Listings.Asked) {
        let page = asked.page
        guard case .keys(let bucket) = page.question, plan.workload.embedding == nil else { return }
        for key in keys where key.isIn(bucket) && !key.isReserved {
            guard !key.bytes.isOrderedBefore(page.start), next.map(key.bytes.isOrderedBefore) ?? true,
                newest.group(for: key, n: Int(page.group.n)) == page.group
            else { continue }
            history.sight(key, isListed: items.contains { $0.name == key.key }, since: asked.since)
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
                guard keys.contains(key), page.groups.contains(newest.group(for: key, n: Int(page.group.n)))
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
}

// MARK: In the end

extension World {
    /// Goes on with the listing of everything; true once that is done.
    func isListed() -> Bool {
        // A key that is lost for good makes a listing of its partition impossible, as it must.
        guard convergence?.lost.isEmpty == true else { return true }
        if listings.left == nil {
            if let fault = indexFault {
                end(with: Violation(.listings, key: nil, records: [], fault))
                return false
            }
            listings.left = wholeBuckets
        }
        guard let bucket = listings.left?.last else { return true }
        if !listings.asked.values.contains(where: \.isOfAll), var page = bucket.next,
            let node = listingDraws.pick(members), node.state == .up
        {
            page.maxItems = UInt32(1 + listingDraws.below(4))
            ask(page, at: node, isOfAll: true)
        }
        return false
    }

    /// The bucket whose listing has not come to an end, where nothing else is pending.
    var unlisted: String? {
        guard convergence?.pending.isEmpty == true, let prefix = listings.left?.last?.prefix else { return nil }
        return keys.first { $0.isIn(prefix) }.map { "\(String(buffer: $0.type))/\(String(buffer: $0.bucket))" }
    }

    private var wholeBuckets: [Listings.Whole] {
        var buckets: [Listings.Whole] = []
        for key in keys where !key.isPage {
            let prefix = ObjectKey.bucketPrefix(type: key.type, bucket: key.bucket)
            guard let type = newest.bucketType(named: key.type), !buckets.contains(where: { $0.prefix == prefix })
            else {
                continue
            }
            buckets.append(whole(type, prefix, isOfTerms: false))
            if type.kind.holdsContents, plan.workload.listingInterval > .zero {
                buckets.append(whole(type, prefix, isOfTerms: true))
            }
        }
        return buckets
    }

    private func whole(_ type: BucketType, _ prefix: ByteBuffer, isOfTerms: Bool) -> Listings.Whole {
        let question: ListingQuestion = isOfTerms ? .terms(bucket: prefix, Self.allTerms) : .keys(bucket: prefix)
        var whole = Listings.Whole(
            type: type, prefix: prefix, read: convergence?.found ?? [:], isOfTerms: isOfTerms,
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
        guard var bucket = listings.left?.popLast() else { return }
        do throws(Failure) {
            if bucket.progress.next == nil {
                try bucket.counting?.take(status)
            } else {
                bucket.found += try bucket.progress.take(status)
            }
        } catch {
            return end(with: Violation(.listings, key: nil, records: [], error.message))
        }
        if bucket.next != nil {
            listings.left?.append(bucket)
        } else if let fault = difference(bucket) {
            if isAsItWasRead(bucket) { return end(with: Violation(.listings, key: nil, records: [], fault)) }
            listings.left?.append(whole(bucket.type, bucket.prefix, isOfTerms: bucket.isOfTerms))
        }
        _ = isListed()
    }

    /// Whether the bucket's keys hold what was read of each before the listing. A write that was held up on its way may have come since:
    /// then they are read again, and the bucket is listed again.
    private func isAsItWasRead(_ bucket: Listings.Whole) -> Bool {
        keys.indices.allSatisfy { !keys[$0].isIn(bucket.prefix) || isEqualEverywhere($0, bucket.read[$0]) }
    }

    /// What is there and not listed, or the other way round.
    private func difference(_ bucket: Listings.Whole) -> String? {
        for (place, key) in keys.enumerated() {
            guard key.isIn(bucket.prefix),
                let object = convergence?.found[place], let isThere = isThere(object, bucket.type.kind)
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
        guard kind != .siblings, kind != .lww, let type = try? TypeRegistry.standard[kind.rawValue] else {
            return !object.siblings.isEmpty
        }
        return type.end(of: object) == nil ? type.isThere(object) : nil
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
