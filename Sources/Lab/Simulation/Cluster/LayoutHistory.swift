// The layouts that the nodes have adopted, and how far the newest one has come.
//
// What must hold: **no two layouts have one number** (INV 21), and **a forced layout undoes no version that a survivor has.**

import CoterieHistory
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing

/// All versions of a run's layout.
final class LayoutHistory {
    let first: Layout
    /// In the order of their epochs.
    private(set) var versions: [Layout]
    /// The nodes that the newest version names.
    private(set) var members: [SimulatedNode] = []
    /// The newest version that a survivor had when a majority was lost for ever, which happens once; nil: none was.
    private(set) var survivingEpoch: Epoch?
    private let changes: Bool
    private let lateTypes: [String]

    init(first: Layout, of plan: RunPlan) {
        (self.first, versions, changes) = (first, [first], plan.transitions.isOn)
        lateTypes = plan.transitions.lateTypes.filter { name in plan.bucketTypes.contains { $0.name == name } }
    }

    var newest: Layout { versions[versions.count - 1] }

    func findMembers(among nodes: [SimulatedNode]) { members = nodes.filter { newest.member($0.number) != nil } }

    func majorityIsLost() { survivingEpoch = members.compactMap { $0.machine?.layout.epoch }.max() ?? Epoch(0) }

    /// A node acts on another layout.
    func adopted(_ layout: Layout, by node: SimulatedNode, in world: World) {
        if let known = versions.first(where: { $0.epoch == layout.epoch }) {
            guard known != layout else { return node.machine?.share(known) ?? () }
            let text =
                "\(node.number) acts on another layout of \(layout.epoch) than others do: moves \(layout.moves), "
                + "dropped \(layout.dropped), and not moves \(known.moves), dropped \(known.dropped)"
            return world.end(with: Violation(.layouts, text))
        }
        layout.checkInvariants()
        if let lost = version(passedOverBy: layout) {
            let text = "\(node.number) has forced a layout that undoes \(lost), which a survivor has"
            world.end(with: Violation(.layouts, text))
        }
        if layout.epoch > newest.epoch, !layout.dropped.isEmpty { world.probes.reach(.layoutFinalised) }
        versions.append(layout)
        versions.sort { $0.epoch < $1.epoch }
        world.keys.forgetPlaces()
        findMembers(among: world.nodes)
        for newcomer in members where newcomer.life == 0 { newcomer.start(after: .milliseconds(1)) }
        world.note("layout", at: node.index, "\(layout), moves \(layout.moves), dropped \(layout.dropped)")
    }

    /// A version that survivors had when the majority was lost, and have still, and that a forced one does not follow; nil: none.
    private func version(passedOverBy forced: Layout) -> Epoch? {
        guard let survivingEpoch, forced.isForced,
            let held = members.compactMap({ $0.machine?.layout.epoch }).filter({ $0 <= survivingEpoch }).max()
        else { return nil }
        let isFollowed = versions.contains { base in
            base.epoch >= held && base.bucketTypes == forced.bucketTypes
                && forced.partitions.allSatisfy { base.slots(of: $0) == forced.slots(of: $0) }
        }
        return isFollowed ? nil : held
    }

    // MARK: How far it has come

    /// Whether some bucket type is still to be created.
    var lacksTypes: Bool { lateTypes.contains { newest.bucketType(named: $0) == nil } }

    private var isChanging: Bool { !newest.moves.isEmpty || lacksTypes || members.contains(where: \.isGivenUp) }

    /// Whether all that the lost disks held is back in its place, so that the next one may be lost.
    var canLoseADisk: Bool {
        members.allSatisfy { $0.hasServed && !$0.isIncomplete && $0.remembers() } && transitionIsWhole
    }

    /// Whether the layout is known when one more disk is lost: to another member, or from the configuration.
    var outlivesADisk: Bool { members.count > 1 || newest.epoch == first.epoch }

    /// Whether every slot that is said to be taken over is, and every voter knows what it has voted for.
    private var transitionIsWhole: Bool {
        guard changes else { return true }
        // Of one that is down nobody knows.
        guard members.allSatisfy({ $0.machine?.hasItsVotes == true }) else { return false }
        let known = members.compactMap { $0.machine?.transitionStatus(at: $0.time.monotonic) }
        let complete = Set(known.flatMap(\.complete))
        return known.allSatisfy { $0.takeovers.allSatisfy { $0.isDone || !complete.contains($0.move) } }
    }

    /// Whether so many voters have lost their disks at once that too few know what was said of the next version: nobody gets a vote
    /// back, and slots stay on their way until an operator recovers the layout.
    var votersWaitForEachOther: Bool { changes && isChanging && tooFewVotersRemember }

    /// While all members are there and one voter remembers, the others regain their votes in a new era.
    var tooFewVotersRemember: Bool {
        let voters = newest.voters
        let knowing = members.count { voters.contains($0.number) && $0.machine?.hasItsVotes == true }
        if knowing > 0, !members.contains(where: \.isGivenUp) { return false }
        return knowing <= (voters.count - 1) / 2
    }

    /// Whether nothing is on its way any more, and nothing is left where it does not belong.
    var isAtRest: Bool {
        guard changes else { return true }
        return !isChanging
            && members.allSatisfy { node in
                guard let machine = node.machine, machine.layout.epoch == newest.epoch else { return false }
                let status = machine.transitionStatus(at: node.time.monotonic)
                return status.mayBeFollowed && status.leftovers == 0
            }
    }
}
