// What a client holds: the context of an object that it read, sent back with its next write (to say what that write
// replaces) and with reads (as a floor). Opaque to clients, printable, versioned, checksummed.
//
//     bytes := version (2), vector, key tag (8 bytes, big-endian), crc32 of all before it (4 bytes, big-endian)
//            | version (1), vector, crc32
//     text  := base64url of the bytes, without padding
//
// Counters run per partition, so the vector of one key can cover unread values of another. The key tag, a SipHash-2-4 of the encoded
// key, catches that mistake. It is no secret and proves nothing. Version 1 names no key: histories and entity tags use it, and
// requests cannot.
//
// Contexts come from outside: nothing in here traps or reserves memory by what they claim.

import CoteriePrimitives
import NIOCore

/// The opaque form of a version vector that clients hold.
public struct CausalContext: Hashable, Sendable {
    /// How large a context from outside may be.
    public struct Limits: Hashable, Sendable {
        /// One entry for each life of a replica that wrote the key.
        public var maximumEntries: Int
        /// Of the binary form; the text is a third longer.
        public var maximumBytes: Int

        public init(maximumEntries: Int = 4096, maximumBytes: Int = 131_072) {
            precondition(maximumEntries >= 1, "a context needs room for an entry, not \(maximumEntries)")
            precondition(maximumBytes >= 64, "a context of one entry takes up to 41 bytes, \(maximumBytes) is too few")
            self.maximumEntries = maximumEntries
            self.maximumBytes = maximumBytes
        }

        /// As much as a frame holds, so that every context that a node hands out is taken back. Owners limit the entries that are
        /// new to a key.
        public init(frameBytes: Int) { self.init(maximumEntries: .max, maximumBytes: frameBytes) }

        /// For frames of the default size.
        public static let standard = Limits(frameBytes: 64 << 20)
    }

    /// The newest version of the format: that of a context with a key.
    public static let formatVersion: UInt8 = 2
    private static let keylessVersion: UInt8 = 1

    /// Unchecked: a request takes `vector(for:)`.
    public let vector: VersionVector
    private let keyTag: UInt64?

    /// A context to hand to a client.
    public init(_ vector: VersionVector, of key: ObjectKey) {
        self.vector = vector
        keyTag = Self.tag(of: key)
    }

    /// A context that names no key, for recorded histories and entity tags.
    public init(_ vector: VersionVector = VersionVector()) {
        self.vector = vector
        keyTag = nil
    }

    /// The vector, for a request of this key.
    public func vector(for key: ObjectKey) throws(ContextError) -> VersionVector {
        guard let keyTag else { throw .namesNoKey }
        guard keyTag == Self.tag(of: key) else { throw .ofAnotherKey }
        return vector
    }

    /// The hash key is fixed for ever: clients hold contexts across upgrades.
    private static func tag(of key: ObjectKey) -> UInt64 {
        key.bytes.withUnsafeReadableBytes { stableHash($0, key: HashKey(0x6b65_7920_7461_6720, 0)) }
    }

    /// Nothing seen: what a client has that never read the key.
    public var isEmpty: Bool { vector.isEmpty }

    /// The binary form. Equal contexts have equal bytes.
    public func encoded() -> ByteBuffer { ByteBuffer(atMost: mostBytes) { encode(into: &$0) } }

    /// A bound on the length of the binary form.
    package var mostBytes: Int { 24 + ByteWriter.mostDotSize * vector.count }

    package func encode(into out: inout ByteWriter) {
        let start = out.count
        out.byte(keyTag == nil ? Self.keylessVersion : Self.formatVersion)
        out.vector(vector)
        if let keyTag { out.integer(keyTag) }
        out.integer(crc32(out.written[in: start ..< out.count]))
    }

    /// The printable form: base64url without padding.
    public var text: String { Base64URL.encode(encoded()) }

    /// Takes the binary form.
    public init(decoding bytes: ByteBuffer, limits: Limits = .standard) throws(ContextError) {
        let size = bytes.readableBytes
        guard size <= limits.maximumBytes else { throw .tooLarge(bytes: size, limit: limits.maximumBytes) }
        guard size > 0 else { throw .truncated(bytes: 0) }
        let version = bytes.readableBytesView[bytes.readerIndex]
        guard (1 ... Self.formatVersion).contains(version) else {
            throw .unknownVersion(version, newest: Self.formatVersion)
        }
        guard size >= 6 else { throw .truncated(bytes: size) }
        var body = bytes
        let checksum = bytes.getInteger(at: bytes.writerIndex - 4, as: UInt32.self) ?? 0
        body.moveWriterIndex(to: bytes.writerIndex - 4)
        guard body.crc32() == checksum else {
            throw Self.isCutOff(bytes) ? .truncated(bytes: size) : .badChecksum
        }
        do {
            (vector, keyTag) = try body.parse { (cursor) throws(EncodingFault) in try Self.fields(&cursor) }
        } catch {
            throw ContextError(error)
        }
        guard vector.count <= limits.maximumEntries else {
            throw .tooManyEntries(vector.count, limit: limits.maximumEntries)
        }
    }

