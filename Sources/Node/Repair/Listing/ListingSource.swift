// The owner's part of a listing: a walk over the groups' keys, or over the entries of an index, in their order. Each object is read,
// because a deleted key has a record until its tombstone is reclaimed, and a hidden or expired value has entries. A count
// reads only the keys that the replica's tallies do not include yet.
//
// A page waits until the other owners' reports show that this replica lacks no acknowledged write (`ListingFlush`).
//
// What must hold:
//   - **A page has every write that a majority of the owners had acknowledged before its listing began, or it is refused.** Only a
//     page with `r` = 1 is answered by an owner that cannot tell.
//   - While all owners are connected and answer, a page also has the writes with fewer copies. A silent owner is not waited for if the
//     others suffice, and an owner that knows it may have missed writes passes its pages on.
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
    /// A page that waits for reports, or for the writes that they name.
    private struct Pending {
        let page: ListPage
        let asker: MemberNumber
        let flush: ListingFlush
        /// When to look again whether the writes have arrived; nil while a responsive owner's report is awaited.
        var nextLook: Instant?
    }

    let context: RepairContext
    private var pending: [Pending] = []
    /// By asker, the flush that has ended last. The later pages of its listing need no other.
    private var flushed: [MemberNumber: ListingFlush] = [:]
    /// The members with which this node shares a partition, ascending.
    private var fellows: (epoch: Epoch, members: [MemberNumber])?
    private var ownAnswers: Deque<ListedPage> = []

    init(_ context: RepairContext) { self.context = context }

    /// An answer to a page that this node has asked for itself.
    func nextOwnAnswer() -> ListedPage? { ownAnswers.popFirst() }

    func receive(_ page: ListPage, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        if let code = objection(to: page, now) { return answer(page, .refused(code), member, &effects) }
        var last = flushed[member].flatMap { $0.listing == page.listing && $0.epoch == page.epoch ? $0 : nil }
        if let verdict = last?.verdict(on: page) {
            if verdict == .complete { return begin(page, of: member, now, &effects) }
            // Owners may have returned since, and a reported batch may have been dropped.
            if verdict == .tooFewOwners || !page.unlessInArrears { last = nil }
        }
        let flush = last ?? beginFlush(for: page, now, &effects)
        pending.append(Pending(page: page, asker: member, flush: flush))
        resume(now, &effects) { $0.flush === flush }
    }

    private func objection(to page: ListPage, _ now: Now) -> ErrorCode? {
        let groups = page.groups
        if page.epoch != layout.epoch { return .wrongEpoch }
        if !groups.allSatisfy(serves) { return .notOwner }
        if let code = replica.reader.objection { return code }
        if replica.disk.readsAreStalled { return .overloaded }
        return page.unlessInArrears && lags(in: groups, now) ? .notInSync : nil
    }

    private func serves(_ group: Group) -> Bool {
        layout.has(group) && (view.owns(group) || omits(.readsFromOwners) && layout.handover(in: group)?.to == me)
    }

    private func lags(in groups: [Group], _ now: Now) -> Bool {
        let lag = replica.state.lag
        return !lag.isEmpty(at: now.monotonic) && groups.contains { lag.contains($0.partition, at: now.monotonic) }
    }

    // MARK: Flushes

    private func beginFlush(for page: ListPage, _ now: Now, _ effects: inout Effects) -> ListingFlush {
        if fellows?.epoch != layout.epoch {
            let members = Set(layout.partitions.lazy.map(layout.slots(of:)).filter { [me] in $0.contains(me) }.joined())
            fellows = (layout.epoch, members.sorted())
        }
        let asked = fellows?.members.filter(view.isReachable) ?? []
        let flush = ListingFlush(context, listing: page.listing, asking: asked, now)
        for owner in asked { events.append(.answerOwed(by: owner)) }
        flush.ask(&effects)
        return flush
    }

    /// Another owner flushes this one.
    func receive(_ query: ContextQuery, from member: MemberNumber, _ effects: inout Effects) {
        var reply = ContextReply(epoch: layout.epoch, answers: [], exchange: query.exchange)
        if query.epoch == layout.epoch, replica.reader.objection == nil { reply.leads = context.leads(over: member) }
        effects.append(.send(.contextReply(reply), to: member))
    }

    func receive(_ reply: ContextReply, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard let flush = pending.first(where: { $0.flush.exchange == reply.exchange })?.flush else { return }
        flush.receive(reply, from: member)
        resume(now, &effects) { $0.flush === flush }
    }

    /// The member will not reply. Its next incarnation numbers its listings anew.
    func lose(_ member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        pending.removeAll { $0.asker == member }
        flushed[member] = nil
        for waiting in pending { waiting.flush.giveUp(on: member) }
        resumeAll(now, &effects)
    }

    func tick(_ now: Now, _ effects: inout Effects) {
        resumeAll(now, &effects)
        var asked: Set<UInt64> = []
        for waiting in pending where asked.insert(waiting.flush.exchange).inserted { waiting.flush.ask(&effects) }
    }

    func timerFired(_ now: Now, _ effects: inout Effects) {
        resume(now, &effects) { $0.nextLook.map { $0 <= now.monotonic } ?? false }
    }

    func resumeAll(_ now: Now, _ effects: inout Effects) { resume(now, &effects) { _ in true } }

    /// Answers or refuses those of the chosen pages that need not wait any more.
    private func resume(_ now: Now, _ effects: inout Effects, where isChosen: (Pending) -> Bool) {
        for waiting in exchange(&pending, with: []) {
            if let left = isChosen(waiting) ? advance(waiting, now, &effects) : waiting { pending.append(left) }
        }
        if let next = pending.compactMap(\.nextLook).min() { effects.append(.setTimer(.listings, at: next)) }
    }

    /// Returns the page if it still waits.
    private func advance(_ waiting: Pending, _ now: Now, _ effects: inout Effects) -> Pending? {
        let (page, asker, flush) = (waiting.page, waiting.asker, waiting.flush)
        if let code = objection(to: page, now) {
            answer(page, .refused(code), asker, &effects)
            return nil
        }
        let age = now.monotonic - flush.began
        if age < settings.repairTimeout, flush.awaited.contains(where: { view.isResponsive($0, now) }) {
            return Pending(page: page, asker: asker, flush: flush)
        }
        flushed[asker] = flush
        let verdict = flush.verdict(on: page)
        // The asker has other owners to try, or else waits for `repairTimeout`.
        let isLate = page.unlessInArrears ? age >= settings.hintAfter : age + age >= settings.repairTimeout
        if verdict == .complete {
            begin(page, of: asker, now, &effects)
        } else if verdict == .tooFewOwners, flush.awaited.isEmpty || isLate && !page.unlessInArrears {
            answer(page, .refused(.insufficientReplicas), asker, &effects)
        } else if isLate {
            answer(page, .refused(.notInSync), asker, &effects)
        } else {
            // Polling keeps this off the path of writes.
            let pause = TimeSpan.microseconds(max(500, age.nanoseconds / 2_000))
            return Pending(page: page, asker: asker, flush: flush, nextLook: now.monotonic + pause)
        }
        return nil
    }

    // MARK: Walking

    private func begin(_ page: ListPage, of member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard var walk = ListingWalk(page, from: member, asked: now, store.entries) else {
            return answer(page, .refused(.badRequest), member, &effects)
        }
        guard !walk.isTooWide else { return answer(page, .tooWide, member, &effects) }
        walk.isClockAgreed = view.isClockAgreed
        goOn(walk, now, &effects)
    }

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
