// A layout as the bytes of `layout.proto`, and back. Equal layouts have equal bytes. Malformed bytes are an error, never a
// trap, and a decoded layout has passed the same checks as any other.

import CoteriePrimitives
import CoterieProtobuf
import NIOCore

extension Layout {
    /// The format that is written, and the newest that is read. Clients refuse a higher one, so new fields do not raise it.
    static let format: UInt64 = 4

    /// The bytes of `layout.proto`.
    public func encoded() -> ByteBuffer { parts.encoded }

    /// Reads formats 1 to 4. Unknown fields are skipped.
    public init(decoding bytes: ByteBuffer) throws(LayoutError) {
        // Writers put the format first. What follows a later one need not fit this schema.
        var head = ProtobufReader(bytes)
        if (try? head.next()) == true, head.field == 1, let format = try? head.varint() { try Self.check(format) }
        let proto: ProtoLayout = try reading("Layout") { () throws(ProtobufError) in
            guard bytes.readableBytes <= LayoutLimits.encodedBytes else {
                throw .invalid("there are \(bytes.readableBytes) bytes; allowed is \(LayoutLimits.encodedBytes)")
            }
            return try bytes.decoded()
        }
        try Self.check(proto.format)
        try self.init(Content(proto))
    }

    private static func check(_ format: UInt64) throws(LayoutError) {
        guard (1 ... Self.format).contains(format) else {
            throw .unsupportedFormat(found: format, supported: Self.format)
        }
    }
}

/// Names the part of the layout in an error.
private func reading<T>(_ place: String, _ read: () throws(ProtobufError) -> T) throws(LayoutError) -> T {
    do {
        return try read()
    } catch {
        throw .malformed(place: place, reason: error)
    }
}

private func reading<T: ProtobufConvertible>(_ list: String, _ protos: [T.Proto]) throws(LayoutError) -> [T] {
    try protos.indices.map { (index) throws(LayoutError) in
        try reading("\(list)[\(index)]") { () throws(ProtobufError) in try T(proto: protos[index]) }
    }
}

extension Layout.Content {
    var proto: ProtoLayout {
        var proto = ProtoLayout()
        proto.format = Layout.format
        proto.clusterName = clusterName
        (proto.hashKey0, proto.hashKey1) = (hashKey.k0, hashKey.k1)
        proto.epoch = epoch.rawValue
        proto.partitionCount = UInt64(partitionCount)
        proto.replicas = UInt64(replicas)
        proto.members = members.map(\.proto)
        proto.bucketTypes = bucketTypes.map(\.proto)
        let indices = Dictionary(uniqueKeysWithValues: zip(members.map(\.number), UInt64(0)...))
        func index(_ member: MemberNumber) -> UInt64 { indices[member] ?? UInt64(members.count) }
        func pairs(_ slots: [(position: Int, member: MemberNumber)]) -> [UInt64] {
            zip(slots, [0] + slots.map(\.position)).flatMap { [UInt64($0.position - $1), index($0.member)] }
        }
        proto.owners = owners.map(index)
        proto.moves = pairs(moves.map { (position($0.partition, $0.slot), $0.to) })
        proto.dropped = pairs(dropped.map { (position($0.partition, $0.slot), $0.member) })
        proto.nextMember = UInt64(nextMember.rawValue)
        if let partitionsAtOnce { proto.partitionsAtOnce = UInt64(partitionsAtOnce) }
        proto.placesRedisBySlot = placesRedisBySlot
        return proto
    }

    fileprivate init(_ proto: ProtoLayout) throws(LayoutError) {
        let members: [Member] = try reading("members", proto.members)
        let bucketTypes: [BucketType] = try reading("bucket_types", proto.bucketTypes)
        self = try reading("Layout") { () throws(ProtobufError) in
            guard proto.format >= proto.lowestFormat else {
                throw .invalid("format \(proto.format) has fields of format \(proto.lowestFormat)")
            }
            return try Self(
                clusterName: proto.clusterName, hashKey: HashKey(proto.hashKey0, proto.hashKey1),
                epoch: Epoch(proto.epoch), partitionCount: narrow(proto.partitionCount, "partition_count"),
                replicas: narrow(proto.replicas, "replicas"), members: members, bucketTypes: bucketTypes,
                owners: proto.owners.map { (index) throws(ProtobufError) in try members.number(at: index, field: 10) },
                moves: proto.slots(proto.moves, field: 11, of: members).map(SlotMove.init),
                partitionsAtOnce: proto.hasPartitionsAtOnce
                    ? narrow(proto.partitionsAtOnce, "partitions_at_once") : nil,
                dropped: proto.slots(proto.dropped, field: 12, of: members).map(DroppedSlot.init),
                nextMember: proto.hasNextMember ? MemberNumber(narrow(proto.nextMember, "next_member")) : nil,
                placesRedisBySlot: proto.placesRedisBySlot)
        }
    }
}

extension ProtoLayout {
    fileprivate var lowestFormat: UInt64 {
        if hasPartitionsAtOnce { return 4 }
        let skipsNumbers = hasNextMember && nextMember != (members.last?.number ?? 0) &+ 1
        if !moves.isEmpty || !dropped.isEmpty || skipsNumbers || members.contains(where: { $0.standing != .staying }) {
            return 3
        }
        return bucketTypes.allSatisfy(\.kindName.isEmpty) ? 1 : 2
    }

    /// Reads pairs of a slot's distance from the one before, and an index into the members.
    fileprivate func slots(
        _ pairs: [UInt64], field: Int, of members: [Member]
    ) throws(ProtobufError) -> [(PartitionIndex, Int, MemberNumber)] {
        guard pairs.count.isMultiple(of: 2) else { throw .truncated(field: field) }
        var position: UInt64 = 0
        return try stride(from: 0, to: pairs.count, by: 2).map { (pair) throws(ProtobufError) in
            guard replicas > 0, pairs[pair] < UInt64(owners.count) - position,
                let partition = UInt16(exactly: (position + pairs[pair]) / replicas)
            else { throw .valueOutOfRange(field: field) }
            position += pairs[pair]
            let member = try members.number(at: pairs[pair + 1], field: field)
            return (PartitionIndex(partition), Int(position % replicas), member)
        }
    }
}

extension [Member] {
    fileprivate func number(at index: UInt64, field: Int) throws(ProtobufError) -> MemberNumber {
        guard index < count else { throw .valueOutOfRange(field: field) }
        return self[Int(index)].number
    }
}
