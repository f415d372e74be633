// The answer of `GET /admin/layout`: who owns how much, and which bucket types there are.

import CoteriePrimitives
import CoterieRing

/// A layout for readers: members with their load, bucket types, balance.
public struct LayoutDescription: Codable, Hashable, Sendable {
    public var cluster: String
    public var epoch: UInt64
    /// `Layout.digest`, 16 hexadecimal digits: equal for equal layouts.
    public var digest: String
    /// Q.
    public var partitions: Int
    /// N, the slots of each partition.
    public var replicas: Int
    /// Slots that a transition has still to hand over; absent: there is none.
    public var moves: Int?
    public var members: [Member]
    public var bucketTypes: [BucketType]
    /// The names of bucket types that are dropped, and not yet emptied by all members; absent: there are none.
    public var droppedTypes: [String]?
    public var balance: Balance
    /// With `?owners=true`: for each partition, the numbers of its slots' owners.
    public var owners: [[UInt32]]?
    /// With `?owners=true`: the slots that are being handed over now.
    public var successors: [Successor]?

    /// The member that is taking a slot over.
    public struct Successor: Codable, Hashable, Sendable {
        public var partition: Int
        public var slot: Int
        /// The member's number.
        public var to: UInt32
    }

    public struct Member: Codable, Hashable, Sendable {
        public var name: String
        public var number: UInt32
        public var zone: String
        public var weight: Int
        public var peer: String
        public var http: String
        /// How many slots it owns, of partitions × replicas.
        public var slots: Int
        /// Its slots for each unit of weight.
        public var slotsPerWeight: Double
        /// `leaving` or `lost`; absent: it stays.
        public var standing: String?
        /// Slots that it is yet to take over; absent: none.
        public var arriving: Int?
    }

    public struct BucketType: Codable, Hashable, Sendable {
        public var name: String
        public var n: Int
        /// `siblings` or `lww`.
        public var type: String
    }

    /// How even the load is, in slots for each unit of weight.
    public struct Balance: Codable, Hashable, Sendable {
        public var least: Double
        public var most: Double
        /// All slots over all weights.
        public var ideal: Double
    }

    /// - Parameter withOwners: adds the table of owners, which is as long as there are slots.
    public init(_ layout: Layout, withOwners: Bool = false) {
        var slots: [MemberNumber: Int] = [:]
        for owner in layout.owners { slots[owner, default: 0] += 1 }
        var arriving: [MemberNumber: Int] = [:]
        for move in layout.moves { arriving[move.to, default: 0] += 1 }
        members = layout.members.map { member in
            let count = slots[member.number, default: 0]
            return Member(
                name: member.name, number: member.number.rawValue, zone: member.zone, weight: member.weight,
                peer: member.peer.description, http: member.http.description, slots: count,
                slotsPerWeight: Double(count) / Double(max(member.weight, 1)),
                standing: member.standing == .staying ? nil : "\(member.standing)",
                arriving: arriving[member.number])
        }
        bucketTypes = layout.bucketTypes.map { BucketType(name: $0.name, n: $0.n, type: $0.kind.rawValue) }
        droppedTypes = layout.droppedTypes.isEmpty ? nil : layout.droppedTypes.map(\.name)
        let loads = members.map(\.slotsPerWeight)
        let weights = members.map(\.weight).reduce(0, +)
        balance = Balance(
            least: loads.min() ?? 0, most: loads.max() ?? 0,
            ideal: Double(layout.owners.count) / Double(max(weights, 1)))
        cluster = layout.clusterName
        epoch = layout.epoch.rawValue
        let digits = String(layout.digest, radix: 16)
        digest = String(repeating: "0", count: 16 - digits.count) + digits
        partitions = layout.partitionCount
        replicas = layout.replicas
        moves = layout.moves.isEmpty ? nil : layout.moves.count
        guard withOwners else { return }
        owners = layout.partitions.map { layout.slots(of: $0).map(\.rawValue) }
        successors = layout.moves.map {
            Successor(partition: Int($0.partition.rawValue), slot: $0.slot, to: $0.to.rawValue)
        }
    }
}
