// The specification of the type redis. An operation takes away some of what its minter had seen, by its kind and names alone,
// and writes parts of its own. A part is live that nobody who had seen it has taken away.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

extension RedisUnion: Lawful {
    public static func randomOperation(
        using random: inout SeededGenerator, among replicas: [ReplicaID]
    ) -> RedisOperation {
        func name() -> ByteBuffer { ByteBuffer(string: ["k", "l"][random.below(2)]) }
        func value() -> ByteBuffer { ByteBuffer(string: ["7", "1.5", "x", ""][random.below(4)]) }
        func names() -> ElementList { ElementList((0 ..< 1 + random.below(2)).map { _ in name() }) }
        func number() -> RedisNumber {
            random.chance(1, in: 4)
                ? RedisNumber(ByteBuffer(string: "0.1")) ?? .init(1) : .init(Int64(random.below(9)) - 3)
        }
        switch random.below(100) {
        case 0 ..< 8: return .assign(value(), .forEver, [.none, .absent, .present][random.below(3)])
        case 8 ..< 11: return .append(ByteBuffer(string: "1"))
        case 11 ..< 32: return .add(number(), to: .string, isWhole: false)
        case 32 ..< 40: return .fields([RedisPair(name(), value()), RedisPair(name(), value())])
        case 40 ..< 56: return .add(number(), to: .field(name()), isWhole: false)
        case 56 ..< 60: return .take(names(), from: .hash)
        case 60 ..< 68: return .addMembers(names(), replacing: random.chance(1, in: 8))
        case 68 ..< 74: return .take(names(), from: .set)
        case 74 ..< 78: return .scores([RedisScore(name(), Double(random.below(3)))])
        case 78 ..< 84: return .add(number(), to: .score(name()), isWhole: false)
        case 84 ..< 87: return .take(names(), from: .sortedSet)
        case 87 ..< 97: return .remove
        case 97:
            var sketch = DistinctSketch()
            sketch.insert(name())
            return .count(sketch)
        // What has no specification.
        case 98: return .assign(value(), .until(WallTime(milliseconds: 500 + Int64(random.below(7) * 1_000))), .none)
        default:
            return .setLifetime(
                random.chance(1, in: 3) ? nil : WallTime(milliseconds: 500 + Int64(random.below(7) * 1_000)))
        }
    }

    public static func expected(after past: Past<RedisOperation>) throws -> RedisValue? {
        for (_, operation) in past.whole.operations {
            switch operation {
            case .end, .setLifetime, .assign(_, .until, _): return nil
            default: break
            }
        }
        return RedisValue(try RedisModel(past).content)
    }
}

/// A cell, or a member of a set.
private struct Place: Hashable {
    let family: RedisFamily
    let name: ByteBuffer

    init(_ family: RedisFamily, _ name: ByteBuffer = ByteBuffer()) { (self.family, self.name) = (family, name) }
}

/// One thing that an event wrote.
private struct RedisPart {
    enum Kind {
        case assigned(ByteBuffer)
        case added(RedisNumber)
        case member
        case sketch(DistinctSketch)
    }

    let event: PastEvent<RedisOperation>
    let place: Place
    let kind: Kind
}

/// What is live after a past.
private struct RedisModel {
    let past: Past<RedisOperation>
    let live: [RedisPart]

    init(_ past: Past<RedisOperation>) throws {
        self.past = past
        var live: [RedisPart] = []
        for (event, operation) in past.operations {
            for part in try Self.parts(of: operation, event, past) {
                let isTaken = past.operations.contains { other, operation in
                    other.seen.contains(event.number) && operation.takes(part.place)
                }
                if !isTaken { live.append(part) }
            }
        }
        self.live = live
    }

