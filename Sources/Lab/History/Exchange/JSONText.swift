// JSON (RFC 8259), as much of it as lines of a history need: any document as a `TextValue`, and a writer of objects whose
// fields come in a fixed order.

import CoteriePrimitives
import NIOCore

/// Makes a `TextValue` of JSON.
struct TextValueBuilder: JSONBuilder {
    func unescape(_ token: ArraySlice<UInt8>) throws(JSONFault) -> String {
        var cursor = TextCursor(Array(token))
        cursor.position = 1
        do { return try cursor.string() } catch { throw JSONFault(error.text, at: token.startIndex + error.offset) }
    }

    func word(_ token: ArraySlice<UInt8>) throws(JSONFault) -> TextValue {
        let word = String(decoding: token, as: UTF8.self)
        switch word {
        case "null": return .null
        case "true": return .bool(true)
        case "false": return .bool(false)
        case "": throw JSONFault("a value is missing", at: token.startIndex)
        default:
            guard let first = token.first, first == UInt8(ascii: "-") || (0x30 ... 0x39).contains(first),
                Double(word) != nil
            else { throw JSONFault("'\(word)' is no value of JSON", at: token.startIndex) }
            return TextCursor.number(word)
        }
    }

    func string(_ text: String) -> TextValue { .string(text) }
    func array(_ values: [TextValue]) -> TextValue { .list(values) }
    var noMembers: [TextValue.Pair] { [] }
    func object(_ members: [TextValue.Pair]) -> TextValue { .map(members) }

    func add(_ name: String, _ value: TextValue, to members: inout [TextValue.Pair], at offset: Int) {
        members.append(TextValue.Pair(key: .string(name), value: value))
    }
}

/// Writes one object of JSON, field by field; what is nil is left out.
struct JSONObject {
    private var out: ByteBuffer
    private var isFirst = true

    /// Writes `{`, the fields of `body`, and `}` at the end of `out`.
    static func write(to out: inout ByteBuffer, _ body: (inout JSONObject) -> Void) {
        var object = JSONObject(out: out)
        out = ByteBuffer()
        object.out.writeStaticString("{")
        body(&object)
        object.out.writeStaticString("}")
        out = object.out
    }

    private init(out: ByteBuffer) { self.out = out }

    mutating func field(_ name: StaticString, _ value: String?) {
        guard let value else { return }
        begin(name)
        Self.writeString(value, to: &out)
    }

    mutating func field(_ name: StaticString, _ value: (some BinaryInteger)?) {
        guard let value else { return }
        begin(name)
        out.writeString(String(value))
    }

    /// Only where it is true.
    mutating func flag(_ name: StaticString, _ value: Bool) {
        guard value else { return }
        begin(name)
        out.writeStaticString("true")
    }

    mutating func field(_ name: StaticString, _ value: Bool?) {
        guard let value else { return }
        begin(name)
        out.writeString(value ? "true" : "false")
    }

    mutating func list<Element>(
        _ name: StaticString, _ elements: [Element]?, _ write: (Element, inout ByteBuffer) -> Void
    ) {
        guard let elements else { return }
        begin(name)
        out.writeStaticString("[")
        for (index, element) in elements.enumerated() {
            if index > 0 { out.writeStaticString(",") }
            write(element, &out)
        }
        out.writeStaticString("]")
    }

    mutating func object(_ name: StaticString, _ body: (inout JSONObject) -> Void) {
        begin(name)
        Self.write(to: &out, body)
    }

    private mutating func begin(_ name: StaticString) {
        if !isFirst { out.writeStaticString(",") }
        isFirst = false
        out.writeStaticString("\"")
        out.writeStaticString(name)
        out.writeStaticString("\":")
    }

    /// A quoted string; control characters as \u00XX.
    static func writeString(_ text: String, to out: inout ByteBuffer) {
        out.writeStaticString("\"")
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "\""): out.writeStaticString("\\\"")
            case UInt8(ascii: "\\"): out.writeStaticString("\\\\")
            case 0 ..< 0x20:
                out.writeString(byte < 16 ? "\\u000" : "\\u00")
                out.writeString(String(byte, radix: 16))
            default: out.writeInteger(byte)
            }
        }
        out.writeStaticString("\"")
    }
}
