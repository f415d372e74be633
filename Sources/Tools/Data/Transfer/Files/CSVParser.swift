// Splits bytes into the cells of RFC 4180, however they arrive. Beyond the RFC, a row may end with LF or CR alone, and a quote is an
// ordinary character in a cell that does not begin with one: `27" wide`.
//
// What must hold: **a cell has exactly the file's bytes**, but for its enclosing and doubled quotes. The libraries at hand miss that. SwiftCSV
// reads grapheme clusters and trims. libcsv either refuses `27" wide`, or joins the cells behind a stray quote without an error.

/// How a file separates its cells.
struct CSVDialect: Equatable {
    var delimiter = UInt8(ascii: ",")
    /// Whether a space follows each delimiter, as in `key, value`.
    var isSpaced = false
    var hasQuotes = true
}

struct CSVParser {
    struct Row: Equatable {
        /// Where it begins, counted from 1.
        let line: Int
        let cells: [[UInt8]]
    }

    /// Behind it nobody knows where rows begin.
    struct Fault: Error, Equatable {
        /// Where the cell begins.
        let line: Int
        let reason: String
    }

    private enum State {
        case rowStart, behindDelimiter, cellStart, plain, quoted
        /// Behind a quote in a quoted cell. The next byte tells whether the cell has ended.
        case behindQuote
    }

    private let dialect: CSVDialect
    private var state = State.rowStart
    private var cell: [UInt8] = []
    private var cells: [[UInt8]] = []
    private var isBehindReturn = false
    private var line = 1
    private var cellLine = 1
    /// Where the unfinished row begins.
    private(set) var rowLine = 1
    /// About how much memory the unfinished row takes.
    private(set) var rowBytes = 0

    private static let bytesOfCell = 32

    init(_ dialect: CSVDialect) { self.dialect = dialect }

    /// The rows that end in this piece. An empty line is no row.
    mutating func rows(in piece: [UInt8]) throws(Fault) -> [Row] {
        var rows: [Row] = []
        for byte in piece {
            if let row = try take(byte) { rows.append(row) }
            if byte == .carriageReturn || byte == .lineFeed && !isBehindReturn { line += 1 }
            isBehindReturn = byte == .carriageReturn
        }
        return rows
    }

    /// The last row, unless its line has ended.
    mutating func finish() throws(Fault) -> [Row] {
        guard state != .quoted else { throw Fault(line: cellLine, reason: "a quote is not closed") }
        return try rows(in: [.lineFeed])
    }

    private mutating func take(_ byte: UInt8) throws(Fault) -> Row? {
        if state == .rowStart { rowLine = line }
        rowBytes += 1
        switch state {
        case .quoted:
            if byte == .quote { state = .behindQuote } else { cell.append(byte) }
        case _ where byte == .lineFeed || byte == .carriageReturn:
            defer { (state, cells, rowBytes) = (.rowStart, [], 0) }
            guard state != .rowStart else { return nil }
            endCell()
            return Row(line: rowLine, cells: cells)
        case _ where byte == dialect.delimiter: endCell()
        case .behindQuote:
            guard byte == .quote else { throw Fault(line: cellLine, reason: "text follows the quote that ends a cell") }
            cell.append(byte)
            state = .quoted
        case .behindDelimiter where dialect.isSpaced && byte == .space: state = .cellStart
        case _ where state != .plain && dialect.hasQuotes && byte == .quote: (state, cellLine) = (.quoted, line)
        default:
            cell.append(byte)
            state = .plain
        }
        return nil
    }

    private mutating func endCell() {
        cells.append(cell)
        (state, cell) = (.behindDelimiter, [])
        rowBytes += Self.bytesOfCell
    }
}

extension CSVDialect {
    /// What the first line that is not empty says: Excel's `sep=;`, or else the header.
    /// - Parameter usual: the delimiter of a header that has none.
    /// - Returns: also whether that line is a `sep=`.
    static func of(start: [UInt8], usual: UInt8, hasQuotes: Bool) -> (dialect: Self, isDeclared: Bool) {
        func header(_ delimiter: UInt8, isSpaced: Bool) -> [[UInt8]] {
            var parser = CSVParser(Self(delimiter: delimiter, isSpaced: isSpaced, hasQuotes: hasQuotes))
            for byte in start + [.lineFeed] {
                guard let rows = try? parser.rows(in: [byte]) else { break }
                if let row = rows.first(where: { !$0.isBlankLine }) { return row.cells }
            }
            return []
        }
        let first = start.prefix { $0 != .lineFeed && $0 != .carriageReturn }.filter { $0 != .quote }
        if first.count >= 5, first.starts(with: "sep=".utf8) || first.starts(with: "SEP=".utf8), first[4] < 0x80,
            first.dropFirst(4).allSatisfy({ $0 == first[4] })
        {
            return (Self(delimiter: first[4], hasQuotes: hasQuotes), true)
        }
        // Of equal counts `max` takes the first.
        let counts = ([usual] + "\t;,".utf8).map { (delimiter: $0, cells: header($0, isSpaced: true).count) }
        let delimiter = counts.max { $0.cells < $1.cells }?.delimiter ?? usual
        let names = header(delimiter, isSpaced: false).dropFirst()
        let isSpaced = !names.isEmpty && names.allSatisfy { $0.first == .space }
        return (Self(delimiter: delimiter, isSpaced: isSpaced, hasQuotes: hasQuotes), false)
    }
}

extension CSVParser.Row {
    /// Whether it has nothing but spaces.
    var isEmpty: Bool { cells.allSatisfy { $0.allSatisfy { $0 == .space } } }
    fileprivate var isBlankLine: Bool { cells.count == 1 && isEmpty }
}

extension UInt8 {
    fileprivate static let quote = UInt8(ascii: "\"")
    fileprivate static let space = UInt8(ascii: " ")
    fileprivate static let lineFeed = UInt8(ascii: "\n")
    fileprivate static let carriageReturn = UInt8(ascii: "\r")
}
