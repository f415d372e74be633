// The behaviour that a bucket type's `type` gives its keys: which requests they accept, and what happens to an object after a merge.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// The rule of one type. The two types that store plain values have their own cases, because they are the hot path.
///
/// Members on that path use `switch`, which reads the type in place; `if case` would retain it.
package enum TypeRule: Sendable {
    /// All siblings stay.
    case siblings
    /// A put replaces all that its owner holds. Concurrent puts are all stored, and readers see the latest (`LastWriterWins`).
    case lastWriterWins
    /// Operations, performed by a replicated type.
    case typed(AnyReplicatedType)

    /// Traps if the type is unknown. A node never adopts a layout with such a type (`TypeRegistry.objection`).
    package init(_ kind: TypeKind, in types: TypeRegistry) {
        switch kind {
        case .siblings: self = .siblings
        case .lww: self = .lastWriterWins
        default:
            do throws(TypeFault) {
                self = .typed(try types[kind.rawValue])
            } catch {
                preconditionFailure("a layout was adopted whose types are not all known: \(error)")
            }
        }
    }

    package var name: String {
        switch self {
        case .siblings: ReplicatedSiblings.name
        case .lastWriterWins: LastWriterWins.name
        case .typed(let type): type.name
        }
    }

    /// After a merge, drops what can never matter again. Returns how many values were discarded. O(siblings).
    @discardableResult
    package func settle(_ object: inout CausalObject) -> Int {
        switch self {
        case .siblings, .lastWriterWins: 0
        case .typed(let type): type.settle(&object)
        }
    }

    /// Like `settle(_:)`, after one event on an object that was settled.
    package func settle(_ object: inout CausalObject, since settled: CausalObject) -> Int {
        switch self {
        case .siblings, .lastWriterWins: 0
        case .typed(let type): type.settle(&object, since: settled)
        }
    }

    /// How many live values readers are not shown.
    package func hidden(in object: CausalObject) -> Int {
        switch self {
        case .siblings, .typed: 0
        case .lastWriterWins: LastWriterWins.hidden(in: object)
        }
    }

    /// Whether keys take operations, and not values.
    package var isTyped: Bool {
        switch self {
        case .siblings, .lastWriterWins: false
        case .typed: true
        }
    }

    /// Whether updates are told the key's other owners (`Occasion.otherOwners`).
    package var sharesOut: Bool {
        switch self {
        case .siblings, .lastWriterWins: false
        case .typed(let type): type.name == BoundedCounter.name
        }
    }

    /// How payloads are labelled in the pages of a large object; nil if the type is not paged.
    package var labelling: (any Labelling.Type)? {
        switch self {
        case .siblings, .lastWriterWins: nil
        case .typed(let type): type.labelling
        }
    }

    /// Nil unless large objects are stored in pages.
    package var hashOrdered: (any HashOrdered.Type)? {
        switch self {
        case .siblings, .lastWriterWins: nil
        case .typed(let type): type.hashOrdered
        }
    }

    /// Nil unless the type folds while owners are away.
    package var outageFolding: (any OutageFolding.Type)? {
        switch self {
        case .siblings, .lastWriterWins: nil
        case .typed(let type): type.outageFolding
        }
    }

    /// See `Projecting`. Nil if the type has no projections.
    package func project(_ object: CausalObject, _ projection: Projection) -> CausalObject? {
        guard case .typed(let type) = self else { return projection.omitsValues ? omittingValues(of: object) : nil }
        if let part = projection.part { return type.hashOrdered?.projection(of: object, onto: part) }
        let part = type.projecting?.projection(of: object, onto: projection.names)
        return projection.omitsValues ? part.map(omittingValues) : part
    }

    /// See `Projecting.omittingValues`. A content keeps its metadata.
    package func omittingValues(of object: CausalObject) -> CausalObject {
        if case .typed(let type) = self { return type.projecting?.omittingValues(of: object) ?? object }
        return object.keeping(
            object.siblings.map { sibling in
                Sibling(dot: sibling.dot, payload: Content.omittingValue(of: sibling.payload) ?? sibling.payload)
            })
    }

    /// See `Projecting.merge`.
    package func merge(_ part: CausalObject, _ other: CausalObject, _ projection: Projection) -> CausalObject? {
        guard case .typed(let type) = self else { return nil }
        switch projection.part {
        case nil: return type.projecting?.merge(part, other, onto: projection.names)
        case .entries:
            var both = part.merged(with: other)
            type.settle(&both)
            return both
        case .count:
            // A replica that has seen all that the other has seen holds their merge.
            return part.context.descends(other.context) ? part : other.context.descends(part.context) ? other : nil
        }
    }

    /// Nil unless keys can have pages, which is also when they take procedures.
    package var leavingPages: (any LeavingPages.Type)? {
        switch self {
        case .siblings, .lastWriterWins: nil
        case .typed(let type): type.leavingPages
        }
    }

    /// Nil unless the type shows the highest ranked of concurrent values.
    package var ranked: (any Ranked.Type)? {
        switch self {
        case .siblings: nil
        case .lastWriterWins: LastWriterWins.self
        case .typed(let type): type.ranked
        }
    }

    /// Nil unless replicas count the keys.
    package var counting: (any KeyCounting.Type)? {
        switch self {
        case .siblings, .lastWriterWins: nil
        case .typed(let type): type.counting
        }
    }

    /// See `ReplicatedType.isWorthFolding`.
    package func isWorthFolding(_ object: CausalObject, by minter: ReplicaID, entries: Int) -> Bool {
        switch self {
        case .siblings, .lastWriterWins: false
        case .typed(let type): type.isWorthFolding(object, by: minter, entries: entries)
        }
    }

    /// See `ReplicatedType.isHandedBack`.
    package func isHandedBack(_ object: CausalObject, to isMeant: (MemberNumber) -> Bool) -> Bool {
        switch self {
        case .siblings, .lastWriterWins: false
        case .typed(let type): type.isHandedBack(object, to: isMeant)
        }
    }

    /// The object as a client sees it. The context also covers hidden values, so a write with that context replaces them.
    package func shown(_ object: CausalObject, at now: WallTime) -> CausalObject {
        var shown = object
        show(&shown, at: now)
        return shown
    }

    /// The same in place.
    package func show(_ object: inout CausalObject, at now: WallTime) {
        hideExpired(in: &object, at: now)
        if outageFolding?.isAllBookkeeping(object) == true { object = object.keeping([]) }
        guard case .lastWriterWins = self, object.siblings.count > 1 else { return }
        let latest = LastWriterWins.latest(in: object)
        object.retain { $0.dot == latest?.dot }
    }

    /// Throws if the type does not accept the operation. The failure names the type and what it accepts.
    /// - Returns: the traits of an update.
    @discardableResult
    package func check(_ operation: Operation) throws(Failure) -> OperationTraits? {
        switch (self, operation) {
        case (_, .get), (.siblings, .put), (.siblings, .delete), (.lastWriterWins, .put), (.lastWriterWins, .delete):
            return nil
        case (_, .update(let bytes, _, _)) where isRemoval(bytes): return try traits(of: bytes)
        case (.siblings, .update), (.lastWriterWins, .update):
            throw Failure(
                .wrongType, "a key of the type \(name) holds values: it takes put and delete, and no operations")
        case (.typed, .put):
            throw Failure(
                .wrongType, "a key of the type \(name) takes the operations of \(name), and no put of a value")
        case (.typed(let type), .delete):
            guard type.allowsDelete else {
                throw Failure(.operationRefused, "a key of the type \(name) cannot be deleted")
            }
            return nil
        case (.typed, .update(let bytes, _, _)): return try traits(of: bytes)
        }
    }

    /// Whether a write with an unknown outcome may be repeated at another owner.
    package func mayRepeat(_ operation: Operation) -> Bool {
        guard case .update(let bytes, _, _?) = operation else { return false }
        return (try? traits(of: bytes).mayRepeat) ?? false
    }

    /// Whether only an owner may mint the write. That holds for removals, because a fallback knows at most part of the object.
    package func needsOwner(_ operation: Operation) -> Bool {
        if case .delete = operation, case .typed = self { return true }
        guard case .update(let bytes, _, _) = operation else { return false }
        return (try? traits(of: bytes).needsOwner) ?? false
    }

    /// Whether a write must win over those that were acknowledged before it began (`OperationTraits.overwrites`).
    /// - Parameter traits: what `check` has returned.
    package func overwrites(_ operation: Operation, _ traits: OperationTraits?) -> Bool {
        switch (self, operation) {
        case (.siblings, _), (_, .get): false
        case (.lastWriterWins, _): true
        case (.typed, .update): traits?.overwrites ?? false
        case (.typed(let type), _): type.name == ReplicatedRegister.name
        }
    }

    func traits(of operation: ByteBuffer) throws(Failure) -> OperationTraits {
        if isRemoval(operation) {
            var traits = OperationTraits(mayRepeat: false, needsOwner: true)
            traits.ordering = .ordered
            return traits
        }
        guard case .typed(let type) = self else { return OperationTraits(mayRepeat: false, needsOwner: false) }
        do throws(TypeFault) {
            return try type.traits(of: operation)
        } catch {
            throw Failure(.badOperation, "\(error)")
        }
    }
}

extension TypeRule: Equatable {
    /// Types are equal if their names are.
    package static func == (a: Self, b: Self) -> Bool { a.name == b.name }
}

extension TypeRegistry {
    /// Names a type of the layout that is not registered, and lists the known ones; nil if all are registered.
    public func objection(to layout: Layout) -> String? {
        let known = names
        for type in layout.bucketTypes where !known.contains(type.kind.rawValue) {
            return
                "the bucket type '\(type.name)' has the type '\(type.kind)', which this program does not know; known "
                + "are: \(known.joined(separator: ", "))"
        }
        return nil
    }
}
