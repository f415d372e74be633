// The first half of the one write path, at an owner: the write gets what it has to rest on, and the replica mints it.
//
// A write may need more than the own object before it is minted:
//   - A condition, or a delete without a context, reads a majority.
//   - An assignment covers the contexts of a majority (`Ranker`).
//   - An update that acts on what its client saw reads that first (INV 8).
//   - An update at an owner that may have missed writes reads a majority, or it would extend an old value. It is not refused for
//     that: if no majority answers soon, it acts on what was found.
//   - A bounded counter asks another owner for rights (`TypeDemand`). That owner performs the demand under a dot of its own.
//
// What must hold: nothing of the write is applied until all of that is done. So it can still be refused, or go to another owner (INV 5).

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieTypes
import CoterieWire

/// Prepares and mints the writes of keys that this node owns.
final class OwnerWrites: NodePart {
    let view: ClusterView
    private let replica: Replica
    private let events: EventQueue<CoordinatorEvent>
    private let requests: RequestTable
    private let peers: Peers
    private let ranker: Ranker
    private let reads: QuorumReads
    private let writes: QuorumWrites
    private let forwarder: Forwarder

    init(
        _ view: ClusterView, _ replica: Replica, _ events: EventQueue<CoordinatorEvent>, _ requests: RequestTable,
        _ peers: Peers, _ ranker: Ranker,
        _ reads: QuorumReads,
        _ writes: QuorumWrites, _ forwarder: Forwarder
    ) {
        self.view = view
        self.replica = replica
        self.events = events
        self.requests = requests
        self.peers = peers
        self.ranker = ranker
        self.reads = reads
        self.writes = writes
        self.forwarder = forwarder
    }

    /// Begins a write at an owner that serves.
    func start(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        if avoidsDisk(coordination, now, &effects) { return }
        if coordination.request.operation.needsRead {
            reads.start(coordination, coordination.plan.options.readBefore(), .write, now, &effects)
        } else if coordination.ranking.stage == .mustRead {
            readToRank(coordination, now, &effects)
        } else if coordination.ranking.stage == .unasked, mayHaveMissedWrites(coordination, now) {
            catchUp(coordination, givesUp: true, now, &effects)
        } else {
            load(coordination, now, &effects)
        }
    }

    /// Goes on after a wait for other nodes: at another owner, if this one has ceased to serve meanwhile.
    private func resume(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        precondition(coordination.plan.epoch == layout.epoch, "a write goes on that has not followed the layout")
        coordination.phase = .arrived
        if coordination.plan.options.isOrdered, coordination.preparation.found == nil {
            forwarder.order(coordination, now, &effects)
        } else if replica.service == .serving {
            load(coordination, now, &effects)
        } else {
            forwarder.start(coordination, now, &effects)
        }
    }

    func load(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        guard case .update(let operation, _, _) = coordination.request.operation else {
            return loadWhole(coordination, now, &effects)
        }
        let local = replica.store.load(coordination.plan.group, coordination.key, &effects) { order in
            doesWithExcerpt(coordination) ? order.names(in: operation).map(HashRanges.init(names:)) : nil
        }
        write(coordination, over: local, now, &effects)
    }

    /// The whole object is needed for a merge, for an answer that shows it, and for a hint.
    private func doesWithExcerpt(_ coordination: Coordination) -> Bool {
        coordination.preparation.found == nil && !coordination.plan.options.returnBody
            && (coordination.plan.fallbacks.isEmpty
                || coordination.plan.owners.allSatisfy { $0 == me || view.isWell($0) })
    }

    private func loadWhole(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        write(
            coordination, over: replica.store.load(coordination.plan.group, coordination.key, &effects), now, &effects)
    }

    /// Goes on after a wait for the disk.
    func loaded(_ coordination: Coordination, _ local: LocalObject, _ now: Now, _ effects: inout Effects) {
        guard case .loading = coordination.phase else { return }
        if coordination.deadline <= now.monotonic {
            requests.expire(coordination, nil, now, &effects)
        } else if replica.service == .serving {
            write(coordination, over: local, now, &effects)
        } else {
            forwarder.start(coordination, now, &effects)
        }
    }

    private func write(_ coordination: Coordination, over local: LocalObject, _ now: Now, _ effects: inout Effects) {
        switch local {
        case .object(let object) where object.isExcerpt && !doesWithExcerpt(coordination):
            loadWhole(coordination, now, &effects)
        case .object(let object): write(coordination, over: object, now, &effects)
        case .absent: write(coordination, over: CausalObject(), now, &effects)
        case .pending(let ticket):
            coordination.phase = .loading
            replica.store.awaitLoad(ticket, coordination.plan.group, coordination.key, for: .write(coordination.id))
        case .corrupt:
            // A failed read is never taken for absence (INV 1). Another owner takes the write, and this one is restored.
            reads.readAllOwners(coordination.plan.group, coordination.key, .repair, now, &effects)
            forwarder.start(coordination, now, &effects)
        }
    }

