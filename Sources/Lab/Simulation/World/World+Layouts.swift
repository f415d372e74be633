// Operators who change the layout while a run goes on: slots go to members that have none of their partitions, and now and then
// the whole is given up. They propose at any node, also two at once on both sides of a split; the layout chain decides, and what
// follows by itself does. The world sees that no two layouts ever have one number (INV 21).

import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire

/// Random changes of the layout.
public struct TransitionPlan: Hashable, Sendable {
    /// Between two looks of an operator at some node, on average; zero: the layout never changes.
    public var interval = TimeSpan.zero
    /// How many slots one transition moves, at most.
    public var moves = 4
    /// Of 1000 looks at a transition that goes on so many give it up.
    public var aborts = 20
    /// Of 1000 transitions so many change the members: one joins, leaves, takes another's place, or has another weight.
    public var memberChanges = 0
    /// Machines that are no members at first, and may join.
    public var newcomers = 0
    /// Bucket types that the first layout does not have, by name: they are created while requests for their keys come already.
    public var lateTypes: [String] = []
    /// Several disks are lost at the same time. Once, half of the members or more are gone for ever, and an operator goes on
    /// without them.
    public var hasDisasters = false

    public init() {}

    var isOn: Bool { interval > .zero }
    var changesMembers: Bool { memberChanges > 0 }
}

extension World {
    /// The newest version that any node has adopted.
    var newest: Layout { versions[versions.count - 1] }

    /// The newest version, and those that may be the next one.
    var possible: [Layout] { [newest] + proposals }

    func scheduleLayouts() {
        guard plan.transitions.isOn else { return }
        let mean = Int(plan.transitions.interval.nanoseconds)
        queue.push(.layout, 0, at: now + 1 + Int64(layoutDraws.below(2 * mean)))
    }

    /// An operator looks at a node, and changes something or not.
    func lookAtLayout() {
        scheduleLayouts()
        tellOutsiders()
        let isMournful = members.contains(where: \.isGivenUp)
        guard stage == .safety || ((isMournful || lacksTypes) && stage == .healing),
            let node = layoutDraws.pick(members), node.state == .up, let layout = node.machine?.layout
        else { return }
        if isMournful, recoverLayout() { return }
        if plan.transitions.hasDisasters, layoutDraws.chance(1, in: 20) {
            if layoutDraws.chance(1, in: 2) ? loseMajority() : loseDisks() { return }
        }
        let next: Layout?
        if lacksTypes, stage == .healing || layoutDraws.chance(1, in: 4) {
            next = creatingType(in: layout)
        } else if isMournful {
            next = withoutThoseGivenUp(layout)
        } else if layout.moves.isEmpty {
            let plan = plan.transitions
            if plan.changesMembers, layoutDraws.chance(1, in: 20), loseOne() { return }
            next =
                plan.changesMembers && layoutDraws.chance(plan.memberChanges, in: 1000)
                ? drawMembers(of: layout) : drawTransition(of: layout)
        } else {
            next = layoutDraws.chance(plan.transitions.aborts, in: 1000) ? layout.aborting() : nil
            if next != nil { probes.reach(.layoutAborted) }
        }
        if let next { propose(next, at: node) }
    }

    /// An operator proposes a version at a node.
    func propose(_ next: Layout, at node: SimulatedNode) {
        note("propose", node.index, "\(next), moves \(next.moves)")
        if next.epoch > newest.epoch { proposals.append(next) }
        callDoor(of: node, as: .layout(node: node.index)) { .propose($0, next) }
    }

    /// A node acts on another layout.
    func adopted(_ layout: Layout, by node: SimulatedNode) {
        if let known = versions.first(where: { $0.epoch == layout.epoch }) {
            if known != layout {
                end(with: Violation(.layouts, key: nil, records: [], difference(known, layout, node)))
            } else {
                node.machine?.share(known)
            }
            return
        }
        layout.checkInvariants()
        if let lost = version(passedOverBy: layout) {
            let text = "\(node.member.number) has forced a layout that undoes \(lost), which a survivor has"
            end(with: Violation(.layouts, key: nil, records: [], text))
        }
        if layout.epoch > newest.epoch, !layout.dropped.isEmpty { probes.reach(.layoutFinalised) }
        versions.append(layout)
        versions.sort { $0.epoch < $1.epoch }
        proposals.removeAll { $0.epoch <= newest.epoch }
        held.forgetPlaces()
        findMembers()
        note("layout", node.index, "\(layout), moves \(layout.moves), dropped \(layout.dropped)")
    }

    /// What a node has taken over under a version may be all that is left of the slot under the next. Other owners mostly make up for its
    /// loss, and clients would seldom see it: so the removal itself is the violation.
    func hasEmptied(_ partition: PartitionIndex, _ node: SimulatedNode) {
        guard let taken = node.takenOver[partition], node.epoch <= taken else { return }
        let text =
            "\(node.member.number) has emptied \(partition) under \(node.epoch), and had taken it over under \(taken)"
        end(with: Violation(.layouts, key: nil, records: [], text))
    }

