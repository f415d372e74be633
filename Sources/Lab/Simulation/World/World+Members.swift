// Members that join and leave: who is one, who may start, and who reaches whom, as production's shell and transport have it.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire

extension World {
    /// The newest layout has changed: who is new in it is let in.
    func findMembers() {
        members = nodes.filter { newest.member($0.member.number) != nil }
        guard versions.count > 1 else { return }
        for node in members where node.life == 0 && node.state == .down {
            startLater(node, .milliseconds(1))
        }
    }

    /// A machine is gone for ever with its disk, or comes back when nobody counts on it any more, where the store has promised to
    /// bear it: the others know all that it held.
    func loseOne() -> Bool {
        guard plan.faults.losses == .inTurn, possible.allSatisfy(mayBeFewer), canLoseADisk,
            let node = layoutDraws.pick(members)
        else { return false }
        end(node, hard: true)
        node.isGivenUp = true
        countForgetfulOwners()
        node.isDestroyed = newest.epoch.rawValue.isMultiple(of: 2)
        if node.isDestroyed {
            probes.reach(.memberDestroyed)
        } else {
            startLater(node, .milliseconds(Int64(layoutDraws.below(5_000))))
        }
        note("lost", node.index, node.isDestroyed ? "for ever" : "as it seems")
        return true
    }

    /// So many machines are gone for ever at once that the others cannot decide anything any more. What only those had is lost.
    func loseMajority() -> Bool {
        // Those that are left must know what they have voted for: else they would wait for each other.
        let areReady = members.allSatisfy { $0.hasServed && !$0.isGivenUp && $0.machine?.hasItsVotes == true }
        guard survivingEpoch == nil, areReady else { return false }
        var lost = newest.voters
        layoutDraws.shuffle(&lost)
        lost.removeLast(lost.count / 2)
        guard newest.members.contains(where: { !lost.contains($0.number) }),
            possible.allSatisfy({ (try? $0.recovering(without: lost, at: $0.epoch.nextEra(mark: 1))) != nil })
        else { return false }
        probes.reach(.majorityLost)
        for node in members where lost.contains(node.member.number) {
            end(node, hard: true)
            (node.isGivenUp, node.isDestroyed) = (true, true)
            note("lost", node.index, "for ever, with a majority")
        }
        countForgetfulOwners()
        survivingEpoch = members.compactMap { $0.machine?.layout.epoch }.max() ?? Epoch(0)
        return true
    }

    /// Several disks are lost at once, but not those of a majority, which would know nothing of the next layout any more. What only
    /// those had is lost.
    func loseDisks() -> Bool {
        guard canLoseADisk else { return false }
        var lost = newest.voters
        layoutDraws.shuffle(&lost)
        lost.removeLast(lost.count / 2 + 1)
        guard lost.count > 1 else { return false }
        probes.reach(.disksLost)
        for member in lost { perform(.wipe(member, downFor: .milliseconds(Int64(layoutDraws.below(1_000))))) }
        return true
    }

    /// An operator has one of those that are left go on without the others, where they cannot decide anything.
    /// - Returns: whether it has to be done first.
    func recoverLayout() -> Bool {
        giveUpNewcomers()
        let lost = members.filter(\.isGivenUp).map(\.member.number)
        guard let node = members.first(where: { !$0.isGivenUp }), let layout = node.machine?.layout else { return true }
        guard knowsAllSurvivors(node, under: layout) else { return true }
        guard !layout.canDecide(without: lost) else { return false }
        if node.state == .up {
            note("recover", node.index, "\(layout), without \(lost)")
            callDoor(of: node, as: .layout(node: node.index)) { .recover($0, lost: lost) }
        }
        return true
    }

    /// Else its operator names one that it does not know as its seed, as the manual says, and it asks that one for the layout.
    private func knowsAllSurvivors(_ node: SimulatedNode, under layout: Layout) -> Bool {
        let seed = members.first { other in
            guard !other.isGivenUp, !knows(node, other), let known = other.machine?.layout ?? other.lastLayout else {
                return false
            }
            return known.epoch > layout.epoch
        }
        guard let seed else { return true }
        if node.state == .up { askForLayout(node, of: seed) }
        return false
    }

    /// A version that survivors had when the majority was lost, and have still, and that a forced one does not follow; nil: none.
    func version(passedOverBy forced: Layout) -> Epoch? {
        guard let survivingEpoch, forced.isForced,
            let held = members.compactMap({ $0.machine?.layout.epoch }).filter({ $0 <= survivingEpoch }).max()
        else { return nil }
        let isFollowed = versions.contains { base in
            base.epoch >= held && base.bucketTypes == forced.bucketTypes
                && forced.partitions.allSatisfy { base.slots(of: $0) == forced.slots(of: $0) }
        }
        return isFollowed ? nil : held
    }

    /// Whoever was about to join has no vote before a majority of the others has met it. Where too few are left for that, it is
    /// given up as well, as the manual says.
    private func giveUpNewcomers() {
        let left = members.filter { !$0.isGivenUp }
        let known = left.filter(\.hasServed).map(\.member.number)
        let voters = newest.voters
        guard known.count <= (members.count - 1) / 2 || voters.count(where: known.contains) <= (voters.count - 1) / 2
        else { return }
        for node in left where !node.hasServed {
            end(node, hard: true)
            (node.isGivenUp, node.isDestroyed) = (true, true)
            note("lost", node.index, "for ever: too few are left to meet it")
        }
    }

