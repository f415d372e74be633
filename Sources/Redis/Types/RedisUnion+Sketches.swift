// The HyperLogLog of a Redis key is a `DistinctCount`, whose payloads lie behind a version and a kind. It folds as that type does.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

extension RedisUnion: OutageFolding {
    package static var bookkeepingKinds: UInt8 { unnamed }

    package static func exclusion(in entry: Sibling) -> Exclusion? {
        entry.kind == RedisEntry.sketchFoldingKind ? DistinctCount.exclusion(in: entry.behind(head: 2)) : nil
    }

    /// Readers of this type ask `isThere`.
    package static func isBookkeeping(_ entry: Sibling) -> Bool { false }

    package static func fold(_ object: CausalObject, during outage: Outage) throws(TypeFault) -> TypeChange? {
        try foldSketch(of: object) { (sketch) throws(TypeFault) in try DistinctCount.fold(sketch, during: outage) }
    }

    /// Nil while a mark is stranded: some offers may then expire without the others.
    static func foldSketch(
        of object: CausalObject, by fold: (CausalObject) throws(TypeFault) -> TypeChange?
    ) throws(TypeFault) -> TypeChange? {
        let entries = object.siblings.candidates(kinds: unnamed | sketchKind, by: Self.self)
            .filter { $0.isSketchOffer || $0.kind == RedisEntry.sketchFoldingKind }
        guard !entries.isEmpty, strandedMarks(in: object).isEmpty,
            var change = try fold(object.keeping(entries.map { $0.behind(head: 2) }))
        else { return nil }
        change.payloads = change.payloads.map(RedisEntry.sketchFoldingPayload)
        return change
    }

    static func hasSketch(_ object: CausalObject) -> Bool {
        object.siblings.anySatisfy(kinds: sketchKind, by: Self.self) { $0.isSketchOffer }
    }

    /// Whether it is a closing or a fold whose anchor a removal has taken.
    static func isOrphanedFold(_ sibling: Sibling, in object: CausalObject) -> Bool {
        sibling.kind == RedisEntry.sketchFoldingKind && DistinctCount.maySettle(sibling.behind(head: 2), in: object)
    }

    private static var sketchKind: UInt8 { 1 << RedisFamily.sketch.rawValue }
}

extension Sibling {
    fileprivate var isSketchOffer: Bool { kind == RedisEntry.sketchKind || kind == RedisEntry.idleSketchKind }
}
