// A key as it is hashed, stored, compared and sent: one byte string that sorts by bucket type, then bucket, then key.
//
// Each component is written with 0x00 as 0x00 0xFF and ended by 0x00 0x01, so that the encoding is prefix-free and its
// byte order is the order of the components (the tuple encoding of FoundationDB). Whatever is appended behind a key
// (an element of a large collection, an index term) sorts right behind it.

import NIOCore

/// Bucket type, bucket and key as one ordered, prefix-free byte string.
public struct ObjectKey: Hashable, Comparable, Sendable {
    /// The encoded form. Its readable bytes are the identity; equality and hashing look at nothing else.
    public let bytes: ByteBuffer

    /// Encodes the three components. O(length).
    public init(type: ByteBuffer, bucket: ByteBuffer, key: ByteBuffer) {
        bytes = ByteBuffer(atMost: Self.size(type) + Self.size(bucket) + Self.size(key)) {
            Self.write(type, into: &$0)
            Self.write(bucket, into: &$0)
            Self.write(key, into: &$0)
        }
    }

    public init(type: String, bucket: String, key: String) {
        self.init(type: ByteBuffer(string: type), bucket: ByteBuffer(string: bucket), key: ByteBuffer(string: key))
    }

    /// A key of a bucket that is given by its `bucketPrefix`. O(length).
    public init(in bucket: borrowing ByteBuffer, key: borrowing ByteBuffer) {
        self = key.withUnsafeReadableBytes { ObjectKey(in: bucket, key: $0) }
    }

    package init(in bucket: borrowing ByteBuffer, key: UnsafeRawBufferPointer) {
        bytes = ByteBuffer(atMost: bucket.readableBytes + Self.size(key)) {
            $0.raw(bucket)
            Self.write(key, into: &$0)
        }
    }

    /// The same, for a key that is not kept for long.
    package init(in bucket: borrowing ByteBuffer, key: UnsafeRawBufferPointer, _ arena: inout Arena) {
        bytes = arena.next(atMost: bucket.readableBytes + 2 * key.count + 2) {
            $0.raw(bucket)
            Self.write(key, into: &$0)
        }
    }

    /// Takes encoded bytes as they came from a peer or from disk; nil where they are not three complete components.
    public init?(encoded: ByteBuffer) {
        guard Self.componentEnds(of: encoded) != nil else { return nil }
        bytes = encoded
    }

    /// A copy of bytes that are known to be one.
    package init(copying bytes: UnsafeRawBufferPointer) { self.bytes = ByteBuffer(copying: bytes) }

    /// Whether `init(encoded:)` takes these bytes.
    package static func isOne(_ bytes: UnsafeRawBufferPointer) -> Bool { componentEnds(in: bytes) != nil }

    /// Of bytes that have passed `isOne`.
    @inlinable package init(checked bytes: ByteBuffer) { self.bytes = bytes }

    /// True only if `key` is this name. It is false for all names with a zero.
    /// - Parameter start: the length of the key's `bucketPrefix`.
    package func hasKey(_ name: ByteBuffer, behind start: Int) -> Bool {
        bytes.readableBytes == start + name.readableBytes + 2
            && name.withUnsafeReadableBytes { name in
                !name.hasZero
                    && bytes.withUnsafeReadableBytes { commonPrefix($0[in: start ..< $0.count], name) == name.count }
            }
    }

    /// The same key, to be kept for long: without the message in which it came.
    public var detached: ObjectKey { ObjectKey(checked: bytes.detached) }

    /// The bytes that every key of a bucket begins with.
    public static func bucketPrefix(type: ByteBuffer, bucket: ByteBuffer) -> ByteBuffer {
        ByteBuffer(atMost: size(type) + size(bucket)) {
            write(type, into: &$0)
            write(bucket, into: &$0)
        }
    }

    /// The bytes that every key of a bucket type begins with.
    public static func typePrefix(_ type: ByteBuffer) -> ByteBuffer {
        ByteBuffer(atMost: size(type)) { write(type, into: &$0) }
    }

    /// The least bytes that come behind every key that begins with a prefix of whole components.
    public static func end(of prefix: ByteBuffer) -> ByteBuffer {
        var end = prefix
        end.setInteger(UInt8(2), at: end.writerIndex - 1)
        return end
    }

    /// O(length of the type's name).
    public var type: ByteBuffer {
        let end = bytes.withUnsafeReadableBytes { Self.componentEnd(in: $0, from: 0) }
        guard let end else {
            preconditionFailure("every initialiser makes or checks three components, these are not: \(bytes)")
        }
        return component(from: 0, to: end)
    }
    /// Of a key's bytes those of the bucket type, in place, a zero in them as two bytes. O(length of the type's name), no allocation.
    @inlinable public static func typeBytes(of key: UnsafeRawBufferPointer) -> UnsafeRawBufferPointer {
        guard let end = componentEnd(in: key, from: 0) else {
            preconditionFailure("every initialiser makes or checks three components, these are not: \(Array(key))")
        }
        return key[in: 0 ..< end - 2]
    }
    public var bucket: ByteBuffer {
        let ends = ends
        return component(from: ends.type, to: ends.bucket)
    }
    public var key: ByteBuffer {
        let ends = ends
        return component(from: ends.bucket, to: ends.key)
    }

