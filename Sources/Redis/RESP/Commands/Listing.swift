// The commands that are about all keys.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRing
import CoterieWire
import NIOCore

extension Command {
    static let listing: [Command] = [
        .init(
            "SCAN", "cursor [MATCH pattern] [COUNT count] [TYPE type]", .generic, .runsAlone,
            "The keys of the whole database, some at a time", RESPClient.withinOwnSlots(RESPClient.scan)),
        .init(
            "KEYS", "pattern", .generic, .runsAlone, "The keys of the whole database at once",
            RESPClient.withinOwnSlots(RESPClient.keys)),
        .init("RANDOMKEY", "", .generic, .runsAlone, "Some key", RESPClient.withinOwnSlots(RESPClient.randomkey)),
        .init(
            "DBSIZE", "", .generic, .runsAlone, "How many keys the database has",
            RESPClient.withinOwnSlots(RESPClient.dbsize)),
        .init(
            "FLUSHDB", "[ASYNC|SYNC]", .server, writes: true, .runsAlone,
            "Removes the keys of the whole database, one by one",
            RESPClient.withinOwnSlots(RESPClient.flushdb)),
        .init(
            "FLUSHALL", "[ASYNC|SYNC]", .server, writes: true, .runsAlone, "The same for all databases",
            RESPClient.withinOwnSlots(RESPClient.flushall)),
    ]
}

/// The words of a `SCAN` behind its cursor.
private struct ScanOptions: Sendable {
    /// More than Redis' 10, since each call asks other nodes.
    var count = 100
    var pattern: Pattern?
    var type: String?

    init(_ arguments: Arguments) throws(RESPError) {
        var reader = OptionReader(arguments, from: 2)
        while let option = reader.next() {
            switch option {
            case "MATCH":
                let word = try reader.value()
                pattern = word.readableBytesView.elementsEqual("*".utf8) ? nil : try Pattern(word)
            case "COUNT":
                count = Int(clamping: try reader.whole())
                guard count > 0 else { throw .syntax }
            case "TYPE": type = String(buffer: try reader.value()).lowercased()
            default: throw .syntax
            }
        }
    }
}

extension RESPClient {
    private func walk(from partition: Int = 0, at position: ByteBuffer? = nil) throws(RESPError) -> KeyWalk {
        KeyWalk(
            try KeyPages(of: database.bucket, in: node.layout, within: share, from: partition, at: position),
            timeout: options.timeout,
            limits: node.limits)
    }

    func scan(_ arguments: Arguments) throws(RESPError) -> Step {
        let cursor = try arguments.cursor(1)
        let (options, partition) = (try ScanOptions(arguments), ScanCursors.partition(of: cursor))
        guard let name = ScanCursors.name(of: cursor, in: database) else {
            return try scan(walk(from: partition), options)
        }
        if let position = loop.cursors.position(named: name) {
            return try scan(walk(from: partition, at: position), options)
        }
        return .call { [self] resume in
            node.broadcast(ServerTopic.whoKnowsCursor.broadcast(about: name)) { positions in
                resume { () throws(RESPError) in
                    try self.scan(self.walk(from: partition, at: positions.min { $0.isOrderedBefore($1) }), options)
                }
            }
        }
    }

    private func scan(_ walk: KeyWalk, _ options: ScanOptions) throws(RESPError) -> Step {
        // Few names may match a pattern: its pages are not cut, and an empty answer tells how far the walk has come.
        (walk.pattern, walk.isExact) = (options.pattern, options.pattern == nil)
        walk.wanted = min(options.count, KeyWalk.namesThatFit(node.limits))
        walk.pause = .now() + .milliseconds(100)
        return try walk.go { [self] () throws(RESPError) in
            let cursor = RESPValue.string(
                "\(loop.cursors.cursor(for: walk.pages, in: database, hashKey: node.layout.hashKey))")
            guard let type = options.type else {
                return .answer(.array([cursor, .array(walk.names.map { .bulk($0) })]))
            }
            let reads = walk.names.map { requests.reading(database.key($0), names: [], needsValues: false) }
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
        if Scope(prefix: database.bucket).map(node.session.rights.readsAll) == true {
            return walk.sum(walk.pages.counting)
        }
        // Only a listing can leave out the keys that the user may not read.
        walk.keepsNames = false
        return try walk.go { () throws(RESPError) in .answer(.count(walk.count)) }
    }

    /// One of the first page of keys of a partition that is drawn, or of those behind it where it has none.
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

    func flushdb(_ arguments: Arguments) throws(RESPError) -> Step { try flush([database], arguments) }
    func flushall(_ arguments: Arguments) throws(RESPError) -> Step { try flush(Database.all, arguments) }

    private func flush(_ databases: [Database], _ arguments: Arguments) throws(RESPError) -> Step {
        let flush = try Flush(databases.map(\.bucket), within: share, for: self)
        guard Flush.hasOnlyMode(arguments, from: 1) else { throw .syntax }
        return .call { resume in flush.run { error in resume { .answer(error.map { .error($0) } ?? .ok) } } }
    }
}
