// The commands that are about all keys.

import CoterieGateway
import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    private func walk(from partition: Int = 0) throws(RESPError) -> KeyWalk {
        guard let type = node.layout.bucketType(named: Self.place) else {
            throw RESPError(Failure(.unknownBucketType, ""))
        }
        return KeyWalk(
            ListingProgress(.keys(bucket: Self.bucket), of: type, in: node.layout, from: partition),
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
            case "MATCH": walk.pattern = try Pattern(reader.value(), node.limits)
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
            return self.readAll(walk.names, .outline) { (found) throws(RESPError) in
                let fitting = zip(walk.names, found).filter { Self.typeName($1.content) == type }
                return .answer(.array([cursor, .array(fitting.map { .bulk($0.0) })]))
            }
        }
    }

    func keys(_ arguments: Arguments) throws(RESPError) -> Step {
        let walk = try walk()
        walk.pattern = try Pattern(arguments[1], node.limits)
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