    /// Its `typePrefix` and its `bucketPrefix`, as slices. O(length), no allocation.
    public var prefixes: (type: ByteBuffer, bucket: ByteBuffer) {
        let ends = ends
        var prefixes = (type: bytes, bucket: bytes)
        prefixes.type.moveWriterIndex(to: bytes.readerIndex + ends.type)
        prefixes.bucket.moveWriterIndex(to: bytes.readerIndex + ends.bucket)
        return prefixes
    }

    /// The hash that places the key on the ring.
    public func hash(with key: HashKey) -> UInt64 {
        bytes.withUnsafeReadableBytes { stableHash($0, key: key) }
    }

    public static func == (a: Self, b: Self) -> Bool { a.bytes == b.bytes }
    public func hash(into hasher: inout Hasher) { bytes.hash(into: &hasher) }
    public static func < (a: Self, b: Self) -> Bool { a.bytes.isOrderedBefore(b.bytes) }

    private var ends: (type: Int, bucket: Int, key: Int) {
        guard let ends = Self.componentEnds(of: bytes) else {
            preconditionFailure("every initialiser makes or checks three components, these are not: \(bytes)")
        }
        return ends
    }

    /// The decoded component that begins at `start`, its terminator left out: a slice, unless a zero is escaped in it.
    private func component(from start: Int, to end: Int) -> ByteBuffer {
        let plain = bytes.withUnsafeReadableBytes { !UnsafeRawBufferPointer(rebasing: $0[start ..< end - 2]).hasZero }
        if plain, let slice = bytes.getSlice(at: bytes.readerIndex + start, length: end - 2 - start) { return slice }
        var out = ByteBuffer()
        bytes.withUnsafeReadableBytes { raw in
            var position = start
            while position < end - 2 {
                out.writeInteger(raw[position])
                position += raw[position] == 0 ? 2 : 1
            }
        }
        return out
    }

    /// How many bytes a component takes.
    private static func size(_ component: ByteBuffer) -> Int { component.withUnsafeReadableBytes { size($0) } }

    private static func size(_ raw: UnsafeRawBufferPointer) -> Int {
        raw.count + 2 + (raw.hasZero ? raw.count { $0 == 0 } : 0)
    }

    private static func write(_ component: ByteBuffer, into out: inout ByteWriter) {
        component.withUnsafeReadableBytes { write($0, into: &out) }
    }

    private static func write(_ raw: UnsafeRawBufferPointer, into out: inout ByteWriter) {
        if raw.hasZero {
            for byte in raw {
                out.byte(byte)
                if byte == 0 { out.byte(0xff) }
            }
        } else {
            out.raw(raw)
        }
        out.integer(UInt16(1))
    }

    /// Where each of the three components ends, its terminator included; nil where they are not three complete ones.
    private static func componentEnds(of bytes: ByteBuffer) -> (type: Int, bucket: Int, key: Int)? {
        bytes.withUnsafeReadableBytes { componentEnds(in: $0) }
    }

    private static func componentEnds(in raw: UnsafeRawBufferPointer) -> (type: Int, bucket: Int, key: Int)? {
        guard let type = componentEnd(in: raw, from: 0), let bucket = componentEnd(in: raw, from: type),
            let key = componentEnd(in: raw, from: bucket), key == raw.count
        else { return nil }
        return (type, bucket, key)
    }

    /// Behind the terminator of the component that begins at `start`; nil where the escapes are wrong or it has none.
    @inlinable @inline(__always) static func componentEnd(in raw: UnsafeRawBufferPointer, from start: Int) -> Int? {
        var position = start
        while true {
            position = raw.place(of: 0, from: position)
            guard position + 1 < raw.count else { return nil }
            switch raw[position + 1] {
            case 0xff: position += 2
            case 0x01: return position + 2
            default: return nil
            }
        }
    }
}

extension ObjectKey: CustomStringConvertible {
    public var description: String {
        "\(String(buffer: type))/\(String(buffer: bucket))/\(String(buffer: key))"
    }
}

extension ByteBuffer {
    /// The least bytes that come behind these.
    public var next: ByteBuffer {
        ByteBuffer(atMost: readableBytes + 1) {
            $0.raw(self)
            $0.byte(0)
        }
    }
}

extension UnsafeRawBufferPointer {
    fileprivate var hasZero: Bool { place(of: 0, from: 0) < count }
}
