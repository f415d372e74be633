// What is asked of a cluster after the faults, each within a bounded virtual time:
//
//   1. All nodes serve, are connected and see each other alive.
//   2. All owners of each key come to hold the same bytes, by anti-entropy alone: nothing is read, but for what only a read restores.
//      Every tombstone goes. Then every key is read at r=all.
//   3. The owners' clocks become equal, and the members fall silent. Equal objects do not show an exchange that never ends.
//
// All this is so too where the layout stands still because its voters wait for each other.

import CoterieCausality
import CoterieHistory
import CoterieMembership
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// The stages `healing` and `converging`.
final class Settling {
    /// What the last read of each key found.
    private(set) var found: [Int: CausalObject] = [:]
    /// Keys of which the only copy is gone: they answer with an error for ever, never "not found".
    private(set) var lost: Set<Int> = []
    /// Whether the run has ended with all owners of all keys holding the same.
    private(set) var isEqual = false
    /// What has not come about in time, and why in a word.
    private(set) var pending: [String] = []
    private(set) var outcome = RunOutcome.ok

    private unowned(unsafe) let world: World
    private let keys: KeyTable
    private let layouts: LayoutHistory
    /// Keys that are not known to be equal everywhere.
    private var unequal: [Int] = []
    private var unanswered = 0
    /// Why the last read failed.
    private var failures: [Int: String] = [:]
    private var attempts = 0
    /// Until then nothing is looked at: the owners have to exchange something first.
    private var lookAgainAt: Int64 = 0
    /// What was not at rest at the last look, though all keys were equal.
    private var unrest: [String] = []

    /// What members say however long nothing happens: probes, and the scrub.
    private static let idleTalk: Set<MessageKind> = [.heartbeat, .gossip, .compare, .comparison]

    init(in world: World) { (self.world, keys, layouts) = (world, world.keys, world.layouts) }

    private var members: [SimulatedNode] { layouts.members }
    private var exchangeInterval: Int64 { world.plan.replication.exchangeInterval.nanoseconds }
    private var isOverdue: Bool { world.now > world.stageBegan + world.plan.bounds.liveness.nanoseconds }
    private var hasOrderingWork: Bool { members.contains { $0.machine?.hasOrderingWork == true } }
    /// Whether every batch is settled and every acceptor restored, unless that needs an operator.
    private var orderingIsAtRest: Bool { !hasOrderingWork || needsAnOperator }

    /// Whether ordered commands may stay unanswered.
    var needsAnOperator: Bool { layouts.votersWaitForEachOther || !lost.isEmpty }

    /// Whether nobody keeps anything for others any more (INV 29).
    var hintsAreGone: Bool { members.allSatisfy { $0.machine?.hintsWaiting == 0 } }

    /// Whether all that is kept is refused by its target: the only copy of the key is gone there, which an operator decides.
    private var hintsAreRefused: Bool {
        members.allSatisfy {
            $0.machine?.status(at: $0.time.monotonic).hints.allSatisfy { $0.refused == $0.count } == true
        }
    }

    func look() {
        guard world.stage == .healing else { return converge() }
        let isWhole =
            members.allSatisfy(\.isServing) && world.allMembersAreConnected && world.allMembersAreAlive
            && (layouts.isAtRest || layouts.votersWaitForEachOther) && world.admin.outsiders.isEmpty
        if isWhole, world.workloads.count(where: { !$0.recover() }) == 0 {
            world.enter(.converging)
            converge()
        } else if isOverdue || waitsForRebuildInVain {
            finish(stuck: true)
        }
    }

    /// Whether members have waited for each other's content for long and nothing has moved. It would be so for ever, and their timers
    /// would take most of a swarm's time.
    private var waitsForRebuildInVain: Bool {
        // An answer that was lost is asked for again after some retries.
        let timeout = world.plan.bounds.refill + world.plan.replication.retryInterval * 12
        let news = world.nodes.reduce(world.stageBegan) { max($0, $1.rebuildNews) }
        return world.now - news > timeout.nanoseconds && whatIsStuck == .waitingForRefill
    }

