// Bytes of payloads, operations and values. Each value has one encoding, so that equal values have equal bytes, on every
// replica and in every build; whatever else arrives is refused with the place where it went wrong.

import CoteriePrimitives
import NIOCore

/// A value with one encoding: what is decoded from it is equal, and equal values have equal bytes.
public protocol Canonical {
    /// Appends the value.
    func append(to out: inout ByteBuffer)
    /// Takes a value off the front. Must refuse bytes that `append` does not write.
    init(from reader: inout TypeReader) throws(TypeFault)
}

extension Canonical {
    @inlinable public func canonicalBytes(expecting bytes: Int = 64) -> ByteBuffer {
        var out = ByteBuffer(capacity: bytes)
        append(to: &out)
        return out
    }

    /// Reads bytes that are one value and nothing else. `what` names them in errors.
    @inlinable public init(decoding bytes: borrowing ByteBuffer, as what: borrowing String) throws(TypeFault) {
        var reader = TypeReader(copy bytes, of: copy what)
        try self.init(from: &reader)
        try reader.expectEnd()
    }
}

/// A strict reader.
public struct TypeReader {
    @usableFromInline var bytes: ByteBuffer
    @usableFromInline let start: Int
    /// What is being read, for errors: "a payload of the type set".
    public let what: String

    @inlinable public init(_ bytes: ByteBuffer, of what: String) {
        start = bytes.readerIndex
        self.bytes = bytes
        self.what = what
    }

    @inlinable public var remaining: Int { bytes.readableBytes }

    /// An error at this place.
    public func fault(_ problem: String) -> TypeFault {
        .malformed("\(what): \(problem), at byte \(bytes.readerIndex - start)")
    }

    @inlinable public mutating func byte(_ field: String) throws(TypeFault) -> UInt8 {
        guard let byte = bytes.readInteger(as: UInt8.self) else { throw fault("cut off in the \(field)") }
        return byte
    }

    /// The format version: 1 to `newest`.
    @inlinable public mutating func version(newest: UInt8) throws(TypeFault) {
        let version = try byte("format version")
        guard version >= 1, version <= newest else {
            throw fault("format version \(version), this build reads 1 to \(newest)")
        }
    }

    /// A varint in its shortest form.
    @inlinable public mutating func varint(_ field: @autoclosure () -> String) throws(TypeFault) -> UInt64 {
        let before = bytes.readableBytes
        guard let value = bytes.readVarint() else { throw fault("cut off in the \(field())") }
        guard before - bytes.readableBytes == varintSize(value) else {
            throw fault("the \(field()) is not a varint in its shortest form")
        }
        return value
    }

    /// A number as `writeSigned` writes it.
    @inlinable public mutating func signed(_ field: String) throws(TypeFault) -> Int64 {
        Int64(zigzag: try varint(field))
    }

    @inlinable public mutating func fixed64(_ field: String) throws(TypeFault) -> UInt64 {
        guard let value = bytes.readInteger(as: UInt64.self) else { throw fault("cut off in the \(field)") }
        return value
    }

    /// A length and that many bytes, as a slice that shares memory.
    @inlinable public mutating func lengthPrefixed(_ field: String) throws(TypeFault) -> ByteBuffer {
        let length = try varint("length of the \(field)")
        guard length <= UInt64(bytes.readableBytes), let slice = bytes.readSlice(length: Int(length)) else {
            throw fault("cut off in the \(field)")
        }
        return slice
    }

    /// Passes a length and that many bytes, and returns the length.
    @inlinable @inline(__always)
    package mutating func skipLengthPrefixed(_ field: String) throws(TypeFault) -> Int {
        let length = try varint("length of the \(field)")
        guard length <= UInt64(bytes.readableBytes) else { throw fault("cut off in the \(field)") }
        bytes.moveReaderIndex(forwardBy: Int(length))
        return Int(length)
    }

    /// A count of things of at least one byte each: never more than the bytes behind it.
    @inlinable public mutating func count(_ field: String) throws(TypeFault) -> Int {
        let count = try varint("count of \(field)")
        guard count <= UInt64(bytes.readableBytes) else {
            throw fault("\(count) \(field) in \(bytes.readableBytes) bytes")
        }
        return Int(count)
    }

