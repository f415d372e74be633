// Sets.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTransport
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
        add(ElementList(Array(arguments.dropFirst(2))).elements, to: arguments[1]) { .addMembers(ElementList($0)) }
    }

    func srem(_ arguments: Arguments) throws(RESPError) -> Step { take(arguments, from: .set) }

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
            guard let count else { return .answer(.bulkOrNull(members.pick(1, drawing: self.draw).first)) }
            if count >= 0 { return .answer(.array(members.pick(Int(count), drawing: self.draw).map { .bulk($0) })) }
            // Each is copied once, however often it is drawn.
            let all = Array(members)
            return .answer(.array(all.isEmpty ? [] : (0 ..< -count).map { _ in .bulk(all[self.draw(all.count)]) }))
        }
    }

    func spop(_ arguments: Arguments) throws(RESPError) -> Step {
        guard arguments.count < 4 else { throw .syntax }
        let count: Int? = if arguments.count > 2 { try arguments.size(2, "value") } else { nil }
        let pop = RedisOperation.pop(count: count ?? 1, seed: UInt64(draw(.max)))
        return write(arguments[1], pop, returning: .previous, unmet: count == nil ? .null : .set([])) { written in
            let popped = RedisNames(of: .set, in: written.object)
            return count == nil ? .bulkOrNull(popped.first) : .set(popped.map { .bulk($0) })
        }
    }

    // MARK: Several sets

    /// The member is added first, so no failure loses it. Its removal decides which of several clients has moved it.
    func smove(_ arguments: Arguments) throws(RESPError) -> Step {
        let (source, target, member) = (arguments[1], arguments[2], arguments[3])
        return readAll([source, target], .named([member]), decidesWrite: true) { (found) throws(RESPError) in
            guard let members = try found[0].state(of: .set) else { return .answer(.count(0)) }
            _ = try found[1].state(of: .set)
            guard members.hasMember(member) else { return .answer(.count(0)) }
            if source == target { return .answer(.count(1)) }
            let addition = self.writing(target, .addMembers(ElementList(member)), returning: .result)
            return .ask(addition) { (reply) throws(RESPError) in
                self.finishMove(of: member, from: source, to: target, try Self.written(reply))
            }
        }
    }

    /// A client that loses takes back what it has added, unless another one has added the member since.
    private func finishMove(
        of member: ByteBuffer, from source: ByteBuffer, to target: ByteBuffer, _ addition: Written?
    ) -> Step {
        let removal = RedisOperation.take(ElementList(member), from: .set)
        return .ask(writing(source, .guarded(.present, removal))) { (reply) throws(RESPError) in
            if try Self.written(reply, followsWrite: true) != nil { return .answer(.count(1)) }
            guard let added = addition?.last, addition?.added(of: 1) == 1 else { return .answer(.count(0)) }
            let undoing = self.writing(target, .guarded([.present, .unchanged], removal), seen: VersionVector([added]))
            return .ask(undoing) { (reply) throws(RESPError) in
                if reply.result.failure?.unmet != .modified { _ = try Self.written(reply, followsWrite: true) }
                return .answer(.count(0))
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

    /// Replaces the first key. If that is a source too, it must be as it was read, or a write in between would be lost.
    /// - Parameter deadline: until when the command begins anew for that reason; nil: as long as a request may take.
    private func store(_ arguments: Arguments, _ combination: Combination, until deadline: NIODeadline? = nil) -> Step {
        let (target, sources) = (arguments[1], arguments.dropFirst(2))
        let deadline = deadline ?? .now() + timeLimit.timeAmount
        return readAll(sources, .undecoded, decidesWrite: true) { (found) throws(RESPError) in
            let (table, numbers) = try Self.combined(found[...], combination)
            let members = numbers.map(table.name)
            let first = Array(members.prefix(self.mostEntries))
            let seen = zip(sources, found).first { $0.0 == target }?.1.context
            let replacing = Self.replacing(with: first, ifUnchanged: seen != nil)
            return .ask(self.writing(target, replacing, seen: seen)) { (reply) throws(RESPError) in
                if reply.result.failure?.unmet == .modified {
                    guard NIODeadline.now() < deadline else { throw Self.targetChanged }
                    return self.store(arguments, combination, until: deadline)
                }
                _ = try Self.written(reply)
                return self.writeInParts(members.dropFirst(first.count), counted: first.count) {
                    self.writing(target, .addMembers(ElementList($0)))
                } count: { part, _ in
                    part.count
                }
            }
        }
    }

    private static func replacing(with members: [ByteBuffer], ifUnchanged: Bool) -> RedisOperation {
        let rule: RedisOperation.Guard = ifUnchanged ? .unchanged : []
        if members.isEmpty { return .guarded(rule.union(.present), .remove) }
        return .guarded(rule, .addMembers(ElementList(members), replacing: true))
    }

    private static let targetChanged = RESPError(
        "TRYAGAIN the destination is also a source, and other clients kept writing it: nothing was stored")
}
