// After the faults: all nodes must serve, be connected and see each other alive, and then all owners of each key must come
// to hold the same bytes, by anti-entropy alone: nothing is read, but for what only a read restores (see `needsReading`).
// And nothing must be left of what was deleted: all members are there, so that every marker goes. Last, every key is read
// at r=all, and the cluster must fall silent (Rest.swift). What does not come about in bounded virtual time is named. All this is so too where the layout stands still because
// its voters wait for each other.

import CoterieCausality
import CoterieClientMachine
import CoterieHistory
import CoterieMembership
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// How far the reading at r=all has come.
struct ConvergenceState {
    /// Keys, by their places, that are not known to be equal everywhere.
    var pending: [Int]
    /// Asked for and not answered.
    var asked: Set<Int> = []
    /// What the last read of each found.
    var found: [Int: CausalObject] = [:]
    /// Why the last read failed.
    var failures: [Int: String] = [:]
    /// Keys whose last read said that a record is corrupt and nobody else has the key.
    var isCorrupt: Set<Int> = []
    /// Keys of which the only copy is gone: they answer with an error for ever, never "not found".
    var lost: Set<Int> = []
    var attempts = 0
    /// Until then nothing is looked at: the owners have to exchange something first.
    var lookAgainAt: Int64 = 0
    /// What was not at rest at the last look, though all keys were equal.
    var unrest: [String] = []
}

extension World {
    /// Moves from one stage to the next where it is time.
    func lookAtPhase() {
        if stage == .healing || stage == .converging { operatorWritesOff() }
        switch stage {
        case .bootstrap:
            if members.allSatisfy(\.hasServed), allMembersAreConnected || plan.faults.fromTheStart { beginSafety() }
            if now > plan.bounds.bootstrap.nanoseconds { beginSafety() }
        case .safety:
            endWorkloadInTime()
            if (workloadIsDone && script.isDone) || now > stageBegan + plan.bounds.safety.nanoseconds { beginHealing() }
        case .healing:
            if members.allSatisfy(\.isServing), allMembersAreConnected, allMembersAreAlive,
                layoutIsAtRest || votersWaitForEachOther, outsiders.isEmpty, closeCommands(), closeTransactions()
            {
                beginConverging()
            } else if livenessIsOverdue || waitsForRefillInVain {
                finish(stuck: true)
            }
        case .converging: converge()
        case .over: return
        }
        if stage != .over { queue.push(.phase, 0, at: now + Self.phaseStep) }
    }

    /// Whether healing, or converging, has had its time.
    var livenessIsOverdue: Bool { now > stageBegan + plan.bounds.liveness.nanoseconds }

    func enter(_ next: Stage) {
        stage = next
        stageBegan = now
        if trace.isOn { trace.add(now, "--", "stage", "\(next)") }
    }

    private func beginSafety() {
        enter(.safety)
        beginScript()
        scheduleListings()
        makeLinksLossy()
        if !plan.faults.fromTheStart { faults.schedule(into: &queue, at: now) }
    }

    private func beginHealing() {
        enter(.healing)
        giveUpScript("had not ended when the time of the run was over")
        operationsLeft = 0
        statistics.safetyTime = now
        heal()
    }

    private func beginConverging() {
        enter(.converging)
        convergence = ConvergenceState(pending: Array(keys.indices))
        converge()
    }

