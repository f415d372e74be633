// How many distinct elements were added, about: HyperLogLog (Flajolet, Fusy, Gandouet and Meunier, 2007) with 2^12
// registers and the estimator of Ertl, "New cardinality estimation algorithms for HyperLogLog sketches" (2017), which
// needs no tables and no correction by range. The standard error is 1.6 %.
//
// An addition drops what its minter holds and restates it with the new elements under its own dot, as extremes do.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// Counts distinct elements without keeping them.
public enum DistinctCount: ReplicatedType {
    public static let name = "hll"
    public static let settles = false
    /// The logarithm of the number of registers.
    public static let precision = DistinctSketch.precision

    public static func apply(
        _ elements: ElementList, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        var sketch = try sketch(of: object)
        for element in elements.elements { sketch.insert(element) }
        return TypeChange(drops: object.liveDots, payloads: [sketch.canonicalBytes()])
    }

    /// The estimate, rounded to a whole number.
    public static func value(of object: CausalObject) throws(TypeFault) -> UInt64 { try sketch(of: object).estimate }

    private static func sketch(of object: CausalObject) throws(TypeFault) -> DistinctSketch {
        var sketch = DistinctSketch()
        for sibling in object.siblings {
            sketch.merge(try DistinctSketch(decoding: sibling.payload, as: "a payload of the type hll"))
        }
        return sketch
    }
}

/// A HyperLogLog sketch: for each register the greatest rank of a hash that fell into it. Only registers that are not
/// zero are kept, so that small sketches are small.
public struct DistinctSketch: Canonical, Hashable, Sendable {
    /// The logarithm of the number of registers.
    static let precision = 12
    static let registers = 1 << precision
    private static let maximumRank = UInt8(64 - precision + 1)
    private static let key = HashKey(0x636f_7465_7269_6521, 0x6469_7374_696e_6374)

    private struct Register: Hashable {
        let number: UInt16
        var rank: UInt8
    }

    /// Ascending by number.
    private var taken: [Register] = []

    public init() {}

    /// Takes an element in; one that was taken in before changes nothing.
    public mutating func insert(_ element: ByteBuffer) {
        let hash = element.withUnsafeReadableBytes { stableHash($0, key: Self.key) }
        let number = UInt16(hash >> UInt64(64 - Self.precision))
        let rank = min(Self.maximumRank, UInt8((hash << UInt64(Self.precision)).leadingZeroBitCount + 1))
        let place = taken.indices.partitionPoint { taken[$0].number < number }
        if place < taken.count, taken[place].number == number {
            taken[place].rank = max(taken[place].rank, rank)
        } else {
            taken.insert(Register(number: number, rank: rank), at: place)
        }
    }

    /// Takes in all elements of the other. O(registers that either has taken).
    public mutating func merge(_ other: DistinctSketch) {
        guard !taken.isEmpty else { return self = other }
        var own = exchange(&taken, with: [])[...]
        taken.reserveCapacity(own.count + other.taken.count)
        for var register in other.taken {
            let lower = own.prefix { $0.number < register.number }
            taken += lower
            own.removeFirst(lower.count)
            if own.first?.number == register.number { register.rank = max(register.rank, own.removeFirst().rank) }
            taken.append(register)
        }
        taken += own
    }

    /// About how many distinct elements were inserted.
    public var estimate: UInt64 {
        if taken.isEmpty { return 0 }
        var histogram = [Double](repeating: 0, count: Int(Self.maximumRank) + 1)
        histogram[0] = Double(Self.registers - taken.count)
        for register in taken { histogram[Int(register.rank)] += 1 }
        let m = Double(Self.registers)
        var z = m * Self.tau(1 - histogram[Int(Self.maximumRank)] / m)
        for rank in (1 ..< Int(Self.maximumRank)).reversed() { z = (z + histogram[rank]) / 2 }
        z += m * Self.sigma(histogram[0] / m)
        // 1 / (2 ln 2)
        let alpha = 0.721347520444481703680
        // Registers that no elements lead to, all at the greatest rank, mean more than there are hashes.
        return UInt64(exactly: min(alpha * m * m / z, 0x1p63).rounded()) ?? .max
    }

    private static func sigma(_ x: Double) -> Double {
        if x == 1 { return .infinity }
        var (x, y, z) = (x, 1.0, x)
        while true {
            x *= x
            let before = z
            z += x * y
            y += y
            if z == before { return z }
        }
    }

    private static func tau(_ x: Double) -> Double {
        if x == 0 || x == 1 { return 0 }
        var (x, y, z) = (x, 1.0, 1 - x)
        while true {
            x = x.squareRoot()
            let before = z
            y /= 2
            z -= (1 - x) * (1 - x) * y
            if z == before { return z / 3 }
        }
    }

    /// Version, then as pairs of register and rank, ascending, or, where that is shorter, one byte for each register.
    public func append(to out: inout ByteBuffer) {
        out.writeInteger(1 as UInt8)
        out.writeVarint(UInt64(taken.count))
        if taken.count * 3 < Self.registers {
            for register in taken { out.writeMultipleIntegers(register.number, register.rank) }
        } else {
            var ranks = [UInt8](repeating: 0, count: Self.registers)
            for register in taken { ranks[Int(register.number)] = register.rank }
            out.writeBytes(ranks)
        }
    }

    public init(from reader: inout TypeReader) throws(TypeFault) {
        try reader.version(newest: 1)
        let count = try reader.count("registers")
        guard count <= Self.registers else { throw reader.fault("\(count) registers, there are \(Self.registers)") }
        let isDense = count * 3 >= Self.registers
        taken.reserveCapacity(count)
        var next = 0
        for place in 0 ..< (isDense ? Self.registers : count) {
            var register = place
            if !isDense {
                register = Int(try reader.byte("register")) << 8
                register |= Int(try reader.byte("register"))
            }
            let rank = try reader.byte("rank")
            guard register >= next, register < Self.registers, rank <= Self.maximumRank, rank > 0 || isDense else {
                throw reader.fault("register \(register) with rank \(rank) is out of order or out of range")
            }
            next = register + 1
            if rank > 0 { taken.append(Register(number: UInt16(register), rank: rank)) }
        }
        guard taken.count == count else { throw reader.fault("\(taken.count) registers where \(count) were said") }
    }
}