    // MARK: Equal owners

    /// Asks for every key that is not known to be equal.
    private func converge() {
        guard world.now >= lookAgainAt else { return }
        guard unanswered == 0 else { return isOverdue ? finish(stuck: true) : () }
        keys.findPages()
        // A large object is answered from memory, and where it has one owner nobody else asks for its record.
        let alone = found.keys.sorted().filter { key in
            let owners = keys.owners(of: key)
            return owners.count == 1 && keys.stored(key, at: owners[0]) == nil
        }
        lost = Set((failures.keys.sorted() + alone).filter(keys.isLostForGood))
        for key in lost { found[key] = CausalObject() }
        if !lost.isEmpty { world.probes.reach(.keyLost) }
        // A hint that stays, of a key whose only record is lost, holds up all rounds, and with them every tombstone.
        let tombstonesGo = hintsAreGone && !hasOrderingWork
        // Of a bucket type that never came about there is no key.
        let there = keys.indices.filter { !lost.contains($0) && keys.place(of: $0) != nil }
        // No client can read a page, so what an owner holds stands for the read.
        for page in there where keys[page].isPage {
            let isOver = !(tombstonesGo && isMarkedSomewhere(page))
            found[page] = isOver ? keys.owners(of: page).first.map { keys.object(page, at: $0) } : nil
        }
        // All of them, each time: a late write or a record that rots may part what was equal.
        unequal = there.filter { !isEqualEverywhere($0, found[$0]) }
        let areHandedOver = hintsAreGone || (!lost.isEmpty && hintsAreRefused)
        if unequal.isEmpty, areHandedOver, orderingIsAtRest, world.workloads.allSatisfy({ $0.settle() }) {
            return awaitRest()
        }
        if isOverdue { return finish(stuck: true) }
        let isExchanged =
            areHandedOver
            && there.allSatisfy { keys.isTheSameEverywhere($0) && !(tombstonesGo && isMarkedSomewhere($0)) }
        if !isExchanged { lookAgainAt = world.now + exchangeInterval / 4 }
        (unrest, attempts) = ([], attempts + 1)
        for key in unequal where !keys[key].isPage && (isExchanged || needsReading(key)) { read(key) }
    }

    private func read(_ key: Int) {
        let node = members[(key + attempts) % members.count]
        guard node.state == .up else { return }
        var request = ClientRequest(key: keys[key], operation: .get)
        (request.options.r, request.options.timeout) = (.all, world.plan.bounds.convergenceRead)
        unanswered += 1
        node.ask(request) { [self] answer in
            unanswered -= 1
            guard let result = answer.reply?.result else { return }
            failures[key] = result.failure?.description
            guard case .object(let object) = result else { return }
            for observe in world.observers.finalReads { observe(keys[key], object) }
            found[key] = object
        }
    }

    /// Whether anti-entropy cannot make the key's owners equal. A corrupt record is restored by a read. So are contexts of equal siblings
    /// that differ, where the key was written again at one owner after its tombstone had gone there: no clock tells of that. Where there is
    /// no scrub a read finds it; it is read only after anti-entropy had its time.
    private func needsReading(_ key: Int) -> Bool {
        let owners = keys.owners(of: key)
        if owners.contains(where: { keys.stored(key, at: $0) == nil }) { return true }
        guard world.now > world.stageBegan + 20 * exchangeInterval, !keys.isTheSameEverywhere(key) else { return false }
        let objects = owners.map { keys.object(key, at: $0) }
        return objects.allSatisfy { $0.liveDots == objects[0].liveDots } && !objects[0].siblings.isEmpty
    }

