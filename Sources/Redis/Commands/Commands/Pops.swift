// Taking elements from the ends of lists and sorted sets. A blocking command tries once here; the listener waits and tries again.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum Pops {
    static let commands: [DataCommand] = [
        listPop("LPOP", .first, "Removes elements on the left and returns them"),
        listPop("RPOP", .last, "Removes elements on the right and returns them"),
        sortedPop("ZPOPMIN", .first, "Removes the members with the least scores and returns them"),
        sortedPop("ZPOPMAX", .last, "Removes the members with the greatest scores and returns them"),
        blockingPop("BLPOP", .list, .first), blockingPop("BRPOP", .list, .last),
        blockingPop("BZPOPMIN", .sortedSet, .first), blockingPop("BZPOPMAX", .sortedSet, .last),
        multiPop("LMPOP", .list, blocks: false), multiPop("BLMPOP", .list, blocks: true),
        multiPop("ZMPOP", .sortedSet, blocks: false), multiPop("BZMPOP", .sortedSet, blocks: true),
        move("LMOVE", takesEnds: true, blocks: false), move("BLMOVE", takesEnds: true, blocks: true),
        move("RPOPLPUSH", takesEnds: false, blocks: false), move("BRPOPLPUSH", takesEnds: false, blocks: true),
    ]

    private enum Kind {
        case list, sortedSet

        var group: CommandGroup { self == .list ? .list : .sortedSet }

        func end(_ word: Word) throws(RESPError) -> End {
            if word == (self == .list ? "LEFT" : "MIN") { return .first }
            guard word == (self == .list ? "RIGHT" : "MAX") else { throw .syntax }
            return .last
        }

        /// For each element its parts: itself, and in a sorted set its score.
        func pop(_ count: Int, at end: End, of name: ByteBuffer, _ keys: Keyspace) throws(RESPError) -> [[RESPValue]] {
            guard self == .sortedSet else { return try keys.list(name).pop(count, at: end).map { [.bulk($0)] } }
            let set = try keys.sortedSet(name)
            let scores = try set.scores(in: end.range(count, of: set.count))
            try set.members.remove(scores.map(\.member))
            return end.ordered(scores).map { [.bulk($0.member), .double($0.score)] }
        }
    }

    private static func listPop(_ name: String, _ end: End, _ summary: String) -> DataCommand {
        .onKeys(name, "key [count]", .list, .writes, summary) { (keys, arguments) throws(RESPError) in
            guard arguments.count < 4 else { throw .wrongCount(for: name) }
            guard arguments.count > 2 else { return .bulkOrNull(try keys.list(arguments[1]).pop(1, at: end).first) }
            let (count, list) = (try arguments.size(2, "value"), try keys.list(arguments[1]))
            return list.count == 0 ? .nullArray : .array(try list.pop(count, at: end).map(RESPValue.bulk))
        }
    }

    private static func sortedPop(_ name: String, _ end: End, _ summary: String) -> DataCommand {
        .onKeys(name, "key [count]", .sortedSet, .writes, summary) { (keys, arguments) throws(RESPError) in
            guard arguments.count < 4 else { throw .syntax }
            let count = arguments.count > 2 ? try arguments.size(2, "value") : nil
            let parts = Array(try Kind.sortedSet.pop(count ?? 1, at: end, of: arguments[1], keys).joined())
            return count == nil ? .array(parts) : .pairs(parts)
        }
    }

    private static func blockingPop(_ name: String, _ kind: Kind, _ end: End) -> DataCommand {
        .onKeys(
            name, "key ... timeout", kind.group, .writes, keys: .allButLast, timeout: -1,
            "\(name.dropFirst()) of the first key that has an element; waits for one"
        ) { (keys, arguments) throws(RESPError) in
            _ = try arguments.timeout(-1)
            for name in arguments.dropFirst(1).dropLast() {
                if let parts = try kind.pop(1, at: end, of: name, keys).first { return .array([.bulk(name)] + parts) }
            }
            return .nullArray
        }
    }

    private static func multiPop(_ name: String, _ kind: Kind, blocks: Bool) -> DataCommand {
        let counter = blocks ? 2 : 1
        return .onKeys(
            name,
            "\(blocks ? "timeout " : "")numkeys key ... \(kind == .list ? "LEFT|RIGHT" : "MIN|MAX") [COUNT count]",
            kind.group, .writes, keys: .counted(at: counter), timeout: blocks ? 1 : nil,
            "Pops from the first key that has elements\(blocks ? "; waits for one" : "")"
        ) { (keys, arguments) throws(RESPError) in
            let keyCount = try arguments[counter].number(atLeast: 1, or: "numkeys should be greater than 0")
            guard keyCount < arguments.count - counter - 1 else { throw .syntax }
            let end = try kind.end(arguments.word(counter + keyCount + 1))
            var reader = OptionReader(arguments, from: counter + keyCount + 2)
            var count: Int?
            while let option = reader.next() {
                guard option == "COUNT", count == nil else { throw .syntax }
                count = try reader.value().number(atLeast: 1, or: "count should be greater than 0")
            }
            if blocks { _ = try arguments.timeout(1) }
            for name in arguments.dropFirst(counter + 1).prefix(keyCount) {
                let popped = try kind.pop(count ?? 1, at: end, of: name, keys)
                if !popped.isEmpty {
                    return .array([.bulk(name), .array(popped.map { kind == .list ? $0[0] : .array($0) })])
                }
            }
            return .nullArray
        }
    }

    private static func move(_ name: String, takesEnds: Bool, blocks: Bool) -> DataCommand {
        .onKeys(
            name, "source destination\(takesEnds ? " LEFT|RIGHT LEFT|RIGHT" : "")\(blocks ? " timeout" : "")", .list,
            .writes,
            keys: .firstTwo, timeout: blocks ? -1 : nil,
            "Moves an element to another list\(blocks ? "; waits for one" : "")"
        ) { (keys, arguments) throws(RESPError) in
            let from = takesEnds ? try Kind.list.end(arguments.word(3)) : End.last
            let to = takesEnds ? try Kind.list.end(arguments.word(4)) : End.first
            if blocks { _ = try arguments.timeout(-1) }
            let source = try keys.list(arguments[1])
            guard let element = try source.elements(in: from.range(1, of: source.count)).first else { return .null }
            let destination = try keys.list(arguments[2])
            try keys.check(length: element.readableBytes)
            _ = try source.pop(1, at: from)
            try destination.push([element], at: to)
            return .bulk(element)
        }
    }
}

extension List {
    /// The outermost one first.
    fileprivate func pop(_ wanted: Int, at end: End) throws(RESPError) -> [ByteBuffer] {
        let range = end.range(wanted, of: count)
        let elements = try elements(in: range)
        try replace(range, with: [])
        return end.ordered(elements)
    }
}

extension Arguments {
    /// In milliseconds, rounded up; nil for 0. The place counts from the end where it is negative.
    fileprivate func timeout(_ place: Int) throws(RESPError) -> Int64? {
        guard let seconds = Double(redisText: self[place < 0 ? count + place : place]) else {
            throw .bad("timeout is not a float or out of range")
        }
        let milliseconds = (seconds * 1_000).rounded(.up)
        guard milliseconds >= 0 else { throw .bad("timeout is negative") }
        guard let timeout = Int64(exactly: milliseconds) else { throw .bad("timeout is out of range") }
        return timeout == 0 ? nil : timeout
    }
}

extension DataCommand {
    /// How many milliseconds a blocking command waits; nil: for ever. Any other command waits for 0.
    package func timeout(in arguments: Arguments) throws(RESPError) -> Int64? {
        guard let timeout else { return 0 }
        return try arguments.timeout(timeout)
    }
}
