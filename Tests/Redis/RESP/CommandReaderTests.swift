// Bytes that are commands, in whatever pieces they come, and bytes that are none.

import CoteriePrimitives
import CoterieRedisCommands
import NIOCore
import Testing

@testable import CoterieRESP

@Suite struct CommandReaderTests {
    private func read(_ pieces: [ByteBuffer], maxBytes: Int = 1 << 20, maxArguments: Int = 100) throws -> [[String]] {
        var reader = CommandReader(maxBytes: maxBytes, maxArguments: maxArguments)
        var commands: [[String]] = []
        for piece in pieces {
            reader.receive(piece)
            while let words = try reader.next() { commands.append(words.map { String(buffer: $0) }) }
        }
        return commands
    }

    private func read(_ text: String) throws -> [[String]] { try read([ByteBuffer(string: text)]) }

    private let burst =
        "*2\r\n$3\r\nGET\r\n$1\r\na\r\n\r\nPING \"a b\"\r\n*0\r\n*3\r\n$3\r\nSET\r\n$0\r\n\r\n$4\r\n\r\n\r\n\r\n*1\r\n$4\r\nPING\r\n"
    private let commands = [["GET", "a"], ["PING", "a b"], ["SET", "", "\r\n\r\n"], ["PING"]]

    @Test func commandsAreReadWhereverTheirBytesAreCut() throws {
        let bytes = ByteBuffer(string: burst)
        for cut in 0 ... bytes.readableBytes {
            let first = try #require(bytes.getSlice(at: 0, length: cut))
            let second = try #require(bytes.getSlice(at: cut, length: bytes.readableBytes - cut))
            #expect(try read([first, second]) == commands)
        }
        #expect(try read(bytes.readableBytesView.map { ByteBuffer(bytes: [$0]) }) == commands)
    }

    @Test(
        arguments: [
            ("a  b\tc\n", ["a", "b", "c"]), ("'it''s' x\n", nil), ("'it\\'s' \"\\x41\\n\\\"\"\r\n", ["it's", "A\n\""]),
            ("\"open\n", nil), ("\"a\"b\n", nil),
        ] as [(String, [String]?)])
    func linesAreSplitAsPeopleMeanThem(_ line: String, _ words: [String]?) throws {
        if let words {
            #expect(try read(line) == [words])
        } else {
            #expect(throws: ProtocolFault.self) { try read(line) }
        }
    }

    @Test(arguments: [
        ("*x\r\n", "invalid multibulk length"), ("*101\r\n", "invalid multibulk length"),
        ("*99999999999999999999999\r\n", "invalid multibulk length"), ("*1\r\n:1\r\n", "expected '$', got ':'"),
        ("*1\r\n$-1\r\n", "invalid bulk length"), ("*1\r\n$1048577\r\n", "invalid bulk length"),
        ("*1\r\n$x\r\n", "invalid bulk length"),
    ])
    func whatIsNoCommandIsNamedAsRedisNamesIt(_ text: String, _ fault: String) {
        let error = #expect(throws: ProtocolFault.self) { try read(text) }
        #expect(error?.description == "Protocol error: \(fault)")
    }

    @Test func aLineHasAnEnd() {
        #expect(throws: ProtocolFault.self) { try read(String(repeating: "a", count: CommandReader.maxLine + 1)) }
    }

    /// Whatever is cut off or damaged, and whatever the limits are.
    @Test(arguments: ["*3\r\n$3\r\nsEt\r\n$1\r\nk\r\n$2\r\n\r\n\r\n", "*2\r\n$3\r\nGET\r\n$3\r\nkey\r\n"])
    func aUsualCommandIsReadAsAnyOther(_ text: String) throws {
        func isUsual(_ bytes: [UInt8], maxBytes: Int = 100, maxArguments: Int = 3) throws -> Bool {
            var reader = CommandReader(maxBytes: maxBytes, maxArguments: maxArguments)
            reader.receive(ByteBuffer(bytes: bytes))
            var other = reader
            var (key, value): (ByteBuffer?, ByteBuffer?)
            let isTaken = reader.nextUsual(atMost: 50) {
                (key, value) = (.init(copying: $0), $1.map { .init(copying: $0) })
            }
            guard isTaken else {
                #expect(reader.waiting == bytes.count)
                return false
            }
            let words = try #require(try other.next())
            #expect(Word(words[0]) == (value == nil ? "GET" : "SET") && reader.waiting == other.waiting)
            #expect(Array(words.dropFirst()) == [key, value].compactMap(\.self))
            return true
        }
        let whole = Array(text.utf8)
        #expect(try isUsual(whole) && isUsual(whole + whole))
        for place in whole.indices {
            #expect(try !isUsual(Array(whole[..<place])))
            _ = try isUsual(whole, maxBytes: place, maxArguments: 1 + place % 3)
            for byte in UInt8.min ... .max {
                var damaged = whole + whole
                damaged[place] = byte
                _ = try isUsual(damaged)
            }
        }
    }

    /// Damaged commands are read, refused or waited for.
    @Test func nothingTraps() {
        var random = SeededGenerator(seed: 6379)
        let bytes = Array(burst.utf8)
        for _ in 0 ..< 20_000 {
            var damaged = bytes
            for _ in 0 ..< 1 + random.below(4) {
                let place = random.below(damaged.count)
                switch random.below(3) {
                case 0: damaged[place] = UInt8(random.below(256))
                case 1: damaged.insert(bytes[random.below(bytes.count)], at: place)
                default: damaged.remove(at: place)
                }
            }
            _ = try? read([ByteBuffer(bytes: damaged)])
        }
    }
}
