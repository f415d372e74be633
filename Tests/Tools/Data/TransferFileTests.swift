// Files as an export writes them, and as people save them.

import CoterieClient
import CoterieCommandSupport
import CoterieHTTP
import CoteriePrimitives
import CoterieRedisTransfer
import CoterieRedisTypes
import CoterieRing
import Foundation
import NIOCore
import Testing

@testable import CoterieDataCommands

@Suite struct TransferFileTests {
    private static let records = RowShape.record(RecordCodec(kind: .siblings))

    /// All rows of a file with these bytes.
    private func rows(
        _ bytes: some Sequence<UInt8>, _ format: FileFormat, _ shape: RowShape? = nil, encoding: String? = nil,
        hasQuotes: Bool = true
    ) async throws -> [Row] {
        let path = NSTemporaryDirectory() + "coterie-" + UUID().uuidString
        let input = InputFile(path, encoding: encoding)
        try Data(bytes).write(to: URL(fileURLWithPath: path))
        defer { unlink(path) }
        let shape = shape ?? Self.records
        var source: any RowSource =
            format == .csv ? try CSVFile(input, shape, hasQuotes: hasQuotes) : try JSONLinesFile(input, shape)
        var rows: [Row] = []
        while let more = try await source.next() { rows += more }
        return rows
    }

    private func text(_ key: String, _ value: String, type: String = String.contentType) -> Entry {
        Entry(key: ByteBuffer(string: key), data: .contents([Content(ByteBuffer(string: value), contentType: type)]))
    }

    private func faults(_ rows: [Row]) -> [Row.Place: String] {
        rows.reduce(into: [:]) { if case .failure(let fault) = $1.entry { $0[$1.place] = fault.reason } }
    }

