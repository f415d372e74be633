// One record as one line of JSON.

import CoterieAPI
import CoterieCommandSupport
import CoteriePrimitives
import NIOCore

enum JSONLines {
    /// Nothing in it is obeyed by a terminal, or ends a line for any reader.
    static func line(of record: Record) -> String { JSONValue.object(record).line.printable + "\n" }

    static func entry(of line: ByteBuffer, _ shape: RowShape) throws(RowFault) -> Entry {
        // A document is served as it is, so it must not use what `JSONParser` allows beyond RFC 8259.
        let isStrict = if case .document = shape { true } else { false }
        let value: JSONValue
        do { value = try JSONValue(parsing: line, isStrict: isStrict) } catch {
            guard String(validating: line.readableBytesView, as: UTF8.self) != nil else {
                throw RowFault("the line is not UTF-8; \(InputFile.encodingAdvice)")
            }
            throw RowFault("the line \(error)\(error.detail.map { " (\($0))" } ?? ""); \(rule)")
        }
        if value.elements != nil { throw RowFault("the line is a JSON array; \(rule): \(arrayAdvice)") }
        guard let record = value.members else { throw RowFault("the line is \(value.shown); \(rule)") }
        switch shape {
        case .record(let codec): return try codec.entry(of: record)
        case .document(let documents): return try documents.entry(line, key: record[documents.keyName])
        }
    }

    static let rule = "each line must be one JSON object"
    static let arrayAdvice = "convert the file with jq -c '.[]'"
}
