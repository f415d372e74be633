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
    private var keys: KeyList
    /// By the places of their keys.
    private var values: [CausalObject]
    package private(set) var lastChange: TypeChange?
    private let freedom: Freedom
    private let areTogether: (ObjectKey, ObjectKey) -> Bool

    /// - Parameter keys: those of the objects, each once.
    package init(
        _ objects: [CausalObject], of keys: [ObjectKey], _ terms: SpaceTerms, _ freedom: Freedom, first: Dot? = nil,
        areTogether: @escaping (ObjectKey, ObjectKey) -> Bool = { _, _ in true }
    ) {
        (values, self.keys) = (objects, KeyList(keys))
        (self.terms, self.freedom, self.areTogether) = (terms, freedom, areTogether)
        nextDot = first ?? Dot(terms.occasion.minter, 1)
        precondition(self.keys.keys.count == objects.count, "\(objects.count) objects have the keys \(keys)")
    }

    package convenience init(
        _ objects: [ObjectKey: CausalObject], _ terms: SpaceTerms, _ freedom: Freedom, first: Dot? = nil,
        areTogether: @escaping (ObjectKey, ObjectKey) -> Bool = { _, _ in true }
    ) {
        self.init(
            Array(objects.values), of: Array(objects.keys), terms, freedom, first: first, areTogether: areTogether)
    }

    package var objects: [ObjectKey: CausalObject] { Dictionary(uniqueKeysWithValues: zip(keys.keys, values)) }

    package func isBeside(_ key: ObjectKey) -> Bool { areTogether(terms.home, key) }

    package func load(_ keys: [ObjectKey]) {}

    package func object(_ key: ObjectKey) throws(ProcedureHalt) -> CausalObject {
        if let place = keys.place(of: key) { return values[place] }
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
            if keys.add(key) {
                values.append(object)
            } else if let place = keys.place(of: key) {
                values[place] = object
            }
            lastChange = change
            nextDot = Dot(nextDot.replica, event.run.last.counter + 1)
        } catch {
            throw .fault(error)
        }
    }
}
