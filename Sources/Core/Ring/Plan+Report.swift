// From a plan to its report.

import CoteriePrimitives

extension Plan {
    /// The plan in figures. O(versions × slots × (replicas + zones)).
    public func report(sizes: PlanSizes? = nil) -> PlanReport {
        let handovers = next.moves.map { Handover(from: before.owner(of: $0.partition, slot: $0.slot), to: $0.to) }
        let steps = course.filter { !$0.moves.isEmpty }
        return PlanReport(
            cluster: before.clusterName, epoch: before.epoch.rawValue, slots: before.owners.count,
            moves: next.moves.count, leastMoves: leastMoves, steps: steps.count,
            bytes: sizes.map { $0.bytesPerSlot * next.moves.count },
            milliseconds: sizes.map { sizes in steps.reduce(0) { $0 + milliseconds(for: $1, sizes) } },
            members: members(handovers), transfers: transfers(handovers, sizes), zones: zones,
            notes: next.losses.map(\.description) + mending + after.placementNotes.map(\.description))
    }

    /// Says why slots move that no staged change explains.
    private var mending: [String] {
        guard case .hostsCrowded(let partitions, _, let hosts) = before.crowdedHosts else { return [] }
        return [
            "\(partitions) partitions have more replicas on one host than need be (\(hosts.joined(separator: ", "))): "
                + "this plan moves them apart"
        ]
    }

    private struct Handover: Hashable, Comparable {
        let from: MemberNumber
        let to: MemberNumber

        static func < (a: Self, b: Self) -> Bool { (a.from, a.to) < (b.from, b.to) }
    }

    private func members(_ handovers: [Handover]) -> [PlanReport.Member] {
        let (old, new) = (before.balance().members, after.balance().members)
        return next.members.map { member in
            let was = old.first { $0.number == member.number }
            let will = new.first { $0.number == member.number }
            let change: PlanReport.Member.Change =
                switch member.standing {
                case .staying: was == nil ? .joins : .stays
                case .leaving: .leaves
                case .lost: .lost
                }
            return PlanReport.Member(
                name: member.name, change: change, zone: member.zone, weight: member.weight,
                slotsBefore: was?.owned ?? 0, slotsAfter: will?.owned ?? 0,
                share: Double(will?.shareOfFirst.last ?? 0) / 1000, firstBefore: was?.first ?? 0,
                firstAfter: will?.first ?? 0, takes: handovers.count { $0.to == member.number },
                gives: handovers.count { $0.from == member.number })
        }
    }

    private func transfers(_ handovers: [Handover], _ sizes: PlanSizes?) -> [PlanReport.Transfer] {
        var counts: [Handover: Int] = [:]
        for handover in handovers { counts[handover, default: 0] += 1 }
        return counts.sorted { $0.key < $1.key }.map { handover, count in
            let from = next.member(handover.from)
            return PlanReport.Transfer(
                from: from?.name ?? "\(handover.from)", to: next.member(handover.to)?.name ?? "\(handover.to)",
                slots: count, isRebuild: from?.standing == .lost, bytes: sizes.map { $0.bytesPerSlot * count })
        }
    }

    /// How long the slots take that are under way in a version: the busiest member decides.
    private func milliseconds(for version: Layout, _ sizes: PlanSizes) -> Int {
        var sent: [MemberNumber: Int] = [:]
        var received: [MemberNumber: Int] = [:]
        for partition in version.partitions {
            guard let move = version.handover(in: partition) else { continue }
            sent[version.owner(of: partition, slot: move.slot), default: 0] += 1
            received[move.to, default: 0] += 1
        }
        let slots = max(sent.values.max() ?? 0, received.values.max() ?? 0)
        return slots * sizes.bytesPerSlot * 1000 / max(sizes.bytesPerSecond, 1)
    }

    // MARK: Zones

    private var zones: [PlanReport.Zone] {
        Set(next.members.map(\.zone)).sorted().map { zone in
            PlanReport.Zone(
                name: zone, before: before.partitionsWithoutQuorum(ifFails: zone),
                during: course.map { $0.partitionsWithoutQuorum(ifFails: zone) }.max() ?? 0,
                after: after.partitionsWithoutQuorum(ifFails: zone))
        }
    }
}

extension Layout {
    /// Partitions in which no majority of the N slots can acknowledge a write when all members of a zone are away. A slot
    /// needs its owner and, while it is handed over, its successor. O(slots).
    public func partitionsWithoutQuorum(ifFails zone: String) -> Int {
        let away = Set(members.filter { $0.zone == zone || $0.standing == .lost }.map(\.number))
        return partitions.count { partition in
            let acknowledging = (0 ..< replicas).count { slot in
                !away.contains(owner(of: partition, slot: slot))
                    && successor(of: partition, slot: slot).map { !away.contains($0) } ?? true
            }
            return acknowledging < Quorum.quorum.resolved(n: replicas)
        }
    }
}
