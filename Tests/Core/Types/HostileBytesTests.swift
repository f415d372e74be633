// Payloads of another build, of a broken disk or of a hostile peer: every type reads them or throws, and never traps.

import CoterieCausality
import CoteriePrimitives
import NIOCore
import Testing

@testable import CoterieRedisTypes
@testable import CoterieTypes

@Suite struct HostileBytesTests {
    private static let minter = Keeper(1, ReplicatedSet.self).identity

    /// An operation of each built-in type, and one that gives its payloads something to hold.
    private static let operations: [(String, ByteBuffer)] = [
        ("siblings", Content("x").canonicalBytes()), ("lww", Content("x").canonicalBytes()),
        ("register", ByteBuffer("x").canonicalBytes()), ("flag", true.canonicalBytes()),
        ("set", SetOperation.add("x", "y").canonicalBytes()), ("gset", ElementList("x").canonicalBytes()),
        ("counter", CounterOperation.add(.max).canonicalBytes()), ("max", Int64.min.canonicalBytes()),
        ("min", Int64.max.canonicalBytes()), ("hll", ElementList("x", "y").canonicalBytes()),
        ("bcounter", BoundedCounterOperation.add(1 << 60).canonicalBytes()),
        (
            "map",
            MapOperation.update("m", ReplicatedMap.self, .update("k", ReplicatedCounter.self, .add(1))).canonicalBytes()
        ), ("redis", RedisOperation.add(RedisNumber(.max), to: .score("m"), isWhole: false).canonicalBytes()),
    ]

    @Test func everyBuiltInTypeIsTried() { #expect(Self.operations.map(\.0).sorted() == TypeRegistry.standard.names) }

    @Test(arguments: operations.indices) func payloadsThatAreNoneThrow(index: Int) throws {
        let (name, operation) = Self.operations[index]
        let type = try TypeRegistry.standard[name]
        var random = SeededGenerator(seed: UInt64(index))
        let occasion = Occasion(
            minter: Self.minter, now: WallTime(milliseconds: 1), id: OperationID(client: 1, number: 1))
        let good = try type.apply(operation, to: CausalObject(), occasion).payloads
        var refused = 0
        for _ in 0 ..< 300 {
            let payloads = (0 ..< 1 + random.below(3)).map { _ in random.damaged(good) }
            var object = CausalObject()
            object.apply(
                CausalEvent(
                    run: DotRun(Dot(Self.minter, 3), count: payloads.count), base: VersionVector(), dropped: [],
                    payloads: payloads))
            type.settle(&object)
            do { _ = try type.value(of: object) } catch { refused += 1 }
            for sibling in object.siblings { _ = sibling.label(by: type.labelling) }
            _ = try? type.apply(random.damaged([operation]), to: object, occasion)
            let fold = FoldOccasion(
                minter: Self.minter, closedBefore: .max, isSettled: { _ in true }, isOver: { _ in true })
            _ = try? type.fold(object, fold)
            _ = type.seesFolds(VersionVector(), of: object)
        }
        // What has any bytes for a value cannot refuse them.
        #expect(refused > 0 || name == "flag", "\(name) refused nothing")
    }

    private static let entriesOfRedis: [RedisOperation] = [
        .fields([RedisPair("a", "1")]), .scores([RedisScore("a", 1)]), .addMembers(ElementList("a")),
        .add(RedisNumber(1_000), to: .field("a"), isWhole: true),
        .add(RedisNumber(1_000), to: .score("a"), isWhole: false),
        .assign("a", .forEver), .assign("a", .until(WallTime(milliseconds: 1 << 40))),
    ]

    @Test(arguments: entriesOfRedis) func whatIsReadInPlaceIsCheckedAsIfDecoded(operation: RedisOperation) throws {
        var keeper = Keeper(1, RedisUnion.self)
        try keeper.perform(operation)
        let good = keeper.object.siblings[0]
        var random = SeededGenerator(seed: 1)
        for _ in 0 ..< 2_000 {
            let payload = random.damaged([good.payload])
            let object = keeper.object.part([Sibling(dot: good.dot, payload: payload)])
            let isString = RedisUnion.plainString(of: object, at: WallTime(milliseconds: 0)) != nil
            let isTable =
                (try? RedisState(object, .outline)) != nil
                && RedisFamily.allCases.allSatisfy { (try? RedisTable(of: $0, in: object)) != nil }
            let isDecoded = (try? RedisState(object, .all)) != nil
            try #require(isDecoded == (isString || isTable), "\(Array(buffer: payload))")
            // The outline decodes a sole entry, and would hide a table's verdict.
            guard let family = payload.withUnsafeReadableBytes({ RedisEntry.name(in: $0)?.0 }) else { continue }
            try #require(isDecoded == ((try? RedisTable(of: family, in: object)) != nil), "\(Array(buffer: payload))")
        }
    }

    /// With one entry, whose path has fields of these types.
    private func map(through types: [String]) -> CausalObject {
        var payload = ByteBuffer(integer: 1 as UInt8)
        types.map { Field("m", type: $0) }.append(to: &payload)
        var object = CausalObject()
        object.write(dot: Dot(Self.minter, 1), payload: payload, observed: VersionVector())
        return object
    }

    @Test(arguments: [([], 2), (["map"], 8), (["set", "flag"], 15)])
    func aPathLeadsThroughMapsToSomethingElse(types: [String], end: Int) {
        let fault = #expect(throws: TypeFault.self) { try ReplicatedMap.value(of: map(through: types)) }
        #expect(
            fault?.description
                == "a payload of the type map: the path does not lead through maps to something else, at byte \(end)")
    }

