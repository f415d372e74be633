// A layout's content and the tables made from it, shared by all copies of the layout.

import CoteriePrimitives
import CoterieProtobuf
import NIOCore

extension Layout {
    /// Immutable; made once for each version that a node learns.
    @usableFromInline final class Parts: Sendable {
        @usableFromInline let content: Content
        /// The preference list of (partition, n) at `partition * replicas + n - 1`.
        @usableFromInline let lists: [PreferenceList]
        /// Each partition's move that is under way; empty where the layout has no moves.
        @usableFromInline let underWay: [SlotMove?]
        /// The content's bucket types that are in use, and those that are dropped.
        @usableFromInline let bucketTypes: [BucketType]
        @usableFromInline let droppedTypes: [BucketType]
        let typeIndex: NameTable
        /// Whether the bucket type `redis` has the kind `redis`. Its keys keep their places while it is being dropped.
        let hasRedisType: Bool
        let voters: [MemberNumber]
        let presentCount: Int
        /// The bytes of `layout.proto`.
        let encoded: ByteBuffer
        @usableFromInline let digest: UInt64

        /// - Parameter content: has passed `LayoutCheck`.
        init(checked content: Content) {
            self.content = content
            lists = PreferenceList.table(
                owners: content.owners, partitions: content.partitionCount, replicas: content.replicas,
                members: content.members)
            underWay = content.movesInTurn
            bucketTypes = content.bucketTypes.filter { !$0.kind.isDropped }
            droppedTypes = content.bucketTypes.filter(\.kind.isDropped)
            typeIndex = NameTable(bucketTypes.map(\.name))
            hasRedisType = content.bucketTypes.contains {
                $0.name == RedisDatabase.typeName && ($0.kind == .redis || $0.kind == .droppedRedis)
            }
            let present = content.members.filter { $0.standing != .lost }
            voters = Layout.voters(among: present)
            presentCount = present.count
            var bytes = ByteBuffer()
            bytes.writeMessage(content.proto)
            encoded = bytes
            digest = bytes.withUnsafeReadableBytes {
                stableHash($0, key: HashKey(0x6c61_796f_7574_2031, 0x6469_6765_7374_2031))
            }
        }
    }
}

extension Layout.Content {
    /// By partition: the first of its moves, if its turn has come. Who has most to do begins, so that no partition is left over
    /// at the end; the others follow spread over the ring, so that all members have a part in each version. O(Q log Q).
    fileprivate var movesInTurn: [SlotMove?] {
        if moves.isEmpty { return [] }
        var first = [SlotMove?](repeating: nil, count: partitionCount)
        var left = [Int](repeating: 0, count: partitionCount)
        for move in moves.reversed() {
            first[Int(move.partition.rawValue)] = move
            left[Int(move.partition.rawValue)] += 1
        }
        guard let partitionsAtOnce else { return first }
        let order = first.indices.filter { left[$0] > 0 }.sorted {
            left[$0] != left[$1] ? left[$0] > left[$1] : Self.bitsReversed($0) < Self.bitsReversed($1)
        }
        for waiting in order.dropFirst(partitionsAtOnce) { first[waiting] = nil }
        return first
    }

    /// Of a partition's number: however few come first by it, they are spread evenly (van der Corput, 1935).
    private static func bitsReversed(_ partition: Int) -> Int {
        (0 ..< 16).reduce(0) { $0 << 1 | partition >> $1 & 1 }
    }
}
