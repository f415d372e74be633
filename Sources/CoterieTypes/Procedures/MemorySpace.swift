// Objects that are at hand, for a procedure that runs outside of an ordered batch: over what a read has found, or for a plain write.

import CoterieCausality
import CoteriePrimitives

/// A space without a disk.
package final class MemorySpace: ObjectSpace {
    /// What a procedure may do. Anything else needs the holder.
    package enum Freedom {
        /// Read the given objects, and make one change: a plain write is one event.
        case oneChange
        /// Anything. Keys that were not given are absent.
        case all
    }

    package let terms: SpaceTerms
    package private(set) var nextDot: Dot
    package private(set) var objects: [ObjectKey: CausalObject]
    package private(set) var lastChange: TypeChange?
    private let freedom: Freedom
    private let areTogether: (ObjectKey, ObjectKey) -> Bool

    package init(
        _ objects: [ObjectKey: CausalObject], _ terms: SpaceTerms, _ freedom: Freedom, first: Dot? = nil,
        areTogether: @escaping (ObjectKey, ObjectKey) -> Bool = { _, _ in true }
    ) {
        (self.objects, self.terms, self.freedom, self.areTogether) = (objects, terms, freedom, areTogether)
        nextDot = first ?? Dot(terms.occasion.minter, 1)
    }

    package func isBeside(_ key: ObjectKey) -> Bool { areTogether(terms.home, key) }

    package func load(_ keys: [ObjectKey]) {}

    package func object(_ key: ObjectKey) throws(ProcedureHalt) -> CausalObject {
        if let known = objects[key] { return known }
        guard freedom == .all else { throw .needsHolder }
        return CausalObject()
    }

    package func apply(_ change: TypeChange, to key: ObjectKey) throws(ProcedureHalt) {
        if change.isRepeat { return }
        guard freedom != .oneChange || lastChange == nil else { throw .needsHolder }
        var object = try object(key)
        do throws(TypeFault) {
            guard let event = try change.event(on: object, first: nextDot, observed: nil) else { return }
            object.apply(event)
            (objects[key], lastChange) = (object, change)
            nextDot = Dot(nextDot.replica, event.run.last.counter + 1)
        } catch {
            throw .fault(error)
        }
    }
}
