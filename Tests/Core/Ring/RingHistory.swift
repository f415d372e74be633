// A cluster's life, drawn from a seed: members join, leave, are lost, change their weights and zones, several at once.

import CoteriePrimitives
import CoterieRing

struct RingHistory {
    let seed: UInt64
    private(set) var layout: Layout
    private var generator: SeededGenerator
    /// What was changed last.
    private(set) var changes: [String] = []

    init(seed: UInt64) throws {
        self.seed = seed
        generator = SeededGenerator(seed: seed &+ 0x5eed)
        let cluster = DrawnCluster(seed: seed)
        layout = try makeLayout(
            members: cluster.members, partitions: min(cluster.partitions, 64), replicas: cluster.replicas)
    }

    /// Other members for the present layout, one to four changes away.
    mutating func change() -> [Member] {
        var members = layout.members
        var next = layout.nextMember.rawValue
        changes = []
        for _ in 0 ... generator.below(4) {
            let index = generator.below(members.count)
            let staying = members.count { $0.standing == .staying }
            switch generator.below(6) {
            case 0, 1:
                members.append(join(next))
                next += 1
            case 2, 3:
                guard staying > layout.replicas, members[index].standing == .staying else { continue }
                members[index].standing = generator.chance(1, in: 3) ? .lost : .leaving
                changes.append("\(members[index].name) \(members[index].standing)")
            case 4:
                members[index].weight = 1 + generator.below(generator.chance(1, in: 4) ? 20 : 3)
                changes.append("\(members[index].name) weight \(members[index].weight)")
            default:
                members[index].zone = "z\(generator.below(4))"
                changes.append("\(members[index].name) zone \(members[index].zone)")
            }
        }
        return members
    }

    private mutating func join(_ number: UInt32) -> Member {
        let member = Member(
            number: MemberNumber(number), name: "n\(number)", zone: "z\(generator.below(4))",
            weight: generator.chance(1, in: 3) ? 1 + generator.below(5) : 1,
            peer: Endpoint(host: "127.0.0.1", port: 10_000 + Int(number)),
            http: Endpoint(host: "127.0.0.1", port: 20_000 + Int(number)))
        changes.append("join \(member.name) weight \(member.weight) zone \(member.zone)")
        return member
    }

    /// Takes the moves to their end, version by version, and lets go of who has departed.
    mutating func finish(_ moves: [SlotMove], members: [Member], check: (Layout) -> Void = { _ in }) throws {
        layout = try layout.beginning(
            moves, members: members, partitionsAtOnce: 1 + generator.below(layout.partitionCount))
        check(layout)
        while !layout.moves.isEmpty {
            layout = layout.finalising()
            check(layout)
        }
        layout = layout.dismissing()
        check(layout)
    }

    var description: String { "seed \(seed), \(layout), \(changes.joined(separator: ", "))" }
}
