// One record as one line of JSON.

import CoterieAPI
import CoterieCommandSupport
import CoteriePrimitives
import NIOCore

enum JSONLines {
    /// Nothing in it is obeyed by a terminal, or ends a line for any reader.
    static func line(of record: Record) -> String { JSONValue.object(record).line.printable + "\n" }

    static func entry(of line: ByteBuffer, _ shape: RowShape) throws(RowFault) -> Entry {
        let value: JSONValue
        do { value = try JSONValue(parsing: line) } catch {
            guard String(validating: line.readableBytesView, as: UTF8.self) != nil else {
                throw RowFault("the line is not UTF-8; \(InputFile.encodingAdvice)")
            }
            throw RowFault("the line \(error)\(error.detail.map { " (\($0))" } ?? ""); \(rule)")
        }
        if value.elements != nil { throw RowFault("the line is a JSON array; \(rule): \(arrayAdvice)") }
        guard let record = value.members else { throw RowFault("the line is \(value.shown); \(rule)") }
        switch shape {
        case .record(let codec): return try codec.entry(of: record)
        case .document(let documents):
            try checkStrictness(of: line)
            return try documents.entry(line, key: record[documents.keyName])
        }
    }

    /// A document is served as it is, so it must not use what `JSONParser` allows beyond RFC 8259.
    private static func checkStrictness(of json: ByteBuffer) throws(RowFault) {
        let bytes = json.readableBytesView
        guard !bytes.starts(with: "\u{FEFF}".utf8) else {
            throw RowFault("the line is not JSON: it begins with a byte order mark")
        }
        var (isInString, isEscaped, isBehindComma) = (false, false, false)
        for (offset, byte) in bytes.enumerated() {
            switch Unicode.Scalar(byte) {
            case _ where isEscaped: isEscaped = false
            case "\\": isEscaped = true
            case "\"": (isInString, isBehindComma) = (!isInString, false)
            case _ where isInString, " ", "\t", "\r": break
            case "]" where isBehindComma, "}" where isBehindComma:
                throw RowFault("the line is not JSON at byte \(offset): a comma stands behind the last element")
            case let sign: isBehindComma = sign == ","
            }
        }
    }

    static let rule = "each line must be one JSON object"
    static let arrayAdvice = "convert the file with jq -c '.[]'"
}
