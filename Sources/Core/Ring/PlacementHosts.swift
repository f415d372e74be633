// Which members share a host, and how many of a partition's slots one host may have: one, if there are N hosts or more.
// With fewer hosts it is the least number that leaves room for N slots. Hosts are told from peer addresses as they are
// written, because placement is a pure function and resolves no names.

struct PlacementHosts {
    /// A host with more members that stay than `limit`. Only such a host restricts who owns a partition in the end.
    struct Shared {
        let name: String
        /// By index into the problem's members, ascending.
        let members: [Int]
    }

    /// The most slots of one partition on one host.
    let limit: Int
    /// How many hosts have a member that stays.
    let count: Int
    /// By name. Empty where all hosts differ, and where all members that stay are on one.
    let shared: [Shared]
    /// For each member the number of its host, and that host's index into `shared`.
    let hostOfMember: [Int]
    let sharedOfMember: [Int?]

    init(_ members: [Member], replicas: Int) {
        let hosts = Dictionary(grouping: members.indices) { members[$0].peer.placementHost }.sorted { $0.key < $1.key }
        let staying = hosts.map { $0.value.count { members[$0].standing == .staying } }
        let limit = (1 ..< replicas).first { most in staying.reduce(0) { $0 + min($1, most) } >= replicas } ?? replicas
        self.limit = limit
        count = staying.count { $0 > 0 }
        var shared: [Shared] = []
        var hostOfMember = Array(repeating: 0, count: members.count)
        var sharedOfMember = [Int?](repeating: nil, count: members.count)
        for (number, (name, indices)) in hosts.enumerated() {
            for member in indices { hostOfMember[member] = number }
            guard limit < replicas, staying[number] > limit else { continue }
            for member in indices { sharedOfMember[member] = shared.count }
            shared.append(Shared(name: name, members: indices))
        }
        (self.shared, self.hostOfMember, self.sharedOfMember) = (shared, hostOfMember, sharedOfMember)
    }

    func areTogether(_ a: Int, _ b: Int) -> Bool { hostOfMember[a] == hostOfMember[b] }

    /// The zone in which each member is placed. A shared host fails as a whole, so it cannot lie in several zones: its members
    /// count as being in that of the oldest one that stays.
    func zones(of members: [Member]) -> [String] {
        var zones = members.map(\.zone)
        for host in shared {
            let oldest = host.members.first { members[$0].standing == .staying } ?? host.members[0]
            for member in host.members { zones[member] = members[oldest].zone }
        }
        return zones
    }
}

extension Endpoint {
    /// What `placementHost` is of every loopback address.
    static let loopbackHost = "localhost"

    /// The host in lower case and without a final dot.
    package var placementHost: String {
        let name = (host.hasSuffix(".") ? host.dropLast() : host[...]).lowercased()
        let labels = name.trimmingPrefix("::ffff:").split(separator: ".")
        let isLoopback =
            labels.last == "localhost" || name == "::1" || name == "0:0:0:0:0:0:0:1"
            || labels.first == "127" && labels.allSatisfy { UInt8($0) != nil }
        return isLoopback ? Self.loopbackHost : name
    }
}
