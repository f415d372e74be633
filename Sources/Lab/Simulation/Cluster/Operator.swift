// Operators who change the layout while a run goes on: slots move, members join, leave and are lost, and now and then a change is given up.
// They propose at any node, also two at once on both sides of a split; the layout chain decides. After the faults they write off the records
// that cannot come back. They resume suspended groups at any time.

import CoterieHistory
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing
import CoterieWire

/// All that operators do to a cluster.
final class Operator {
    private unowned(unsafe) let world: World
    private let plan: TransitionPlan
    private let layouts: LayoutHistory
    private var draws: SeededGenerator
    /// What was proposed: one of those beyond the newest version may be decided already.
    private var proposals: [Layout] = []
    private var lastWriteOff: Int64 = 0
    /// The nodes that have been told to resume their groups, and have not answered.
    private var resuming: Set<Int> = []
    private var lastResumption: Int64 = 0

    private static let writeOffInterval = TimeSpan.seconds(10)
    /// Long enough for commands to meet a suspension.
    private static let resumptionInterval = TimeSpan.milliseconds(500)

    init(in world: World) {
        (self.world, plan, layouts, draws) = (world, world.plan.transitions, world.layouts, world.draws.layout)
    }

    private var members: [SimulatedNode] { layouts.members }
    private var newest: Layout { layouts.newest }
    /// The newest version, and those that may be the next one.
    private var possible: [Layout] { [newest] + proposals.filter { $0.epoch > newest.epoch } }
    /// Those that are not down though the newest layout does not name them.
    var outsiders: [SimulatedNode] { world.nodes.filter { $0.state != .down && newest.member($0.number) == nil } }

    func begin() {
        guard plan.isOn else { return }
        world.after(1 + Int64(draws.below(2 * Int(plan.interval.nanoseconds)))) { [self] in
            begin()
            tellOutsiders()
            look()
        }
    }

    /// An operator looks at a node, and changes something or not.
    private func look() {
        let (isMournful, lacksTypes) = (members.contains(where: \.isGivenUp), layouts.lacksTypes)
        guard world.stage == .safety || ((isMournful || lacksTypes) && world.stage == .healing),
            let node = draws.pick(members), node.state == .up, let layout = node.machine?.layout
        else { return }
        if isMournful, recoverLayout() { return }
        if plan.hasDisasters, draws.chance(1, in: 20) {
            if draws.chance(1, in: 2) ? loseMajority() : loseDisks() { return }
        }
        let next: Layout?
        if lacksTypes, world.stage == .healing || draws.chance(1, in: 4) {
            next = creatingType(in: layout)
        } else if isMournful {
            next = withoutThoseGivenUp(layout)
        } else if layout.moves.isEmpty {
            if plan.changesMembers, draws.chance(1, in: 20), loseOne() { return }
            let changesMembers = plan.changesMembers && draws.chance(plan.memberChanges, in: 1000)
            next = changesMembers ? drawMembers(of: layout) : drawTransition(of: layout)
        } else {
            next = draws.chance(plan.aborts, in: 1000) ? layout.aborting() : nil
            if next != nil { world.probes.reach(.layoutAborted) }
        }
        if let next { propose(next, at: node) }
    }

    func propose(_ next: Layout, at node: SimulatedNode) {
        world.note("propose", at: node.index, "\(next), moves \(next.moves)")
        proposals = (proposals + [next]).filter { $0.epoch > newest.epoch }
        tell(node, "proposed") { .propose($0, next) }
    }

    private func tell(_ node: SimulatedNode, _ what: String, _ input: (ReplyToken) -> Input) {
        node.call(input) { [self] in world.note(what, at: node.index, $0.line) }
    }

    // MARK: Changes

    /// With one bucket type more, whatever else is under way; nil where the node knows of all.
    private func creatingType(in layout: Layout) -> Layout? {
        guard let type = world.plan.bucketTypes.first(where: { layout.bucketType(named: $0.name) == nil }) else {
            return nil
        }
        world.probes.reach(.typeCreated)
        return try? layout.changing(bucketTypes: layout.bucketTypes + [type])
    }

