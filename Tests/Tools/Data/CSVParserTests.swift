// The parser of CSV on seeded random input, cut into pieces at random.

import CoteriePrimitives
import Testing

@testable import CoterieDataCommands

@Suite struct CSVParserTests {
    private static let alphabet = Array("\"\",;\t\r\n a\0".utf8) + [0xCC, 0x81, 0xFF]
    private static let quote = UInt8(ascii: "\"")

    private func noise(upTo count: Int, _ draws: inout SeededGenerator) -> [UInt8] {
        (0 ..< draws.below(count + 1)).compactMap { _ in draws.pick(Self.alphabet) }
    }

    private func parse(_ bytes: [UInt8], _ dialect: CSVDialect, piece: Int) -> Result<[CSVParser.Row], CSVParser.Fault>
    {
        Result { () throws(CSVParser.Fault) in
            var (parser, rows) = (CSVParser(dialect), [CSVParser.Row]())
            for start in stride(from: 0, to: bytes.count, by: piece) {
                rows += try parser.rows(in: Array(bytes[start...].prefix(piece)))
            }
            return try rows + parser.finish()
        }
    }

    @Test(arguments: Array(",;\t".utf8)) func whatRFC4180WritesIsReadBack(_ delimiter: UInt8) throws {
        var draws = SeededGenerator(seed: UInt64(delimiter))
        for _ in 0 ..< 1_000 {
            let table = (0 ... draws.below(3)).map { _ in (0 ... draws.below(3)).map { _ in noise(upTo: 4, &draws) } }
            let lines = table.map { cells in
                let written = cells.map { cell -> [UInt8] in
                    let mustQuote =
                        cell.first == Self.quote || cells == [[]] || cell.contains { [delimiter, 10, 13].contains($0) }
                    guard mustQuote || draws.chance(1, in: 3) else { return cell }
                    return [Self.quote] + cell.flatMap { $0 == Self.quote ? [$0, $0] : [$0] } + [Self.quote]
                }
                return Array(written.joined(separator: [delimiter]))
            }
            let end = Array((draws.pick(["\n", "\r\n", "\r"]) ?? "").utf8)
            let file = Array(lines.joined(separator: end)) + (draws.chance(1, in: 2) ? end : [])
            let read = try parse(file, CSVDialect(delimiter: delimiter), piece: 1 + draws.below(9)).get()
            try #require(read.map(\.cells) == table, "\(file)")
        }
    }

    @Test func anyBytesGiveTheSameResultHoweverTheyArrive() throws {
        var draws = SeededGenerator(seed: 1)
        for _ in 0 ..< 2_000 {
            let file = noise(upTo: 24, &draws)
            let dialect = CSVDialect.of(start: file, usual: UInt8(ascii: ","), hasQuotes: draws.chance(3, in: 4))
                .dialect
            let whole = parse(file, dialect, piece: 24)
            try #require(parse(file, dialect, piece: 1 + draws.below(5)) == whole, "\(file)")
            guard case .success(let rows) = whole else { continue }
            // Only the syntax may be dropped.
            let syntax =
                [dialect.delimiter, 10, 13] + (dialect.hasQuotes ? [Self.quote] : []) + (dialect.isSpaced ? [32] : [])
            let kept = rows.flatMap(\.cells).joined().filter { !syntax.contains($0) }
            try #require(kept == file.filter { !syntax.contains($0) }, "\(file)")
        }
    }
}
