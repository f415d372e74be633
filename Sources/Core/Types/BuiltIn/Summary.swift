// What `max`, `min`, `hll` and Redis' HyperLogLogs share. Their value is the join of all offers that no removal has seen.
//
// An offer is an entry that holds only what its client sent, so a removal takes exactly the offers that it saw. An entry that restated
// earlier offers would bring them back beside a concurrent removal.
//
// Owners fold settled offers as they fold a counter (Counter+Fold.swift): a closing, then a fold that counts while its anchor is live.
// A join is idempotent, so ids do not matter, and one fold can also take in the offers of incarnations that write no folds any more.
//
//     payload := an offer: the summary, which begins with its version (1)
//              | version (2), kind (1 byte), rest
//     kind 1: a closing; rest: a version vector
//     kind 2: a fold; rest: a version vector, the summary
//     kind 3: an exclusion (Outage.swift)
//     kinds 4 and 5: as 1 and 2, with an anchor of the minter's ordered identity

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// A value that only grows: `merge` is commutative, associative and idempotent. Its first byte is 1.
package protocol Summary: Canonical, Hashable, Sendable {
    mutating func merge(_ other: Self)
}

/// The offers that a closing or a fold stands for.
package struct FoldedOffers: Hashable {
    var covered: VersionVector
    /// Whether the anchor is the last covered offer of the minter's ordered identity, and not of the minter.
    let hasOrderedAnchor: Bool

    func anchor(of minter: ReplicaID) -> Dot {
        let replica = hasOrderedAnchor ? minter.ordered : minter
        return Dot(replica, covered[replica])
    }
}

/// The payload behind one live dot.
package enum SummaryEntry<Part: Summary>: Hashable {
    case offer(Part)
    case closing(FoldedOffers)
    case fold(FoldedOffers, Part)
    case exclusion(Exclusion)

    static var bookkeepingVersion: UInt8 { 2 }

    /// What it adds to the value of a settled object.
    package var part: Part? {
        switch self {
        case .offer(let part), .fold(_, let part): part
        case .closing, .exclusion: nil
        }
    }

    var folded: FoldedOffers? {
        switch self {
        case .closing(let folded), .fold(let folded, _): folded
        case .offer, .exclusion: nil
        }
    }

    /// The offer without which a closing or a fold under this dot is void.
    package func anchor(under dot: Dot) -> Dot? { folded?.anchor(of: dot.replica) }

    package func encoded() -> ByteBuffer {
        var out = ByteBuffer()
        switch self {
        case .offer(let part): part.append(to: &out)
        case .closing(let folded):
            out.writeBytes([Self.bookkeepingVersion, folded.hasOrderedAnchor ? 4 : 1])
            out.writeVersionVector(folded.covered)
        case .fold(let folded, let part):
            out.writeBytes([Self.bookkeepingVersion, folded.hasOrderedAnchor ? 5 : 2])
            out.writeVersionVector(folded.covered)
            part.append(to: &out)
        case .exclusion(let exclusion):
            out.writeBytes([Self.bookkeepingVersion, 3])
            exclusion.append(to: &out)
        }
        return out
    }
}

extension SummaryEntry {
    package init(_ sibling: Sibling) throws(TypeFault) {
        let what = "a payload of a maximum, a minimum or a sketch"
        guard sibling.payload.readableBytesView.first == Self.bookkeepingVersion else {
            self = .offer(try Part(decoding: sibling.payload, as: what))
            return
        }
        var reader = TypeReader(sibling.payload, of: what)
        try reader.version(newest: Self.bookkeepingVersion)
        let kind = try reader.byte("kind")
        switch kind {
        case 1, 4: self = .closing(try reader.folded(before: sibling.dot, hasOrderedAnchor: kind == 4))
        case 2, 5:
            self = .fold(try reader.folded(before: sibling.dot, hasOrderedAnchor: kind == 5), try Part(from: &reader))
        case 3: self = .exclusion(try Exclusion(from: &reader))
        default: throw reader.fault("there is no entry \(kind)")
        }
        try reader.expectEnd()
    }
}

