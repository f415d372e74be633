// Several updates of one field in one operation of a map. What must hold: none is lost, and what takes away acts only on what was
// there before all of them.

import NIOCore

extension ReplicatedType {
    public static func combined(_ operations: [Operation]) -> Operation? { nil }
}

extension ReplicatedCounter {
    /// Additions whose sum has 64 bits.
    public static func combined(_ operations: [CounterOperation]) -> CounterOperation? {
        var sum: Int128 = 0
        for operation in operations {
            guard case .add(let amount) = operation else { return nil }
            sum += Int128(amount)
        }
        return Int64(exactly: sum).map { .add($0) }
    }
}

extension ReplicatedSet {
    public static func combined(_ operations: [SetOperation]) -> SetOperation? {
        SetOperation(adds: operations.flatMap(\.adds), removes: operations.flatMap(\.removes))
    }
}

extension GrowOnlySet {
    public static func combined(_ lists: [ElementList]) -> ElementList? { ElementList(lists.flatMap(\.elements)) }
}

extension DistinctCount {
    public static func combined(_ additions: [DistinctAddition]) -> DistinctAddition? {
        DistinctAddition(
            ElementList(additions.flatMap(\.elements.elements)),
            sketch: additions.reduce(into: DistinctSketch()) { $0.merge($1.sketch) })
    }
}

extension ReplicatedRegister {
    public static func combined(_ values: [ByteBuffer]) -> ByteBuffer? { values.last }
}

extension ReplicatedFlag {
    public static func combined(_ areOn: [Bool]) -> Bool? { areOn.contains(true) }
}

extension ReplicatedMaximum {
    public static func combined(_ numbers: [Int64]) -> Int64? { numbers.max() }
}

extension ReplicatedMinimum {
    public static func combined(_ numbers: [Int64]) -> Int64? { numbers.min() }
}