    private func write(_ coordination: Coordination, over local: CausalObject, _ now: Now, _ effects: inout Effects) {
        if let failure = peers.outOfReach(coordination) ?? replica.indexQuota.refusal(in: coordination.plan.group) {
            return requests.reject(coordination, failure, now, &effects)
        }
        // The node's own removals look at the clock before they begin.
        if coordination.target != .none, needsClock(coordination, over: local) {
            return forwardForClock(coordination, now, &effects)
        }
        if let found = coordination.preparation.found { return merge(found, over: local, coordination, now, &effects) }
        if !local.context.descends(coordination.ranking.required),
            catchesUpToRank(coordination, over: local, now, &effects)
        {
            return
        }
        do throws(Failure) {
            switch try replica.writer.write(coordination.intent(view), over: local, now, &effects) {
            case .applied(let write): writes.spread(coordination, write, now, &effects)
            case .behind(let observed): try readWhatWasSeen(observed, over: local, coordination, now, &effects)
            case .answered(let answer): writes.finish(coordination, answering: answer, now, &effects)
            case .needsWhole: loadWhole(coordination, now, &effects)
            case .lacksRoom(let demand): awaitRoom(demand, coordination, now, &effects)
            case .elsewhere(let why): leaveToAnotherOwner(coordination, because: why, now, &effects)
            case .demands(let why, let demands): demand(demands, why, coordination, now, &effects)
            }
        } catch {
            requests.reject(coordination, error, now, &effects)
        }
    }

    // MARK: Reading first

    private func mayHaveMissedWrites(_ coordination: Coordination, _ now: Now) -> Bool {
        guard !replica.state.lag.isEmpty(at: now.monotonic), case .update = coordination.request.operation,
            !omits(.takingIn)
        else { return false }
        let majority = coordination.plan.options.asked.n / 2 + 1
        return majority > 1 && coordination.plan.options.asked.most >= majority
            && replica.state.lag.contains(coordination.key, of: coordination.plan.group.partition, at: now.monotonic)
            && coordination.owners { $0 == me || view.isWell($0) } >= majority
    }

    /// - Parameter givesUp: the write goes on with what was found if no majority answers soon.
    private func catchUp(_ coordination: Coordination, givesUp: Bool, _ now: Now, _ effects: inout Effects) {
        counters.updatesCatchingUp += 1
        if givesUp { requests.wake(coordination, at: requests.endOfCourtesy(coordination, from: now.monotonic)) }
        reads.start(coordination, coordination.plan.options.readBefore(), .catchUp, now, &effects)
    }

    private func readToRank(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        coordination.ranking.stage = .mustRead
        catchUp(coordination, givesUp: ranker.canDoWithoutMajority(coordination), now, &effects)
    }

    /// The own object lacks events that another owner has. True if the write waits for them, or reads them.
    private func catchesUpToRank(
        _ coordination: Coordination, over local: CausalObject, _ now: Now, _ effects: inout Effects
    ) -> Bool {
        guard coordination.ranking.stage == .answered else {
            coordination.ranking.giveUp()
            return false
        }
        // Reading a large object costs its size, and while all owners write it, each lacks some event most of the time.
        let until = coordination.ranking.awaitsEventsUntil ?? now.monotonic + settings.hintInterval
        guard replica.store.isLarge(local),
            !replica.state.lag.contains(coordination.plan.group.partition, at: now.monotonic), now.monotonic < until
        else {
            readToRank(coordination, now, &effects)
            return true
        }
        if coordination.ranking.awaitsEventsUntil == nil { requests.wake(coordination, at: until) }
        (coordination.ranking.awaitsEventsUntil, coordination.phase) = (until, .ranking)
        ranker.markReady(coordination)
        return true
    }

    /// Reads, once, until what the update rests on is covered.
    private func readWhatWasSeen(
        _ observed: VersionVector, over local: CausalObject, _ coordination: Coordination, _ now: Now,
        _ effects: inout Effects
    ) throws(Failure) {
        // If the own object covers it, the type wants a majority, and fallbacks make none.
        let isStrict = local.context.descends(observed)
        guard isStrict ? !coordination.preparation.hasReadMajority : !coordination.preparation.hasFetched else {
            throw Failure(.notInSync, "this owner could not take in what the update rests on (\(observed))")
        }
        if isStrict {
            coordination.preparation.hasReadMajority = true
        } else {
            coordination.preparation.hasFetched = true
        }
        counters.updatesBehind += 1
        coordination.request.options.floor = observed
        var options = coordination.plan.options.readBefore()
        options.sloppy = !isStrict && coordination.plan.options.sloppy
        reads.start(coordination, options, .write, now, &effects)
    }

