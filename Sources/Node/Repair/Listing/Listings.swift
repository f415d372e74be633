// Listings: a listener asks for one page after the other, and one serving owner answers for each group, this node first. So a listing
// shows each key once. An owner that goes away, refuses or stays silent is followed by the next one. An owner that may lag is asked again
// behind the other owners that are well. A page of several groups is asked for in parts, side by side (`WidePage`).
//
// What must hold: no page is refused because its owners only suspect that they lag, or because members learn a layout one after the
// other. `ListingSource` says what an answered page has.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire

/// Gets the pages that listeners ask for.
final class Listings: RepairPart {
    /// A page that a listener wants, or a part of it.
    private struct Listing {
        let token: ReplyToken
        /// The number of the wide page that it is a part of.
        var whole: UInt64?
        var page: ListPage
        /// Who is asked now; nil while the page is parked until there is another connection or layout.
        var owner: MemberNumber?
        /// Owners that are still to be asked, the next one last. An owner that stands here twice may refuse once because it lags.
        var others: [MemberNumber]
        /// When the owner was asked, or the page was parked.
        var since: Instant
        var refusal = ErrorCode.insufficientReplicas
    }

    let context: RepairContext
    private let source: ListingSource
    /// By correlation id.
    private var listings: [UInt64: Listing] = [:]
    private var widePages: [UInt64: WidePage] = [:]
    /// The number of the listing that has begun last at this node; 0 if none has.
    private var newest: UInt64 = 0

    init(_ context: RepairContext) {
        self.context = context
        source = ListingSource(context)
    }

    func list(_ page: ListPage, for token: ReplyToken, _ now: Now, _ effects: inout Effects) {
        start(page, for: token, now, &effects)
        takeOwnAnswers(now, &effects)
    }

    func receive(_ message: Message, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        switch message {
        case .listPage(let page): source.receive(page, from: member, now, &effects)
        case .listedPage(let listed): receive(listed, from: member, now, &effects)
        case .contextReply(let reply): source.receive(reply, from: member, now, &effects)
        case .contextQuery(let query): source.receive(query, from: member, &effects)
        default: preconditionFailure("\(message.kind) is no message of listings")
        }
        takeOwnAnswers(now, &effects)
    }

    func loaded(
        _ result: ReadResult, _ key: ObjectKey, _ walk: ListingWalk, isOvertaken: Bool, _ now: Now,
        _ effects: inout Effects
    ) {
        source.loaded(result, key, walk, isOvertaken: isOvertaken, now, &effects)
        takeOwnAnswers(now, &effects)
    }

    /// A member has connected, or a layout is adopted.
    func unpark(_ now: Now, _ effects: inout Effects) {
        for listing in take(where: { $0.owner == nil }) { list(listing.page, for: listing.token, now, &effects) }
        source.resumeAll(now, &effects)
        takeOwnAnswers(now, &effects)
    }

    func timerFired(_ now: Now, _ effects: inout Effects) {
        source.timerFired(now, &effects)
        takeOwnAnswers(now, &effects)
    }

    /// The member will not answer what it was asked.
    func lose(_ member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        askOthers(now, &effects) { $0.owner == member }
        source.lose(member, now, &effects)
        takeOwnAnswers(now, &effects)
    }

    /// An answer that has not come in time may have been dropped by a full connection.
    func tick(_ now: Now, _ effects: inout Effects) {
        source.tick(now, &effects)
        askOthers(now, &effects) {
            now.monotonic - $0.since >= ($0.owner == nil ? settings.hintAfter : settings.repairTimeout)
        }
        takeOwnAnswers(now, &effects)
    }

    private func takeOwnAnswers(_ now: Now, _ effects: inout Effects) {
        while let listed = source.nextOwnAnswer() { receive(listed, from: me, now, &effects) }
    }

