// No words may make a command trap, run long, or change a key and then fail.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTestSupport
import CoterieTypes
import NIOCore
import Testing

@testable import CoterieRedisCommands

@Suite struct HostileArgumentTests {
    private static let keys = [
        "string", "number", "empty", "sketch", "absent", "list", "set", "hash", "sortedSet", "large",
    ]
    private static let numbers = [
        "0", "1", "1", "2", "2", "-1", "-2", "7", "64", "4294967295", "4294967296", "2147483648", "-2147483649",
        "\(Int64.max)",
        "\(Int64.min)", "\(Int64.max - 1)", "\(Int64.min + 1)", "\(Int64.max / 1_000)", "\(UInt64.max)",
        "-4611686018427387903",
    ]
    private static let others = [
        "", "\0", "inf", "-inf", "nan", "1e308", "5e-324", "(", "(inf", "(1", "[", "[1", "-", "+", "#", "#\(Int64.max)",
        "#1", "i64", "u63",
        "i1", "u0", "i\(Int64.min)", "*", "[^", "\\", "0-", "1-",
    ]

    @Test(arguments: DataCommand.all.map(\.name)) func nothingTraps(name: String) throws {
        let (owner, command) = (Owner(), try #require(DataCommand.named(ByteBuffer(string: name))))
        for line in ["SET string text", "SET number \(Int64.max)", "PFADD sketch a"] { try owner.run(line) }
        try owner.run(["SET", "empty", ""])
        for family in Paged.allCases { try owner.run(family.adding(0 ..< 3, to: "\(family)", length: 1)) }
        let own: [CommandGroup: Paged] = [.list: .list, .set: .set, .hash: .hash, .sortedSet: .sortedSet]
        if let family = own[command.group] { try owner.run(family.adding(0 ..< 260, to: "large", length: 8)) }
        let fitting = own[command.group].map { ["\($0)", "large"] } ?? Self.keys
        let syntax = command.syntax.split { " []".contains($0) }.filter { $0 != "..." }
        var random = SeededGenerator(seed: 7)
        let before = owner.objects
        for _ in 0 ..< 120 * seedsFactor {
            var words = [name]
            // Mostly in the order of the syntax, so that the words get past the first checks.
            for part in syntax where words.count < command.words.lowerBound || random.chance(2, in: 3) {
                let isKey = part.hasPrefix("key") || ["source", "destination", "newkey"].contains(part)
                let choices =
                    random.chance(1, in: 8)
                    ? Self.others + Self.keys
                    : isKey
                        ? fitting
                        : part.first?.isUppercase == true
                            ? part.split(separator: "|").map(String.init)
                            : part == "numkeys" && random.chance(2, in: 3)
                                ? ["1"]
                                : part == "type" ? ["i64", "u63", "i1"] : Self.numbers
                words.append(random.pick(choices) ?? "")
            }
            owner.objects = before
            let answer = try owner.run(words)
            #expect(answer.length <= owner.terms.maxBytes)
            if answer.isError { #expect(owner.touched.allSatisfy { owner.objects[$0] == before[$0] }, "\(words)") }
        }
    }

    @Test(arguments: [
        "SETRANGE k 1048576 a", "SETRANGE k \(Int64.max) a", "SETBIT k 4294967295 1", "BITFIELD k SET u8 4294967295 1",
        "SRANDMEMBER set -1000000000", "SRANDMEMBER set -1000", "LCS long long", "APPEND long a",
        "BITOP OR k" + String(repeating: " long", count: 20), "SUNIONSTORE k" + String(repeating: " set", count: 20),
        "ZUNIONSTORE long 1 set",
    ])
    func whatIsOutOfProportionNamesItsLimit(line: String) throws {
        let (owner, long) = (Owner(), String(repeating: "a", count: 1 << 20))
        try owner.run(["SET", "long", long])
        try owner.run(["SADD", "set", long])
        let before = owner.objects
        #expect(try owner.run(line).line.split(separator: " ").last?.hasPrefix("(limits.max") == true)
        #expect(owner.objects == before)
    }
}
