// The laws know values, counters and sets. Keys of Redis and maps are held to them by keeping one of these inside: sessions and the history
// speak of the plain type, and each request and answer is translated on its way.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// Where the keys of a run keep what is judged.
public enum Embedding: String, Hashable, Sendable, CaseIterable {
    /// `SET`, `GET` and `DEL`.
    case string
    /// `INCRBY`.
    case number
    /// `HINCRBY` of one field, which is read by projections.
    case field
    /// `ZINCRBY` of one member, likewise.
    case score
    /// `SADD` and `SREM`.
    case members
    /// A counter in a map.
    case mapCounter
    /// A set in a map in a map.
    case mapSet

    /// The keys' type to the nodes.
    var stored: TypeKind { self == .mapCounter || self == .mapSet ? .map : .redis }

    /// And to sessions and laws.
    var judged: TypeKind {
        switch self {
        case .string: .siblings
        case .number, .field, .score, .mapCounter: .counter
        case .members, .mapSet: .set
        }
    }

    /// Whether answers have only a part of the key.
    var isProjected: Bool { self == .field || self == .score }

    /// Of the entry that is judged.
    private static let name = "judged"
    private var entry: ByteBuffer { ByteBuffer(string: Self.name) }
    private var cell: RedisCell { self == .field ? .field(entry) : self == .score ? .score(entry) : .string }
}

// MARK: Requests

extension Embedding {
    /// What the nodes are asked for a request of the judged type. Traps at one that `RequestSource` does not draw for it.
    func translated(_ request: ClientRequest) -> ClientRequest {
        var request = request
        if isProjected { request.options.projection = Projection(onto: [entry]) }
        switch request.operation {
        case .get: break
        case .put(let content, let context, _):
            request.operation = .update(
                RedisOperation.assign(content.value).canonicalBytes(), context: context, id: nil)
        case .delete(let context, _):
            request.operation = .update(RedisOperation.remove.canonicalBytes(), context: context, id: nil)
        case .update(let operation, let context, _):
            guard let bytes = try? translated(operation) else { preconditionFailure("\(self) cannot \(request.line)") }
            request.operation = .update(bytes, context: context, id: nil)
        }
        return request
    }

    private func translated(_ operation: ByteBuffer) throws(TypeFault) -> ByteBuffer? {
        switch self {
        case .string: return nil
        case .number, .field, .score:
            guard case .add(let amount) = try CounterOperation(decoding: operation, as: "an addition") else {
                return nil
            }
            return RedisOperation.add(RedisNumber(amount), to: cell, isWhole: self != .score).canonicalBytes()
        case .members:
            let change = try SetOperation(decoding: operation, as: "a change")
            let command: RedisOperation =
                change.adds.isEmpty
                ? .take(ElementList(change.removes), from: .set) : .addMembers(ElementList(change.adds))
            return command.canonicalBytes()
        case .mapCounter: return Self.inMap(operation, of: ReplicatedCounter.self)
        case .mapSet: return Self.inMap(Self.inMap(operation, of: ReplicatedSet.self), of: ReplicatedMap.self)
        }
    }

    private static func inMap<T: ReplicatedType>(_ operation: ByteBuffer, of type: T.Type) -> ByteBuffer {
        MapOperation(updates: [.init(Field(name, type), operation)]).canonicalBytes()
    }

    /// Adds to another entry of the key or removes one, which must leave the judged one as it is. Nil where a key has no others.
    func neighbouringOperation(_ draws: inout SeededGenerator) -> ByteBuffer? {
        let name = "other\(draws.below(6))"
        let (other, removes) = (ByteBuffer(string: name), draws.chance(1, in: 3))
        func redis(_ family: RedisFamily, _ addition: RedisOperation) -> ByteBuffer {
            (removes ? .take(ElementList(other), from: family) : addition).canonicalBytes()
        }
        switch self {
        case .string, .number: return nil
        case .field: return redis(.hash, .add(RedisNumber(1), to: .field(other), isWhole: true))
        case .score where draws.chance(1, in: 2): return redis(.sortedSet, .scores([RedisScore(other, 1)]))
        case .score: return redis(.sortedSet, .add(RedisNumber(1), to: .score(other), isWhole: false))
        case .members: return redis(.set, .addMembers(ElementList(other)))
        case .mapCounter, .mapSet:
            let change: MapOperation =
                removes ? .remove(name, ReplicatedCounter.self) : .update(name, ReplicatedCounter.self, .add(1))
            return change.canonicalBytes()
        }
    }
}

// MARK: Answers

extension Embedding {
    /// An object of the stored type as the laws see it. Traps where it means nothing: no node may answer that.
    func shown(_ object: CausalObject) -> Reply {
        var reply = Reply(context: object.context)
        do throws(TypeFault) {
            switch self {
            case .string:
                reply.siblings = object.siblings.map { sibling in
                    let value = RedisUnion.plainString(of: object.keeping([sibling]), at: WallTime(milliseconds: 0))
                    return SeenValue(dot: sibling.dot, value: value.map(ValueID.init(reading:)) ?? .unreadable)
                }
            case .number, .field: reply.count = try RedisState(object).text(of: cell)?.wholeNumber ?? 0
            case .score: reply.count = Int64(try RedisState(object).score(of: entry) ?? 0)
            case .mapCounter:
                reply.count = try ReplicatedMap.value(of: object).value(Self.name, ReplicatedCounter.self) ?? 0
            case .members, .mapSet: reply.elements = Reply.numbers(try elements(of: object))
            }
        } catch {
            preconditionFailure("an answer is no \(stored): \(error)")
        }
        return reply
    }

    /// Of the judged set, ascending: they are numbers, unlike their neighbours.
    func elements(of object: CausalObject) throws(TypeFault) -> [ByteBuffer] {
        if self == .mapSet {
            let inner = try ReplicatedMap.value(of: object).value(Self.name, ReplicatedMap.self)
            return try inner?.value(Self.name, ReplicatedSet.self) ?? []
        }
        guard case .set(let members) = try RedisUnion.value(of: object).content else { return [] }
        return members.filter { $0.wholeNumber != nil }
    }
}
