// Sets of byte strings. Each live dot is one addition of one element; the elements are those that have a live dot.
//
// The observed-remove set without tombstones of Bieniusa et al., "An optimized conflict-free replicated set" (2012). Of
// concurrent additions of one element *all* dots stay until something that has seen them drops them: with only one kept,
// a remove that had seen only that one would take the element away here, and leave it where the others are (INV 7).

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// Elements to add and to remove, in one event.
public struct SetOperation: Canonical, Hashable, Sendable, CustomStringConvertible {
    /// Ascending, each once.
    public let adds: [ByteBuffer]
    /// Ascending, each once. What is removed and added is there.
    public let removes: [ByteBuffer]

    public init(adds: [ByteBuffer] = [], removes: [ByteBuffer] = []) {
        self.adds = adds.ascending()
        self.removes = removes.ascending()
    }

    /// Such as "+milk -tea".
    public var description: String {
        (removes.map { "-\(String(buffer: $0))" } + adds.map { "+\(String(buffer: $0))" }).joined(separator: " ")
    }

    public static func add(_ elements: ByteBuffer...) -> Self { Self(adds: elements) }
    public static func remove(_ elements: ByteBuffer...) -> Self { Self(removes: elements) }

    public func append(to out: inout ByteBuffer) {
        adds.append(to: &out)
        removes.append(to: &out)
    }

    public init(from reader: inout TypeReader) throws(TypeFault) {
        adds = try reader.ascendingElements()
        removes = try reader.ascendingElements()
    }
}

/// Elements can be added and removed; an addition that a remove has not seen survives it.
public enum ReplicatedSet: ReplicatedType {
    public static let name = "set"
    public static let settles = false

    public static func apply(
        _ operation: SetOperation, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        change(operation, of: object, occasion, by: Self.self)
    }

    public static func label(of payload: UnsafeRawBufferPointer) -> Label { Label(kinds: 0, name: Label.Name(payload)) }

    fileprivate static func change(
        _ operation: SetOperation, of object: CausalObject, _ occasion: Occasion, by labelling: any Labelling.Type
    ) -> TypeChange {
        let payloads = operation.adds.map(payload)
        let named = siblings(of: object, with: payloads + operation.removes.map(payload), by: labelling)
        return TypeChange(drops: named.lazy.map(\.dot).filter(occasion.acts), payloads: payloads)
    }

    /// The first of these elements that is not there.
    package static func firstMissing(of elements: [ByteBuffer], in object: CausalObject) -> ByteBuffer? {
        let payloads = elements.map(payload)
        let present = NameTable(siblings(of: object, with: payloads, by: Self.self).lazy.map(\.payload))
        return payloads.firstIndex { !present.has($0) }.map { elements[$0] }
    }

    /// Payloads of one version are equal where their elements are: nothing is decoded.
    private static func siblings(
        of object: CausalObject, with payloads: [ByteBuffer], by labelling: any Labelling.Type
    ) -> [Sibling] {
        let named = NameTable(payloads)
        var found: [Sibling] = []
        object.siblings.candidates(names: named.labelNames, by: labelling).visit {
            if named.has($0.payload) { found.append($0) }
        }
        return found
    }

    /// The elements, ascending by their bytes.
    public static func value(of object: CausalObject) throws(TypeFault) -> [ByteBuffer] {
        var elements: [ByteBuffer] = []
        elements.reserveCapacity(object.siblings.count)
        try object.siblings.visit { (sibling) throws(TypeFault) in elements.append(try element(in: sibling.payload)) }
        return elements.ascending()
    }

    static func payload(_ element: ByteBuffer) -> ByteBuffer {
        ByteBuffer(atMost: 1 + element.readableBytes) {
            $0.byte(1)
            $0.raw(element)
        }
    }

    static func element(in payload: ByteBuffer) throws(TypeFault) -> ByteBuffer {
        var reader = TypeReader(payload, of: "a payload of the type set")
        try reader.version(newest: 1)
        return reader.rest()
    }
}

/// Elements can only be added; the whole set can be deleted.
public enum GrowOnlySet: ReplicatedType {
    public static let name = "gset"
    public static let settles = false

    /// Adds elements.
    public static func apply(
        _ elements: ElementList, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        ReplicatedSet.change(SetOperation(adds: elements.elements), of: object, occasion, by: Self.self)
    }

    public static func label(of payload: UnsafeRawBufferPointer) -> Label { ReplicatedSet.label(of: payload) }

    /// The elements, ascending by their bytes.
    public static func value(of object: CausalObject) throws(TypeFault) -> [ByteBuffer] {
        try ReplicatedSet.value(of: object)
    }
}

/// Elements to add.
public struct ElementList: Canonical, Hashable, Sendable {
    /// Ascending, each once.
    public let elements: [ByteBuffer]

    public init(_ elements: [ByteBuffer]) { self.elements = elements.ascending() }
    public init(_ elements: ByteBuffer...) { self.init(elements) }

    public func append(to out: inout ByteBuffer) { elements.append(to: &out) }
    public init(from reader: inout TypeReader) throws(TypeFault) { elements = try reader.ascendingElements() }
}

extension TypeReader {
    fileprivate mutating func ascendingElements() throws(TypeFault) -> [ByteBuffer] {
        let elements = try [ByteBuffer](from: &self)
        try expectAscending(elements, "elements") { $0.isOrderedBefore($1) }
        return elements
    }
}