    /// Takes the printable form, or standard base64 with padding, which Riak's HTTP API uses.
    public init(text: String, limits: Limits = .standard) throws(ContextError) {
        let size = text.utf8.count
        let estimate = size / 4 * 3
        guard estimate <= limits.maximumBytes else { throw .tooLarge(bytes: estimate, limit: limits.maximumBytes) }
        let bytes: ByteBuffer
        do {
            bytes = try Base64URL.decode(Self.urlSafe(text))
        } catch {
            switch error {
            case .badCharacter(let byte, let offset): throw .badAlphabet(byte: byte, offset: offset)
            case .impossibleLength, .leftoverBits: throw .truncated(bytes: size * 3 / 4)
            }
        }
        try self.init(decoding: bytes, limits: limits)
    }

    /// Takes the binary or the printable form. The text of versions 1 to 3 begins with "A", which is no version byte.
    public init(bytesOrText bytes: ByteBuffer, limits: Limits = .standard) throws(ContextError) {
        if bytes.readableBytesView.first == UInt8(ascii: "A") {
            try self.init(text: String(buffer: bytes), limits: limits)
        } else {
            try self.init(decoding: bytes, limits: limits)
        }
    }

    /// All before the checksum.
    private static func fields(_ cursor: inout ByteCursor) throws(EncodingFault) -> (VersionVector, UInt64?) {
        let version = try cursor.version(newest: formatVersion)
        let vector = try cursor.vector()
        if version == keylessVersion { return (vector, nil) }
        var tag: UInt64 = 0
        for _ in 0 ..< 8 { tag = tag << 8 | UInt64(try cursor.byte(.payload)) }
        return (vector, tag)
    }

    private static func urlSafe(_ text: String) -> String {
        var bytes = text.utf8.map {
            $0 == UInt8(ascii: "+") ? UInt8(ascii: "-") : $0 == UInt8(ascii: "/") ? UInt8(ascii: "_") : $0
        }
        while bytes.last == UInt8(ascii: "=") { bytes.removeLast() }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Whether bytes with a wrong checksum are the front of a longer context: a better answer than "wrong checksum".
    private static func isCutOff(_ bytes: ByteBuffer) -> Bool {
        do {
            _ = try bytes.parse { (cursor) throws(EncodingFault) in
                let (vector, _) = try fields(&cursor)
                if cursor.remaining < 4 { throw .truncated(.payload, offset: cursor.position) }
                return vector
            }
            return false
        } catch {
            switch error {
            case .truncated, .countTooLarge: return true
            default: return false
            }
        }
    }
}

extension CausalContext: CustomStringConvertible {
    public var description: String { vector.description }
}

/// Why a context from outside was refused.
public enum ContextError: Error, Hashable, Sendable {
    /// A byte of the text outside of both base64 alphabets.
    case badAlphabet(byte: UInt8, offset: Int)
    case badChecksum
    case unknownVersion(UInt8, newest: UInt8)
    /// Not a whole context; so many bytes came.
    case truncated(bytes: Int)
    /// The checksum is right and the entries are out of order or there twice.
    case unordered(offset: Int)
    case tooLarge(bytes: Int, limit: Int)
    case tooManyEntries(Int, limit: Int)
    /// The checksum is right and the bytes are no context.
    case malformed(EncodingFault)
    /// It was handed out for another key than that of the request.
    case ofAnotherKey
    /// It has version 1, which could pass for the context of any key.
    case namesNoKey

    init(_ fault: EncodingFault) {
        self =
            switch fault {
            case .unknownVersion(let version, let newest): .unknownVersion(version, newest: newest)
            case .unordered(_, let offset): .unordered(offset: offset)
            default: .malformed(fault)
            }
    }
}

extension ContextError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .badAlphabet(let byte, let offset):
            "causal context: byte 0x\(String(byte, radix: 16)) at offset \(offset) is not base64 "
                + "(A-Z a-z 0-9 - _ + /)"
        case .badChecksum: "causal context: the checksum does not match; send the context unchanged as it was given"
        case .unknownVersion(let version, let newest):
            "causal context: format version \(version), this node reads 1 to \(newest)"
        case .truncated(let bytes): "causal context: cut off, \(bytes) bytes are not a whole context"
        case .unordered(let offset): "causal context: the entry at byte \(offset) is out of order or there twice"
        case .tooLarge(let bytes, let limit): "causal context: \(bytes) bytes, the limit is \(limit)"
        case .tooManyEntries(let count, let limit): "causal context: \(count) entries, the limit is \(limit)"
        case .malformed(let fault): "causal context: \(fault)"
        case .ofAnotherKey:
            "causal context: it belongs to another key; read this key and send its context, or send none"
        case .namesNoKey:
            "causal context: format version 1 names no key and is no longer accepted; read the key again and send that context"
        }
    }
}
