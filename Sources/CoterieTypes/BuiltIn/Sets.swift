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
        // Payloads of one version are equal where their elements are: nothing is decoded.
        let named = payloads + operation.removes.map(payload)
        // To compare with a few costs less than to hash each that is there.
        let many = named.count > 8 ? Set(named) : nil
        let dropped = object.siblings.candidates(names: named.map(Label.Name.init), by: labelling).filter { sibling in
            (many?.contains(sibling.payload) ?? named.contains(sibling.payload)) && occasion.acts(on: sibling.dot)
        }
        return TypeChange(drops: dropped.map(\.dot), payloads: payloads)
    }

    /// The elements, ascending by their bytes.
    public static func value(of object: CausalObject) throws(TypeFault) -> [ByteBuffer] {
        var elements: [ByteBuffer] = []
        elements.reserveCapacity(object.siblings.count)
        try object.siblings.visit { (sibling) throws(TypeFault) in elements.append(try element(in: sibling.payload)) }
        return elements.ascending()
    }

    static func payload(_ element: ByteBuffer) -> ByteBuffer {
        var payload = ByteBuffer()
        payload.writeInteger(1 as UInt8)
        payload.writeImmutableBuffer(element)
        return payload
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

extension [ByteBuffer] {
    /// Sorted by bytes, each once.
    func ascending() -> [ByteBuffer] {
        if count < 2 { return self }
        var result: [ByteBuffer] = []
        result.reserveCapacity(count)
        var last: ElementHead?
        for head in heads() {
            let isRepeated = last.map { $0.equals(head) ?? (self[$0.place] == self[head.place]) } ?? false
            if !isRepeated { result.append(self[head.place]) }
            last = head
        }
        return result
    }

    /// The places of all, sorted by their bytes; equal ones stay in their order.
    func order() -> [Int] { heads().map(\.place) }

    private func heads() -> [ElementHead] {
        var heads = indices.map { ElementHead(self[$0], at: $0) }
        heads.sort { a, b in
            if let isFirst = a.precedes(b) { return isFirst }
            let (x, y) = (self[a.place], self[b.place])
            return x == y ? a.place < b.place : x.isOrderedBefore(y)
        }
        return heads
    }
}

/// How an element begins, as a number. That nearly always tells which of two comes first, and unlike the elements such heads
/// are moved about without counting references.
private struct ElementHead {
    /// The first eight bytes; zeros behind the end.
    let bytes: UInt64
    let length: Int
    /// Which element it is.
    let place: Int

    init(_ element: ByteBuffer, at place: Int) {
        bytes = element.withUnsafeReadableBytes { raw in
            if raw.count >= 8 { return UInt64(bigEndian: raw.loadUnaligned(as: UInt64.self)) }
            var head: UInt64 = 0
            for index in 0 ..< raw.count { head |= UInt64(raw[index]) << UInt64(56 - 8 * index) }
            return head
        }
        length = element.readableBytes
        self.place = place
    }

    /// Whether it comes first; nil where the heads do not tell.
    func precedes(_ other: ElementHead) -> Bool? {
        if bytes != other.bytes { return bytes < other.bytes }
        // One of them ends here, and the other, if it does not, goes on.
        guard min(length, other.length) <= 8 else { return nil }
        return length == other.length ? place < other.place : length < other.length
    }

    /// Whether both elements are equal; nil where the heads do not tell.
    func equals(_ other: ElementHead) -> Bool? {
        if bytes != other.bytes || length != other.length { return false }
        return length <= 8 ? true : nil
    }
}

extension TypeReader {
    fileprivate mutating func ascendingElements() throws(TypeFault) -> [ByteBuffer] {
        let elements = try [ByteBuffer](from: &self)
        try expectAscending(elements, "elements") { $0.isOrderedBefore($1) }
        return elements
    }
}
