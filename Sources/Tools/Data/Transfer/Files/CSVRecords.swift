// A record as a row of CSV, and back. The usual fields have columns. Whatever no cell can hold faithfully stands in the column
// `extra` as a JSON object: bytes, control characters, metadata and siblings.

import CoterieAPI
import CoterieCommandSupport
import CoteriePrimitives
import CoterieRing

struct CSVRecords: Sendable {
    static let extra = "extra"

    private let columns: [String]

    init(kind: TypeKind) {
        columns = ["key", "value"] + (kind.holdsContents ? ["contentType"] : kind == .redis ? RedisRecord.details : [])
    }

    var header: String { (columns + [Self.extra]).joined(separator: ",") + "\n" }

    func line(of record: Record) -> String {
        var rest = record
        var cells = columns.map { name in
            guard let cell = record[name].flatMap({ Self.cell(of: $0, in: name) }) else { return "" }
            rest[name] = nil
            return cell
        }
        cells.append(rest.isEmpty ? "" : Self.json(.object(rest)))
        return cells.map { $0.isEmpty ? "" : Self.quoted(FormulaGuard.apply(to: $0)) }.joined(separator: ",") + "\n"
    }

    /// An empty cell is an absent field, except that a value may be empty.
    static func record(of cells: [(name: String, text: String)]) throws(RowFault) -> Record {
        var record = Record()
        for (name, text) in cells where !text.isEmpty || name == "value" {
            record[name] = .string(FormulaGuard.remove(from: text))
        }
        guard let cell = record.removeValue(forKey: extra) else { return record }
        guard let more = try cell.unquoted(extra).members else { throw RowFault("\(extra) must be a JSON object") }
        if record["value"] == .string(""), more["value"] != nil || more["siblings"] != nil { record["value"] = nil }
        // What somebody has typed into a cell counts.
        return record.merging(more) { typed, _ in typed }
    }

    /// Nil where the field belongs in `extra`.
    private static func cell(of value: JSONValue, in column: String) -> String? {
        guard let text = value.string else { return value.base64 == nil && value != .null ? json(value) : nil }
        if column == "key", text.last?.isWhitespace == true { return nil }
        return (text.isEmpty ? column == "value" : isPlain(text)) ? text : nil
    }

    private static func isPlain(_ text: String) -> Bool { !text.unicodeScalars.contains { $0.isControl && $0 != "\n" } }

    private static func json(_ value: JSONValue) -> String { value.line.printable }

    private static func quoted(_ text: String) -> String {
        "\""
            + text.unicodeScalars.split(separator: "\"", omittingEmptySubsequences: false).map(String.init)
            .joined(separator: "\"\"") + "\""
    }
}
