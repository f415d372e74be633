// The owner's part of a listing: a walk over the group's keys in their order. Each object is read, since a deleted key has a
// record too until it is reclaimed; of buckets only as many as it takes to find one key that is there.
//
// A part that is answered is whole. Where a record is lost here, or the node has become something else while it waited for its
// disk, the part is refused, and another owner is asked for it.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// A walk that may wait for a record on disk.
struct ListingWalk {
    let page: ListPage
    let from: MemberNumber
    /// When it was asked for: what has ended by then is left out.
    let asked: Now
    /// What all keys of the listing begin with.
    private let prefix: ByteBuffer
    /// The last key that can be in it, where a range of keys is asked for.
    private var last: ByteBuffer?
    var items: [ListedPage.Item] = []
    /// Those to be read next, in order.
    var keys: ArraySlice<ByteBuffer> = []
    /// Where the next keys begin, once those are read.
    var position: ByteBuffer
    /// Keys that were read, and the bytes of their records: a page ends after so many, whatever it found.
    var read = 0
    var bytes = 0
    /// Whether `asked` can tell that a key has expired.
    var isClockAgreed = true
    /// The answer where a key cannot be told.
    var refusal = ErrorCode.corrupt

    init(_ page: ListPage, from: MemberNumber, asked: Now) {
        (self.page, self.from, self.asked) = (page, from, asked)
        prefix =
            switch page.question {
            case .buckets(let type): ObjectKey.typePrefix(type)
            case .keys(let bucket), .terms(let bucket, _): bucket
            }
        var first = prefix
        if case .terms(let bucket, let range) = page.question, range.index == IndexRange.keys {
            first = ObjectKey(in: bucket, key: range.least).bytes
            last = ObjectKey(in: bucket, key: range.greatest).bytes
        }
        position = page.start.isOrderedBefore(first) ? first : page.start
    }

    /// Of a key from `position` on: whether the listing goes so far.
    func reaches(_ key: ByteBuffer) -> Bool { key.starts(with: prefix) && last?.isOrderedBefore(key) != true }

    /// So many are taken from the index at once. Of a bucket mostly the first is enough.
    var keysAtOnce: Int { if case .buckets = page.question { 2 } else { 64 } }

    /// Requests wait while a page is read, some microseconds for each key. A page for another member has to be worth its way.
    static let keysPerPage = (own: 250, others: 1_000)
    static let bytesPerPage = 4 << 20
    /// A page ends after so long too: whoever asked does not wait for ever.
    static let longest = TimeSpan.seconds(1)
}

extension NodeMachine {
    /// A member, or this node itself, wants a part of a listing.
    func receive(
        _ page: ListPage, from member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) {
        if isEarly(page.epoch, .listPage(page), from: member, now, &effects) { return }
        answerOrWalk(page, from: member, isFlushed: false, now, &effects)
    }

    /// - Parameter isFlushed: the page has waited for the writes of the other owners.
    func answerOrWalk(
        _ page: ListPage, from member: MemberNumber, isFlushed: Bool, _ now: Now, _ effects: inout Effects
    ) {
        if page.epoch != layout.epoch {
            if page.epoch < layout.epoch, member != me { sendLayout(to: member, &effects) }
            answer(page, .refused(.wrongEpoch), member, now, &effects)
        } else if Int(page.group.n) > layout.replicas || Int(page.group.partition.rawValue) >= layout.partitionCount
            || !layout.isOwner(me, of: page.group) && !isAskedTooEarly(page)
        {
            answer(page, .refused(.notOwner), member, now, &effects)
        } else if let code = objectionToReading ?? (disk.reads.isStalled ? .overloaded : nil) {
            answer(page, .refused(code), member, now, &effects)
        } else if page.unlessInArrears, arrears.contains(page.group.partition, at: now.monotonic) {
            answer(page, .refused(.notInSync), member, now, &effects)
        } else if isFlushed || !awaitFlush(for: page, of: member, now, &effects) {
            var walk = ListingWalk(page, from: member, asked: now)
            walk.isClockAgreed = isClockAgreed
            go(&walk, now, &effects)
        }
    }

