// A member as the layout names it: who it is, where it stands, how much it carries.

import CoteriePrimitives

/// A node that the layout names.
public struct Member: Hashable, Sendable, CustomStringConvertible {
    /// The zone of members whose operator names none.
    public static let defaultZone = "default"

    /// What the layout holds of a member's future.
    public enum Standing: UInt8, Hashable, Sendable, CaseIterable {
        /// It has its share of the slots.
        case staying = 0
        /// It hands its slots over, and goes when it has none.
        case leaving = 1
        /// It will never answer again, or its store is gone: its slots are rebuilt from the partitions' other owners.
        case lost = 2
    }

    /// Where a member listens.
    public struct Addresses: Hashable, Sendable, CustomStringConvertible {
        public var peer: Endpoint
        public var http: Endpoint

        public init(peer: Endpoint, http: Endpoint) {
            self.peer = peer
            self.http = http
        }

        public var description: String { "peer \(peer), http \(http)" }
    }

    /// Given once, never reused.
    public let number: MemberNumber
    /// What operators call it; unique in the layout.
    public var name: String
    /// What fails together (a machine, a rack, a site): a partition's slots are spread over zones.
    public var zone: String
    /// Its share of the slots, relative to the others'; at least 1.
    public var weight: Int
    /// Where other nodes and native clients reach it.
    public var peer: Endpoint
    /// Where its HTTP listener is.
    public var http: Endpoint
    /// Whether it is to have slots.
    public var standing: Standing

    public init(
        number: MemberNumber, name: String, zone: String = Member.defaultZone, weight: Int = 1, peer: Endpoint,
        http: Endpoint, standing: Standing = .staying
    ) {
        self.number = number
        self.name = name
        self.zone = zone
        self.weight = weight
        self.peer = peer
        self.http = http
        self.standing = standing
    }

    public var addresses: Addresses {
        get { Addresses(peer: peer, http: http) }
        set { (peer, http) = (newValue.peer, newValue.http) }
    }

    public var description: String {
        "\(name) (\(number), zone \(zone), weight \(weight), \(addresses)"
            + (standing == .staying ? ")" : ", \(standing))")
    }
}