    /// Asks for every key that is not known to be equal and not being asked for.
    private func converge() {
        guard now >= convergence?.lookAgainAt ?? .max, var state = convergence else { return }
        if state.asked.isEmpty {
            findPages()
            // A large object is answered from memory, and where it has one owner nobody else asks for its record.
            let alone = state.found.keys.filter { key in
                let owners = owners(of: key)
                return owners.count == 1 && stored(key, at: owners[0]) == nil
            }
            state.lost = state.isCorrupt.union(state.failures.keys).union(alone).filter(isLostForGood)
            for key in state.lost.sorted() { state.found[key] = CausalObject() }
            // A hint that stays, of a key whose only record is lost, holds up all rounds, and with them every marker.
            let markersGo = hintsAreGone && !hasOrderingWork
            // No client can read a page, so what an owner holds stands for the read.
            for page in keys.indices where keys[page].isPage && !state.lost.contains(page) {
                let isOver = !(markersGo && isMarkedSomewhere(page))
                state.found[page] = isOver ? owners(of: page).first.map { object(page, at: $0) } : nil
            }
            // All of them, each time: a late write or a record that rots may part what was equal.
            // (Of a bucket type that never came about there is no key.)
            let there = keys.indices.filter { !state.lost.contains($0) && place(of: $0) != nil }
            state.pending = there.filter { !isEqualEverywhere($0, state.found[$0]) }
            convergence = state
            if !state.lost.isEmpty { probes.reach(.keyLost) }
            let areHandedOver = hintsAreGone || (!state.lost.isEmpty && hintsAreRefused)
            if state.pending.isEmpty, areHandedOver, orderingIsAtRest, uncollected.isEmpty, closeTransactions(),
                isListed()
            {
                return awaitRest()
            }
            if livenessIsOverdue { return finish(stuck: true) }
            state.unrest = []
            let isExchanged =
                areHandedOver && there.allSatisfy { isTheSameEverywhere($0) && !(markersGo && isMarkedSomewhere($0)) }
            if !isExchanged { state.lookAgainAt = now + plan.replication.exchangeInterval.nanoseconds / 4 }
            state.attempts += 1
            convergence = state
            for key in state.pending where !keys[key].isPage && (isExchanged || needsReading(key)) {
                askConverging(key, attempt: state.attempts)
            }
        } else if livenessIsOverdue {
            finish(stuck: true)
        }
    }

    private func askConverging(_ key: Int, attempt: Int) {
        var request = ClientRequest(key: keys[key], operation: .get)
        request.options.r = .all
        request.options.timeout = plan.bounds.convergenceRead
        let node = members[(key + attempt) % members.count]
        guard node.state == .up else { return }
        convergence?.asked.insert(key)
        callDoor(of: node, as: .convergence(key: key, node: node.index)) { .client($0, request) }
    }

    /// A key's read at r=all is answered.
    func converged(_ key: Int, _ reply: ClientReply) {
        convergence?.asked.remove(key)
        switch reply.result {
        case .object(let object):
            watchSums(in: object, of: keys[key])
            convergence?.found[key] = object
            convergence?.isCorrupt.remove(key)
            convergence?.failures[key] = nil
        case .failed(let failure):
            convergence?.failures[key] = failure.description
            if failure.code == .corrupt { convergence?.isCorrupt.insert(key) }
        case .stored: preconditionFailure("a read is answered as a write")
        }
    }

    /// Whether anti-entropy cannot make the key's owners equal. A corrupt record is restored by a read. So is one thing that
    /// is no event, and of which no clock tells: contexts of equal siblings that differ, where the key was written again
    /// where its marker was reclaimed already, and merged into the marker elsewhere. Where there is no scrub a read finds
    /// it; it is read only after anti-entropy had its time.
    private func needsReading(_ key: Int) -> Bool {
        if owners(of: key).contains(where: { stored(key, at: $0) == nil }) { return true }
        guard now > stageBegan + 20 * plan.replication.exchangeInterval.nanoseconds, !isTheSameEverywhere(key) else {
            return false
        }
        let objects = owners(of: key).map { object(key, at: $0) }
        let haveTheSameSiblings = objects.allSatisfy { $0.liveDots == objects[0].liveDots }
        return haveTheSameSiblings && !objects[0].siblings.isEmpty
    }