    /// The read before a write is decided.
    func readIsDecided(_ read: ReadForWrite, _ now: Now, _ effects: inout Effects) {
        let (coordination, machine) = (read.coordination, read.coordination.read)
        guard read.purpose == .catchUp else { return writeIfConditionHolds(coordination, machine, now, &effects) }
        let hasMajority = machine.quorum.verdict == .enough
        if hasMajority {
            coordination.preparation.hasReadMajority = true
            if replica.store.isLarge(machine.merged) { replica.state.lag.remove(coordination.key) }
        }
        if coordination.ranking.stage == .mustRead {
            if hasMajority { coordination.ranking.hasRead(machine.merged) } else { coordination.ranking.giveUp() }
        }
        if !machine.merged.isEmpty {
            coordination.preparation.found = Coordination.Found(machine.merged, round: machine.round)
        }
        // Late answers must not count for a later read.
        requests.renumberAfterWait(coordination, now)
        resume(coordination, now, &effects)
    }

    private func writeIfConditionHolds(
        _ coordination: Coordination, _ machine: ReadMachine, _ now: Now, _ effects: inout Effects
    ) {
        let found = coordination.rule.shown(machine.merged, at: now.wall)
        let isOfMajority = coordination.request.operation.needsRead
        do throws(Failure) {
            if isOfMajority, needsClock(coordination, over: machine.merged) { throw ClusterView.unconfirmedClock }
            guard let operation = try coordination.request.operation.resolved(against: found) else {
                // There is nothing to delete, and the answer is what the client may know of the key.
                reads.answer(coordination, machine, now, &effects)
                return requests.end(coordination)
            }
            coordination.request.operation = operation
        } catch {
            reads.fail(coordination, machine, error, now, &effects)
            return requests.end(coordination)
        }
        switch coordination.request.operation {
        case .get, .put: break
        case .delete:
            if coordination.rule.outageFolding != nil, !machine.merged.isEmpty {
                coordination.preparation.found = Coordination.Found(machine.merged, round: machine.round)
            }
        case .update(_, let context, _):
            // What meets the floor and is not covered was deleted, and its tombstone is gone.
            coordination.preparation.actsOn = context.map {
                VersionVector($0.lastDots.filter { found.context.covers($0) })
            }
            coordination.preparation.found = Coordination.Found(machine.merged, round: machine.round)
        }
        if isOfMajority, ranker.wantsRank(coordination) {
            coordination.ranking.hasRead(machine.merged)
            if !machine.merged.isEmpty {
                coordination.preparation.found = Coordination.Found(machine.merged, round: machine.round)
            }
        }
        resume(coordination, now, &effects)
    }

    /// Merges what a read has found into the own object, and begins the write anew.
    private func merge(
        _ found: Coordination.Found, over local: CausalObject, _ coordination: Coordination, _ now: Now,
        _ effects: inout Effects
    ) {
        if let demand = replica.disk.roomLacking(toMerge: found.object, into: local, coordination.key) {
            return awaitRoom(demand, coordination, now, &effects)
        }
        coordination.preparation.found = nil
        if needsClock(coordination, over: local) || needsClock(coordination, over: found.object) {
            return forwardForClock(coordination, now, &effects)
        }
        if !found.object.isInTheState(of: local) {
            let store = Store(
                exchange: 0, epoch: layout.epoch, round: found.round, group: coordination.plan.group,
                key: coordination.key,
                object: found.object.encoded(), event: nil, durable: false)
            replica.merger.merge(store, over: .object(local), from: me, now, &effects)
        }
        resume(coordination, now, &effects)
    }

    // MARK: Demands