    /// Some slots go to members that have none of their partitions; nil where there is nobody.
    private func drawTransition(of layout: Layout) -> Layout? {
        var moves: [SlotMove] = []
        for _ in 0 ..< 1 + draws.below(plan.moves) {
            let partition = PartitionIndex(UInt16(draws.below(layout.partitionCount)))
            let slot = draws.below(layout.replicas)
            let there = layout.slots(of: partition) + moves.filter { $0.partition == partition }.map(\.to)
            let strangers = layout.members.map(\.number).filter { !there.contains($0) }
            guard !moves.contains(where: { $0.partition == partition && $0.slot == slot }),
                let successor = draws.pick(strangers)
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
        let change = draws.below(4)
        let newcomer = Int(layout.nextMember.rawValue)
        if change < 2, newcomer <= world.nodes.count { members.append(world.plan.member(newcomer)) }
        guard let place = draws.pick(layout.members.indices.filter { members[$0].standing == .staying }) else {
            return nil
        }
        if change == 1 || change == 2, !mayBeFewer(layout) { return nil }
        switch change {
        case 0: break
        case 1, 2: members[place].standing = .leaving
        default: members[place].weight = 1 + draws.below(3)
        }
        return planned(layout, members)
    }

    /// Its operator says so, and has its slots rebuilt. Nil: that is under way, or done.
    private func withoutThoseGivenUp(_ layout: Layout) -> Layout? {
        var members = layout.members
        for place in members.indices where world.node(members[place].number)?.isGivenUp == true {
            members[place].standing = .lost
        }
        let lost = members.filter { $0.standing == .lost }.map(\.number)
        if layout.moves.isEmpty {
            let isOver = members == layout.members && layout.departed.contains(where: lost.contains)
            return isOver ? nil : planned(layout, members)
        }
        guard members != layout.members else { return nil }
        // Operators abort and plan anew, or commit the loss at once.
        let atOnce = layout.epoch.rawValue.isMultiple(of: 2) ? planned(layout, members) : nil
        return atOnce ?? (try? layout.aborting(lost: lost))
    }

    /// Somebody must be free to stand in for an owner, and to tell whoever has lost its disk; a majority must be left; and whoever
    /// is away must still find somebody when it comes back.
    private func mayBeFewer(_ layout: Layout) -> Bool {
        let staying = layout.members.filter { $0.standing == .staying }.map(\.number)
        guard staying.count > max(2, layout.replicas + 1) else { return false }
        return members.allSatisfy { node in
            guard let known = node.layout else { return true }
            return staying.count { $0 != node.number && known.member($0) != nil } > 1
        }
    }

    /// The version that begins what production plans for these members; nil where they cannot be.
    private func planned(_ layout: Layout, _ members: [Member]) -> Layout? {
        do throws(PlanError) {
            return try Plan(of: layout, members: members, acceptingLoss: true).next
        } catch {
            world.note("plan", "\(error)")
            return nil
        }
    }

    // MARK: Losses

    /// A machine is gone for ever with its disk, or comes back when nobody counts on it any more, where the store has promised to
    /// bear it: the others know all that it held.
    private func loseOne() -> Bool {
        guard world.plan.faults.losses == .inTurn, possible.allSatisfy(mayBeFewer), layouts.canLoseADisk,
            let node = draws.pick(members)
        else { return false }
        let isDestroyed = newest.epoch.rawValue.isMultiple(of: 2)
        node.giveUp(isDestroyed: isDestroyed, isDestroyed ? "for ever" : "as it seems")
        OrderingLimits.countForgetfulOwners(in: world)
        if isDestroyed {
            world.probes.reach(.memberDestroyed)
        } else {
            node.start(after: .milliseconds(Int64(draws.below(5_000))))
        }
        return true
    }

    /// So many machines are gone for ever at once that the others cannot decide anything any more. What only those had is lost.
    private func loseMajority() -> Bool {
        // Those that are left must know what they have voted for: else they would wait for each other.
        let areReady = members.allSatisfy { $0.hasServed && !$0.isGivenUp && $0.machine?.hasItsVotes == true }
        guard layouts.survivingEpoch == nil, areReady else { return false }
        var lost = newest.voters
        draws.shuffle(&lost)
        lost.removeLast(lost.count / 2)
        guard newest.members.contains(where: { !lost.contains($0.number) }),
            possible.allSatisfy({ (try? $0.recovering(without: lost, at: $0.epoch.nextEra(mark: 1))) != nil })
        else { return false }
        world.probes.reach(.majorityLost)
        for node in members where lost.contains(node.number) {
            node.giveUp(isDestroyed: true, "for ever, with a majority")
        }
        OrderingLimits.countForgetfulOwners(in: world)
        layouts.majorityIsLost()
        return true
    }

    /// Several disks are lost at once, but not those of a majority, which would know nothing of the next layout any more. What only
    /// those had is lost.
    private func loseDisks() -> Bool {
        guard layouts.canLoseADisk else { return false }
        var lost = newest.voters
        draws.shuffle(&lost)
        lost.removeLast(lost.count / 2 + 1)
        guard lost.count > 1 else { return false }
        world.probes.reach(.disksLost)
        for member in lost { world.faults.perform(.wipe(member, downFor: .milliseconds(Int64(draws.below(1_000))))) }
        return true
    }

    /// An operator has one of those that are left go on without the others, where they cannot decide anything.
    /// - Returns: whether it has to be done first.
    private func recoverLayout() -> Bool {
        giveUpNewcomers()
        let lost = members.filter(\.isGivenUp).map(\.number)
        guard let node = members.first(where: { !$0.isGivenUp }), let layout = node.machine?.layout else { return true }
        // The operator names a survivor that the node does not know as its seed, as the manual says.
        let seed = members.first { !$0.isGivenUp && !node.knows($0) && $0.layout?.epoch ?? layout.epoch > layout.epoch }
        if let seed {
            if node.state == .up { askForLayout(node, of: seed) }
            return true
        }
        guard !layout.canDecide(without: lost) else { return false }
        if node.state == .up {
            world.note("recover", at: node.index, "\(layout), without \(lost)")
            tell(node, "proposed") { .recover($0, lost: lost) }
        }
        return true
    }

    /// Whoever was about to join has no vote before a majority of the others has met it. Where too few are left for that, it is
    /// given up as well, as the manual says.
    private func giveUpNewcomers() {
        let left = members.filter { !$0.isGivenUp }
        let (known, voters) = (left.filter(\.hasServed).map(\.number), newest.voters)
        guard known.count <= (members.count - 1) / 2 || voters.count(where: known.contains) <= (voters.count - 1) / 2
        else { return }
        for node in left where !node.hasServed {
            node.giveUp(isDestroyed: true, "for ever: too few are left to meet it")
        }
    }

    /// Where the cluster has had its time and is not at rest, an operator writes off the records that cannot come back, and no others.
    func writeOffLostRecords() {
        guard !world.plan.faults.badDisks.isEmpty,
            world.now > max(world.stageBegan, lastWriteOff) + Self.writeOffInterval.nanoseconds
        else { return }
        lastWriteOff = world.now
        world.keys.findPages()
        for node in members {
            for lost in node.machine?.lostRecords ?? [] where node.state == .up && world.keys.cannotComeBack(lost) {
                world.note("writeOff", at: node.index, "\(lost)")
                tell(node, "writeOff") { .writeOff($0, lost) }
            }
        }
    }

    /// An operator accepts the loss for which groups are suspended, at one more node each time.
    func resumeOrdering() {
        guard world.now > lastResumption + Self.resumptionInterval.nanoseconds else { return }
        lastResumption = world.now
        guard
            let node = members.first(where: {
                $0.state == .up && !resuming.contains($0.index) && $0.machine?.suspendedGroups ?? 0 > 0
            })
        else { return }
        world.probes.reach(.orderingResumed)
        resuming.insert(node.index)
        node.call(Input.resumeOrdering) { [self] answer in
            resuming.remove(node.index)
            world.note("resumed", at: node.index, answer.line)
        }
    }

    // MARK: Who tells a node the layout

    /// With what a process begins whose store has no layout: with the first one, as its configuration has it, or with one of a
    /// member's that names it. Whoever starts it names members that are there.
    func firstLayout(of node: SimulatedNode) -> Layout? {
        // Those that have lost their disks at once can tell each other nothing, and were a majority of the first members maybe.
        let (knowing, first) = (members.filter { $0 !== node && !$0.isIncomplete }, layouts.first)
        let founders = first.members.count { $0.number != node.number }
        let toldByFounders = knowing.count { first.member($0.number) != nil } > founders / 2
        if first.member(node.number) != nil, toldByFounders || newest.epoch == first.epoch { return first }
        let telling = knowing.filter {
            $0.state == .up && !world.network.links.isCut($0.index, node.index) && $0.knows(node)
        }
        return world.draws.process.pick(telling)?.machine?.layout
    }

    /// Who reaches no member asks one for its layout, as production's shell does.
    private func tellOutsiders() {
        for node in outsiders where node.state == .up {
            if let member = draws.pick(members) { askForLayout(node, of: member) }
        }
    }

    private func askForLayout(_ node: SimulatedNode, of member: SimulatedNode) {
        guard member.state == .up, let known = member.machine?.layout,
            !world.network.isCut(between: node.index, member.index)
        else { return }
        node.feed(.peer(.layoutReply(LayoutReply(layout: known.encoded())), from: member.number))
        node.settle()
    }
}