    /// Whether some owner still holds the key's marker, or a note that nobody needs, and it may go: none does while a slot of its partition is handed over, as
    /// where the layout stands still for good.
    private func isMarkedSomewhere(_ key: Int) -> Bool {
        guard let group = place(of: key)?.group, newest.handover(in: group) == nil else { return false }
        // One whose record could not be read once is found again after a scrub.
        if plan.replication.scrubInterval == .zero, probes[.corruptRecord] > 0 { return false }
        return owners(of: key).contains {
            let held = object(key, at: $0)
            return held.isTombstone || kind(of: key) == .redis && hasIdleNotes(held)
        }
    }

    private func hasIdleNotes(_ object: CausalObject) -> Bool {
        guard let anybody = object.siblings.first?.dot.replica else { return false }
        return (try? RedisUnion.fold(object, .inTheEnd(minter: anybody) { _ in true })) != nil
    }

    private var hasOrderingWork: Bool { members.contains { $0.machine?.hasOrderingWork == true } }

    /// Whether every batch is settled and every acceptor restored, unless that needs an operator.
    var orderingIsAtRest: Bool { !hasOrderingWork || orderingNeedsAnOperator }

    var orderingNeedsAnOperator: Bool { votersWaitForEachOther || convergence?.lost.isEmpty == false }

    /// Whether nobody keeps anything for others any more (INV 29).
    var hintsAreGone: Bool { members.allSatisfy { $0.machine?.hintsWaiting == 0 } }

    /// Whether all that is kept is refused by its target: the only copy of the key is gone there, which an operator decides.
    var hintsAreRefused: Bool {
        members.allSatisfy { node in
            let status = node.machine?.status(at: node.clock.now(at: now).monotonic)
            return status?.hints.allSatisfy { $0.refused == $0.count } == true
        }
    }

    /// Whether all owners hold the same, whatever it is.
    private func isTheSameEverywhere(_ key: Int) -> Bool {
        let owners = owners(of: key)
        guard let first = owners.first else { return true }
        let expected = stored(key, at: first)
        // All are looked at: a look may find what is corrupt.
        var areEqual = true
        for owner in owners {
            let bytes = owner === first ? expected : stored(key, at: owner)
            if bytes == nil || bytes != expected { areEqual = false }
        }
        return areEqual
    }

    /// What concurrent writes of a key become; also of one that only a scenario's steps use.
    private func kind(of key: Int) -> TypeKind { keys[key].isPage ? .siblings : place(of: key)?.kind ?? .siblings }

    /// Whether all owners hold the same, and what a read of all found is what it shows.
    func isEqualEverywhere(_ key: Int, _ found: CausalObject?) -> Bool {
        guard let found, isTheSameEverywhere(key), let owner = owners(of: key).first else { return false }
        var held = object(key, at: owner)
        if kind(of: key) == .lww, held.siblings.count > 1 {
            let latest = LastWriterWins.latest(in: held)
            held.retain { $0.dot == latest?.dot }
        }
        // A large counter is shown as one addition. Its sum is taken anew here, which checks the one that the coordinator keeps.
        if kind(of: key) == .counter, held.siblings.count > 1, (try? CounterSum(held))?.asOneEntry == found {
            probes.reach(.summedRead)
            return true
        }
        if let folding = try? TypeRegistry.standard[kind(of: key).rawValue].outageFolding { held = folding.shown(held) }
        return held == found
    }

    // MARK: The end

    /// Ends the run at once: what comes behind such a violation says nothing any more.
    func end(with violation: Violation) {
        guard stage != .over else { return }
        broken = violation
        enter(.over)
    }

    func finish(stuck: Bool) {
        isEqual = !stuck
        if stuck {
            stuckBecause = lookWhatIsPending()
            pending = describePending()
        } else if votersWaitForEachOther {
            stuckBecause = .waitingForRefill
            pending = describeTransition()
        }
        for node in nodes {
            collectCounters(of: node)
            node.engine?.checkInvariants()
            node.machine?.checkInvariants()
        }
        for client in clients { client.machine.checkInvariants() }
        enter(.over)
    }