extension TypeReader {
    fileprivate mutating func folded(before dot: Dot, hasOrderedAnchor: Bool) throws(TypeFault) -> FoldedOffers {
        guard let covered = take({ $0.readVersionVector() }),
            hasOrderedAnchor ? covered[dot.replica.ordered] > 0 : (1 ..< dot.counter).contains(covered[dot.replica])
        else {
            throw fault("there is no version vector with an anchor before \(dot)")
        }
        return FoldedOffers(covered: covered, hasOrderedAnchor: hasOrderedAnchor)
    }
}

/// A type whose entries are `SummaryEntry`s.
package protocol SummaryType: OutageFolding {
    associatedtype Part: Summary
}

extension SummaryType {
    /// An offer replaces its minter's latest entry if that is an offer which it includes: a removal that sees the new one has seen both.
    /// That entry is no anchor, because a closing or a fold would follow it. An ordered offer replaces none: another identity folds those.
    static func change(offering part: Part, to object: CausalObject, _ occasion: Occasion) -> TypeChange {
        var change = TypeChange(payloads: [SummaryEntry.offer(part).encoded()])
        let end = object.siblings.position(of: Dot(occasion.minter, Dot.maximumCounter))
        if !occasion.minter.isOrdered, let latest = object.siblings[..<end].last, latest.dot.replica == occasion.minter,
            case .offer(var both) = try? SummaryEntry<Part>(latest)
        {
            both.merge(part)
            if both == part { change.drops = [latest.dot] }
        }
        return change
    }

    /// The join of the live offers and folds; nil if there are none.
    static func joined(_ object: CausalObject) throws(TypeFault) -> Part? {
        var all: Part?
        try object.siblings.visit { (sibling) throws(TypeFault) in
            let entry = try SummaryEntry<Part>(sibling)
            guard let part = entry.part, entry.anchor(under: sibling.dot).map(object.holds) ?? true else { return }
            if all == nil { all = part } else { all?.merge(part) }
        }
        return all
    }

    /// Nil of an offer, which is not decoded, and of what is malformed.
    private static func bookkeeping(_ sibling: Sibling) -> SummaryEntry<Part>? {
        isOffer(sibling) ? nil : try? SummaryEntry(sibling)
    }

    private static func isOffer(_ sibling: Sibling) -> Bool {
        sibling.payload.withUnsafeReadableBytes { label(of: $0).kinds == 0 }
    }

    public static func label(of payload: UnsafeRawBufferPointer) -> Label {
        Label(kinds: payload.first == SummaryEntry<Part>.bookkeepingVersion ? bookkeepingKinds : 0)
    }

    public static func isThere(_ object: CausalObject) -> Bool { object.siblings.anySatisfy(isOffer) }

    /// Drops closings and folds whose anchor a removal has taken.
    @discardableResult
    public static func settle(_ object: inout CausalObject) -> Int {
        let candidates = object.siblings.candidates(kinds: bookkeepingKinds, by: Self.self)
        object.drop(candidates.filter { maySettle($0, in: object) }.map(\.dot))
        return 0
    }

    public static func maySettle(_ sibling: Sibling, in object: CausalObject) -> Bool {
        bookkeeping(sibling)?.anchor(under: sibling.dot).map { !object.holds($0) } ?? false
    }

    public static func seesFolds(_ observed: VersionVector, of object: CausalObject) -> Bool {
        object.siblings.candidates(kinds: bookkeepingKinds, by: Self.self).allSatisfy { entry in
            bookkeeping(entry)?.folded.map { observed.descends($0.covered) } ?? true
        }
    }

    public static var folds: Bool { true }

    public static func fold(_ object: CausalObject, _ occasion: FoldOccasion) throws(TypeFault) -> TypeChange? {
        try foldAfterOutage(object, occasion) { () throws(TypeFault) in try SummaryFold<Part>(object, occasion).change }
    }

    package static var bookkeepingKinds: UInt8 { 1 }

    package static func exclusion(in entry: Sibling) -> Exclusion? {
        guard entry.kind == 3, case .exclusion(let exclusion) = bookkeeping(entry) else { return nil }
        return exclusion
    }

    package static func isBookkeeping(_ entry: Sibling) -> Bool { bookkeeping(entry).map { $0.part == nil } ?? false }

    package static func fold(_ object: CausalObject, during outage: Outage) throws(TypeFault) -> TypeChange? {
        try foldBehindExclusion(object, outage) { SummaryEntry<Part>.exclusion($0).encoded() }
    }
}
