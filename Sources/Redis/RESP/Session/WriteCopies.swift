// What `WAIT` and `WAITAOF` know of a connection's writes. A receipt counts the copies at the time of a write's answer. To find later
// copies, the owners are asked whether they have each minter's events up to its latest write, much as Redis compares offsets.

import CoterieCausality
import CoteriePrimitives
import CoterieWire

/// How many owners have some writes, and how many of those have fsynced them.
struct Copies: Equatable {
    var stored: Int
    var durable: Int

    func fewest(_ other: Self) -> Self { Self(stored: min(stored, other.stored), durable: min(durable, other.durable)) }
    func most(_ other: Self) -> Self { Self(stored: max(stored, other.stored), durable: max(durable, other.durable)) }
}

/// The writes of one connection.
struct WriteCopies {
    /// The copies that each of them is known to have; nil if there never was one.
    var known: Copies?
    /// A bit for each partition in which one of them may lack a copy.
    private var bits: [UInt64] = []

    mutating func note(_ receipt: Receipt, in partition: PartitionIndex) {
        let met = Copies(stored: receipt.met, durable: receipt.metDurable)
        known = known?.fewest(met) ?? met
        while bits.count <= partition.rawValue / 64 { bits.append(0) }
        bits[Int(partition.rawValue / 64)] |= 1 << (partition.rawValue % 64)
    }

    /// All owners have the writes in this partition.
    mutating func settle(_ partition: PartitionIndex) {
        bits[Int(partition.rawValue / 64)] &= ~(1 << (partition.rawValue % 64))
    }

    var unsettled: [PartitionIndex] {
        var all: [PartitionIndex] = []
        for (place, word) in bits.enumerated() where word != 0 {
            for bit in 0 ..< 64 where word & (UInt64(1) << bit) != 0 {
                all.append(PartitionIndex(UInt16(place * 64 + bit)))
            }
        }
        return all
    }
}

/// The latest write of each minter in each partition, among those of one event loop's connections. A table for each connection would take
/// tens of kilobytes.
struct LatestWrites {
    private var partitions: [[Dot]] = []

    /// A member has two identities in each incarnation. Those of its last two incarnations are kept.
    private static let mostOfMember = 4

    subscript(partition: PartitionIndex) -> [Dot] {
        partition.rawValue < partitions.count ? partitions[Int(partition.rawValue)] : []
    }

    mutating func note(_ dot: Dot, in partition: PartitionIndex) {
        let index = Int(partition.rawValue)
        while partitions.count <= index { partitions.append([]) }
        if let place = partitions[index].firstIndex(where: { $0.replica == dot.replica }) {
            if partitions[index][place].counter < dot.counter { partitions[index][place] = dot }
            return
        }
        let ofMember = partitions[index].indices.filter { partitions[index][$0].replica.member == dot.replica.member }
        if ofMember.count == Self.mostOfMember { partitions[index].remove(at: ofMember[0]) }
        partitions[index].append(dot)
    }
}