    /// Whether some owner still holds the key's tombstone, a removed rank or a note that nobody needs, and it may go. None does while a slot of its
    /// partition is handed over, as where the layout stands still for good.
    private func isMarkedSomewhere(_ key: Int) -> Bool {
        guard let place = keys.place(of: key), layouts.newest.handover(in: place.group) == nil else { return false }
        // One whose record could not be read once is found again after a scrub.
        if world.plan.replication.scrubInterval == .zero, world.probes[.corruptRecord] > 0 { return false }
        return place.owners.contains {
            let held = keys.object(key, at: $0)
            return held.isTombstone || held.siblings.contains(where: \.isRemovedRank)
                || place.kind == .redis && hasIdleNotes(held)
        }
    }

    private func hasIdleNotes(_ object: CausalObject) -> Bool {
        guard let anybody = object.siblings.first?.dot.replica else { return false }
        return (try? RedisUnion.fold(object, .inTheEnd(minter: anybody) { _ in true })) != nil
    }

    /// Whether all owners hold the same, and what a read of all found is what it shows.
    func isEqualEverywhere(_ key: Int, _ found: CausalObject?) -> Bool {
        guard let found, keys.isTheSameEverywhere(key), let owner = keys.owners(of: key).first else { return false }
        let kind = keys.kind(of: key)
        var held = keys.object(key, at: owner)
        if let ranked = kind.rule.ranked { held = ranked.withoutRemoved(held) }
        // A starting node whose clock is far ahead may have set a deadline that outlasts the run. A read does not show the TTL's marks.
        let afterRun = WallTime(
            milliseconds: world.trueTime.milliseconds + world.plan.bounds.liveness.nanoseconds / 1_000_000)
        if kind.rule.deadline(of: held, at: afterRun) != nil { held = kind.rule.unexpired(held, at: world.trueTime) }
        if kind == .lww, held.siblings.count > 1 {
            let latest = LastWriterWins.latest(in: held)
            held.retain { $0.dot == latest?.dot }
        }
        // A large counter is shown as one addition. Its sum is taken anew here, which checks the one that the coordinator keeps.
        if kind == .counter, held.siblings.count > 1, (try? CounterSum(held))?.asOneEntry == found {
            world.probes.reach(.summedRead)
            return true
        }
        if (try? TypeRegistry.standard[kind.rawValue].outageFolding)?.isAllBookkeeping(held) == true {
            held = held.keeping([])
        }
        return held == found
    }

    // MARK: Rest

    /// Listens for some ticks of anti-entropy, again and again, and once at least. Ends the run once nothing was said in them and all
    /// clocks are equal, or the time is over.
    private func awaitRest() {
        // What is lost for good is asked for without end, and so is a layout that nobody can decide.
        guard world.plan.awaitsRest, !needsAnOperator else { return finish(stuck: false) }
        if let traffic = world.network.traffic {
            // Who cannot get its vote back goes on asking.
            let excused = Self.idleTalk.union(layouts.tooFewVotersRemember ? [.prepare, .promised] : [])
            let said = MessageKind.allCases.filter { traffic[$0] != nil && !excused.contains($0) }
            unrest = said.map { "\($0) is still sent" } + unequalClocks
            if unrest.isEmpty || isOverdue { return finish(stuck: !unrest.isEmpty) }
        }
        (world.network.traffic, lookAgainAt) = ([:], world.now + 3 * exchangeInterval)
    }

    private var unequalClocks: [String] {
        let (groups, layout) = (Set(keys.indices.compactMap { keys.place(of: $0)?.group }), layouts.newest)
        let states = members.map { node in
            var state = ReplicaState(member: node.number)
            for group in groups { state.clocks[group] = node.machine?.clock(of: group) }
            return state
        }
        return Convergence.check(states, owners: { _ in [] }, holders: { layout.preferenceList(for: $0).primaries })
            .map(\.text)
    }

    // MARK: The end

    private func finish(stuck: Bool) {
        isEqual = !stuck
        if stuck {
            (outcome, pending) = (whatIsStuck, describePending())
        } else if layouts.votersWaitForEachOther {
            (outcome, pending) = (.waitingForRefill, describeTransition())
        }
        for node in world.nodes {
            node.collectCounters()
            node.checkInvariants()
        }
        for client in world.clients { client.checkInvariants() }
        world.enter(.over)
    }

