// The steps of a restore give an absent key the saved value, within a node's limits.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@testable import CoterieBackup

private let now = WallTime(milliseconds: 1_000)

private func bytes(_ text: String) -> ByteBuffer { ByteBuffer(string: text) }
private func elements(_ range: Range<Int>) -> [ByteBuffer] { range.map { ByteBuffer(string: "e\($0)") } }

/// An object that one member has made by these operations, and the most entries that one of them wrote.
private func perform(
    _ operations: [ByteBuffer], _ type: AnyReplicatedType, by member: UInt32, on start: CausalObject = CausalObject()
)
    throws -> (object: CausalObject, widest: Int)
{
    let minter = ReplicaID(member: MemberNumber(member), incarnation: Incarnation(nonce: 1))
    var (object, widest) = (start, 0)
    for operation in operations {
        let first = Dot(minter, object.context[minter] + 1)
        guard let event = try type.event(of: operation, on: object, first: first, Occasion(minter: minter, now: now))
        else { continue }
        object.perform(event)
        widest = max(widest, event.run.count)
    }
    return (object, widest)
}

@Suite struct RecreationTests {
    /// Each list of operations is performed by a member of its own, concurrently.
    private func recreated<T: ReplicatedType>(_: T.Type, _ histories: [T.Operation]...) throws -> (
        saved: CausalObject, new: CausalObject
    ) {
        let type = try TypeRegistry.standard[T.name]
        var saved = CausalObject()
        for (member, operations) in histories.enumerated() {
            T.merge(
                try perform(operations.map { $0.canonicalBytes() }, type, by: UInt32(member + 1)).object, into: &saved)
        }
        let steps = try Recreation.steps(for: saved, TypeKind(rawValue: T.name))
        let (new, widest) = try perform(steps.map(\.operation), type, by: 9)
        #expect(widest <= Limits().maxUpdateEntries && T.isThere(new))
        return (saved, new)
    }

    private func check<T: ReplicatedType>(_ type: T.Type, _ one: [T.Operation], _ other: [T.Operation] = []) throws {
        let (saved, new) = try recreated(type, one, other)
        #expect(try T.value(of: new) == T.value(of: saved), "\(T.name)")
    }

    @Test func everySimpleTypeKeepsItsValue() throws {
        try check(ReplicatedCounter.self, [.add(5), .add(-2)], [.add(-10)])
        try check(ReplicatedCounter.self, [.add(5)], [.add(-5)])
        try check(
            ReplicatedSet.self, [SetOperation(adds: elements(0 ..< 2_500)), SetOperation(removes: elements(5 ..< 9))])
        try check(GrowOnlySet.self, [ElementList(elements(0 ..< 900))], [ElementList(elements(800 ..< 1_700))])
        try check(ReplicatedRegister.self, [bytes("a")], [bytes("b")])
        try check(ReplicatedFlag.self, [true], [true, false])
        try check(ReplicatedMaximum.self, [3], [7])
        try check(ReplicatedMinimum.self, [3], [-7])
    }

    @Test func aSketchStillKnowsItsElements() throws {
        let counted = DistinctAddition(ElementList(elements(0 ..< 5_000)))
        let (saved, new) = try recreated(DistinctCount.self, [counted])
        let again = try perform([counted.canonicalBytes()], TypeRegistry.standard["hll"], by: 8, on: new).object
        #expect(try DistinctCount.value(of: again) == DistinctCount.value(of: saved))
        #expect(try DistinctCount.value(of: new) == DistinctCount.value(of: saved))
    }

    @Test(arguments: [0, 4] as [Int64]) func aBoundedCounterKeepsItsStock(left: Int64) throws {
        let new = try recreated(BoundedCounter.self, [.add(10), .take(10 - left)]).new
        #expect(try BoundedCounter.value(of: new).amount == left)
    }

    @Test func aLargeNestedMapKeepsEveryField() throws {
        let inner = (0 ..< 1_200).map {
            MapOperation.update("inner", ReplicatedMap.self, .update("c\($0)", ReplicatedCounter.self, .add(Int64($0))))
        }
        try check(
            ReplicatedMap.self,
            inner + [
                .update("s", ReplicatedSet.self, SetOperation(adds: elements(0 ..< 1_500))),
                .update("f", ReplicatedFlag.self, true),
            ],
            [
                .update("h", DistinctCount.self, DistinctAddition(bytes("a"), bytes("b"))),
                .update("r", ReplicatedRegister.self, bytes("x")),
            ])
    }
}
