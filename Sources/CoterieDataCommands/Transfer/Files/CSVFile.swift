// Reads CSV with SwiftCSV, which needs the whole text in memory: hence the limit. The file is parsed to its end before the first
// row is written, because behind a stray quote nobody knows where rows begin.

import CoterieCommandSupport
import CoterieHTTP
import CoterieServer
import NIOCore
import SwiftCSV

struct CSVFile: RowSource {
    static let mostBytes = 64 << 20

    private typealias Cells = (line: Int, cells: [String])

    private let columns: CSVColumns
    private var rest: ArraySlice<Cells>

    init(_ input: InputFile, _ shape: RowShape) throws(CommandFailure) {
        let name = input.name.printable
        rest = try Self.rows(in: try Self.text(of: input), name)[...]
        guard let header = rest.popFirst() else {
            throw CommandFailure(.badData, "\(name): is empty, without a header")
        }
        do { columns = try CSVColumns(header: header.cells, shape) } catch {
            throw CommandFailure(.badData, "\(name):\(header.line): \(error.reason.printable)")
        }
    }

    mutating func next() -> [Row]? {
        guard !rest.isEmpty else { return nil }
        defer { rest = rest.dropFirst(512) }
        return rest.prefix(512).map { line, cells in
            Row(at: .line(line), bytes: cells.reduce(0) { $0 + $1.utf8.count }) { () throws(RowFault) in
                try columns.entry(of: cells)
            }
        }
    }

    private static func text(of input: InputFile) throws(CommandFailure) -> String {
        let bytes: [UInt8]
        do { bytes = try UserFile.bytes(at: input.path, limit: mostBytes) } catch {
            let advice = error.isMalformed ? "\nJSON Lines in UTF-8 may have any size" : ""
            throw CommandFailure(CommandFailure(error).status, error.description.printable + advice)
        }
        guard let text = String(validating: bytes, as: UTF8.self), !bytes.prefix(4).contains(0) else {
            throw CommandFailure(.badData, "\(input.name.printable): is not UTF-8 text; save it as \"CSV UTF-8\"")
        }
        return text
    }

    /// The rows that are not empty.
    private static func rows(in text: String, _ name: String) throws(CommandFailure) -> [Cells] {
        var rows: [Cells] = []
        var line = 1
        let advice = "put the cell in quotes, and double each quote in it"
        do {
            // Without the line's end, the parser drops an empty last cell.
            let table = try EnumeratedCSV(
                string: text + "\n", delimiter: .guessed(string: text), loadColumns: false, rowLimit: 0)
            try table.enumerateAsArray(startAt: 0, rowLimit: nil) { cells in
                if cells.contains(where: { !$0.isEmpty }) { rows.append((line, cells)) }
                line += cells.reduce(1) { $0 + $1.utf8.count { $0 == UInt8(ascii: "\n") } }
            }
        } catch {
            throw CommandFailure(.badData, "\(name):\(line): a quote stands in the middle of a cell; \(advice)")
        }
        // The parser takes the rest of the file for that cell.
        guard text.utf8.count(where: { $0 == UInt8(ascii: "\"") }).isMultiple(of: 2) else {
            throw CommandFailure(.badData, "\(name):\(rows.last?.line ?? line): a quote is not closed; \(advice)")
        }
        return rows
    }
}
