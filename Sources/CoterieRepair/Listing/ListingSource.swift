// The owner's part of a listing: a walk over the groups' keys, or over the entries of an index, in their order. Each object is read,
// because a deleted key has a record until its tombstone is reclaimed, and a hidden or expired value has entries. A count
// reads only the keys that the replica's tallies do not include yet.
//
// A write that did not need this owner may still be on its way to it. So before its first page of a listing, the owner *flushes* the
// other owners with an empty query. Each reply arrives behind all that its sender had minted.
//
// What must hold:
//   - **While all owners are connected and answer, a listing shows every write that was acknowledged before it began.** A silent
//     owner is not waited for, and an owner that knows it may have missed writes passes its pages on.
//   - A page that is answered is whole. If a record is lost here, or this node cannot tell whether a key has expired, it is refused.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import DequeModule
import NIOCore

/// Answers pages of listings from the own store.
final class ListingSource: RepairPart {
    /// A page that waits for the writes of other owners to arrive.
    private struct Flush {
        let exchange: UInt64
        let page: ListPage
        let asker: MemberNumber
        var awaited: [MemberNumber]
    }

    let context: RepairContext
    private var flushes: [Flush] = []
    /// By asker, the listing for which a flush has ended last.
    private var flushed: [MemberNumber: UInt64] = [:]
    /// The members with which this node shares a partition, ascending.
    private var fellows: (epoch: Epoch, members: [MemberNumber])?
    private var ownAnswers: Deque<ListedPage> = []

    init(_ context: RepairContext) { self.context = context }

    /// An answer to a page that this node has asked for itself.
    func nextOwnAnswer() -> ListedPage? { ownAnswers.popFirst() }

    /// - Parameter isFlushed: the page has waited for the other owners' writes.
    func receive(
        _ page: ListPage, from member: MemberNumber, isFlushed: Bool = false, _ now: Now, _ effects: inout Effects
    ) {
        let groups = page.groups
        if page.epoch != layout.epoch {
            answer(page, .refused(.wrongEpoch), member, &effects)
        } else if !groups.allSatisfy(serves) {
            answer(page, .refused(.notOwner), member, &effects)
        } else if let code = replica.reader.objection ?? (replica.disk.readsAreStalled ? .overloaded : nil) {
            answer(page, .refused(code), member, &effects)
        } else if page.unlessInArrears, lags(in: groups, now) {
            answer(page, .refused(.notInSync), member, &effects)
        } else if isFlushed || flushed[member] == page.listing {
            guard var walk = ListingWalk(page, from: member, asked: now, store.entries) else {
                return answer(page, .refused(.badRequest), member, &effects)
            }
            guard !walk.isTooWide else { return answer(page, .tooWide, member, &effects) }
            walk.isClockAgreed = view.isClockAgreed
            goOn(walk, now, &effects)
        } else {
            flush(for: page, of: member, now, &effects)
        }
    }

    private func serves(_ group: Group) -> Bool {
        layout.has(group) && (view.owns(group) || omits(.readsFromOwners) && layout.handover(in: group)?.to == me)
    }

    private func lags(in groups: [Group], _ now: Now) -> Bool {
        let lag = replica.state.lag
        return !lag.isEmpty(at: now.monotonic) && groups.contains { lag.contains($0.partition, at: now.monotonic) }
    }

    // MARK: Flushes

    private func flush(for page: ListPage, of asker: MemberNumber, _ now: Now, _ effects: inout Effects) {
        if fellows?.epoch != layout.epoch {
            let members = Set(layout.partitions.lazy.map(layout.slots(of:)).filter { [me] in $0.contains(me) }.joined())
            fellows = (layout.epoch, members.sorted())
        }
        let flush = Flush(
            exchange: view.node.nextCorrelationID(), page: page, asker: asker,
            awaited: fellows?.members.filter { view.isResponsive($0, now) } ?? [])
        flushes.append(flush)
        for owner in flush.awaited { events.append(.answerOwed(by: owner)) }
        ask(flush, &effects)
        if flush.awaited.isEmpty { endFlushes(now, &effects) { _, _ in false } }
    }

    private func ask(_ flush: Flush, _ effects: inout Effects) {
        for owner in flush.awaited {
            effects.append(
                .send(.contextQuery(ContextQuery(epoch: layout.epoch, keys: [], exchange: flush.exchange)), to: owner))
        }
    }

    /// Stops waiting for members, by correlation id and member, and answers the pages that wait for nobody now.
    func endFlushes(_ now: Now, _ effects: inout Effects, where isOver: (UInt64, MemberNumber) -> Bool) {
        for (place, flush) in flushes.enumerated() {
            flushes[place].awaited = flush.awaited.filter { !isOver(flush.exchange, $0) }
        }
        let ended = flushes.filter { $0.awaited.isEmpty }
        flushes.removeAll { $0.awaited.isEmpty }
        for flush in ended {
            flushed[flush.asker] = flush.page.listing
            receive(flush.page, from: flush.asker, isFlushed: true, now, &effects)
        }
    }

