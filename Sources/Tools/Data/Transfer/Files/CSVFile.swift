// Reads CSV piece by piece, so that memory holds the longest row and not the file. A file that can be read twice is checked to its end
// first: after a stray quote or in a wrong encoding, the earlier rows may be wrong too.

import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives

struct CSVFile: RowSource {
    private var table: CSVTable
    private let columns: CSVColumns
    /// The rows that were read with the header.
    private var first: [CSVTable.Cells]?

    init(_ input: InputFile, _ shape: RowShape, hasQuotes: Bool = true) throws(CommandFailure) {
        let name = input.name.printable
        table = try CSVTable(input, hasQuotes: hasQuotes)
        var rows: [CSVTable.Cells] = []
        while rows.isEmpty, let more = try table.next() { rows = more }
        guard let header = rows.first else { throw CommandFailure(.badData, "\(name): is empty, without a header") }
        do { columns = try CSVColumns(header: header.cells, shape) } catch {
            throw CommandFailure(.badData, "\(name):\(header.line): \(error.reason.printable)")
        }
        first = Array(rows.dropFirst())
        guard input.canBeReadTwice else { return }
        var trial = try CSVTable(input, hasQuotes: hasQuotes)
        while try trial.next() != nil {}
    }

    mutating func next() throws -> [Row]? {
        var rows = first.take()
        if rows == nil { rows = try table.next() }
        return rows?.map { line, cells in
            Row(at: .line(line), bytes: cells.reduce(0) { $0 + $1.utf8.count }) { () throws(RowFault) in
                try columns.entry(of: cells)
            }
        }
    }
}

/// The rows of a file that are not empty, as text.
private struct CSVTable {
    typealias Cells = (line: Int, cells: [String])

    private let name: String
    private let text: InputText
    private var parser: CSVParser
    /// The piece that has told the dialect.
    private var start: [UInt8]?
    /// Whether the first line is `sep=;`.
    private let isDeclared: Bool
    private var isAtEnd = false

    init(_ input: InputFile, hasQuotes: Bool) throws(CommandFailure) {
        (name, text) = (input.name.printable, try InputText(input))
        start = try text.next()
        let usual = UInt8(ascii: name.lowercased().hasSuffix(".tsv") ? "\t" : ",")
        let found = CSVDialect.of(start: start ?? [], usual: usual, hasQuotes: hasQuotes)
        (parser, isDeclared) = (CSVParser(found.dialect), found.isDeclared)
    }

    /// Nil at the end.
    mutating func next() throws(CommandFailure) -> [Cells]? {
        guard !isAtEnd else { return nil }
        var piece = start.take()
        if piece == nil { piece = try text.next() }
        isAtEnd = piece == nil
        let rows: [CSVParser.Row]
        do throws(CSVParser.Fault) {
            rows = if let piece { try parser.rows(in: piece) } else { try parser.finish() }
        } catch {
            let advice =
                "put the cell in quotes and double each quote in it, or give --no-quotes if quotes are only text"
            throw failure("\(error.reason); \(advice)", at: error.line)
        }
        guard parser.rowBytes <= InputFile.mostRowBytes else {
            let limit = SettingText.text(ofSize: InputFile.mostRowBytes)
            throw failure("the row is longer than the limit of \(limit); is a quote not closed?", at: parser.rowLine)
        }
        return try rows.filter { !$0.isEmpty && !(isDeclared && $0.line == 1) }.map { (row) throws(CommandFailure) in
            let cells = row.cells.compactMap { String(validating: $0, as: UTF8.self) }
            guard cells.count == row.cells.count else {
                throw failure("the row is not UTF-8; \(InputFile.encodingAdvice)", at: row.line)
            }
            return (row.line, cells)
        }
    }

    private func failure(_ reason: String, at line: Int) -> CommandFailure {
        CommandFailure(.badData, "\(name):\(line): \(reason)")
    }
}
