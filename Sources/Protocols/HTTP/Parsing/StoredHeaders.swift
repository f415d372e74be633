// The headers of a store that are kept with its value: type, charset, encoding, Cache-Control, user metadata, indexes, links.

import CoterieAPI
import CoterieTypes
import CoterieWire
import HTTPTypes
import NIOCore

/// What a store's headers say of its value.
struct StoredHeaders: Sendable {
    let type: MediaType
    let encoding: String
    let metadata: [NamedValue]
    let indexes: [NamedValue]
    let links: [Link]

    static let metadataPrefix = "X-Riak-Meta-"
    static let indexPrefix = "X-Riak-Index-"
    /// What a read answers with unless the value has its own. Not stored, because many HTTP tools send it with every request.
    static let defaultCacheControl: StaticString = "no-cache"

    /// `hasInvalidUTF8`: see `Call`.
    init(_ headers: HTTPFields, bucket: ByteBuffer, hasInvalidUTF8: Bool, parse: (String) -> MediaType?) throws(Problem)
    {
        guard let contentType = headers.value(of: .contentType) else {
            throw .bad(
                "Missing Content-Type request header: a store names its value's media type, for example "
                    + "Content-Type: application/json")
        }
        guard let type = parse(contentType) else {
            throw Problem(
                .unsupportedMediaType, "unsupported_media_type",
                "\"\(printable(contentType))\" is not a valid media type for the Content-Type header; "
                    + "it has the form type/subtype, for example application/octet-stream")
        }
        if hasInvalidUTF8,
            let field = headers.first(where: { Self.isKept($0.name) && $0.value.replacementCharacters > 0 })
        {
            throw .bad("the header \(field.name.rawName) must be UTF-8: it is kept with the value")
        }
        self.type = type
        encoding = headers[.contentEncoding] ?? ""
        metadata = Self.metadata(headers)
        indexes = try Self.indexes(headers)
        links = try LinkHeader.parse(headers[values: .link], bucket: bucket)
    }

    private static func isKept(_ name: HTTPField.Name) -> Bool {
        [.contentType, .contentEncoding, .cacheControl, .link].contains(name)
            || suffix(of: name, behind: metadataPrefix) != nil
            || suffix(of: name, behind: indexPrefix) != nil
    }

    func content(_ value: ByteBuffer) -> Content {
        Content(
            value, contentType: type.text, charset: type.charset, contentEncoding: encoding, metadata: metadata,
            indexes: indexes, links: links)
    }

    /// Lines with one name are one entry, as HTTP has it.
    private static func metadata(_ headers: HTTPFields) -> [NamedValue] {
        var lines = headers.compactMap { field in
            suffix(of: field.name, behind: metadataPrefix).map { NamedValue(MetadataName.decode($0), field.value) }
        }
        if let directives = headers[.cacheControl], directives != "\(defaultCacheControl)" {
            lines.removeAll(where: \.isCacheControl)
            lines.append(NamedValue(HTTPField.Name.cacheControl.rawName, directives))
        }
        return lines.joinedByName { $0.lowercased() }
    }

    /// A line holds one value or several, with a comma and a space between them. Names are kept in lower case: they
    /// come as header names, which have no case.
    private static func indexes(_ headers: HTTPFields) throws(Problem) -> [NamedValue] {
        var found: [NamedValue] = []
        for field in headers {
            guard let suffix = suffix(of: field.name, behind: indexPrefix) else { continue }
            let name = MetadataName.decode(suffix).lowercased()
            found += split(field.value).map { NamedValue(name, $0) }
        }
        do throws(RiakConventions.Refusal) {
            return try RiakConventions.indexes(found)
        } catch {
            throw .bad(error.text)
        }
    }

    private static func split(_ value: String) -> [String] {
        var values: [String] = []
        var current = ""
        var characters = value.unicodeScalars[...]
        while let scalar = characters.popFirst() {
            if scalar == ",", characters.first == " " || characters.first == "\t" {
                characters.removeFirst()
                values.append(current)
                current = ""
            } else {
                current.unicodeScalars.append(scalar)
            }
        }
        return values + [current]
    }

    /// What follows a prefix, in the case in which it was sent; nil where the name begins otherwise or ends there.
    private static func suffix(of name: HTTPField.Name, behind prefix: String) -> String? {
        let raw = name.rawName
        // Names are ASCII, whose letters differ from their lower case in one bit.
        guard raw.utf8.count > prefix.utf8.count, raw.utf8.starts(with: prefix.utf8, by: { $0 | 0x20 == $1 | 0x20 })
        else { return nil }
        return String(raw.dropFirst(prefix.count))
    }
}

extension NamedValue {
    /// A value's `Cache-Control` is kept as user metadata of that name, so that every protocol can set and carry it.
    var isCacheControl: Bool { !value.isEmpty && name.lowercased() == HTTPField.Name.cacheControl.canonicalName }
}

extension [NamedValue] {
    /// Those whose names have the same bytes in that form become one, in the place of the first, as lines of a header do. O(n log n).
    func joinedByName(_ form: (String) -> String = { $0 }) -> Self {
        guard count > 1 else { return self }
        let groups = Dictionary(grouping: indices) { ByteBuffer(string: form(self[$0].name)) }
        return groups.values.sorted { $0[0] < $1[0] }.map { places in
            NamedValue(self[places[0]].name, places.map { self[$0].value }.joined(separator: ", "))
        }
    }
}

/// Names of metadata and indexes as parts of a header's name. Other doors take any text as a name; what is no token is
/// percent-encoded here, and decoded on the way in, so that every name passes through every door.
enum MetadataName {
    static func decode(_ suffix: String) -> String {
        guard suffix.utf8.contains(UInt8(ascii: "%")) else { return suffix }
        let bytes = Array(suffix.utf8)
        var out: [UInt8] = []
        var index = 0
        while index < bytes.count {
            if let byte = escape(bytes, at: index) {
                out.append(byte)
                index += 3
            } else {
                out.append(bytes[index])
                index += 1
            }
        }
        return String(validating: out, as: UTF8.self) ?? suffix
    }

    static func encode(_ name: String) -> String {
        let bytes = Array(name.utf8)
        var out: [UInt8] = []
        for (index, byte) in bytes.enumerated() {
            let isPlain = byte == UInt8(ascii: "%") ? escape(bytes, at: index) == nil : isToken(byte)
            if isPlain {
                out.append(byte)
            } else {
                out.append(contentsOf: [
                    UInt8(ascii: "%"), PercentCoding.hexadecimal(byte >> 4), PercentCoding.hexadecimal(byte & 15),
                ])
            }
        }
        return String(decoding: out, as: UTF8.self)
    }

    private static func escape(_ bytes: [UInt8], at index: Int) -> UInt8? {
        guard bytes[index] == UInt8(ascii: "%"), index + 2 < bytes.count,
            let high = PercentCoding.digit(bytes[index + 1]), let low = PercentCoding.digit(bytes[index + 2])
        else { return nil }
        return high << 4 | low
    }

    private static func isToken(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "0") ... UInt8(ascii: "9"), UInt8(ascii: "a") ... UInt8(ascii: "z"),
            UInt8(ascii: "A") ... UInt8(ascii: "Z"):
            true
        default: "!#$&'*+-.^_`|~".utf8.contains(byte)
        }
    }
}
