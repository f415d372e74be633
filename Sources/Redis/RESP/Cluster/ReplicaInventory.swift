// What a listener asks the replicas of all nodes by a broadcast: which writes they have, and how many of their keys expire.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// What one node's replica holds. Confined to the node's own event loop.
package protocol ReplicaInventory: Sendable {
    var info: NodeInfo { get }
    var layout: Layout { get }

    /// The counters of a minter's events in a group, up to the given one, that the replica lacks. Ascending.
    func gaps(upTo last: Dot, in group: Group, durably: Bool) -> [ClosedRange<UInt64>]
    /// How many keys have a TTL, and the sum of those TTLs. Nil unless the replica has counted the bucket's keys in this group.
    func expiringKeys(of bucket: ByteBuffer, in group: Group) -> (keys: Int, milliseconds: Double)?
}

extension ReplicaInventory {
    /// The `BroadcastReceiver` for these questions. Also a node that has no Redis listener holds Redis' keys, and answers.
    package func answer(_ broadcast: Broadcast) -> ByteBuffer? {
        switch ServerTopic(rawValue: broadcast.topic) {
        case .whoHasWrites: CopyQuestion(broadcast.name).answer(from: self)
        case .whatExpires: ExpiringKeys.answer(from: self)
        default: nil
        }
    }
}

extension Layout {
    fileprivate func redisGroup(_ partition: PartitionIndex) -> Group {
        Group(partition: partition, n: UInt8(bucketType(named: Database.type)?.n ?? replicas))
    }
}

/// Which owners have all events of some minters, up to the given ones?
struct CopyQuestion {
    var writes: [(partition: PartitionIndex, last: Dot)] = []

    /// An owner with more gaps than this tells one that covers everything.
    private static let mostGaps = 16

    init(_ writes: [(partition: PartitionIndex, last: Dot)]) { self.writes = writes }

    fileprivate init(_ bytes: ByteBuffer) {
        var bytes = bytes
        while let partition: UInt16 = bytes.readInteger(), let dot = bytes.readDot() {
            writes.append((PartitionIndex(partition), dot))
        }
    }

    var broadcast: Broadcast {
        var bytes = ByteBuffer()
        for (partition, last) in writes {
            bytes.writeInteger(partition.rawValue)
            bytes.writeDot(last)
        }
        return ServerTopic.whoHasWrites.broadcast(about: bytes)
    }

    /// Lists of numbers: the member, and for each write the ends of its gaps in what is stored and in what is fsynced.
    fileprivate func answer(from replica: some ReplicaInventory) -> ByteBuffer {
        let layout = replica.layout
        var lists = [[UInt64(replica.info.member.rawValue)]]
        for (partition, last) in writes {
            for durably in [false, true] {
                let gaps = replica.gaps(upTo: last, in: layout.redisGroup(partition), durably: durably)
                let lacksAll = gaps.count > Self.mostGaps || durably && !replica.info.isDurable
                lists.append(lacksAll ? [1, last.counter] : gaps.flatMap { [$0.lowerBound, $0.upperBound] })
            }
        }
        return lists.canonicalBytes()
    }

    /// The copies that all writes of a partition have.
    func copies(in answers: [ByteBuffer], of layout: Layout) -> [PartitionIndex: Copies] {
        let reports = answers.compactMap { try? [[UInt64]](decoding: $0, as: "gaps") }.filter {
            $0.count == 1 + 2 * writes.count
        }
        var lacking: [PartitionIndex: (answered: Int, stored: Set<Int>, durable: Set<Int>)] = [:]
        for (number, (partition, last)) in writes.enumerated() {
            let owners = layout.preferenceList(for: layout.redisGroup(partition)).primaries
            let theirs = owners.compactMap { owner in reports.first { $0[0] == [UInt64(owner.rawValue)] } }
            let stored = theirs.map { Self.ranges($0[1 + 2 * number]) }
            // A minter may have skipped counters. An earlier event that no owner has was none of the acknowledged writes.
            func isSkipped(_ gap: ClosedRange<UInt64>) -> Bool {
                theirs.count == owners.count && gap.upperBound < last.counter
                    && stored.allSatisfy {
                        $0.contains { $0.lowerBound <= gap.lowerBound && gap.upperBound <= $0.upperBound }
                    }
            }
            var known = lacking[partition] ?? (theirs.count, [], [])
            for (place, report) in theirs.enumerated() {
                if !stored[place].allSatisfy(isSkipped) { known.stored.insert(place) }
                if !Self.ranges(report[2 + 2 * number]).allSatisfy(isSkipped) { known.durable.insert(place) }
            }
            lacking[partition] = known
        }
        return lacking.mapValues {
            Copies(stored: $0.answered - $0.stored.count, durable: $0.answered - $0.durable.count)
        }
    }

    private static func ranges(_ ends: [UInt64]) -> [ClosedRange<UInt64>] {
        stride(from: 1, to: ends.count, by: 2).map { ends[$0 - 1] ... max(ends[$0 - 1], ends[$0]) }
    }
}

/// The keys of one database that have a TTL.
struct ExpiringKeys {
    var count = 0
    /// The sum of their TTLs.
    var milliseconds = 0.0

    /// Lists of numbers, one for each partition with such keys: the database, the partition, the count and the sum.
    fileprivate static func answer(from replica: some ReplicaInventory) -> ByteBuffer {
        let layout = replica.layout
        var lists: [[UInt64]] = []
        for database in Database.all {
            for partition in KeyPages.partitions(of: database.bucket, in: layout) {
                let group = layout.redisGroup(PartitionIndex(UInt16(partition)))
                guard let found = replica.expiringKeys(of: database.bucket, in: group), found.keys > 0 else { continue }
                lists.append([
                    UInt64(database.number), UInt64(partition), UInt64(found.keys), found.milliseconds.bitPattern,
                ])
            }
        }
        return lists.canonicalBytes()
    }

    /// By database. Several owners may tell of one partition, and the greatest count is taken.
    /// - Parameter share: the partitions of database 0 that count; nil: all.
    static func sums(of answers: [ByteBuffer], within share: [Range<Int>]?) -> [ExpiringKeys] {
        let lists = answers.flatMap { (try? [[UInt64]](decoding: $0, as: "expiring keys")) ?? [] }
        var sums = Array(repeating: ExpiringKeys(), count: Database.all.count)
        var counted: Set<[UInt64]> = []
        for list in lists.filter({ $0.count == 4 }).sorted(by: { $0[2] > $1[2] }) where list[0] < sums.count {
            let isWanted = list[0] != 0 || share?.contains { $0.contains(Int(clamping: list[1])) } != false
            guard isWanted, counted.insert([list[0], list[1]]).inserted else { continue }
            sums[Int(list[0])].count += Int(UInt32(clamping: list[2]))
            sums[Int(list[0])].milliseconds += Double(bitPattern: list[3])
        }
        return sums
    }
}
