// One value as a client stored it, with what goes with it: the payload behind a live dot of the types `siblings` and `lww`.
//
// Stored and sent as a format version byte followed by protocol buffers' wire format (message `Content` of
// Sources/Core/Wire/coterie.proto). Unknown fields are skipped; old formats stay readable.

import CoteriePrimitives
import NIOCore

/// A name and a value: user metadata, an index entry.
public struct NamedValue: Hashable, Sendable {
    public let name: String
    public let value: String

    public init(_ name: String, _ value: String) {
        self.name = name
        self.value = value
    }

    /// By their bytes, as indexes are searched: texts that Unicode calls equivalent may differ.
    public static func == (a: Self, b: Self) -> Bool {
        a.name.utf8.elementsEqual(b.name.utf8) && a.value.utf8.elementsEqual(b.value.utf8)
    }

    public func hash(into hasher: inout Hasher) {
        for text in [name, value] { hasher.combine(ByteBuffer(string: text)) }
    }
}

/// A link to another key, as Riak's clients store them.
public struct Link: Hashable, Sendable {
    public let bucket: String
    public let key: String
    public let tag: String

    public init(bucket: String, key: String, tag: String) {
        self.bucket = bucket
        self.key = key
        self.tag = tag
    }
}

/// A value and its metadata.
public struct Content: Hashable, Sendable {
    public var value: ByteBuffer
    public var contentType: String {
        get { boxed?[0].contentType ?? Self.defaultContentType }
        _modify { yield &details.contentType }
    }
    public var charset: String {
        get { boxed?[0].charset ?? "" }
        _modify { yield &details.charset }
    }
    public var contentEncoding: String {
        get { boxed?[0].contentEncoding ?? "" }
        _modify { yield &details.contentEncoding }
    }
    public var metadata: [NamedValue] {
        get { boxed?[0].metadata ?? [] }
        _modify { yield &details.metadata }
    }
    public var indexes: [NamedValue] {
        get { boxed?[0].indexes ?? [] }
        _modify { yield &details.indexes }
    }
    public var links: [Link] {
        get { boxed?[0].links ?? [] }
        _modify { yield &details.links }
    }
    /// When it expires. The owner that mints its dot sets this from the write's TTL.
    public package(set) var expires: WallTime? {
        get { boxed?[0].expires }
        set { if newValue != expires { details.expires = newValue } }
    }
    /// When it was written, by the hybrid clock of the owner that minted its dot. Nil until then.
    public var written: HybridTime?

    public static let defaultContentType = "application/octet-stream"

    /// What most values do not have. Each copy of a content would count six references for it.
    private struct Details: Hashable {
        var contentType = Content.defaultContentType
        var charset = ""
        var contentEncoding = ""
        var metadata: [NamedValue] = []
        var indexes: [NamedValue] = []
        var links: [Link] = []
        var expires: WallTime?
    }

    /// One; nil exactly where all are as by default.
    private var boxed: [Details]?

    private var details: Details {
        get { boxed?[0] ?? Details() }
        _modify {
            var box = boxed.take() ?? [Details()]
            defer { if box[0] != Details() { boxed = box } }
            yield &box[0]
        }
    }

    /// Whether it is a value of the default type, and nothing goes with it but its time.
    package var isBare: Bool { boxed == nil }

    /// A value without metadata.
    public init(_ value: ByteBuffer) { self.value = value }

    public init(
        _ value: ByteBuffer, contentType: String = Content.defaultContentType, charset: String = "",
        contentEncoding: String = "", metadata: [NamedValue] = [], indexes: [NamedValue] = [], links: [Link] = [],
        written: HybridTime? = nil
    ) {
        self.value = value
        self.written = written
        let details = Details(
            contentType: contentType, charset: charset, contentEncoding: contentEncoding, metadata: metadata,
            indexes: indexes, links: links)
        if details != Details() { boxed = [details] }
    }
}

