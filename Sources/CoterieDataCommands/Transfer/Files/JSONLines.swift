// One record as one line of JSON.

import CoterieCommandSupport
import CoterieHTTP
import CoteriePrimitives
import NIOCore

enum JSONLines {
    /// Nothing in it is obeyed by a terminal, or ends a line for any reader.
    static func line(of record: Record) -> String { JSONValue.object(record).line.printable + "\n" }

    static func entry(of line: ByteBuffer, _ shape: RowShape) throws(RowFault) -> Entry {
        let value: JSONValue
        do { value = try JSONValue(parsing: line) } catch {
            guard String(validating: line.readableBytesView, as: UTF8.self) != nil else {
                throw RowFault("the line is not UTF-8; save the file as UTF-8")
            }
            throw RowFault("the line \(error)\(error.detail.map { " (\($0))" } ?? ""); \(rule)")
        }
        guard let record = value.members else { throw RowFault("the line is \(value.shown); \(rule)") }
        switch shape {
        case .record(let codec): return try codec.entry(of: record)
        case .document(let documents): return try documents.entry(line, key: record[documents.keyName])
        }
    }

    private static let rule = "each line must be one JSON object"
}
