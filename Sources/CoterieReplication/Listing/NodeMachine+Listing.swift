// Listings: a door asks for one group after the other, and each is answered by one of its owners that serves, this node
// first. So a listing shows each key once, and what one owner has once the writes on their way have arrived (ListingFlushes.swift).
//
// An owner that goes away, refuses, or does not answer in time is followed by the next one. Its answer may have been dropped: a
// member that has too much to say to another says some things never. One in arrears is asked again behind the others that are well.
//
// What must hold: no page is refused because its owners are in arrears, or because members learn a layout one after the other.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// A page that a door wants.
struct Listing {
    let token: ReplyToken
    var page: ListPage
    /// Who is asked now; nil: it is parked, until there is another connection or layout.
    var owner: MemberNumber?
    /// Owners that are still to be asked, the next one last. One that stands here twice may refuse first for being in arrears.
    var others: [MemberNumber]
    /// When the owner was asked, or it was parked.
    var since: Instant
    var refusal = ErrorCode.insufficientReplicas
}

extension NodeMachine {
    /// A door wants a part of a listing. Exchange and epoch are this node's to fill in.
    func list(
        _ page: ListPage, for token: ReplyToken, _ now: Now, _ effects: inout Effects
    ) {
        guard Int(page.group.n) <= layout.replicas, Int(page.group.partition.rawValue) < layout.partitionCount else {
            effects.append(.listed(token, .refused(.badRequest)))
            return
        }
        var page = page
        if page.listing == 0 {
            if !page.isContinued || listingFlushes.newest == 0 { listingFlushes.newest = exchanges.nextExchange() }
            page.listing = listingFlushes.newest
        }
        let owners = layout.preferenceList(for: page.group).primaries
        // Asked from the end: this node, then those that answer and that nobody doubts.
        let responsive = owners.reversed().filter { isResponsive($0, now) }
        let well = owners.contains(me) ? responsive + [me] : responsive
        var order = owners.filter { isReachable($0) && !responsive.contains($0) } + well + well
        if settings.omitted.contains(.readsFromOwners), let underWay = layout.handover(in: page.group) {
            order.append(underWay.to)
        }
        let listing = Listing(token: token, page: page, others: order, since: now.monotonic)
        if responsive.isEmpty, owners.contains(where: { isAwaited($0, now) }) { return park(listing, now) }
        askNext(listing, now, &effects)
    }

    private func park(_ listing: consuming Listing, _ now: Now) {
        (listing.owner, listing.since) = (nil, now.monotonic)
        listings[exchanges.nextExchange()] = listing
    }

    /// A member is connected, or a layout adopted.
    func unparkListings(_ now: Now, _ effects: inout Effects) {
        for listing in takeListings(where: { $0.owner == nil }) {
            list(listing.page, for: listing.token, now, &effects)
        }
    }

    private func askNext(_ listing: consuming Listing, _ now: Now, _ effects: inout Effects) {
        var listing = listing
        guard let owner = listing.others.popLast() else {
            effects.append(.listed(listing.token, .refused(listing.refusal)))
            return
        }
        listing.owner = owner
        listing.since = now.monotonic
        listing.page.exchange = exchanges.nextExchange()
        listing.page.epoch = layout.epoch
        listing.page.unlessInArrears = listing.others.contains(owner)
        listings[listing.page.exchange] = listing
        if owner == me {
            receive(listing.page, from: me, now, &effects)
        } else {
            owesAnswer(owner, now)
            effects.append(.send(.listPage(listing.page), to: owner))
        }
    }

    /// An owner's answer.
    func receive(_ listed: ListedPage, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard let place = listings.index(forKey: listed.exchange), listings.values[place].owner == member else {
            return
        }
        var listing = listings.remove(at: place).value
        noteEpoch(listed.epoch, of: member, &effects)
        guard case .refused(let code) = listed.status else {
            effects.append(.listed(listing.token, listed.status))
            return
        }
        if listing.page.epoch < layout.epoch { return list(listing.page, for: listing.token, now, &effects) }
        listing.refusal = code
        if code != .notInSync { listing.others.removeAll { $0 == member } }
        if listed.epoch > layout.epoch { return park(listing, now) }
        askNext(listing, now, &effects)
    }

    /// What this member was asked for is not answered any more.
    func listingsLost(_ member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        askOthers(now, &effects) { $0.owner == member }
        endFlushes(now, &effects) { $1 == member }
    }

    /// What was not answered in time never will be.
    func tendListings(_ now: Now, _ effects: inout Effects) {
        tendFlushes(now, &effects)
        askOthers(now, &effects) {
            now.monotonic - $0.since >= ($0.owner == nil ? settings.hintAfter : settings.repairTimeout)
        }
    }

    private func askOthers(_ now: Now, _ effects: inout Effects, where isLost: (Listing) -> Bool) {
        for var listing in takeListings(where: isLost) {
            listing.others.removeAll { [owner = listing.owner] in $0 == owner }
            askNext(listing, now, &effects)
        }
    }

    /// The oldest first.
    private func takeListings(where condition: (Listing) -> Bool) -> [Listing] {
        listings.filter { condition($0.value) }.keys.sorted().compactMap { listings.removeValue(forKey: $0) }
    }
}
