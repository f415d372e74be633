// What `DistinctCount` and PFADD keep. It lies in memory as it is stored, so to read or write one is to copy it.

import CoteriePrimitives
import NIOCore

/// A HyperLogLog sketch: for each register the greatest rank of a hash that fell into it. Small sketches are small.
public struct DistinctSketch: Canonical, Hashable, Sendable, Summary {
    /// The logarithm of the number of registers.
    static let precision = 12
    static let registers = 1 << precision
    private static let maximumRank = UInt8(64 - precision + 1)
    private static let key = HashKey(0x636f_7465_7269_6521, 0x6469_7374_696e_6374)

    /// How many registers are not zero.
    private var taken = 0
    /// Of each of those its number (two bytes) and its rank, ascending; or, where that is shorter, a byte for each register.
    private var bytes: [UInt8] = []

    private var isDense: Bool { 3 * taken >= Self.registers }

    public init() {}

    /// Takes an element in; one that was taken in before changes nothing.
    public mutating func insert(_ element: ByteBuffer) {
        let hash = element.withUnsafeReadableBytes { stableHash($0, key: Self.key) }
        let number = Int(hash >> UInt64(64 - Self.precision))
        let rank = min(Self.maximumRank, UInt8((hash << UInt64(Self.precision)).leadingZeroBitCount + 1))
        raise(number, to: rank)
    }

    /// Takes in all elements of the other.
    public mutating func merge(_ other: DistinctSketch) {
        let smaller = other.taken > taken ? exchange(&self, with: other) : other
        guard smaller.isDense else { return smaller.visitSparse { raise($0, to: $1) } }
        bytes.withUnsafeMutableBufferPointer { own in
            smaller.bytes.withUnsafeBufferPointer {
                for number in own.indices { own[number] = max(own[number], $0[number]) }
            }
        }
        taken = survey.taken
    }

    private mutating func raise(_ number: Int, to rank: UInt8) {
        if isDense {
            if bytes[number] == 0 { taken += 1 }
            return bytes[number] = max(bytes[number], rank)
        }
        let place = (0 ..< taken).partitionPoint { self.number(at: $0) < number }
        if place < taken, self.number(at: place) == number {
            return bytes[3 * place + 2] = max(bytes[3 * place + 2], rank)
        }
        bytes.insert(contentsOf: [UInt8(number >> 8), UInt8(number & 0xff), rank], at: 3 * place)
        taken += 1
        guard isDense else { return }
        var ranks = [UInt8](repeating: 0, count: Self.registers)
        visitSparse { ranks[$0] = $1 }
        bytes = ranks
    }

    private func number(at place: Int) -> Int { Int(bytes[3 * place]) << 8 | Int(bytes[3 * place + 1]) }

    @inline(__always)
    private func visitSparse(_ body: (_ number: Int, _ rank: UInt8) -> Void) {
        for place in 0 ..< taken { body(number(at: place), bytes[3 * place + 2]) }
    }

    /// The names of the sketches that can include a part of this one (`name(in:)`); nil if it is dense.
    package var relatedNames: [ByteBuffer]? {
        if isDense { return nil }
        return [ByteBuffer()] + (0 ..< taken).map { ByteBuffer(bytes: bytes[3 * $0 ..< 3 * $0 + 2]) }
    }

    /// Of an encoded sketch with one register, that register's number; empty of any other. Most additions have one element.
    @inlinable @inline(__always)
    package static func name(in encoded: UnsafeRawBufferPointer) -> UnsafeRawBufferPointer {
        .init(rebasing: encoded.count == 5 ? encoded[2 ..< 4] : encoded[..<0])
    }

    /// Of a dense one. Without a branch, so that the compiler may look at many at once.
    private var survey: (taken: Int, greatest: UInt8) {
        var (taken, greatest): (UInt16, UInt8) = (0, 0)
        for rank in bytes { (taken, greatest) = (taken &+ UInt16(min(rank, 1)), max(greatest, rank)) }
        return (Int(taken), greatest)
    }

    /// About how many distinct elements were inserted.
    public var estimate: UInt64 {
        if taken == 0 { return 0 }
        var counts = [Int](repeating: 0, count: Int(Self.maximumRank) + 1)
        if isDense { for rank in bytes { counts[Int(rank)] += 1 } } else { visitSparse { counts[Int($1)] += 1 } }
        counts[0] = Self.registers - taken
        let histogram = counts.map { Double($0) }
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

    /// Version, how many registers are taken, and their bytes.
    public func append(to out: inout ByteBuffer) {
        out.writeInteger(1 as UInt8)
        out.writeVarint(UInt64(taken))
        out.writeBytes(bytes)
    }

    public init(from reader: inout TypeReader) throws(TypeFault) {
        try reader.version(newest: 1)
        taken = try reader.count("registers")
        let size = min(3 * taken, Self.registers)
        guard let bytes = reader.take({ $0.readBytes(length: size) }) else {
            throw reader.fault("the registers are cut off")
        }
        self.bytes = bytes
        guard isSound else {
            throw reader.fault(
                "these are not \(taken) of \(Self.registers) registers, in order and with ranks up to \(Self.maximumRank)"
            )
        }
    }

    private var isSound: Bool {
        if isDense {
            let found = survey
            return found.taken == taken && found.greatest <= Self.maximumRank
        }
        var (isSound, next) = (true, 0)
        visitSparse { number, rank in
            if number < next || rank == 0 || rank > Self.maximumRank { isSound = false }
            next = number + 1
        }
        return isSound && next <= Self.registers
    }
}
