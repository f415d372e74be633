// Whole keys: reading, replacing and moving them.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

extension Keyspace {
    /// O(size of the key).
    package func value(of name: ByteBuffer) throws(RESPError) -> RedisValue {
        let head = try head(name)
        guard let state = head.state, state.tree != nil else {
            return try records.decoding { () throws(TypeFault) in try RedisUnion.value(of: head.object) }
        }
        let content: RedisValue.Content
        switch state.family {
        case .list:
            let list = try list(name)
            content = .list(try list.elements(in: 0 ..< list.count))
        case .sortedSet:
            let set = try sortedSet(name)
            content = .sortedSet(try set.scores(in: 0 ..< set.count))
        case .set: content = .set(try set(name).all().map(\.name).ascending())
        default: content = .hash(try hash(name).all().lastOfEach(\.name))
        }
        return RedisValue(content, until: state.until)
    }

    /// Replaces a key and its TTL. An empty collection removes the key. Elements may come in any order.
    package func store(_ value: RedisValue, as name: ByteBuffer) throws(RESPError) {
        if case .string(let text) = value.content {
            return try assign(text, to: name, value.until.map { .until($0) } ?? .forEver)
        }
        // A refusal must come before the first change.
        try check(length: value.content.longestElement)
        try remove(name)
        switch value.content {
        case .nothing, .string: break
        case .hash(let pairs): try hash(name).put(pairs)
        case .set(let members): try set(name).put(members.map { RedisPair($0, ByteBuffer()) })
        case .sortedSet(let scores): try sortedSet(name).put(scores)
        case .list(let elements): try list(name).replace(0 ..< 0, with: elements)
        case .sketch(let sketch): try perform(.count(sketch), on: name)
        }
        if let until = value.until, try family(of: name) != nil { try setDeadline(until, of: name) }
    }

    /// Moves a key that is there, with its TTL, in place of another. Pages stay where they are.
    package func rename(_ name: ByteBuffer, to target: ByteBuffer) throws(RESPError) {
        guard name != target else { return }
        let head = try head(name)
        guard let state = head.state, let family = state.family, let pages = try head.pages(records) else {
            try store(value(of: name), as: target)
            try remove(name)
            return
        }
        // That takes in the elements which a plain write has left beside the tree.
        if family != .list, head.object.siblings.count > 1 {
            _ = try members(name, family)
            try closeAll()
        }
        guard let id = pages.id, let moved = try TreePages(id, of: head.key, records) else { throw TreePages.torn }
        try remove(target)
        moved.owner = key(target)
        try moved.save()
        try records.perform(.release(tree: id), on: head.key)
        try create(target, fromTree: id, of: family, until: state.until)
    }

    /// Gives an absent key a tree whose root names that key.
    func create(_ name: ByteBuffer, fromTree id: UInt64, of family: RedisFamily, until: WallTime?) throws(RESPError) {
        try records.perform(.tree(family, id: id), on: key(name))
        if let until { try setDeadline(until, of: name) }
        if family == .list || family == .sortedSet { ready(name) }
    }
}

extension RedisValue.Content {
    /// In bytes, with its value or score.
    var longestElement: Int {
        switch self {
        case .nothing, .string, .sketch: 0
        case .hash(let pairs): pairs.reduce(0) { max($0, $1.name.readableBytes + $1.value.readableBytes) }
        case .set(let elements), .list(let elements): elements.reduce(0) { max($0, $1.readableBytes) }
        case .sortedSet(let scores): scores.reduce(0) { max($0, $1.member.readableBytes + MemoryLayout<Double>.size) }
        }
    }
}