extension Content {
    /// The bytes of the value and of all that goes with it: what limits count. O(metadata).
    public var bytes: Int {
        if isBare { return value.readableBytes + Self.defaultContentType.utf8.count }
        var sum = value.readableBytes + contentType.utf8.count + charset.utf8.count + contentEncoding.utf8.count
        for pair in metadata { sum += pair.name.utf8.count + pair.value.utf8.count }
        for pair in indexes { sum += pair.name.utf8.count + pair.value.utf8.count }
        for link in links { sum += link.bucket.utf8.count + link.key.utf8.count + link.tag.utf8.count }
        return sum
    }
}

/// A payload that is not a content.
public enum ContentError: Error, Equatable, Sendable {
    case empty
    case unknownVersion(UInt8)
    case malformed(ProtobufError)
}

extension Content {
    @usableFromInline static let formatVersion: UInt8 = 1

    /// How many metadata, indexes and links one content may have in all; more are refused when they are read.
    public static let maxEntries = 65_536
    /// How many of them may be written: an answer over HTTP has a header for each.
    public static let maxWrittenEntries = 16_384

    /// The payload form. O(bytes).
    public func encoded() -> ByteBuffer {
        var out = ByteBuffer(capacity: expectedBytes + 20)
        encode(into: &out)
        return out
    }

    /// Appends the payload form.
    public func encode(into out: inout ByteBuffer) { encode(into: &out, written: written) }

    /// The same with another time.
    package func encode(into out: inout ByteBuffer, written: HybridTime?) {
        encodeFields(into: &out, behind: Self.formatVersion, written: written)
    }

    /// Appends the fields alone, as they stand within another message.
    public func encodeFields(into out: inout ByteBuffer) { encodeFields(into: &out, behind: nil, written: written) }

    private func encodeFields(into out: inout ByteBuffer, behind version: UInt8?, written: HybridTime?) {
        let length = value.readableBytes
        out.write(atMost: 20 + varintSize(UInt64(length)) + length) {
            if let version { $0.byte(version) }
            if let expires { $0.present(10, fixed64: UInt64(bitPattern: expires.milliseconds)) }
            encodeBare(into: &$0, written: written)
        }
        if !isBare { encodeDetails(into: &out) }
    }

    /// The fields of value and time, which take at most 20 bytes beside the value's.
    @inlinable @inline(__always)
    package func encodeBare(into out: inout ByteWriter, written: HybridTime?) {
        if value.readableBytes > 0 {
            out.prefix(1, length: value.readableBytes)
            out.raw(value)
        }
        if let written { out.present(2, fixed64: written.rawValue) }
    }

    private func encodeDetails(into out: inout ByteBuffer) {
        if contentType != Self.defaultContentType { out.writePresent(3, string: contentType) }
        out.writeField(4, string: charset)
        out.writeField(5, string: contentEncoding)
        for pair in metadata { out.writeField(6) { $0.writePair(pair) } }
        for pair in indexes { out.writeField(7) { $0.writePair(pair) } }
        for link in links {
            out.writeField(8) {
                $0.writeField(1, string: link.bucket)
                $0.writeField(2, string: link.key)
                $0.writeField(3, string: link.tag)
            }
        }
    }

    /// About how many bytes the fields take: exact to within a few bytes where there is little metadata.
    public var expectedBytes: Int {
        value.readableBytes + (isBare || contentType == Self.defaultContentType ? 14 : 16 + contentType.utf8.count)
    }

    /// Reads a payload; the value shares its storage.
    public init(decoding payload: ByteBuffer) throws(ContentError) {
        var payload = payload
        guard let version = payload.readInteger(as: UInt8.self) else { throw .empty }
        guard version == Self.formatVersion else { throw .unknownVersion(version) }
        var fields = ProtobufReader(payload)
        do {
            try self.init(reading: &fields)
        } catch {
            throw .malformed(error)
        }
    }

    /// Reads the fields alone, as they stand within another message; the value shares its storage.
    package init(reading fields: inout ProtobufReader) throws(ProtobufError) {
        self.init(ByteBuffer())
        try read(&fields)
    }

    /// The time a payload was written, without reading the rest; nil where there is none or the payload is malformed.
    public static func written(in payload: ByteBuffer) -> HybridTime? {
        var payload = payload
        guard payload.readInteger(as: UInt8.self) == formatVersion else { return nil }
        var reader = ProtobufReader(payload)
        while (try? reader.next()) == true {
            if reader.field == 2 { return (try? reader.fixed64()).map { HybridTime(rawValue: $0) } }
            guard (try? reader.skip()) != nil else { return nil }
        }
        return nil
    }