    private func go(_ walk: inout ListingWalk, _ now: Now, _ effects: inout Effects) {
        let most = walk.from == me ? ListingWalk.keysPerPage.own : ListingWalk.keysPerPage.others
        let isLate = now.monotonic - walk.asked.monotonic >= ListingWalk.longest
        while true {
            if walk.keys.isEmpty {
                let keys = engine.keys(in: walk.page.group, from: walk.position, limit: walk.keysAtOnce)
                walk.keys = keys.prefix(while: walk.reaches)
                if walk.keys.isEmpty {
                    return answer(walk.page, .items(walk.items, next: nil), walk.from, now, &effects)
                }
            }
            guard let bytes = walk.keys.first, let key = ObjectKey(encoded: bytes) else {
                preconditionFailure("a stored key is encoded")
            }
            if walk.items.count >= Int(walk.page.maxItems) || walk.read >= most
                || walk.bytes >= ListingWalk.bytesPerPage || isLate
            {
                return answer(walk.page, .items(walk.items, next: bytes), walk.from, now, &effects)
            }
            switch engine.get(walk.page.group, bytes) {
            case .pending(let ticket):
                loads.insert(.listing(walk), walk.page.group, key, ticket)
                return
            case let result:
                guard take(result, of: key, &walk, &effects) else {
                    return answer(walk.page, .refused(walk.refusal), walk.from, now, &effects)
                }
            }
        }
    }

    /// (Left out by tests: only owners are asked.)
    private func isAskedTooEarly(_ page: ListPage) -> Bool {
        settings.omitted.contains(.readsFromOwners) && layout.handover(in: page.group)?.to == me
    }

    func listingLoaded(
        _ result: ReadResult, _ key: ObjectKey, _ walk: ListingWalk, _ now: Now, _ effects: inout Effects
    ) {
        var walk = walk
        if service != .serving {
            answer(walk.page, .refused(.notInSync), walk.from, now, &effects)
        } else if take(result, of: key, &walk, &effects) {
            go(&walk, now, &effects)
        } else {
            answer(walk.page, .refused(walk.refusal), walk.from, now, &effects)
        }
    }

    /// - Returns: false where the key's record is lost, or this node cannot tell whether the key has expired.
    private func take(
        _ result: ReadResult, of key: ObjectKey, _ walk: inout ListingWalk, _ effects: inout Effects
    ) -> Bool {
        walk.keys.removeFirst()
        if walk.keys.isEmpty { walk.position = key.bytes.next }
        walk.read += 1
        walk.bytes += result.size
        let object: CausalObject
        switch interpret(result, key, &effects) {
        case .object(let found): object = found
        case .absent: return true
        case .corrupt, .pending: return false
        }
        if !walk.isClockAgreed, rule(of: key).end(of: object) != nil {
            walk.refusal = .notInSync
            return false
        }
        guard rule(of: key).isThere(object, at: walk.asked.wall) else { return true }
        switch walk.page.question {
        case .keys: walk.items.append(ListedPage.Item(name: key.key))
        case .buckets(let type):
            walk.items.append(ListedPage.Item(name: key.bucket))
            walk.position = ObjectKey.end(of: ObjectKey.bucketPrefix(type: type, bucket: key.bucket))
            walk.keys = []
        case .terms(_, let range):
            let shown = settings.omitted.contains(.hidingTerms) ? object : rule(of: key).shown(object)
            let terms = shown.siblings.flatMap { range.terms(of: $0.payload, key: key.key) }
            for term in range.ordered(terms) { walk.items.append(ListedPage.Item(name: key.key, term: term)) }
        }
        return true
    }

    func answer(
        _ page: ListPage, _ status: ListedPage.Status, _ member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) {
        let listed = ListedPage(exchange: page.exchange, epoch: layout.epoch, status: status)
        if member == me {
            receive(listed, from: me, now, &effects)
        } else {
            effects.append(.send(.listedPage(listed), to: member))
        }
    }
}
