// LCS: the longest common subsequence of two strings, from a table of all their prefixes (Wagner and Fischer, 1974).

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum CommonSubsequence {
    static let commands: [DataCommand] = [
        .onKeys(
            "LCS", "key1 key2 [LEN] [IDX] [MINMATCHLEN length] [WITHMATCHLEN]", .string, .reads, keys: .firstTwo,
            acrossSlots: .gathered, "The longest common subsequence of two strings", lcs)
    ]

    /// Bytes that follow one another in both strings.
    private typealias Match = (first: Int, second: Int, length: Int)

    private static func lcs(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let (first, second) = (try bytes(arguments[1], keys), try bytes(arguments[2], keys))
        var (wantsLength, wantsMatches, showsLengths, shortest) = (false, false, false, 0)
        var reader = OptionReader(arguments, from: 3)
        while let option = reader.next() {
            switch option {
            case "LEN": wantsLength = true
            case "IDX": wantsMatches = true
            case "WITHMATCHLEN": showsLengths = true
            case "MINMATCHLEN": shortest = Int(try reader.whole())
            default: throw .syntax
            }
        }
        if wantsLength, wantsMatches { throw .bad("If you want both the length and indexes, please just use IDX.") }
        var allowance = Allowance(keys)
        try allowance.spend(MemoryLayout<UInt32>.size * (first.count + 1), times: second.count + 1)
        let matches = matches(first, second)
        let length = RESPValue.count(matches.reduce(0) { $0 + $1.length })
        if wantsLength { return length }
        guard wantsMatches else {
            return .bulk(ByteBuffer(bytes: matches.reversed().flatMap { first[$0.first...].prefix($0.length) }))
        }
        let shown = matches.filter { $0.length >= shortest }.map { match -> RESPValue in
            let ranges: [RESPValue] = [match.first, match.second].map {
                .array([.count($0), .count($0 + match.length - 1)])
            }
            return .array(showsLengths ? ranges + [.count(match.length)] : ranges)
        }
        return .map([.string("matches"), .array(shown), .string("len"), length])
    }

    private static func bytes(_ name: ByteBuffer, _ keys: Keyspace) throws(RESPError) -> [UInt8] {
        guard try keys.family(of: name)?.typeName ?? "string" == "string" else {
            throw .bad("The specified keys must contain string values")
        }
        return Array(buffer: try keys.string(name) ?? ByteBuffer())
    }

    /// The last one first. Of several subsequences of one length it is the one that Redis chooses.
    private static func matches(_ first: [UInt8], _ second: [UInt8]) -> [Match] {
        let width = second.count + 1
        var lengths = [UInt32](repeating: 0, count: (first.count + 1) * width)
        for row in first.indices {
            for column in second.indices {
                let diagonal = row * width + column
                lengths[diagonal + width + 1] =
                    first[row] == second[column]
                    ? lengths[diagonal] + 1 : max(lengths[diagonal + 1], lengths[diagonal + width])
            }
        }
        var (row, column, matches) = (first.count - 1, second.count - 1, [Match]())
        while row >= 0, column >= 0 {
            var length = 0
            while row >= 0, column >= 0, first[row] == second[column] {
                (row, column, length) = (row - 1, column - 1, length + 1)
            }
            if length > 0 {
                matches.append((row + 1, column + 1, length))
            } else if lengths[row * width + column + 1] > lengths[(row + 1) * width + column] {
                row -= 1
            } else {
                column -= 1
            }
        }
        return matches
    }
}
