// The cluster as Redis Cluster's clients see it. Each member that listens is a primary, and serves the slots of the partitions in whose
// preference lists it comes first among those that listen.
//
// No member is told as a replica: clients give a node one role, and each of ours is the primary of some slots.

import CoteriePrimitives
import CoterieRing
import NIOCore

/// Who serves which hash slots, at one moment.
struct ClusterMap {
    /// A member's answer that it listens for Redis' clients.
    struct Offer {
        let member: MemberNumber
        let port: Int

        init(member: MemberNumber, port: Int) { (self.member, self.port) = (member, port) }

        init?(_ bytes: ByteBuffer) {
            guard let member: UInt32 = bytes.peekInteger(),
                let port: UInt16 = bytes.getInteger(at: bytes.readerIndex + 4)
            else { return nil }
            self.init(member: MemberNumber(member), port: Int(port))
        }

        var bytes: ByteBuffer {
            var bytes = ByteBuffer(integer: member.rawValue)
            bytes.writeInteger(UInt16(port))
            return bytes
        }
    }

    struct Node {
        let member: Member
        let id: String
        let host: String
        let port: Int
        /// Ascending, and no two adjacent.
        var slots: [Range<Int>] = []
        /// The same, as partitions.
        var partitions: [Range<Int>] = []
    }

    /// In the order of the layout's members.
    private(set) var nodes: [Node]

    /// - Parameter ownHost: where the client has reached this node. It stands in for a wildcard address, with which members can only
    ///   have found each other on one machine.
    init(_ layout: Layout, offers: [Offer], ownHost: String) {
        let ports = Dictionary(offers.map { ($0.member, $0.port) }) { first, _ in first }
        nodes = layout.members.compactMap { member in
            // The listener is on the host of the HTTP listener.
            let host = [member.http.host, member.peer.host].first { $0 != "0.0.0.0" && $0 != "::" } ?? ownHost
            return ports[member.number].map {
                Node(member: member, id: Self.id(of: member.number, in: layout), host: host, port: $0)
            }
        }
        let places = Dictionary(uniqueKeysWithValues: nodes.enumerated().map { ($1.member.number, $0) })
        let n = layout.bucketType(named: Database.type)?.n ?? layout.replicas
        for partition in layout.partitions {
            let list = layout.preferenceList(for: Group(partition: partition, n: UInt8(n)))
            guard let place = [list.primaries, list.fallbacks].joined().lazy.compactMap({ places[$0] }).first else {
                continue
            }
            Self.append(layout.slotRange(of: partition), to: &nodes[place].slots)
            Self.append(Int(partition.rawValue) ..< Int(partition.rawValue) + 1, to: &nodes[place].partitions)
        }
    }

    private static func append(_ range: Range<Int>, to ranges: inout [Range<Int>]) {
        let joins = ranges.last?.upperBound == range.lowerBound
        let start = joins ? ranges.removeLast().lowerBound : range.lowerBound
        ranges.append(start ..< range.upperBound)
    }

    /// Nil if the member does not listen.
    func partitions(of member: MemberNumber) -> [Range<Int>]? { nodes.first { $0.member.number == member }?.partitions }

    /// The same at all nodes, and for the member's life.
    static func id(of member: MemberNumber, in layout: Layout) -> String {
        String(redisIDOf: (0 ..< 3).map { stableHash((UInt64(member.rawValue), $0, 0), key: layout.hashKey) })
    }
}

extension String {
    /// Forty hexadecimal digits out of three words, as Redis names its nodes and runs.
    init(redisIDOf words: [UInt64]) {
        let digits = words.map { String($0, radix: 16) }.map { String(repeating: "0", count: 16 - $0.count) + $0 }
        self.init(digits.joined().prefix(40))
    }
}
