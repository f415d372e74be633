// Sets: an addition wins over a removal that has not seen it.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    static func members(_ content: RedisValue.Content) throws(RESPError) -> [ByteBuffer] {
        switch content {
        case .nothing: return []
        case .set(let members): return members
        default: throw .wrongType
        }
    }

    func sadd(_ arguments: Arguments) throws(RESPError) -> Step {
        let members = ElementList(Array(arguments.dropFirst(2))).elements
        return try add(members[...], to: arguments[1]) { part, _ in .addMembers(ElementList(part)) }
    }

    /// Makes as many updates of it as there have to be; answers how much was new.
    func add<Part: Sendable>(
        _ parts: ArraySlice<Part>, to name: ByteBuffer, seen: VersionVector? = nil, newBefore: Int = 0,
        isFirst: Bool = true,
        _ operation: @escaping @Sendable ([Part], _ isFirst: Bool) -> RedisOperation
    ) throws(RESPError) -> Step {
        // Half of what one may write: notes of what it takes away need room, too.
        let most = max(1, node.limits.maxUpdateEntries / 2)
        let now = Array(parts.prefix(most))
        let rest = parts.dropFirst(most)
        let request = writing(name, operation(now, isFirst), seen: seen, returnsObject: true)
        let then: @Sendable (ClientReply) throws(RESPError) -> Step = { (reply) throws(RESPError) in
            let written = try Self.written(reply)
            let added = written.last.map { RedisUnion.added(by: $0, count: now.count, in: written.object) } ?? 0
            if rest.isEmpty { return .answer(.count(newBefore + added)) }
            return try self.add(rest, to: name, newBefore: newBefore + added, isFirst: false, operation)
        }
        return rest.isEmpty ? .write(request, then: then) : .part(request, then: then)
    }

    func srem(_ arguments: Arguments) throws(RESPError) -> Step {
        take(Array(arguments.dropFirst(2)), from: arguments[1], .set) { (content) throws(RESPError) in
            try Self.members(content)
        }
    }

    /// Takes names away; answers how many of them were there.
    func take(
        _ names: [ByteBuffer], from key: ByteBuffer, _ family: RedisFamily,
        _ present: @escaping @Sendable (RedisValue.Content) throws(RESPError) -> [ByteBuffer]
    ) -> Step {
        read(key, .named(names), needsValues: false) { (found) throws(RESPError) in
            let there = Set(try present(found.content)).intersection(names)
            guard !there.isEmpty else { return .answer(.count(0)) }
            let operation = RedisOperation.take(ElementList(Array(there)), from: family)
            // Nothing was taken: somebody else was quicker.
            return self.write(key, operation, seen: found.context) { .count($0.last == nil ? 0 : there.count) }
        }
    }

    func smembers(_ arguments: Arguments) throws(RESPError) -> Step { tell(arguments[1], .set, as: .set) }
    func scard(_ arguments: Arguments) throws(RESPError) -> Step { count(arguments[1], .set) }

    func sismember(_ arguments: Arguments) throws(RESPError) -> Step {
        read(arguments[1], .named([arguments[2]])) { (found) throws(RESPError) in
            .answer(.flag(try found.state(of: .set)?.hasMember(arguments[2]) ?? false))
        }
    }

    func smismember(_ arguments: Arguments) throws(RESPError) -> Step {
        read(arguments[1], .named(arguments.dropFirst(2))) { (found) throws(RESPError) in
            let members = Set(try Self.members(found.content))
            return .answer(.array(arguments.dropFirst(2).map { .flag(members.contains($0)) }))
        }
    }

    // MARK: By chance

    func srandmember(_ arguments: Arguments) throws(RESPError) -> Step {
        guard arguments.count < 4 else { throw .syntax }
        let count: Int64? = if arguments.count > 2 { try arguments.whole(2) } else { nil }
        // With a negative one a member may come more than once: so many bytes are made of few.
        guard count ?? 0 >= -1_000_000 else { throw .bad("value is out of range") }
        return read(arguments[1], .undecoded) { (found) throws(RESPError) in
            let members = try found.names(of: .set)
            guard let count else { return .answer(.bulkOrNull(self.pick(1, of: members).first)) }
            if count >= 0 { return .answer(.array(self.pick(Int(count), of: members).map { .bulk($0) })) }
            // Each is copied once, however often it is drawn.
            let all = Array(members)
            return .answer(.array(all.isEmpty ? [] : (0 ..< -count).map { _ in .bulk(all[self.draw(all.count)]) }))
        }
    }

    /// So many different ones, or all.
    private func pick(_ count: Int, of members: RedisNames) -> [ByteBuffer] {
        var numbers = Array(members.indices)
        let count = min(count, numbers.count)
        for place in 0 ..< count { numbers.swapAt(place, place + draw(numbers.count - place)) }
        return numbers.prefix(count).map { members[$0] }
    }

    func spop(_ arguments: Arguments) throws(RESPError) -> Step {
        guard arguments.count < 4 else { throw .syntax }
        guard arguments.count == 2 else {
            let count = try arguments.size(2, "value")
            return replace(arguments[1], .undecoded) { (found) throws(RESPError) in
                let picked = self.pick(count, of: try found.names(of: .set))
                let answer = RESPValue.set(picked.map { .bulk($0) })
                // Who gets fewer than were asked for is told that there were no others.
                let rule: RedisOperation.Guard = picked.count < count ? .unchanged : [.unchanged, .present]
                return picked.isEmpty
                    ? .nothing(answer) : .write(.take(ElementList(picked), from: .set), answer, if: rule)
            }
        }
        return read(arguments[1], .undecoded) { (found) throws(RESPError) in
            guard let picked = self.pick(1, of: try found.names(of: .set)).first else { return .answer(.null) }
            let operation = RedisOperation.take(ElementList(picked), from: .set)
            return .write(self.writing(arguments[1], operation, seen: found.context)) { (reply) throws(RESPError) in
                // Nothing was taken: others were quicker.
                try Self.written(reply).last == nil ? try self.spop(arguments) : .answer(.bulk(picked))
            }
        }
    }

    // MARK: Several sets

    /// Two updates, one after the other: for a moment the member is in both.
    func smove(_ arguments: Arguments) throws(RESPError) -> Step {
        let (source, target, member) = (arguments[1], arguments[2], arguments[3])
        return readAll([source, target], .named([member])) { (found) throws(RESPError) in
            _ = try Self.members(found[1].content)
            guard try Self.members(found[0].content).contains(member) else { return .answer(.count(0)) }
            if source == target { return .answer(.count(1)) }
            let addition = self.writing(target, .addMembers(ElementList(member)), seen: found[1].context)
            return .ask(addition) { (reply) throws(RESPError) in
                try Self.checkWritten(reply)
                let removal = RedisOperation.take(ElementList(member), from: .set)
                return self.write(source, removal, seen: found[0].context) { .count($0.last == nil ? 0 : 1) }
            }
        }
    }

    func sunion(_ arguments: Arguments) throws(RESPError) -> Step { combine(arguments.dropFirst(1), .union) }
    func sinter(_ arguments: Arguments) throws(RESPError) -> Step { combine(arguments.dropFirst(1), .intersection) }
    func sdiff(_ arguments: Arguments) throws(RESPError) -> Step { combine(arguments.dropFirst(1), .difference) }

    func sunionstore(_ arguments: Arguments) throws(RESPError) -> Step { store(arguments, .union) }
    func sinterstore(_ arguments: Arguments) throws(RESPError) -> Step { store(arguments, .intersection) }
    func sdiffstore(_ arguments: Arguments) throws(RESPError) -> Step { store(arguments, .difference) }

    private enum Combination { case union, intersection, difference }

    private func combine(_ names: ArraySlice<ByteBuffer>, _ combination: Combination) -> Step {
        readAll(names, .undecoded) { (found) throws(RESPError) in
            let (table, numbers) = try Self.combined(found[...], combination)
            return .answer(.table(TableAnswer(table: table, form: .set, numbers: numbers)))
        }
    }

    /// Of one set or more. Only two tables are there at a time.
    private static func combined(
        _ found: ArraySlice<Found>, _ combination: Combination
    ) throws(RESPError) -> (table: RedisTable, ascending: [Int]) {
        let found = combination == .intersection ? found.sorted { $0.entries < $1.entries } : Array(found)
        var table = try found[0].table(of: .set)
        if combination == .union {
            for each in found.dropFirst() { table.formUnion(try each.table(of: .set)) }
            return (table, table.ascending())
        }
        var numbers = table.numbers()
        for each in found.dropFirst() {
            let areFew = numbers.count < each.entries / entriesForALookUp
            let other = try each.table(of: .set, about: areFew ? numbers.map(table.name) : nil)
            numbers.removeAll { table.shares($0, with: other) == (combination == .difference) }
        }
        return (table, table.ascending(numbers))
    }

    /// To look a name up takes as long as to read so many entries: an estimate.
    private static let entriesForALookUp = 8

    /// In place of whatever the first key was.
    private func store(_ arguments: Arguments, _ combination: Combination) -> Step {
        readAll(arguments.dropFirst(1), .undecoded) { (found) throws(RESPError) in
            let (table, numbers) = try Self.combined(found.dropFirst(), combination)
            let members = numbers.map(table.name)
            if members.isEmpty {
                guard found[0].isThere else { return .answer(.count(0)) }
                return self.write(arguments[1], .remove, seen: found[0].context) { _ in .count(0) }
            }
            return try self.add(members[...], to: arguments[1], seen: found[0].context) { part, isFirst in
                .addMembers(ElementList(part), replacing: isFirst)
            }
        }
    }
}