    private func difference(_ known: Layout, _ other: Layout, _ node: SimulatedNode) -> String {
        "\(node.member.number) acts on another layout of \(other.epoch) than others do: moves \(other.moves), "
            + "dropped \(other.dropped), and not moves \(known.moves), dropped \(known.dropped)"
    }

    /// Whether some bucket type is still to be created.
    private var lacksTypes: Bool {
        !plan.transitions.lateTypes.isEmpty && plan.bucketTypes.contains { newest.bucketType(named: $0.name) == nil }
    }

    /// Whether the key's bucket type is still to be created.
    func isOfTypeToCome(_ key: Int) -> Bool { !plan.transitions.lateTypes.isEmpty && place(of: key) == nil }

    /// With one bucket type more, whatever else is under way; nil where the node knows of all.
    private func creatingType(in layout: Layout) -> Layout? {
        guard let type = plan.bucketTypes.first(where: { layout.bucketType(named: $0.name) == nil }) else { return nil }
        probes.reach(.typeCreated)
        return try? layout.changing(bucketTypes: layout.bucketTypes + [type])
    }

    /// Some slots go to members that have none of their partitions; nil where there is nobody.
    private func drawTransition(of layout: Layout) -> Layout? {
        var moves: [SlotMove] = []
        for _ in 0 ..< 1 + layoutDraws.below(plan.transitions.moves) {
            let partition = PartitionIndex(UInt16(layoutDraws.below(layout.partitionCount)))
            let slot = layoutDraws.below(layout.replicas)
            let there = layout.slots(of: partition) + moves.filter { $0.partition == partition }.map(\.to)
            let strangers = layout.members.map(\.number).filter { !there.contains($0) }
            guard !moves.contains(where: { $0.partition == partition && $0.slot == slot }),
                let successor = layoutDraws.pick(strangers)
            else { continue }
            moves.append(SlotMove(partition: partition, slot: slot, to: successor))
        }
        guard !moves.isEmpty else { return nil }
        // Every second one hands over slots of some partitions at a time.
        let some = layout.epoch.rawValue.isMultiple(of: 2) ? max(1, moves.count / 2) : nil
        return try? layout.beginning(moves, members: layout.members, partitionsAtOnce: some)
    }

    /// One joins, leaves, takes another's place, or is to have more or fewer slots. The moves are those that production plans.
    private func drawMembers(of layout: Layout) -> Layout? {
        var members = layout.members
        let change = layoutDraws.below(4)
        let newcomer = Int(layout.nextMember.rawValue)
        if change < 2, newcomer <= nodes.count { members.append(plan.member(newcomer)) }
        guard let place = layoutDraws.pick(layout.members.indices.filter { members[$0].standing == .staying }) else {
            return nil
        }
        if change == 1 || change == 2, !mayBeFewer(layout) { return nil }
        switch change {
        case 0: break
        case 1, 2: members[place].standing = .leaving
        default: members[place].weight = 1 + layoutDraws.below(3)
        }
        return planned(layout, members)
    }

    /// Whether all that a lost disk held of the transition is back in its place: every slot that is said to be taken over is, and
    /// every voter knows again what it has voted for.
    var transitionIsWhole: Bool {
        guard plan.transitions.isOn else { return true }
        // Of one that is down nobody knows.
        guard members.allSatisfy({ $0.machine?.hasItsVotes == true }) else { return false }
        let known = members.compactMap { node in
            node.machine?.transitionStatus(at: node.clock.now(at: now).monotonic)
        }
        let complete = Set(known.flatMap(\.complete))
        return known.allSatisfy { $0.takeovers.allSatisfy { $0.isDone || !complete.contains($0.move) } }
    }

    /// Whether so many voters have lost their disks at once that too few know what was said of the next version: nobody gets a vote
    /// back, and slots stay on their way until an operator recovers the layout.
    var votersWaitForEachOther: Bool {
        guard plan.transitions.isOn, !newest.moves.isEmpty || lacksTypes || members.contains(where: \.isGivenUp) else {
            return false
        }
        return tooFewVotersRemember
    }

    /// While all members are there and one voter remembers, the others regain their votes in a new era.
    var tooFewVotersRemember: Bool {
        let voters = newest.voters
        let knowing = members.count { voters.contains($0.member.number) && $0.machine?.hasItsVotes == true }
        if knowing > 0, !members.contains(where: \.isGivenUp) { return false }
        return knowing <= (voters.count - 1) / 2
    }

    /// Whether nothing is on its way any more, and nothing is left where it does not belong.
    var layoutIsAtRest: Bool {
        guard plan.transitions.isOn else { return true }
        return newest.moves.isEmpty && !lacksTypes && !members.contains(where: \.isGivenUp)
            && members.allSatisfy { node in
                guard let machine = node.machine, machine.layout.epoch == newest.epoch else { return false }
                let status = machine.transitionStatus(at: node.clock.now(at: now).monotonic)
                return status.mayBeFollowed && status.leftovers == 0
            }
    }
}