    /// That things which have one order were read in it; `what` they are.
    @inlinable package func expectAscending<Thing>(
        _ things: [Thing], _ what: String, by precedes: (Thing, Thing) -> Bool
    ) throws(TypeFault) {
        for place in things.indices.dropFirst() where !precedes(things[place - 1], things[place]) {
            throw fault("the \(what) do not ascend")
        }
    }

    /// What a reader of another module takes off the front; nil, and nothing taken, where it finds none.
    @inlinable public mutating func take<T>(_ read: (inout ByteBuffer) -> T?) -> T? {
        var ahead = bytes
        guard let value = read(&ahead) else { return nil }
        bytes = ahead
        return value
    }

    /// All that is left.
    @inlinable public mutating func rest() -> ByteBuffer {
        defer { bytes.moveReaderIndex(to: bytes.writerIndex) }
        return bytes.slice()
    }

    @inlinable public func expectEnd() throws(TypeFault) {
        if bytes.readableBytes > 0 { throw fault("\(bytes.readableBytes) bytes too many") }
    }
}

// To read bytes where they lie. Each is nil exactly where `TypeReader` throws, and otherwise moves `place` behind what it has read.
extension UnsafeRawBufferPointer {
    @inlinable @inline(__always)
    package func shortestVarint(at place: inout Int) -> UInt64? {
        let start = place
        guard let value = varint(at: &place), place == start + 1 || self[place - 1] != 0 else { return nil }
        return value
    }

    @inlinable @inline(__always)
    package func lengthPrefixed(at place: inout Int) -> Self? {
        guard let length = shortestVarint(at: &place), length <= count - place else { return nil }
        defer { place += Int(length) }
        return Self(rebasing: self[place ..< place + Int(length)])
    }
}

extension ByteBuffer {
    /// Appends a number of either sign in 1 to 10 bytes, small ones in few (zigzag).
    @inlinable public mutating func writeSigned(_ value: Int64) { writeVarint(value.zigzag) }
}

extension Int64: Canonical {
    @inlinable public func append(to out: inout ByteBuffer) { out.writeSigned(self) }
    @inlinable public init(from reader: inout TypeReader) throws(TypeFault) { self = try reader.signed("number") }
}

extension UInt64: Canonical {
    @inlinable public func append(to out: inout ByteBuffer) { out.writeVarint(self) }
    @inlinable public init(from reader: inout TypeReader) throws(TypeFault) { self = try reader.varint("number") }
}

extension Bool: Canonical {
    @inlinable public func append(to out: inout ByteBuffer) { out.writeInteger(self ? 1 as UInt8 : 0) }
    @inlinable public init(from reader: inout TypeReader) throws(TypeFault) {
        switch try reader.byte("flag") {
        case 0: self = false
        case 1: self = true
        case let other: throw reader.fault("a flag is 0 or 1, not \(other)")
        }
    }
}

extension ByteBuffer: Canonical {
    @inlinable public func append(to out: inout ByteBuffer) { out.writeLengthPrefixed(self) }
    @inlinable public init(from reader: inout TypeReader) throws(TypeFault) {
        self = try reader.lengthPrefixed("bytes")
    }
}

extension Optional: Canonical where Wrapped: Canonical {
    @inlinable public func append(to out: inout ByteBuffer) {
        (self != nil).append(to: &out)
        self?.append(to: &out)
    }

    @inlinable public init(from reader: inout TypeReader) throws(TypeFault) {
        self = try Bool(from: &reader) ? .some(try Wrapped(from: &reader)) : nil
    }
}

extension Array: Canonical where Element: Canonical {
    @inlinable public func append(to out: inout ByteBuffer) {
        out.writeVarint(UInt64(count))
        for element in self { element.append(to: &out) }
    }

    @inlinable public init(from reader: inout TypeReader) throws(TypeFault) {
        let count = try reader.count("elements")
        self.init()
        for _ in 0 ..< count { append(try Element(from: &reader)) }
    }
}

extension Content: Canonical {
    public func append(to out: inout ByteBuffer) { out.writeLengthPrefixed(encoded()) }

    public init(from reader: inout TypeReader) throws(TypeFault) {
        let bytes = try reader.lengthPrefixed("content")
        do {
            try self.init(decoding: bytes)
        } catch {
            throw reader.fault("the content is malformed (\(error))")
        }
        guard encoded() == bytes else { throw reader.fault("the content is not encoded as this build would") }
    }
}
