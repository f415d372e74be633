// The arrays and objects of JSON (RFC 8259). What a string or a number means is left to a `JSONBuilder`: requests and histories keep
// different numbers, and only a module with Foundation can leave escapes to it.

/// Why bytes are refused, as the rest of a sentence about them.
@usableFromInline
package struct JSONFault: Error, CustomStringConvertible {
    package let reason: String
    /// The byte at which reading stopped.
    package let offset: Int
    /// What the grammar asks for there, as a sentence; nil where `reason` says all.
    package private(set) var detail: String?

    @usableFromInline
    package init(_ reason: String, at offset: Int) { (self.reason, self.offset) = (reason, offset) }

    @usableFromInline
    package static func malformed(at offset: Int, _ detail: String? = nil) -> Self {
        var fault = Self(malformed, at: offset)
        fault.detail = detail
        return fault
    }

    @usableFromInline package var description: String {
        reason == Self.malformed ? "\(reason) at byte \(offset)" : reason
    }

    private static let malformed = "is not JSON"
}

/// Makes values of what `JSONParser` finds. The indices of a token are its offsets in the document.
@usableFromInline
package protocol JSONBuilder {
    associatedtype Value
    associatedtype Members

    /// The text of a quoted token that has escapes, control characters or bytes that are not UTF-8.
    mutating func unescape(_ token: ArraySlice<UInt8>) throws(JSONFault) -> String
    /// A number, `true`, `false` or `null`. The token may be none of these, or empty.
    mutating func word(_ token: ArraySlice<UInt8>) throws(JSONFault) -> Value
    func string(_ text: String) -> Value
    func array(_ values: [Value]) -> Value

    var noMembers: Members { get }
    /// - Parameter offset: where the member ends.
    func add(_ name: String, _ value: Value, to members: inout Members, at offset: Int) throws(JSONFault)
    func object(_ members: Members) -> Value
}

/// Reads one document. As `JSONDecoder` does, it allows a byte order mark, and a comma behind the last element, unless it is
/// strict.
@usableFromInline
package struct JSONParser {
    /// It bounds the stack. An update of the deepest map has some 35 levels.
    @usableFromInline static let mostLevels = 64
    private static let byteOrderMark = "\u{feff}".utf8

    private let bytes: [UInt8]
    private let isStrict: Bool
    @usableFromInline var place: Int

    @usableFromInline
    init(_ bytes: [UInt8], isStrict: Bool) throws(JSONFault) {
        (self.bytes, self.isStrict) = (bytes, isStrict)
        place = bytes.starts(with: Self.byteOrderMark) ? Self.byteOrderMark.count : 0
        if isStrict, place > 0 { throw .malformed(at: 0, "it begins with a byte order mark") }
    }

    /// Nothing but white space may follow the document. O(bytes).
    @inlinable package static func parse<Builder: JSONBuilder>(
        _ bytes: [UInt8], with builder: Builder, isStrict: Bool = false
    ) throws(JSONFault) -> Builder.Value {
        var parser = try Self(bytes, isStrict: isStrict)
        var builder = builder
        let value = try parser.value(level: 1, &builder)
        guard parser.sign() == nil else {
            throw .malformed(at: parser.place, "something follows the end of the document")
        }
        return value
    }

    @inlinable mutating func value<Builder: JSONBuilder>(
        level: Int, _ builder: inout Builder
    ) throws(JSONFault) -> Builder.Value {
        guard level <= Self.mostLevels else { throw JSONFault("has more than \(Self.mostLevels) levels", at: place) }
        if take("[") {
            var values: [Builder.Value] = []
            while try goesOn(until: "]", isFirst: values.isEmpty) {
                values.append(try value(level: level + 1, &builder))
            }
            return builder.array(values)
        }
        guard take("{") else {
            guard sign() == "\"" else { return try builder.word(word()) }
            let text = try text(&builder)
            return builder.string(text)
        }
        var (members, isFirst) = (builder.noMembers, true)
        while try goesOn(until: "}", isFirst: isFirst) {
            isFirst = false
            let name = try text(&builder)
            try expect(":", "a : is missing behind a name")
            let value = try value(level: level + 1, &builder)
            try builder.add(name, value, to: &members, at: place)
        }
        return builder.object(members)
    }

    @usableFromInline mutating func goesOn(until end: Unicode.Scalar, isFirst: Bool) throws(JSONFault) -> Bool {
        if !isFirst, sign() != end {
            try expect(",", "a , or the end of the array or object is missing")
            if isStrict, sign() == end { throw .malformed(at: place, "a comma stands behind the last element") }
        }
        return !take(end)
    }

    @inlinable mutating func text(_ builder: inout some JSONBuilder) throws(JSONFault) -> String {
        let (token, text) = try quoted()
        if let text { return text }
        return try builder.unescape(token)
    }

    /// A string with its quotes, and its text unless that must be unescaped.
    @usableFromInline mutating func quoted() throws(JSONFault) -> (token: ArraySlice<UInt8>, text: String?) {
        try expect("\"", "a name in quotes is missing")
        let start = place - 1
        var isLiteral = true
        while let current, current != "\"" {
            if current == "\\" || current < " " { isLiteral = false }
            place += current == "\\" ? 2 : 1
        }
        guard take("\"") else { throw .malformed(at: start, "a string without its closing quote") }
        return (
            bytes[start ..< place], isLiteral ? String(validating: bytes[start + 1 ..< place - 1], as: UTF8.self) : nil
        )
    }

    @usableFromInline mutating func word() -> ArraySlice<UInt8> {
        let start = place
        while let current, Self.isOfAWord(current) { place += 1 }
        return bytes[start ..< place]
    }

    private static func isOfAWord(_ sign: Unicode.Scalar) -> Bool {
        switch sign {
        case "0" ... "9", "a" ... "z", "E", "+", "-", ".": true
        default: false
        }
    }

    private var current: Unicode.Scalar? { place < bytes.count ? Unicode.Scalar(bytes[place]) : nil }

    /// What comes behind white space.
    @usableFromInline mutating func sign() -> Unicode.Scalar? {
        while current == " " || current == "\n" || current == "\r" || current == "\t" { place += 1 }
        return current
    }

    @usableFromInline mutating func take(_ wanted: Unicode.Scalar) -> Bool {
        guard sign() == wanted else { return false }
        place += 1
        return true
    }

    @usableFromInline mutating func expect(_ wanted: Unicode.Scalar, _ detail: StaticString) throws(JSONFault) {
        guard take(wanted) else { throw .malformed(at: place, "\(detail)") }
    }
}