    /// Asks the first owner that has not refused and can be reached, and silent owners last. An ordered command may ask this node,
    /// which mints plain writes as another replica. What ordered commands hold is asked of the first owner.
    func demand(
        _ demands: [TypeDemand], _ why: String, _ coordination: Coordination, _ now: Now, _ effects: inout Effects
    ) {
        func isResponsive(_ owner: MemberNumber) -> Bool { owner == me || view.isResponsive(owner, now) }
        let open = demands.compactMap { demand -> (demand: TypeDemand, owner: MemberNumber)? in
            let member = demand.replica.isOrdered ? nil : demand.replica.member
            guard !coordination.preparation.demanded.contains(member) else { return nil }
            guard let member else { return coordination.plan.owners.first(where: isResponsive).map { (demand, $0) } }
            let isThere = member == me ? coordination.plan.options.isOrdered : view.isReachable(member)
            return isThere && coordination.plan.owners.contains(member) ? (demand, member) : nil
        }
        guard let (next, owner) = open.first(where: { isResponsive($0.owner) }) ?? open.first else {
            return requests.reject(coordination, Failure(.rightsUnreachable, why), now, &effects)
        }
        let id = requests.nextForwardID()
        var options = coordination.request.options
        (options.ordered, options.operationID) = (next.replica.isOrdered ? .all : .off, nil)
        // The answer is stored here, so it must be whole.
        (options.returnBody, options.floor, options.projection) = (true, nil, nil)
        (options.allowance, options.isAdmitted, options.timeLimit) = (nil, false, nil)
        let request = ClientRequest(
            key: coordination.key, operation: .update(next.operation, context: nil, id: nil), options: options)
        counters.demands += 1
        coordination.preparation.demanded.append(next.replica.isOrdered ? nil : owner)
        coordination.phase = .demanding(Demanding(id: id, owner: owner, why: why, round: view.rounds.current))
        requests.noteOwedAnswer(of: owner)
        requests.forwards[id] = coordination.id
        peers.sendWrites(&effects)
        let message = Request(
            id: id, epoch: layout.epoch, timeLeft: coordination.deadline - now.monotonic, forwarded: true,
            request: request)
        if owner == me {
            events.append(.toItself(.request(message)))
        } else {
            effects.append(.send(.request(message), to: owner))
        }
    }

    /// The update begins anew, and asks the next owner for what it still lacks.
    /// - Parameter result: nil if the owner was not reached, or has gone away.
    func demandEnded(
        _ coordination: Coordination, _ demanding: Demanding, _ result: ClientResult?, _ now: Now,
        _ effects: inout Effects
    ) {
        requests.forwards[demanding.id] = nil
        if case .stored(_, let object?)? = result {
            // Rights move among the owners, so this one may be asked again unless its answer shows nothing new.
            if !coordination.preparation.answered.descends(object.context) {
                coordination.preparation.demanded.removeLast()
                coordination.preparation.answered.merge(object.context)
            }
            coordination.preparation.found = Coordination.Found(object, round: max(1, demanding.round) - 1)
        }
        resume(coordination, now, &effects)
    }

    func demandTimedOut(_ coordination: Coordination, _ demanding: Demanding, _ now: Now, _ effects: inout Effects) {
        requests.forwards[demanding.id] = nil
        requests.noteTimeout(of: demanding.owner)
        requests.reject(
            coordination,
            Failure(
                .timeout, "request timed out: \(demanding.why), and \(view.name(of: demanding.owner)) has not answered"),
            now, &effects)
    }

    // MARK: The own disk and clock

    /// Passes on or refuses a write that the own disk stands in the way of. False if it is to be tried here.
    private func avoidsDisk(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) -> Bool {
        let disk = replica.disk
        guard !disk.takesMore || disk.readsAreStalled else { return false }
        let othersWillDo = coordination.ownersSuffice(where: view.isWell)
        if coordination.target.isClient, othersWillDo {
            forwarder.start(coordination, now, &effects)
            return true
        }
        // A store that is read-only gives its own reason.
        guard disk.isBacklogged || othersWillDo && !disk.isReadOnly && coordination.target != .none else {
            return false
        }
        requests.reject(
            coordination,
            Failure(.overloaded, "nothing was written: the disk of \(view.name(of: me)) does not keep up"), now,
            &effects)
        return true
    }

    /// Lets a write wait for room, passes it to another owner, or refuses it.
    private func awaitRoom(_ demand: RoomDemand, _ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        if replica.disk.awaitRoom(demand, forWrite: coordination.id, of: coordination.key) {
            return (coordination.phase, coordination.isAwaitingRoom) = (.loading, true)
        }
        // A delete that another owner mints counts here too: this owner may only lack the value that is to be deleted.
        let others = coordination.preparation.found == nil ? coordination.plan.options.asked.most : 1
        if coordination.target.isClient, coordination.owners(where: view.isWell) >= others {
            forwarder.start(coordination, now, &effects)
        } else {
            requests.reject(coordination, DiskHealth.noRoom, now, &effects)
        }
    }

    private func needsClock(_ coordination: Coordination, over object: CausalObject) -> Bool {
        view.needsClock(for: coordination.request.operation, over: object, coordination.rule)
    }

    private func forwardForClock(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        leaveToAnotherOwner(
            coordination,
            because: ClusterView.unconfirmedClock.message, now,
            &effects)
    }

    /// Forwards a write that this owner may not take, or tells the member that sent it to try the next owner.
    private func leaveToAnotherOwner(
        _ coordination: Coordination, because why: String, _ now: Now, _ effects: inout Effects
    ) {
        if coordination.target.isClient, coordination.owners(where: view.isReachable) > 0 {
            return forwarder.start(coordination, now, &effects)
        }
        requests.reject(coordination, Failure(.notInSync, why), now, &effects)
    }
}
