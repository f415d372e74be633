// Lists: elements by their values. A search reads only as far as it must.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum ListSearches {
    static let commands: [DataCommand] = [
        .onKeys(
            "LPOS", "key element [RANK rank] [COUNT count] [MAXLEN length]", .list, .reads,
            "The positions of an element", lpos),
        .onKeys("LINSERT", "key BEFORE|AFTER pivot element", .list, .writes, "Adds an element beside another", linsert),
        .onKeys("LREM", "key count element", .list, .writes, "Removes elements with a value", lrem),
    ]

    private static func lpos(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        var (rank, count, depth): (Int, Int?, Int) = (1, nil, 0)
        var reader = OptionReader(arguments, from: 3)
        while let option = reader.next() {
            switch option {
            case "RANK": rank = try reader.value().signedCount()
            case "COUNT": count = try reader.value().number(atLeast: 0, or: "COUNT can't be negative")
            case "MAXLEN": depth = try reader.value().number(atLeast: 0, or: "MAXLEN can't be negative")
            default: throw .syntax
            }
            guard rank != 0 else {
                throw .bad(
                    "RANK can't be zero: use 1 to start from the first match, 2 from the second ... "
                        + "or use negative to start from the end of the list")
            }
        }
        let found = try positions(
            of: arguments[2], in: keys.list(arguments[1]), from: rank < 0 ? .last : .first, skipping: abs(rank) - 1,
            atMost: count == 0 ? .max : count ?? 1, depth: depth == 0 ? .max : depth
        ).map(RESPValue.count)
        return count == nil ? found.first ?? .null : .array(found)
    }

    private static func linsert(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let isAfter = arguments.word(2) == "AFTER"
        guard isAfter || arguments.word(2) == "BEFORE" else { throw .syntax }
        let list = try keys.list(arguments[1])
        guard list.count > 0 else { return .count(0) }
        guard let pivot = try positions(of: arguments[3], in: list, from: .first, atMost: 1).first else {
            return .count(-1)
        }
        let position = isAfter ? pivot + 1 : pivot
        try list.replace(position ..< position, with: [arguments[4]])
        return .count(list.count)
    }

    private static func lrem(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let (count, list) = (try arguments.index(2), try keys.list(arguments[1]))
        let end: End = count < 0 ? .last : .first
        let most = count == 0 ? Int.max : Int(clamping: count.magnitude)
        let found = try positions(of: arguments[3], in: list, from: end, atMost: most)
        // From the right, so that the other positions stay; neighbours go together.
        var left = end.ordered(found)
        while let last = left.popLast() {
            var first = last
            while left.last == first - 1 { first = left.removeLast() }
            try keys.records.checkTime()
            try list.replace(first ..< last + 1, with: [])
        }
        return .count(found.count)
    }

    /// In the order in which they are met.
    /// - Parameter depth: how many elements are compared at most.
    private static func positions(
        of element: ByteBuffer, in list: List, from end: End, skipping skipped: Int = 0, atMost most: Int,
        depth: Int = .max
    ) throws(RESPError) -> [Int] {
        var (found, matches, sizes) = ([Int](), 0, ChunkSizes())
        var unread = end.range(depth, of: list.count)
        while !unread.isEmpty {
            let chunk = end == .first ? unread.prefix(sizes.next()) : unread.suffix(sizes.next())
            unread = end == .first ? unread.dropFirst(chunk.count) : unread.dropLast(chunk.count)
            let equal = zip(chunk, try list.elements(in: chunk)).filter { $0.1 == element }.map(\.0)
            for position in end.ordered(equal) {
                matches += 1
                if matches > skipped { found.append(position) }
                if found.count == most { return found }
            }
        }
        return found
    }
}
