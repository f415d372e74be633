// One owner answers for a partition, and a write that did not need that owner may still be on its way to it. So before its first
// page of a listing, an owner sends the other owners an empty query. Each reply arrives behind all that its sender had minted.
//
// What must hold: **while all owners are connected and answer, a listing shows every write that was acknowledged before it began.**
// An owner that goes away or stays silent is not waited for; an owner that knows it has missed writes passes its pages on.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// Pages that wait for the writes of other owners to arrive.
struct ListingFlushes {
    struct Flush {
        let exchange: UInt64
        let page: ListPage
        let asker: MemberNumber
        var awaited: [MemberNumber]
    }

    /// The number of the listing that has begun last at this node; 0: none has.
    var newest: UInt64 = 0
    private var waiting: [Flush] = []
    /// By asker, the listing for which a flush has ended last.
    private var flushed: [MemberNumber: UInt64] = [:]

    var isEmpty: Bool { waiting.isEmpty }

    func isFlushed(_ page: ListPage, of asker: MemberNumber) -> Bool { flushed[asker] == page.listing }

    mutating func begin(_ flush: Flush) { waiting.append(flush) }

    /// Stops waiting for members, by exchange and member. Returns the flushes that wait for nobody now.
    mutating func end(where isOver: (UInt64, MemberNumber) -> Bool) -> [Flush] {
        for place in waiting.indices {
            waiting[place].awaited.removeAll { [exchange = waiting[place].exchange] in isOver(exchange, $0) }
        }
        let ended = waiting.filter(\.awaited.isEmpty)
        waiting.removeAll(where: \.awaited.isEmpty)
        for flush in ended { flushed[flush.asker] = flush.page.listing }
        return ended
    }

    /// Of the flushes under way.
    var exchanges: [(exchange: UInt64, awaited: [MemberNumber])] { waiting.map { ($0.exchange, $0.awaited) } }
}

extension OmittedRules {
    /// An owner lists what it holds, although acknowledged writes are on their way to it.
    public static let flushedListings = OmittedRules(rawValue: 1 << 35)
}

extension NodeMachine {
    /// True where the page waits for a flush, after which it is received anew.
    func awaitFlush(for page: ListPage, of asker: MemberNumber, _ now: Now, _ effects: inout Effects) -> Bool {
        guard !listingFlushes.isFlushed(page, of: asker), !settings.omitted.contains(.flushedListings) else {
            return false
        }
        let owners = fellowOwners.filter { isResponsive($0, now) }
        let exchange = exchanges.nextExchange()
        listingFlushes.begin(.init(exchange: exchange, page: page, asker: asker, awaited: owners))
        for owner in owners {
            owesAnswer(owner, now)
            askForFlush(owner, exchange, &effects)
        }
        if owners.isEmpty { endFlushes(now, &effects) { _, _ in false } }
        return true
    }

    /// The members with which this node shares a partition, ascending. O(slots).
    private var fellowOwners: [MemberNumber] {
        var fellows: Set<MemberNumber> = []
        for partition in layout.partitions {
            let owners = layout.slots(of: partition)
            if owners.contains(me) { fellows.formUnion(owners) }
        }
        return fellows.subtracting([me]).sorted()
    }

    private func askForFlush(_ owner: MemberNumber, _ exchange: UInt64, _ effects: inout Effects) {
        effects.append(.send(.contextQuery(ContextQuery(epoch: layout.epoch, keys: [], exchange: exchange)), to: owner))
    }

    func endFlushes(_ now: Now, _ effects: inout Effects, where isOver: (UInt64, MemberNumber) -> Bool) {
        // Taken out, since `isOver` may look at the node.
        var flushes = Swift.exchange(&listingFlushes, with: ListingFlushes())
        let ended = flushes.end(where: isOver)
        listingFlushes = flushes
        for flush in ended { answerOrWalk(flush.page, from: flush.asker, isFlushed: true, now, &effects) }
    }

    /// At each tick of anti-entropy: gives up on the silent, and asks the others again, since a full connection drops messages.
    func tendFlushes(_ now: Now, _ effects: inout Effects) {
        guard !listingFlushes.isEmpty else { return }
        endFlushes(now, &effects) { !isResponsive($1, now) }
        for (exchange, awaited) in listingFlushes.exchanges {
            for owner in awaited { askForFlush(owner, exchange, &effects) }
        }
    }
}