    /// Its operator says so, and has its slots rebuilt. Nil: that is under way, or done.
    func withoutThoseGivenUp(_ layout: Layout) -> Layout? {
        var members = layout.members
        for place in members.indices where node(members[place].number)?.isGivenUp == true {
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
    func mayBeFewer(_ layout: Layout) -> Bool {
        let staying = layout.members.filter { $0.standing == .staying }.map(\.number)
        guard staying.count > max(2, layout.replicas + 1) else { return false }
        return members.allSatisfy { node in
            guard let known = node.machine?.layout ?? node.lastLayout else { return true }
            return staying.count { $0 != node.member.number && known.member($0) != nil } > 1
        }
    }

    /// The version that begins what production plans for these members; nil where they cannot be.
    func planned(_ layout: Layout, _ members: [Member]) -> Layout? {
        do throws(PlanError) {
            return try Plan(of: layout, members: members, acceptingLoss: true).next
        } catch {
            if trace.isOn { trace.add(now, "--", "plan", "\(error)") }
            return nil
        }
    }

    /// Whether all that the disks held that were lost is back in its place, so that the next one may be.
    var canLoseADisk: Bool {
        members.allSatisfy { $0.hasServed && !$0.isIncomplete && remembers($0) } && transitionIsWhole
    }

    /// Whether the layout is known when one more disk is lost: to another member, or from the configuration. Who loses the last one
    /// has lost the cluster.
    var layoutOutlivesADisk: Bool { members.count > 1 || newest.epoch == layout.epoch }

    /// With what a process begins whose store has no layout: with the first one, as its configuration has it, or with one of a
    /// member's that names it. Whoever starts it names members that are there.
    func firstLayout(of node: SimulatedNode) -> Layout? {
        let others = members.filter { $0 !== node }
        // Those that have lost their disks at once can tell each other nothing, and were a majority of the first members maybe.
        let knowing = others.filter { !$0.isIncomplete }
        let founders = layout.members.count { $0.number != node.member.number }
        let isConfigured = layout.member(node.member.number) != nil
        let toldByFounders = knowing.count { layout.member($0.member.number) != nil } > founders / 2
        if isConfigured, toldByFounders || newest.epoch == layout.epoch { return layout }
        let telling = knowing.filter { $0.state == .up && !links.isCut($0.index, node.index) && knows($0, node) }
        return processDraws.pick(telling)?.machine?.layout
    }

    /// It has left, and stays away; or nobody has told it yet that it may join.
    func stayAway(_ node: SimulatedNode, hasLeft: Bool) {
        guard newest.member(node.member.number) != nil else { return }
        // Its number was given again: it had joined by a version that was lost with a majority. So it joins as a new one.
        if hasLeft { replaceDisk(of: node) }
        startLater(node, .milliseconds(100))
    }

    /// Those that are not down though the newest layout does not name them.
    var outsiders: [SimulatedNode] { nodes.filter { $0.state != .down && newest.member($0.member.number) == nil } }

    /// Who reaches no member asks one for its layout, as production's shell does.
    func tellOutsiders() {
        for node in outsiders where node.state == .up {
            if let member = layoutDraws.pick(members) { askForLayout(node, of: member) }
        }
    }

    private func askForLayout(_ node: SimulatedNode, of member: SimulatedNode) {
        guard member.state == .up, let known = member.machine?.layout, !links.isCut(node.index, member.index),
            !links.isCut(member.index, node.index)
        else { return }
        feed(node, .peer(.layoutReply(LayoutReply(layout: known.encoded())), from: member.member.number))
        settle(node)
    }

    /// Whether the layout that the node acts on names the other.
    func knows(_ node: SimulatedNode, _ other: SimulatedNode) -> Bool {
        guard plan.transitions.changesMembers else { return true }
        return node.machine.map { $0.layout.member(other.member.number) != nil } ?? false
    }

    /// A hello of somebody whom the node's layout does not name.
    func refuse(_ socket: Socket, at node: SimulatedNode, from peer: Int) {
        note("refuse", node.index, "\(nodes[peer].member.number), which is no member")
        if node.sockets[peer] == socket { node.sockets[peer] = nil }
        close(socket)
    }

    /// The node acts on another layout: connections with those that it does not name end, and who is new is dialled.
    func reachMembers(of layout: Layout, from node: SimulatedNode) {
        guard plan.transitions.changesMembers else { return }
        for other in nodes where other !== node {
            let socket = node.sockets[other.index]
            if layout.member(other.member.number) != nil {
                if socket == nil, node.dialAt[other.index] == .max { scheduleDial(node, other.index, at: now) }
            } else if let socket, !sockets.isGone(socket) {
                let wasUp = sockets[socket].isUp
                // What was said before still leaves.
                flush(socket)
                close(socket)
                node.sockets[other.index] = nil
                if wasUp { feed(node, .memberDisconnected(other.member.number)) }
            }
        }
    }
}