    private mutating func read(_ reader: inout ProtobufReader) throws(ProtobufError) {
        var entries = 0
        while try reader.next() {
            if (6 ... 8).contains(reader.field) {
                entries += 1
                guard entries <= Self.maxEntries else { throw .valueOutOfRange(field: reader.field) }
            }
            switch reader.field {
            case 1: value = try reader.slice()
            case 2: written = HybridTime(rawValue: try reader.fixed64())
            case 3: contentType = try reader.string()
            case 4: charset = try reader.string()
            case 5: contentEncoding = try reader.string()
            case 6: metadata.append(try reader.pair())
            case 7: indexes.append(try reader.pair())
            case 8:
                let fields = try reader.strings(upTo: 3)
                links.append(Link(bucket: fields[0], key: fields[1], tag: fields[2]))
            case 10: expires = WallTime(milliseconds: Int64(bitPattern: try reader.fixed64()))
            default: try reader.skip()
            }
        }
    }

    /// When a payload expires. Field 10 stands first, or behind the rank, so that it is found without a search.
    @inline(__always)
    package static func expires(in payload: ByteBuffer) -> WallTime? {
        payload.withUnsafeReadableBytes { bytes in
            let place = bytes.count > 1 && bytes[1] == rankTag ? 10 : 1
            guard bytes.count >= place + 9, bytes[place] == 10 << 3 | 1 else { return nil }
            return WallTime(
                milliseconds: Int64(littleEndian: bytes.loadUnaligned(fromByteOffset: place + 1, as: Int64.self)))
        }
    }

    /// The payload without its value; nil if it is malformed.
    package static func omittingValue(of payload: ByteBuffer) -> ByteBuffer? {
        guard var content = try? Content(decoding: payload) else { return nil }
        content.value = ByteBuffer()
        return content.encoded(rank: storedRank(in: payload))
    }

    // MARK: Ranks

    /// Field 9, a fixed64. It stands first, so that it is found without a search. A `Content` does not hold it, so no client can set it.
    private static let rankTag: UInt8 = 9 << 3 | 1

    /// What `LastWriterWins` compares: the rank of an ordered write, and the time of any other.
    package static func rank(in payload: ByteBuffer) -> HybridTime? { storedRank(in: payload) ?? written(in: payload) }

    private static func storedRank(in payload: ByteBuffer) -> HybridTime? {
        guard payload.getInteger(at: payload.readerIndex + 1, as: UInt8.self) == rankTag else { return nil }
        return payload.getInteger(at: payload.readerIndex + 2, endianness: .little, as: UInt64.self)
            .map { HybridTime(rawValue: $0) }
    }

    /// The payload form, with a rank that differs from its time.
    func encoded(rank: HybridTime?) -> ByteBuffer {
        guard let rank else { return encoded() }
        var out = ByteBuffer(capacity: expectedBytes + 29)
        out.writeInteger(Self.formatVersion)
        out.writeInteger(Self.rankTag)
        out.writeInteger(rank.rawValue, endianness: .little)
        encodeFields(into: &out)
        return out
    }
}

extension ByteBuffer {
    fileprivate mutating func writePair(_ pair: NamedValue) {
        writeField(1, string: pair.name)
        writeField(2, string: pair.value)
    }
}

extension ProtobufReader {
    /// Fields 1 to `count` of a nested message as strings, absent ones empty.
    fileprivate mutating func strings(upTo count: Int) throws(ProtobufError) -> [String] {
        var inner = try message()
        var found = [String](repeating: "", count: count)
        while try inner.next() {
            if (1 ... count).contains(inner.field) {
                found[inner.field - 1] = try inner.string()
            } else {
                try inner.skip()
            }
        }
        return found
    }

    fileprivate mutating func pair() throws(ProtobufError) -> NamedValue {
        let fields = try strings(upTo: 2)
        return NamedValue(fields[0], fields[1])
    }
}