    /// The deepest would be too much for the stack.
    @Test(arguments: [(1, "wheel"), (16, "flag"), (100_000, "flag")])
    func aFieldThatCannotBeReadCanBeRemoved(maps: Int, type: String) throws {
        let object = map(through: Array(repeating: "map", count: maps) + [type])
        #expect(throws: TypeFault.self) { try ReplicatedMap.value(of: object) }
        let occasion = Occasion(minter: Self.minter, now: WallTime(milliseconds: 1))
        let change = try ReplicatedMap.apply(.remove("m", ReplicatedMap.self), to: object, occasion)
        #expect(change.drops == object.liveDots)
    }

    /// Out of order, twice, beyond the last, of rank 0, of too high a rank, cut off; then dense ones.
    @Test(
        arguments: [
            (2, [0, 2, 1, 0, 1, 1]), (2, [0, 1, 1, 0, 1, 1]), (1, [16, 0, 1]), (1, [0, 1, 0]), (1, [0, 1, 54]),
            (1, [0, 1]),
            (4_095, Array(repeating: 1, count: 4_096)), (4_096, Array(repeating: 54, count: 4_096)),
        ] as [(UInt64, [UInt8])])
    func aSketchHasOneForm(taken: UInt64, registers: [UInt8]) {
        var bytes = ByteBuffer(integer: 1 as UInt8)
        bytes.writeVarint(taken)
        bytes.writeBytes(registers)
        #expect(throws: TypeFault.self) { try DistinctSketch(decoding: bytes, as: "sketch") }
    }

    @Test func aSketchBeyondAllHashesHasAValue() throws {
        var bytes = ByteBuffer(integer: 1 as UInt8)
        bytes.writeVarint(4096)
        bytes.writeRepeatingByte(53, count: 4096)
        #expect(try DistinctSketch(decoding: bytes, as: "sketch").estimate > 1 << 60)
    }
}

extension SeededGenerator {
    /// One of these, cut off, prolonged, with bits turned over, or with a varint longer than it has to be.
    mutating func damaged(_ choices: [ByteBuffer]) -> ByteBuffer {
        var bytes = Array((pick(choices) ?? ByteBuffer()).readableBytesView)
        for _ in 0 ..< 1 + below(4) {
            switch below(5) {
            case 0: bytes = Array(bytes.prefix(below(bytes.count + 1)))
            case 1: bytes += (0 ..< below(9)).map { _ in UInt8(below(256)) }
            case 2 where !bytes.isEmpty:
                let place = below(bytes.count)
                bytes.replaceSubrange(place ... place, with: [bytes[place] | 0x80, 0])
            default: if !bytes.isEmpty { bytes[below(bytes.count)] ^= UInt8(1 << below(8)) }
            }
        }
        return ByteBuffer(bytes: bytes)
    }
}