    /// What has not come about, by name.
    private func describePending() -> [String] {
        var lines: [String] = []
        for node in members where !node.isServing {
            let service = node.machine.map { "\($0.service)" } ?? "-"
            lines.append("\(node.member.number) does not serve: \(node.state), \(service)")
        }
        if !allMembersAreConnected { lines.append("not all members are connected") }
        if let unlisted { lines.append("the bucket \(unlisted) cannot be listed") }
        if let failure = transactions?.failure { lines.append("no transaction over all keys is answered: \(failure)") }
        lines += unansweredCommands + (convergence.map { $0.unrest + uncollected } ?? [])
        for node in members where node.machine?.hasOrderingWork == true {
            lines.append("\(node.member.number) has an unsettled batch, a waiting command or an acceptor to restore")
        }
        if !layoutIsAtRest { lines += describeTransition() }
        if !outsiders.isEmpty { lines.append("somebody is up who is no member any more") }
        for node in members {
            for standing in node.machine?.standings ?? [] where standing.status != .alive {
                lines.append("\(node.member.number) sees \(standing.member) \(standing.status)")
            }
            guard let status = node.machine?.status(at: node.clock.now(at: now).monotonic) else { continue }
            if status.reclaim.waiting + status.reclaim.resting > 0 {
                lines.append("\(node.member.number) has markers: \(status.reclaim)")
            }
            for hints in status.hints {
                lines.append(
                    "\(node.member.number) keeps \(hints.count) hints for \(hints.target): \(hints.underWay) under way, "
                        + (hints.waitsFor.isEmpty ? "waiting for nothing" : hints.waitsFor))
            }
        }
        return lines + (convergence.map(describeKeys) ?? [])
    }

    /// Keys are read only when all are the same everywhere and reclaimed: one that is not keeps the others pending, and they are only counted.
    private func describeKeys(_ state: ConvergenceState) -> [String] {
        let lines = state.pending.compactMap { key -> String? in
            let read = state.failures[key] ?? state.found[key].map { "\($0)" }
            let what: String
            if !isTheSameEverywhere(key) {
                what = "is not the same everywhere"
            } else if hintsAreGone, isMarkedSomewhere(key) {
                what = "still has a marker or idle notes"
            } else if read != nil {
                what = "is not read as it is held"
            } else {
                return nil
            }
            let held = owners(of: key).map { "\($0.member.number): \(describe(key, at: $0))" }
            return "\(keys[key]) \(what): \(held.joined(separator: "; "))\(read.map { "; last read: \($0)" } ?? "")"
        }
        let unread = state.pending.count - lines.count
        return lines + (unread > 0 ? ["keys that are the same everywhere, and have not been read: \(unread)"] : [])
    }

    private func describeTransition() -> [String] {
        members.map { node in
            let status = node.machine?.transitionStatus(at: node.clock.now(at: now).monotonic)
            return "\(node.member.number), of \(newest.epoch): \(status.map { "\($0)" } ?? "-")"
        }
    }

    private func describe(_ key: Int, at node: SimulatedNode) -> String {
        switch stored(key, at: node) {
        case nil: return "unreadable"
        case .some(nil): return "nothing"
        case .some(.some(let bytes)):
            guard let object = try? CausalObject(decoding: bytes) else { return "no object" }
            return "\(object)"
        }
    }

    /// The last state of each key, for the checkers.
    var finalState: FinalState {
        var final = FinalState()
        for key in keys.indices {
            guard let object = convergence?.found[key] else { continue }
            final.set(keys[key], plan.workload.embedding?.shown(object) ?? Reply(object, of: kind(of: key)))
        }
        return final
    }

    /// What each replica holds in the end.
    var replicaStates: [ReplicaState] {
        members.map { node in
            var objects: [ObjectKey: ByteBuffer] = [:]
            for key in keys.indices where owners(of: key).contains(where: { $0 === node }) {
                if case .some(.some(let bytes)) = stored(key, at: node) { objects[keys[key]] = bytes }
            }
            return ReplicaState(member: node.member.number, objects: objects)
        }
    }
}
