// A key as the fields of one row, and the values that those fields have.

import CoterieAPI
import Foundation
import NIOCore

/// The members of a line of JSON, or the cells of a row of CSV.
typealias Record = [String: JSONValue]

/// How the rows of a file become keys.
enum RowShape {
    /// As an export writes them.
    case record(RecordCodec)
    /// Any fields, stored as they are.
    case document(Documents)
}

extension JSONValue {
    var integer: Int? { if case .integer(let number) = self { number } else { nil } }
    var string: String? { if case .string(let text) = self { text } else { nil } }
    var elements: [JSONValue]? { if case .array(let values) = self { values } else { nil } }
    var members: Record? { if case .object(let members) = self { members } else { nil } }

    /// The text of `{"base64": "…"}`.
    var base64: String? { members.flatMap { $0.count == 1 ? $0["base64"]?.string : nil } }

    /// The opposite of `init(bytes:)`. A whole number stands for its digits.
    func bytes(_ what: @autoclosure () -> String) throws(RowFault) -> ByteBuffer {
        if let text = string ?? integer.map(String.init) { return ByteBuffer(string: text) }
        guard let base64 else { throw RowFault(#"\#(what()) is text or {"base64": "…"}, not \#(shown)"#) }
        guard let data = Data(base64Encoded: base64) else { throw RowFault("\(what()) is not valid base64") }
        return ByteBuffer(bytes: data)
    }

    func list(_ what: String) throws(RowFault) -> [JSONValue] {
        guard let elements else { throw RowFault("\(what) is a list, not \(shown)") }
        return elements
    }

    func listOfBytes(_ what: String) throws(RowFault) -> [ByteBuffer] {
        try list(what).map { (element) throws(RowFault) in try element.bytes("an element of \(what)") }
    }

    /// A cell of CSV is always text. Where no text is meant, the cell holds JSON.
    func unquoted(_ what: String) throws(RowFault) -> JSONValue {
        guard let string else { return self }
        guard let value = try? JSONValue(parsing: ByteBuffer(string: string)) else {
            throw RowFault("\(what) must be JSON, such as 5 or [\"a\"], and \(shown) is not")
        }
        return value
    }
}

extension Record {
    func required(_ name: String) throws(RowFault) -> JSONValue {
        guard let value = self[name] else { throw RowFault("\"\(name)\" is missing") }
        return value
    }

    /// Nil where the field is absent or null.
    func text(_ name: String) throws(RowFault) -> String? {
        guard let value = self[name], value != .null else { return nil }
        guard let text = value.string else { throw RowFault("\"\(name)\" is text, not \(value.shown)") }
        return text
    }

    /// Refuses other fields than these: their data would be lost.
    func expectOnly(_ names: [String], advice: String = "") throws(RowFault) {
        guard let unknown = keys.lazy.filter({ !names.contains($0) }).min() else { return }
        throw RowFault(
            "\(JSONValue.string(unknown).shown) is unknown; allowed are \(names.joined(separator: ", "))\(advice)")
    }
}