    @Test(arguments: FileFormat.allCases, [TypeKind.siblings, .redis, .register, .set])
    func whatIsExportedIsReadBackTheSame(_ format: FileFormat, _ kind: TypeKind) async throws {
        var draw = AwkwardData()
        let entries = (0 ..< 400).map { _ in Entry(key: draw.bytes(atLeast: 1), data: draw.data(of: kind)) }
        let (codec, table) = (RecordCodec(kind: kind), CSVRecords(kind: kind))
        let lines = entries.map(codec.record).map { format == .csv ? table.line(of: $0) : JSONLines.line(of: $0) }
        let file = (format == .csv ? table.header : "") + lines.joined()
        #expect(!file.unicodeScalars.contains { $0.isControl && $0 != "\n" })
        let read = try await rows(file.utf8, format, .record(codec))
        try #require(read.count == entries.count)
        for (index, row) in read.enumerated() { #expect(row.entry == .success(entries[index]), "\(lines[index])") }
    }

    @Test(arguments: [
        ("=1+1", "'=1+1"), ("+A1", "'+A1"), ("-2+3", "'-2+3"), ("@SUM(A1)", "'@SUM(A1)"), (" \n=A1", "' \n=A1"),
        ("'=A1", "''=A1"), ("-5", "-5"), ("'tis", "'tis"), ("a=b", "a=b"),
    ])
    func noExportedCellIsAFormula(_ value: String, _ cell: String) {
        let line = CSVRecords(kind: .counter).line(of: ["key": .string(value), "value": .string(value)])
        #expect(line == "\"\(cell)\",\"\(cell)\",\n")
    }

    @Test(arguments: [
        Array("key,value\nzoë,\"a, b\"\nbob,".utf8), Array("\u{FEFF}key,value\r\nzoë,\"a, b\"\r\nbob,\r\n".utf8),
        Array("Value ;KEY\na, b;zoë\n;bob\n".utf8), Array("\n,,\nkey,value,\n\nzoë,\"a, b\",\n,,\nbob,,\n\n".utf8),
        Array("sep=;\r\nkey;value\r\nzoë;a, b\r\nbob;\r\n".utf8), Array("sep=|\nkey|value\nzoë|a, b\nbob|".utf8),
        Array("key, value\rzoë, \"a, b\"\rbob, \r".utf8),
        "\u{FEFF}key\tvalue\r\nzoë\ta, b\r\nbob\t\r\n".utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] },
    ])
    func csvAsSpreadsheetsSaveItGivesTheSameKeys(_ bytes: [UInt8]) async throws {
        #expect(try await rows(bytes, .csv).map { try $0.entry.get() } == [text("zoë", "a, b"), text("bob", "")])
    }

    @Test(arguments: [
        (Array("Carts of May\nkey,value\n".utf8), ":1: the first row must be the header"),
        (Array("key,value,price\n".utf8), "\"price\" is unknown"), (Array("key,value,Key\n".utf8), "\"key\" twice"),
        (Array("key,value\na,\"1\n2\"\nb,\"5\" disk\n".utf8), ":4: text follows the quote"),
        (Array("key,value\na,1\nb,\"open\nc,3\n".utf8), ":3: a quote is not closed"),
        (Array("key,value\nzo".utf8) + [0xEB], ":2: the row is not UTF-8; name the file's encoding"), ([], "is empty"),
    ])
    func csvThatCannotBeReadIsRefusedWithItsCause(_ bytes: [UInt8], _ cause: String) async throws {
        let failure = await #expect(throws: CommandFailure.self) { try await rows(bytes, .csv) }
        #expect(failure?.message.contains(cause) == true, "\(failure?.message ?? "")")
    }

    @Test(
        arguments: [",", "\t"],
        ["  two spaces ", "\u{301}a", "\u{3000}b", "🏽", "\u{600}", "27\" wide", "a\"\"b", "a\u{2028}b"])
    func aCellKeepsItsBytes(_ delimiter: String, _ cell: String) async throws {
        let file = [["key", "value", "contentType"], ["k", cell, "x/y"]].map { $0.joined(separator: delimiter) }
        #expect(
            try await rows(file.joined(separator: "\n").utf8, .csv).map(\.entry) == [
                .success(text("k", cell, type: "x/y"))
            ])
    }

    @Test func withoutQuotesAQuoteIsText() async throws {
        let read = try await rows("key\tvalue\na\t\"open\nb\t\"Al\" said\n".utf8, .csv, hasQuotes: false)
        #expect(try read.map { try $0.entry.get() } == [text("a", "\"open"), text("b", "\"Al\" said")])
    }

    @Test func aFaultAtTheEndOfAFileIsFoundBeforeItsFirstRow() throws {
        let path = NSTemporaryDirectory() + "coterie-" + UUID().uuidString
        let text =
            "key,value\n" + String(repeating: "k,\(String(repeating: "v", count: 97))\n", count: 2_000) + "k,\"open"
        try Data(text.utf8).write(to: URL(fileURLWithPath: path))
        defer { unlink(path) }
        let failure = #expect(throws: CommandFailure.self) { try CSVFile(InputFile(path), Self.records) }
        #expect(failure?.message.contains(":2002: a quote is not closed") == true)
    }

    @Test(arguments: FileFormat.allCases) func otherEncodingsAreConverted(_ format: FileFormat) async throws {
        let (head, tail) = format == .csv ? ("key,value\nk,", "") : (#"{"key":"k","value":""#, #""}"#)
        let western = try await rows(Array(head.utf8) + [0x80, 0xEB] + tail.utf8, format, encoding: "windows-1252")
        #expect(western.map(\.entry) == [.success(text("k", "€ë"))])
        // At one of the two offsets, a piece of the file ends within a character.
        for padding in ["", "a"] {
            let long = padding + String(repeating: "😀", count: 40_000)
            let wide = ("\u{FEFF}" + head + long + tail).utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
            #expect(try await rows(wide, format).map(\.entry) == [.success(text("k", long))])
        }
        for (encoding, cause) in [("ascii", "byte 1 is not ascii"), ("klingon", "\"klingon\" is unknown")] {
            let failure = await #expect(throws: CommandFailure.self) {
                try await rows([0x61, 0xEB], format, encoding: encoding)
            }
            #expect(failure?.message.contains(cause) == true)
        }
    }

    @Test(arguments: [
        (Array("[\n{\"key\":\"a\",\"value\":\"b\"}\n]".utf8), "is a JSON array"), ([0x1F, 0x8B, 8, 0], "gzip"),
        (Array("{\n  \"key\": \"a\"\n}".utf8), "objects of several lines"),
        ([0x7B, 0, 0x7D, 0], "--encoding utf-16le"),
    ])
    func whatIsNotJSONLinesIsRefusedWithItsCause(_ bytes: [UInt8], _ cause: String) async throws {
        let failure = await #expect(throws: CommandFailure.self) { try await rows(bytes, .jsonl) }
        #expect(failure?.message.contains(cause) == true, "\(failure?.message ?? "")")
    }

    @Test func onlyStrictJSONBecomesADocument() async throws {
        let good = [#"{"id":"a","b":",}","c":"\",]\\","d":[[],{}],"e":-0.5E+3}"#]
        let bad =
            [#"{"id":"a",}"#, "\u{FEFF}" + #"{"id":"a"}"#]
            + ["[1, ]", #"{"c":"\\",}"#, "01", "1.", "-.5", "1.e3", "+1", "1e", "nan", "\"\t\"", #""\x""#].map {
                #"{"id":"a","b":\#($0)}"#
            }
        let shape = RowShape.document(Documents(keyName: "id", kind: .siblings))
        let read = try await rows((good + bad).joined(separator: "\n").utf8, .jsonl, shape)
        #expect(Set(faults(read).keys) == Set(bad.indices.map { .line($0 + 2) }))
    }

    @Test func badRowsAreNamedByTheirLines() async throws {
        let csv = faults(try await rows("key,value\na,\"1\n2\"\n\nb\nc,3,4\nd,5\ne ,6\n".utf8, .csv))
        #expect(Set(csv.keys) == [.line(5), .line(6), .line(8)])
        #expect(csv[.line(5)] == "\"value\" is missing")
        let lines = "\u{FEFF}{\"key\":7,\"value\":\"a\"}\r\n\r\n{\"key\":\n[]\n{\"key\":\"b\",\"valeu\":\"\"}"
        let read = try await rows(lines.utf8, .jsonl)
        #expect(read.first?.entry == .success(text("7", "a")))
        #expect(Set(faults(read).keys) == [.line(3), .line(4), .line(5)])
    }

    @Test func documentsKeepTheirFieldsAsTheyAreWritten() async throws {
        let shape = RowShape.document(Documents(keyName: "id", kind: .siblings))
        let line = #"{"n": 12345678901234567890.10, "id": 7}"#
        let json = try await rows("\(line)\r\n".utf8, .jsonl, shape)
        #expect(json.map(\.entry) == [.success(text("7", line, type: "application/json"))])
        let csv = try await rows("Zip,ID\n01234,007\n".utf8, .csv, shape)
        #expect(csv.map(\.entry) == [.success(text("007", #"{"Zip":"01234","ID":"007"}"#, type: "application/json"))])
    }
}

/// Keys and values of the pieces that CSV, JSON, spreadsheets and terminals treat specially.
private struct AwkwardData {
    private static let pieces: [[UInt8]] =
        [
            "a", "5", "\"", ",", ";", "\n", "\r", "\t", " ", "=", "-", "'", "\\", "\u{301}", "\u{600}", "é", "e", "😀",
            "\u{1B}[2J", "\u{FEFF}", "\u{2028}", "\0", "base64",
        ].map { Array($0.utf8) } + [[0xFF]]

    private var generator = SeededGenerator(seed: 1)

    mutating func bytes(atLeast least: Int = 0) -> ByteBuffer {
        ByteBuffer(bytes: (0 ..< least + generator.below(4)).flatMap { _ in generator.pick(Self.pieces) ?? [] })
    }

    mutating func data(of kind: TypeKind) -> KeyData {
        switch kind {
        case .siblings: return .contents((0 ... generator.below(5) / 4).map { _ in content() })
        case .register: return .typed(JSONValue(bytes: bytes()))
        case .set: return .typed(.array(several().map(JSONValue.init(bytes:))))
        default:
            let until = generator.chance(1, in: 2) ? WallTime(milliseconds: 1_900_000_000_123) : nil
            return .redis(RedisValue(redis(), until: until))
        }
    }

    private mutating func several() -> [ByteBuffer] { (0 ... generator.below(3)).map { _ in bytes() } }
    private mutating func text() -> String { String(buffer: bytes()) }

    private mutating func content() -> Content {
        guard generator.chance(1, in: 3) else { return Content(bytes(), contentType: text()) }
        return Content(
            bytes(), charset: text(), contentEncoding: text(), metadata: [NamedValue(text(), text())],
            indexes: [NamedValue("age_int", "5")], links: [Link(bucket: text(), key: text(), tag: text())])
    }

    private mutating func redis() -> RedisValue.Content {
        switch generator.below(6) {
        case 4: return .list(several())
        case 0: return .hash(of: several().map { RedisPair($0, bytes()) })
        case 1: return .set(of: several())
        case 2:
            return .sortedSet(of: several().map { RedisScore($0, generator.pick([0.1, -3, 1e300, -.infinity]) ?? 0) })
        case 3:
            var sketch = DistinctSketch()
            sketch.insert(bytes())
            return .sketch(sketch)
        default: return .string(bytes())
        }
    }
}