    /// What the run hangs on; to be asked while the nodes still stand.
    private var whatIsStuck: RunOutcome {
        let silent = members.filter { !$0.isServing }
        guard silent.isEmpty else {
            // Who is gone for good is dismissed by a layout that nobody can decide.
            let isDismissed = layouts.votersWaitForEachOther && silent.allSatisfy(\.isDestroyed)
            return isDismissed ? .waitingForRefill : .liveness(.unserving)
        }
        if !world.allMembersAreConnected || !world.allMembersAreAlive { return .liveness(.unconnected) }
        if !orderingIsAtRest { return .liveness(.unordered) }
        if !unrest.isEmpty { return .liveness(.restless) }
        return .liveness((unequal.isEmpty ? world.workloads.flatMap(\.pending).first?.stuck : nil) ?? .unequal)
    }

    private func describePending() -> [String] {
        var lines = members.filter { !$0.isServing }.map { node in
            "\(node.number) does not serve: \(node.state), \(node.machine.map { "\($0.service)" } ?? "-")"
        }
        if !world.allMembersAreConnected { lines.append("not all members are connected") }
        lines += world.workloads.flatMap(\.pending).map(\.text) + unrest
        if !layouts.isAtRest { lines += describeTransition() }
        if !world.admin.outsiders.isEmpty { lines.append("somebody is up who is no member any more") }
        for node in members {
            guard let machine = node.machine else { continue }
            if machine.hasOrderingWork {
                lines.append("\(node.number) has an unsettled batch, a waiting command or an acceptor to restore")
            }
            for standing in machine.standings where standing.status != .alive {
                lines.append("\(node.number) sees \(standing.member) \(standing.status)")
            }
            let status = machine.status(at: node.time.monotonic)
            if status.reclaim.waiting + status.reclaim.resting > 0 {
                lines.append("\(node.number) has markers: \(status.reclaim)")
            }
            for hints in status.hints {
                lines.append(
                    "\(node.number) keeps \(hints.count) hints for \(hints.target): \(hints.underWay) under way, "
                        + (hints.waitsFor.isEmpty ? "waiting for nothing" : hints.waitsFor))
            }
        }
        return lines + describe(unequal)
    }

    /// Keys are read only when all are the same everywhere and reclaimed: one that is not keeps the others pending, and they are only counted.
    func describe(_ unequal: [Int]) -> [String] {
        let lines = unequal.compactMap { key -> String? in
            let read = failures[key] ?? found[key].map { "\($0)" }
            let what: String
            if !keys.isTheSameEverywhere(key) {
                what = "is not the same everywhere"
            } else if hintsAreGone, isMarkedSomewhere(key) {
                what = "still has a marker or idle notes"
            } else if read != nil {
                what = "is not read as it is held"
            } else {
                return nil
            }
            let held = keys.owners(of: key).map { owner in
                "\(owner.number): "
                    + (keys.stored(key, at: owner) == nil ? "unreadable" : "\(keys.object(key, at: owner))")
            }
            return "\(keys[key]) \(what): \(held.joined(separator: "; "))\(read.map { "; last read: \($0)" } ?? "")"
        }
        let unread = unequal.count - lines.count
        return lines + (unread > 0 ? ["keys that are the same everywhere, and have not been read: \(unread)"] : [])
    }

    private func describeTransition() -> [String] {
        members.map { node in
            let status = node.machine?.transitionStatus(at: node.time.monotonic)
            return "\(node.number), of \(layouts.newest.epoch): \(status.map { "\($0)" } ?? "-")"
        }
    }

    /// What each replica holds in the end.
    var replicaStates: [ReplicaState] {
        members.map { node in
            var objects: [ObjectKey: ByteBuffer] = [:]
            for key in keys.indices where keys.owners(of: key).contains(where: { $0 === node }) {
                objects[keys[key]] = keys.stored(key, at: node) ?? nil
            }
            return ReplicaState(member: node.number, objects: objects)
        }
    }
}
