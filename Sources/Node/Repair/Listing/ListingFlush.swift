// Whether an owner may answer for a group. Before its first page of a listing, it *flushes* the other owners with an empty query. Each
// reply arrives behind all that its sender had minted, and names the sender's events that the asker may lack.
//
// An acknowledged write is at a majority of the owners. Each of them has handled its event, or holds it in an unapplied batch of
// ordered commands. An owner that has not reported may have any event. So the asker needs each event that the reports and the silent
// owners together could place at a majority. Later writes are in no report, so steady writes cannot starve a listing.
//
// What must hold: **a group is `complete` only if this replica has handled every write that a majority of its owners had acknowledged
// before the flush began.**

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieWire

/// What the owners have reported for one listing.
final class ListingFlush: RepairPart {
    enum Verdict {
        case complete
        /// This replica lacks an event that may be acknowledged.
        case behind
        /// The owners that have not reported could have acknowledged a write by themselves.
        case tooFewOwners
    }

    let context: RepairContext
    let exchange: UInt64
    let epoch: Epoch
    /// See `ListPage.listing`.
    let listing: UInt64
    let began: Instant
    /// The members that were asked and have not replied.
    private(set) var awaited: [MemberNumber]
    /// By member, this node included. A group that a report leaves out has no event that this replica lacks.
    private var reports: [MemberNumber: [Group: ContextReply.Lead]] = [:]

    init(_ context: RepairContext, listing: UInt64, asking members: [MemberNumber], _ now: Now) {
        (self.context, self.listing, awaited, began) = (context, listing, members, now.monotonic)
        (exchange, epoch) = (context.view.node.nextCorrelationID(), context.view.layout.epoch)
        keep(context.leads(over: me), of: me)
    }

    /// Also to repeat the query, because a full connection drops messages.
    func ask(_ effects: inout Effects) {
        for member in awaited {
            effects.append(.send(.contextQuery(ContextQuery(epoch: epoch, keys: [], exchange: exchange)), to: member))
        }
    }

    /// A member that knows a newer layout stays awaited: this node is about to learn that layout.
    func receive(_ reply: ContextReply, from member: MemberNumber) {
        guard reply.epoch <= epoch, awaited.contains(member) else { return }
        giveUp(on: member)
        if reply.epoch == epoch, let leads = reply.leads { keep(leads, of: member) }
    }

    func giveUp(on member: MemberNumber) { awaited.removeAll { $0 == member } }

    private func keep(_ leads: [ContextReply.Lead], of member: MemberNumber) {
        reports[member] = Dictionary(leads.map { ($0.group, $0) }) { first, _ in first }
    }

    /// That of the first group that is not complete.
    func verdict(on page: ListPage) -> Verdict {
        guard page.r != 1, !omits(.currentListings) else { return .complete }
        let n = Int(page.group.n)
        // A read of r owners also sees the writes that only n - r + 1 have.
        let copies = min(n / 2 + 1, max(1, n - Int(page.r) + 1))
        for group in page.groups {
            let found = verdict(on: group, forWritesWith: copies)
            if found != .complete { return found }
        }
        return .complete
    }

    private func verdict(on group: Group, forWritesWith copies: Int) -> Verdict {
        var (silent, lacking) = (0, [PartitionClock]())
        for owner in view.owners(of: group) {
            guard let report = reports[owner] else {
                silent += 1
                continue
            }
            guard let lead = report[group] else { continue }
            if let events = lead.events {
                lacking.append(PartitionClock(clocks.clock(of: group).missing(from: events)))
            } else {
                silent += 1
            }
        }
        guard silent < copies else { return .tooFewOwners }
        return Self.isAnyEvent(inAtLeast: copies - silent, of: lacking[...]) ? .behind : .complete
    }

    /// - Parameter common: only these events count; nil: all.
    private static func isAnyEvent(
        inAtLeast count: Int, of sets: ArraySlice<PartitionClock>, among common: PartitionClock? = nil
    ) -> Bool {
        if common?.isEmpty == true || sets.count < count { return false }
        guard count > 0, let first = sets.first else { return true }
        return isAnyEvent(inAtLeast: count - 1, of: sets.dropFirst(), among: common?.intersection(first) ?? first)
            || isAnyEvent(inAtLeast: count, of: sets.dropFirst(), among: common)
    }
}

extension RepairContext {
    /// This replica's report to a flush of that member. It leaves out what the member has advertised, so at rest it is empty.
    func leads(over member: MemberNumber) -> [ContextReply.Lead] {
        let (clocks, acceptors) = (replica.store.clocks, replica.acceptors)
        var ahead: [Group: PartitionClock] = [:]
        if let incarnation = view.peers[member]?.nonce {
            for group in clocks.known where view.layout.has(group) && view.layout.isOwner(member, of: group) {
                let (own, heard) = (clocks.clock(of: group), clocks.heard(of: group)[member])
                let theirs = heard.flatMap { $0.life == incarnation ? $0.clock : nil } ?? PartitionClock()
                if !own.isSubset(of: theirs) { ahead[group] = PartitionClock(theirs.missing(from: own)) }
            }
        }
        for group in acceptors.unsettled {
            var events = ahead[group] ?? PartitionClock()
            for write in acceptors.unappliedWrites(in: group) { events.add(write.lastDot) }
            ahead[group] = events
        }
        return ahead.keys.sorted().map { ContextReply.Lead(group: $0, events: acceptors.isLost($0) ? nil : ahead[$0]) }
    }
}
