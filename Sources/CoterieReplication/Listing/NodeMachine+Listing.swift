// Listings: a door asks for one group after the other, and each is answered by one of its owners that serves, this node
// first. So a listing shows each key once, and what one owner has: as much as a read with r=1.
//
// An owner that goes away, refuses, or does not answer in time is followed by the next one. Its answer may have been dropped: a
// member that has too much to say to another says some things never.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// A page that a door wants.
struct Listing {
    let token: ReplyToken
    var page: ListPage
    /// Who is asked now.
    var owner: MemberNumber
    /// Owners that were not asked yet, the next one last.
    var others: [MemberNumber]
    /// When the owner was asked.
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
        let owners = layout.preferenceList(for: page.group).primaries
        // Asked from the end: this node, then those that answer and that nobody doubts.
        var order: [MemberNumber] = []
        order.reserveCapacity(owners.count)
        for owner in owners where owner != me && isReachable(owner) && !isResponsive(owner, now) { order.append(owner) }
        for owner in owners.reversed() where owner != me && isResponsive(owner, now) { order.append(owner) }
        if owners.contains(me) { order.append(me) }
        if settings.omitted.contains(.readsFromOwners), let underWay = layout.handover(in: page.group) {
            order.append(underWay.to)
        }
        askNext(Listing(token: token, page: page, owner: me, others: order, since: now.monotonic), now, &effects)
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
        listing.refusal = code
        askNext(listing, now, &effects)
    }

    /// What this member was asked for is not answered any more.
    func listingsLost(_ member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        askOthers(now, &effects) { $0.owner == member }
    }

    /// What was not answered in time never will be.
    func tendListings(_ now: Now, _ effects: inout Effects) {
        let patience = settings.repairTimeout
        askOthers(now, &effects) { now.monotonic - $0.since >= patience }
    }

    private func askOthers(_ now: Now, _ effects: inout Effects, where isLost: (Listing) -> Bool) {
        guard !listings.isEmpty else { return }
        for (_, listing) in listings.filter({ isLost($0.value) }).sorted(by: { $0.key < $1.key }) {
            listings[listing.page.exchange] = nil
            askNext(listing, now, &effects)
        }
    }
}
