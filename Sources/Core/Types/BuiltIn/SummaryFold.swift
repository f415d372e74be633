// Folding the offers of a `SummaryType`.
//
// What must hold: **only a removal drops an anchor without its fold.** So an anchor is an offer of the folding incarnation, plain or ordered,
// and others take in an incarnation's entries only when it can write no fold any more. Two owners may take in the same entries.

import CoterieCausality

/// The next step of one minter's fold.
struct SummaryFold<Part: Summary> {
    private typealias Entry = SummaryEntry<Part>

    private let occasion: FoldOccasion
    /// Offers and folds that this minter may take in. `last` is the dot of an offer, or the anchor of a fold.
    private var parts: [(dot: Dot, last: Dot, entry: Entry)] = []
    /// The minter's own, ascending.
    private var closings: [(dot: Dot, folded: FoldedOffers)] = []

    init(_ object: CausalObject, _ occasion: FoldOccasion) throws(TypeFault) {
        self.occasion = occasion
        let incarnations = Set(
            object.context.lastDots.map(\.replica).filter {
                occasion.mayFoldPrefix(of: $0) || occasion.hasLeft($0.member)
            })
        for sibling in object.siblings where incarnations.contains(sibling.dot.replica) {
            let (dot, entry) = (sibling.dot, try Entry(sibling))
            if entry.part != nil { parts.append((dot, entry.anchor(under: dot) ?? dot, entry)) }
            if case .closing(let folded) = entry, dot.replica == occasion.minter { closings.append((dot, folded)) }
        }
    }

    var change: TypeChange? {
        guard let newest = closings.last else { return announced }
        return closings.allSatisfy { occasion.isSettled($0.dot) } ? folded(upTo: newest.folded) : nil
    }

    /// The first step, if the second one will gain something.
    private var announced: TypeChange? {
        let settled = parts.filter { occasion.isSettled($0.last) }
        var covered = VersionVector()
        for part in settled { covered.observe(part.last) }
        let (hasPlain, hasOrdered) = (covered[occasion.minter] > 0, covered[occasion.minter.ordered] > 0)
        guard settled.count >= FoldOccasion.leastEntries, hasPlain || hasOrdered else { return nil }
        let folded = FoldedOffers(covered: covered, hasOrderedAnchor: !hasPlain)
        return TypeChange(payloads: [Entry.closing(folded).encoded()])
    }

    /// The second step. The anchor stays as it is.
    private func folded(upTo closed: FoldedOffers) -> TypeChange {
        var change = TypeChange(drops: closings.map(\.dot))
        let anchor = closed.anchor(of: occasion.minter)
        guard parts.contains(where: { $0.dot == anchor }) else { return change }
        var (folded, all): (FoldedOffers, Part?) = (closed, nil)
        for (dot, last, entry) in parts where closed.covered.covers(last) && dot != anchor {
            guard let part = entry.part else { continue }
            change.drops.append(dot)
            if let earlier = entry.folded { folded.covered.merge(earlier.covered) }
            if all == nil { all = part } else { all?.merge(part) }
        }
        if let all { change.payloads = [Entry.fold(folded, all).encoded()] }
        return change
    }
}
