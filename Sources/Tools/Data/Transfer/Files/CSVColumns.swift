// What the header of a CSV file says, and what the rows below it then mean.

import CoterieAPI
import CoterieCommandSupport
import Foundation
import NIOCore

struct CSVColumns {
    private let header: [String]
    private let shape: RowShape
    /// The field of each column; empty for a column without a name.
    private let names: [String]
    private let keyColumn: Int

    init(header: [String], _ shape: RowShape) throws(RowFault) {
        (self.header, self.shape) = (header, shape)
        let trimmed = header.map { $0.trimmingCharacters(in: .whitespacesAndNewlines) }
        switch shape {
        case .record(let codec):
            let fields = codec.fields + [CSVRecords.extra]
            names = trimmed.map { name in fields.first { Self.folded($0) == Self.folded(name) } ?? name }
            keyColumn = try Self.column("key", among: names, advice: RecordCodec.documentAdvice)
            try Record(names.filter { !$0.isEmpty }.map { ($0, .null) }) { first, _ in first }
                .expectOnly(fields, advice: RecordCodec.documentAdvice)
            _ = try Self.column("value", among: names)
        case .document(let documents):
            names = trimmed
            keyColumn = try Self.column(documents.keyName, among: names)
        }
        var seen: Set<String> = [""]
        if let twice = names.first(where: { !$0.isEmpty && !seen.insert($0).inserted }) {
            throw RowFault("the header has the column \"\(twice)\" twice")
        }
    }

    func entry(of cells: [String]) throws(RowFault) -> Entry {
        guard cells != header else { throw RowFault("the row repeats the header") }
        if let stray = cells.indices.first(where: { !cells[$0].isEmpty && ($0 >= names.count || names[$0].isEmpty) }) {
            throw RowFault("cell \(stray + 1) has no name in the header; a cell with a delimiter must be in quotes")
        }
        // Nobody sees it in a spreadsheet, and nobody would find the key.
        if cells.dropFirst(keyColumn).first?.last?.isWhitespace == true {
            throw RowFault("the key \(JSONValue.string(cells[keyColumn]).shown) ends with white space; remove that")
        }
        let named = zip(names, cells).filter { !$0.0.isEmpty }
        switch shape {
        case .record(let codec): return try codec.entry(of: try CSVRecords.record(of: named))
        case .document(let documents):
            if let missing = names.dropFirst(cells.count).first(where: { !$0.isEmpty }) {
                throw RowFault("the row ends before the column \"\(missing)\"")
            }
            let json = "{" + named.map { "\($0.quoted):\($1.quoted)" }.joined(separator: ",") + "}"
            return try documents.entry(ByteBuffer(string: json), key: .string(cells[keyColumn]))
        }
    }

    private static func column(_ name: String, among names: [String], advice: String = "") throws(RowFault) -> Int {
        if let index = names.firstIndex(of: name) ?? names.firstIndex(where: { folded($0) == folded(name) }) {
            return index
        }
        let found = names.prefix(20).map { JSONValue.string($0).shown }.joined(separator: ", ")
        throw RowFault("the first row must be the header, with a column \"\(name)\"; it has \(found)\(advice)")
    }

    /// `Content Type` and `content_type` name `contentType`.
    private static func folded(_ name: String) -> String { name.lowercased().filter { !" _-".contains($0) } }
}
