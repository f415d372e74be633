// The commands that are about all keys.

import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

extension Command {
    static let listing: [Command] = [
        .init(
            "SCAN", "cursor [MATCH pattern] [COUNT count] [TYPE type]", .generic, .runsAlone,
            "The keys of the whole database, some at a time", RESPClient.scan),
        .init("KEYS", "pattern", .generic, .runsAlone, "The keys of the whole database at once", RESPClient.keys),
        .init("RANDOMKEY", "", .generic, .runsAlone, "Some key", RESPClient.randomkey),
        .init("DBSIZE", "", .generic, .runsAlone, "How many keys the database has: it counts them", RESPClient.dbsize),
    ]
}

extension RESPClient {
    private func walk(from partition: Int = 0) throws(RESPError) -> KeyWalk {
        guard let type = node.layout.bucketType(named: Database.type) else {
            throw RESPError(Failure(.unknownBucketType, ""))
        }
        return KeyWalk(
            ListingProgress(.keys(bucket: database.bucket), of: type, in: node.layout, from: partition),
            timeout: options.timeout, limits: node.limits)
    }

    /// The cursor is the number of the next partition: it means the same at every node, and costs nothing between calls.
    func scan(_ arguments: Arguments) throws(RESPError) -> Step {
        guard let cursor = arguments[1].wholeNumber, cursor >= 0 else { throw .bad("invalid cursor") }
        let walk = try walk(from: Int(cursor))
        walk.wanted = 10
        // Few names may match a pattern: an empty page tells how far it has come.
        walk.pause = .now() + .milliseconds(100)
        var type: String?
        var reader = OptionReader(arguments, from: 2)
        while let option = reader.next() {
            switch option {
            case "MATCH": walk.pattern = try Pattern(reader.value())
            case "COUNT":
                walk.wanted = Int(clamping: try reader.whole())
                guard walk.wanted > 0 else { throw .syntax }
            case "TYPE": type = String(buffer: try reader.value()).lowercased()
            default: throw .syntax
            }
        }
        return try walk.go { [type] () throws(RESPError) in
            let cursor = RESPValue.string("\(walk.cursor)")
            guard let type else { return .answer(.array([cursor, .array(walk.names.map { .bulk($0) })])) }
            let reads = walk.names.map { self.requests.reading(self.database.key($0), names: [], needsValues: false) }
            return .askAll(reads) { (replies) throws(RESPError) in
                var fitting: [RESPValue] = []
                for (name, reply) in zip(walk.names, replies) {
                    let found = try self.requests.reply(of: "TYPE", to: Requests.object(reply), omitsValues: true)
                    if found == .simple(type) { fitting.append(.bulk(name)) }
                }
                return .answer(.array([cursor, .array(fitting)]))
            }
        }
    }

    func keys(_ arguments: Arguments) throws(RESPError) -> Step {
        let walk = try walk()
        walk.pattern = try Pattern(arguments[1])
        return try walk.go { () throws(RESPError) in .answer(.array(walk.names.map { .bulk($0) })) }
    }

    func dbsize(_ arguments: Arguments) throws(RESPError) -> Step {
        let walk = try walk()
        walk.keepsNames = false
        return try walk.go { () throws(RESPError) in .answer(.count(walk.count)) }
    }

    /// One of the keys of a partition that is drawn, or of those behind it where it has none.
    func randomkey(_ arguments: Arguments) throws(RESPError) -> Step {
        let later = try walk(from: draw(node.layout.partitionCount))
        later.wanted = 1
        let all = try walk()
        all.wanted = 1
        return try later.go { () throws(RESPError) in
            if later.count > 0 { return .answer(.bulk(later.names[self.draw(later.count)])) }
            return try all.go { () throws(RESPError) in
                .answer(all.count == 0 ? .null : .bulk(all.names[self.draw(all.count)]))
            }
        }
    }
}