    /// Gives up on silent owners, and asks the others again, because a full connection drops messages.
    func tick(_ now: Now, _ effects: inout Effects) {
        endFlushes(now, &effects) { !view.isResponsive($1, now) }
        for flush in flushes { ask(flush, &effects) }
    }

    // MARK: Walking

    private func goOn(_ walk: consuming ListingWalk, _ now: Now, _ effects: inout Effects) {
        var walk = walk
        if case .count(let bucket) = walk.page.question { return count(bucket, walk, now, &effects) }
        while let (bytes, place) = walk.keys.first(in: store) {
            if walk.items.count >= Int(walk.page.maxItems) || walk.isSpent(at: me, now) {
                return answer(walk.page, .items(walk.items, next: walk.start(at: bytes)), walk.from, &effects)
            }
            let group = Group(partition: place.partition, n: walk.page.group.n)
            let key = walk.object(at: bytes)
            guard read(key, in: group, &walk, &effects) else { return }
        }
        answer(walk.page, .items(walk.items, next: nil), walk.from, &effects)
    }

    /// After a wait for the disk it begins with the first group again, because a tally may be forgotten at any time.
    private func count(_ bucket: ByteBuffer, _ walk: consuming ListingWalk, _ now: Now, _ effects: inout Effects) {
        var (walk, sum) = (walk, 0)
        guard view.rule(of: ObjectKey(in: bucket, key: ByteBuffer())).counting != nil else {
            return answer(walk.page, .refused(.badRequest), walk.from, &effects)
        }
        for group in walk.page.groups {
            let tally = store.tallies.tally(of: bucket, in: group)
            while let bytes = tally.nextKey(in: store) {
                if walk.isSpent(at: me, now) { return answer(walk.page, .count(nil), walk.from, &effects) }
                walk.tally = tally
                guard read(ObjectKey(stored: bytes), in: group, &walk, &effects) else { return }
            }
            guard walk.isClockAgreed || !tally.hasDeadlines else {
                return answer(walk.page, .refused(.notInSync), walk.from, &effects)
            }
            sum += tally.count(at: walk.asked.wall)
        }
        answer(walk.page, .count(sum), walk.from, &effects)
    }

    /// False if the walk waits for the record, or its page is refused.
    private func read(_ key: ObjectKey, in group: Group, _ walk: inout ListingWalk, _ effects: inout Effects) -> Bool {
        let result = store.get(group, key.bytes)
        if case .pending(let ticket) = result {
            context.awaitLoad(ticket, group, key, then: .listing(walk))
            return false
        }
        guard let code = take(result, of: key, &walk, &effects) else { return true }
        answer(walk.page, .refused(code), walk.from, &effects)
        return false
    }

    func loaded(
        _ result: ReadResult, _ key: ObjectKey, _ walk: ListingWalk, isOvertaken: Bool, _ now: Now,
        _ effects: inout Effects
    ) {
        var walk = walk
        let code: ErrorCode? =
            isOvertaken && !omits(.listingsOfOwners)
            ? .wrongEpoch : service != .serving ? .notInSync : take(result, of: key, &walk, &effects)
        if let code { answer(walk.page, .refused(code), walk.from, &effects) } else { goOn(walk, now, &effects) }
    }

    /// Returns why the page is refused, if it is.
    private func take(_ result: ReadResult, of key: ObjectKey, _ walk: inout ListingWalk, _ effects: inout Effects)
        -> ErrorCode?
    {
        counters.listedRecords += 1
        walk.read += 1
        walk.bytes += result.size
        let (local, rule) = (store.interpret(result, key, &effects), view.rule(of: key))
        if let tally = walk.tally {
            if case .corrupt = local { return .corrupt }
            tally.include(key, until: rule.counting?.disappearance(of: local.known) ?? .immediately)
            return nil
        }
        let place = walk.keys.removeFirst()
        if case .absent = local { return nil }
        if key.isReserved { return nil }
        guard case .object(let object) = local else { return .corrupt }
        if !walk.isClockAgreed, rule.end(of: object) != nil { return .notInSync }
        guard rule.isThere(object, at: walk.asked.wall) else { return nil }
        switch walk.page.question {
        case .keys, .count: walk.items.append(ListedPage.Item(name: key.key))
        case .buckets(let type):
            walk.items.append(ListedPage.Item(name: key.bucket))
            walk.keys.skip(to: ObjectKey.end(of: ObjectKey.bucketPrefix(type: type, bucket: key.bucket)))
        case .terms(_, let range):
            let terms = (omits(.hidingTerms) ? object : rule.shown(object, at: walk.asked.wall)).siblings.flatMap {
                range.terms(of: $0.payload, key: key.key)
            }
            for term in range.ordered(terms) where walk.lists(term, of: range, at: place) {
                walk.items.append(ListedPage.Item(name: key.key, term: term))
            }
        }
        return nil
    }

    private func answer(_ page: ListPage, _ status: ListedPage.Status, _ member: MemberNumber, _ effects: inout Effects)
    {
        let listed = ListedPage(exchange: page.exchange, epoch: layout.epoch, status: status)
        if member == me { ownAnswers.append(listed) } else { effects.append(.send(.listedPage(listed), to: member)) }
    }
}
