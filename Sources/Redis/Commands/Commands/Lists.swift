// Lists: pushes, and elements by their positions.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// Of a list or a sorted set: left or least, right or greatest.
enum End {
    case first, last

    /// The positions of up to `count` elements at this end.
    func range(_ count: Int, of size: Int) -> Range<Int> {
        self == .first ? 0 ..< min(count, size) : max(0, size - count) ..< size
    }

    /// Ascending elements, as they are met from this end.
    func ordered<Element>(_ elements: [Element]) -> [Element] { self == .first ? elements : elements.reversed() }
}

extension List {
    /// One after the other, so that the last one ends up outermost.
    func push(_ elements: [ByteBuffer], at end: End) throws(RESPError) {
        try replace(end.range(0, of: count), with: end == .first ? elements.reversed() : elements)
    }
}

enum Lists {
    static let commands: [DataCommand] = [
        push("LPUSH", .first, creates: true, "Adds elements on the left"),
        push("RPUSH", .last, creates: true, "Adds elements on the right"),
        push("LPUSHX", .first, creates: false, "Adds elements on the left if the list exists"),
        push("RPUSHX", .last, creates: false, "Adds elements on the right if the list exists"),
        .onKeys("LLEN", "key", .list, .reads, "The number of elements", llen),
        .onKeys("LINDEX", "key index", .list, .reads, "The element at a position", lindex),
        .onKeys("LRANGE", "key start stop", .list, .reads, "The elements in a range of positions", lrange),
        .onKeys("LSET", "key index element", .list, .writes, "Replaces the element at a position", lset),
        .onKeys("LTRIM", "key start stop", .list, .writes, "Keeps only a range of positions", ltrim),
    ]

    private static func push(_ name: String, _ end: End, creates: Bool, _ summary: String) -> DataCommand {
        .onKeys(name, "key element ...", .list, .writes, summary) { (keys, arguments) throws(RESPError) in
            let list = try keys.list(arguments[1])
            if creates || list.count > 0 { try list.push(Array(arguments.dropFirst(2)), at: end) }
            return .count(list.count)
        }
    }

    private static func llen(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        .count(try keys.list(arguments[1]).count)
    }

    private static func lindex(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let list = try keys.list(arguments[1])
        guard list.count > 0 else { return .null }
        let index = try arguments.index(2)
        return .bulkOrNull(try list.elements(in: Range(from: index, through: index, of: list.count)).first)
    }

    private static func lrange(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let (start, end, list) = (try arguments.index(2), try arguments.index(3), try keys.list(arguments[1]))
        return .array(try list.elements(in: Range(from: start, through: end, of: list.count)).map(RESPValue.bulk))
    }

    private static func lset(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let list = try keys.list(arguments[1])
        guard list.count > 0 else { throw .noSuchKey }
        let index = try arguments.index(2)
        let range = Range(from: index, through: index, of: list.count)
        guard !range.isEmpty else { throw .bad("index out of range") }
        try list.replace(range, with: [arguments[3]])
        return .ok
    }

    private static func ltrim(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let (start, end, list) = (try arguments.index(2), try arguments.index(3), try keys.list(arguments[1]))
        let kept = Range(from: start, through: end, of: list.count)
        if kept.isEmpty {
            // That leaves the pages to the background.
            try keys.remove(arguments[1])
        } else {
            try list.replace(kept.upperBound ..< list.count, with: [])
            try list.replace(0 ..< kept.lowerBound, with: [])
        }
        return .ok
    }
}