    private func start(_ page: ListPage, for token: ReplyToken, _ now: Now, _ effects: inout Effects) {
        let groups = page.groups
        guard groups.allSatisfy(layout.has) else { return effects.append(.listed(token, .refused(.badRequest))) }
        guard page.r <= page.group.n else { return effects.append(.listed(token, .refused(.badQuorum))) }
        var page = page
        if page.listing == 0 {
            if !page.isContinued || newest == 0 { newest = view.node.nextCorrelationID() }
            page.listing = newest
        }
        if page.isWide {
            let whole = view.node.nextCorrelationID()
            widePages[whole] = WidePage(page)
            return ask(for: groups, of: whole, for: token, now, &effects)
        }
        let owners = view.owners(of: page.group)
        let responsive = owners.reversed().filter { view.isResponsive($0, now) }
        let well = owners.contains(me) ? responsive + [me] : responsive
        var order = owners.filter { view.isReachable($0) && !responsive.contains($0) } + well + well
        if omits(.readsFromOwners), let underWay = layout.handover(in: page.group) { order.append(underWay.to) }
        let listing = Listing(token: token, page: page, others: order, since: now.monotonic)
        if responsive.isEmpty, owners.contains(where: { view.isAwaitedAfterStart($0, now) }) {
            park(listing, now)
        } else {
            askNext(listing, now, &effects)
        }
    }

    private func ask(
        for groups: [Group], of whole: UInt64, for token: ReplyToken, _ now: Now, _ effects: inout Effects
    ) {
        guard let page = widePages[whole] else { return }
        // Each node begins behind itself, so that no member is asked by all.
        let others = view.otherMembers.filter { view.isResponsive($0, now) }
        let members = [me] + others.filter { $0 > me } + others.filter { $0 < me }
        guard let parts = page.parts(of: groups, among: members, in: layout) else {
            return end(whole, with: .tooWide, for: token, &effects)
        }
        for (owner, part) in parts {
            askNext(
                Listing(token: token, whole: whole, page: part, others: [owner], since: now.monotonic), now, &effects)
        }
    }

    private func end(_ whole: UInt64, with status: ListedPage.Status, for token: ReplyToken, _ effects: inout Effects) {
        if widePages.removeValue(forKey: whole) != nil { effects.append(.listed(token, status)) }
    }

    private func park(_ listing: consuming Listing, _ now: Now) {
        (listing.owner, listing.since) = (nil, now.monotonic)
        listings[view.node.nextCorrelationID()] = listing
    }

    private func askNext(_ listing: consuming Listing, _ now: Now, _ effects: inout Effects) {
        var listing = listing
        guard let owner = listing.others.popLast() else {
            guard let whole = listing.whole, let failed = listing.owner else {
                return effects.append(.listed(listing.token, .refused(listing.refusal)))
            }
            widePages[whole]?.exclude(failed)
            return ask(for: listing.page.groups, of: whole, for: listing.token, now, &effects)
        }
        (listing.owner, listing.since) = (owner, now.monotonic)
        (listing.page.exchange, listing.page.epoch) = (view.node.nextCorrelationID(), layout.epoch)
        listing.page.unlessInArrears = listing.whole != nil || listing.others.contains(owner)
        listings[listing.page.exchange] = listing
        if owner == me { return source.receive(listing.page, from: me, now, &effects) }
        events.append(.answerOwed(by: owner))
        effects.append(.send(.listPage(listing.page), to: owner))
    }

    private func receive(_ listed: ListedPage, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard listings[listed.exchange]?.owner == member, var listing = listings.removeValue(forKey: listed.exchange)
        else { return }
        if let whole = listing.whole {
            if case .refused(let code) = listed.status, code != .badRequest { return askNext(listing, now, &effects) }
            guard let status = widePages[whole]?.take(listed.status, of: listing.page) else { return }
            return end(whole, with: status, for: listing.token, &effects)
        }
        guard case .refused(let code) = listed.status else {
            return effects.append(.listed(listing.token, listed.status))
        }
        if listing.page.epoch < layout.epoch { return start(listing.page, for: listing.token, now, &effects) }
        listing.refusal = code
        if code != .notInSync { listing.others.removeAll { $0 == member } }
        if listed.epoch > layout.epoch { park(listing, now) } else { askNext(listing, now, &effects) }
    }

    private func askOthers(_ now: Now, _ effects: inout Effects, where isLost: (Listing) -> Bool) {
        for var listing in take(where: isLost) {
            listing.others.removeAll { [owner = listing.owner] in $0 == owner }
            askNext(listing, now, &effects)
        }
    }

    /// The oldest first.
    private func take(where condition: (Listing) -> Bool) -> [Listing] {
        listings.filter { condition($0.value) }.keys.sorted().compactMap { listings.removeValue(forKey: $0) }
    }
}