    private static func parts(
        of operation: RedisOperation, _ event: PastEvent<RedisOperation>, _ past: Past<RedisOperation>
    ) throws -> [RedisPart] {
        func part(_ family: RedisFamily, _ name: ByteBuffer, _ kind: RedisPart.Kind) -> RedisPart {
            RedisPart(event: event, place: Place(family, name), kind: kind)
        }
        switch operation {
        case .assign(let value, _, _): return [part(.string, ByteBuffer(), .assigned(value))]
        case .append(let value):
            var text = ByteBuffer()
            if case .string(let before) = try RedisModel(past.before(event)).content { text = before }
            text.writeImmutableBuffer(value)
            return [part(.string, ByteBuffer(), .assigned(text))]
        case .add(let number, let cell, _): return [part(cell.family, cell.name, .added(number))]
        case .setFields(let pairs): return pairs.map { part(.hash, $0.name, .assigned($0.value)) }
        case .setScores(let pairs): return pairs.map { part(.sortedSet, $0.name, .assigned($0.value)) }
        case .addMembers(let members, _): return members.elements.map { part(.set, $0, .member) }
        case .count(let sketch, _): return [part(.sketch, ByteBuffer(), .sketch(sketch))]
        case .overwrite, .addToScore, .take, .pop, .remove, .end, .setLifetime, .guarded, .procedure: return []
        }
    }

    var content: RedisValue.Content {
        guard let family = live.map(\.place.family).min() else { return .nothing }
        let parts = live.filter { $0.place.family == family }
        let names = Set(parts.map(\.place.name)).sorted { $0.isOrderedBefore($1) }
        func cell(_ name: ByteBuffer) -> [RedisPart] { parts.filter { $0.place.name == name } }
        switch family {
        case .string: return .string(text(parts))
        case .hash: return .hash(names.map { RedisPair($0, text(cell($0))) })
        case .set: return .set(names)
        case .sortedSet:
            return .sortedSet(names.map { RedisScore($0, score(cell($0))) }.sorted(by: RedisScore.isOrdered))
        case .sketch:
            var all = DistinctSketch()
            for part in parts { if case .sketch(let sketch) = part.kind { all.merge(sketch) } }
            return .sketch(all)
        case .list: preconditionFailure("no operation makes a list")
        }
    }

    private func text(_ parts: [RedisPart]) -> ByteBuffer {
        let sum = sum(parts)
        guard let latest = latest(parts) else { return ByteBuffer(string: "\(sum)") }
        let isAddedTo = parts.contains { if case .added = $0.kind { true } else { false } }
        guard isAddedTo, let total = RedisNumber(latest)?.adding(sum) else { return latest }
        return ByteBuffer(string: "\(total)")
    }

    private func score(_ parts: [RedisPart]) -> Double {
        let bits: UInt64 = latest(parts)?.getInteger(at: 0) ?? 0
        return Double(bitPattern: bits) + sum(parts).double
    }

    private func sum(_ parts: [RedisPart]) -> RedisNumber {
        parts.reduce(RedisNumber(0)) {
            if case .added(let number) = $1.kind { $0.adding(number) ?? $0 } else { $0 }
        }
    }

    private func latest(_ parts: [RedisPart]) -> ByteBuffer? {
        var latest: (time: HybridTime, dot: Dot, value: ByteBuffer)?
        for part in parts {
            guard case .assigned(let value) = part.kind else { continue }
            let time = time(of: part.place, part.event)
            if let known = latest, (known.time, known.dot) > (time, part.event.dot) { continue }
            latest = (time, part.event.dot, value)
        }
        return latest?.value
    }

    /// After all that was live of the cell at the event's minter.
    private func time(of place: Place, _ event: PastEvent<RedisOperation>) -> HybridTime {
        let before = try? RedisModel(past.before(event))
        let times = before?.live.compactMap { part -> HybridTime? in
            guard part.place == place, case .assigned = part.kind else { return nil }
            return time(of: place, part.event)
        }
        return .next(at: event.now, after: times?.max())
    }
}

extension RedisOperation {
    /// Whether it takes away what its minter had there.
    fileprivate func takes(_ place: Place) -> Bool {
        switch self {
        case .assign, .append, .overwrite, .remove, .addMembers(_, replacing: true), .count(_, replacing: true): true
        case .add(_, let other, _): place.family != other.family
        case .setFields(let pairs): place.family != .hash || pairs.contains { $0.name == place.name }
        case .setScores(let pairs): place.family != .sortedSet || pairs.contains { $0.name == place.name }
        case .addMembers(let members, _): place.family != .set || members.elements.contains(place.name)
        case .count: place.family != .sketch
        case .take(let names, let family): place.family != family || names.elements.contains(place.name)
        case .addToScore, .pop, .end, .setLifetime, .guarded, .procedure: false
        }
    }
}
