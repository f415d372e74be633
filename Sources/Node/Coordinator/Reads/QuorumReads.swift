// The one read path. The own replica answers first. The other owners get its digest, and an equal replica only confirms it. The
// client is answered at the quorum, and late answers still count for the repair.
//
// If a request names entries of a large object, a replica that differs sends only those (a *projection*). A read of a whole large object
// says what it has seen, and is sent a *delta*. A node that is no owner builds on what it has read last. What must hold:
//   - **A projection is never stored.** If projections cannot tell the answer, or show a stale replica, the read begins anew with
//     whole objects, as Cassandra's does after a digest mismatch.
//   - **The last read counts for no quorum**, and is part of an answer only if the quorum has seen all of it.
//   - A large object is repaired once in a tick: while it is written, its owners always differ by what is on its way.
//   - No fallback is asked while owners will do. A hint beside its returning owner would make a quorum that lacks the last writes.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieTypes
import CoterieWire
import DequeModule

/// A read that was made for a write, and is decided.
struct ReadForWrite {
    let coordination: Coordination
    let purpose: ReadPurpose
}

/// Runs quorum reads.
final class QuorumReads: NodePart {
    let view: ClusterView
    private let replica: Replica
    private let events: EventQueue<CoordinatorEvent>
    private let requests: RequestTable
    private let peers: Peers
    private let hedging: Hedging
    private var lastReads = LastReads()
    /// Large objects whose repair has begun in this tick.
    private var repairedWhole: Set<ObjectKey> = []
    /// Their writes go on next.
    private var decidedForWrites: Deque<ReadForWrite> = []

    init(
        _ view: ClusterView, _ replica: Replica, _ events: EventQueue<CoordinatorEvent>, _ requests: RequestTable,
        _ peers: Peers
    ) {
        self.view = view
        self.replica = replica
        self.events = events
        self.requests = requests
        self.peers = peers
        hedging = Hedging(view, replica, requests, peers)
    }

    @inline(__always)
    func nextDecidedForWrite() -> ReadForWrite? { decidedForWrites.isEmpty ? nil : decidedForWrites.popFirst() }

    func tick() {
        repairedWhole = []
        lastReads.tick()
    }

    // MARK: Asking

    /// - Parameter afresh: the read does not build on the last one.
    func start(
        _ coordination: Coordination, _ options: ResolvedOptions, _ purpose: ReadPurpose, afresh: Bool = false,
        _ now: Now, _ effects: inout Effects
    ) {
        let (machine, owners, request) = (coordination.read, coordination.plan.owners, coordination.request)
        let quorum = ReadQuorum(
            asked: options.asked, notfoundOK: options.notfoundOK, basicQuorum: options.basicQuorum,
            uncounted: options.uncounted)
        machine.begin(owners: owners, quorum: quorum, isSloppy: options.sloppy)
        if purpose == .answer, let projection = request.options.projection { machine.project(onto: projection) }
        if !purpose.needsQuorum {
            if let dot = replica.acceptors.writeAwaitedByRepair(of: coordination.key, in: coordination.plan.group) {
                machine.wait = .forWrite(dot)
            }
        } else if options.asked.most * 2 > options.asked.n {
            machine.wait = .forAnyBatch
        }
        coordination.asked = now.monotonic
        coordination.phase = .reading(purpose)
        if let place = coordination.plan.ownPlace {
            readOwnReplica(of: request.key, at: place, coordination, &effects)
        } else if purpose == .answer, !afresh, !machine.hasProjection,
            let last = lastReads.state(of: coordination.key, pagedBy: coordination.rule.labelling)
        {
            machine.build(on: last)
        }
        machine.lossesBefore = replica.store.lost.found
        if purpose == .answer { hedging.leaveOut(machine, coordination, now) }
        for place in owners.indices where owners[place] != me {
            let owner = owners[place]
            if !view.isWell(owner) {
                machine.missing += 1
                if !view.isReachable(owner) {
                    machine.add(.failed(.insufficientReplicas), from: owner, rule: coordination.rule)
                }
            }
            if machine.isWaiting(at: place) { fetch(request, from: owner, coordination, now) }
        }
        progress(coordination, machine, purpose, now, &effects)
    }

    /// Reads a key at all owners, for repair.
    func readAllOwners(
        _ group: Group, _ key: ObjectKey, _ purpose: OwnersReadPurpose, _ now: Now, _ effects: inout Effects
    ) {
        guard layout.replicaCount(of: key) != nil, requests.underWay < limits.maxRequestsInFlight else {
            return events.append(.readEnded(key, purpose, nil))
        }
        let options = ResolvedOptions(
            asked: AskedQuorum(n: Int(group.n), quorum: Int(group.n)), notfoundOK: true, basicQuorum: false,
            sloppy: false,
            returnBody: false, head: false, timeout: settings.repairTimeout)
        let coordination = requests.make(
            ClientRequest(key: key, operation: .get), for: .none, view.plan(for: group, options), view.rule(of: key),
            started: now.monotonic, timeout: settings.repairTimeout)
        requests.begin(coordination)
        start(coordination, options, .allOwners(purpose), now, &effects)
    }

    /// The ordered batch that the own replica's answer has waited for is applied, or let go.
    func batchSettled(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        guard case .reading(let purpose) = coordination.phase, let place = coordination.plan.ownPlace,
            coordination.read.isWaiting(at: place)
        else { return }
        readOwnReplica(of: coordination.key, at: place, coordination, hasWaited: true, &effects)
        progress(coordination, coordination.read, purpose, now, &effects)
    }

    private func readOwnReplica(
        of key: ObjectKey, at place: Int, _ coordination: Coordination, hasWaited: Bool = false,
        _ effects: inout Effects
    ) {
        let (machine, group) = (coordination.read, coordination.plan.group)
        if let code = replica.reader.objection { return ownAnswered(.failed(code), at: place, coordination) }
        let wait: Fetch.Wait = machine.wait == .forAnyBatch && !hasWaited ? .forAnyBatch : .none
        switch replica.acceptors.verdict(onReading: key, in: group, wait) {
        case .proceed: break
        case .wait: return replica.acceptors.awaitBatch(in: group, forRead: coordination.id)
        case .refuse: return ownAnswered(.failed(.notInSync), at: place, coordination)
        }
        var digest: UInt64?
        let part = machine.hasProjection ? machine.projection?.part : nil
        switch replica.store.load(part, group, key, digest: &digest, &effects) {
        case .object(let object): ownAnswered(.object(object), digest: digest, at: place, coordination)
        case .absent: ownAnswered(.absent, at: place, coordination)
        case .corrupt: ownAnswered(.failed(.corrupt), at: place, coordination)
        case .pending(let ticket): replica.store.awaitLoad(ticket, group, key, for: .read(coordination.id))
        }
    }

    /// - Parameter digest: of the answer's object, if it is at hand.
    private func ownAnswered(
        _ answer: ReplicaAnswer, digest: UInt64? = nil, at place: Int, _ coordination: Coordination
    ) {
        let (machine, round) = (coordination.read, view.rounds.current)
        if answer.isOfAStore, let floor = coordination.request.options.floor {
            machine.note(handled: replica.store.clocks.handled(of: floor, in: coordination.plan.group), by: me)
        }
        guard digest == nil || machine.hasProjection, case .object(let object) = answer else {
            return machine.own(answer, digest: digest, round: round, at: place, rule: coordination.rule)
        }
        let part = replica.store.project(object, of: coordination.key, machine.projection)
        // A read without values must not hash one large value at every owner.
        let whole =
            part == nil || replica.store.isLarge(object)
            ? digest ?? replica.store.digest(ofAnyState: object, coordination.plan.group, coordination.key) : nil
        machine.own(
            part.map { .projection($0) } ?? answer, digest: whole, round: round, at: place, rule: coordination.rule)
    }

    private func fetch(_ request: ClientRequest, from owner: MemberNumber, _ coordination: Coordination, _ now: Now) {
        let machine = coordination.read
        var fetch = Fetch(
            exchange: coordination.id, epoch: layout.epoch, group: coordination.plan.group, key: request.key,
            digest: machine.ownDigest, timeLeft: coordination.deadline - now.monotonic)
        if let floor = request.options.floor { fetch.floor = floor }
        if machine.hasProjection || machine.hasSeveralEntries { fetch.abridgement = abridgement(for: machine) }
        machine.wait.ask(in: &fetch)
        if !coordination.isWrite { fetch.allowance = requests.allowance(of: coordination) }
        peers.outbox.add(fetch, for: owner)
    }

    @inline(never)
    private func abridgement(for machine: ReadMachine) -> Abridgement? {
        if let projection = machine.projection { return .projection(projection) }
        return replica.store.isLarge(machine.merged) ? .delta(beyond: machine.merged.context) : nil
    }

    private func askLeftOut(_ coordination: Coordination, _ now: Now) {
        for owner in coordination.read.askLeftOut() { fetch(coordination.request, from: owner, coordination, now) }
    }

    /// Reads that have waited too long ask the other owners too.
    func hedge(_ now: Now) {
        while let coordination = hedging.nextLate(now) { askLeftOut(coordination, now) }
    }

    var nextHedge: Instant? { hedging.due }

    /// Begins anew with whole objects. A read that is answered does so only for its repair.
    private func readWhole(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        if coordination.request.options.projection.take() != nil { counters.projectionMismatches += 1 }
        requests.stopLingering(coordination)
        requests.renumber(coordination, from: now.monotonic)
        start(
            coordination, coordination.plan.options, coordination.isAnswered ? .allOwners(.repair) : .answer,
            afresh: true, now, &effects)
    }

    // MARK: Answers

    func receive(_ reply: FetchReply, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        // These reads begin anew under the newer layout, which has been asked for.
        if reply.epoch > layout.epoch, reply.status == .refused(.wrongEpoch) { return }
        let answer = ReplicaAnswer(reply.status)
        let isOfAStore = answer.isOfAStore
        for place in 0 ... reply.others.count {
            guard let coordination = requests[place == 0 ? reply.exchange : reply.others[place - 1]],
                case .reading = coordination.phase
            else { continue }
            if reply.storedBytes > 0, !coordination.isWrite,
                requests.defers(coordination, storedBytes: reply.storedBytes, now, &effects)
            {
                continue
            }
            if isOfAStore, !reply.handled.isEmpty { coordination.read.note(handled: reply.handled, by: member) }
            if isOfAStore, !reply.hasLosses, coordination.read.owners.contains(member) {
                coordination.read.hasIntactOwner = true
            }
            answered(coordination, by: member, answer, round: reply.round, now, &effects)
        }
    }

    /// Feeds an answer to a request, if that request is still reading.
    /// - Parameter round: in which the answer left its store.
    func answered(
        _ coordination: Coordination, by member: MemberNumber, _ answer: ReplicaAnswer, round: UInt64 = 0, _ now: Now,
        _ effects: inout Effects
    ) {
        guard case .reading(let purpose) = coordination.phase else { return }
        let machine = coordination.read
        let place = machine.owners.firstIndex(of: member)
        if let place {
            if answer.isOfAStore, machine.askedLate & .bit(place) == 0 {
                peers.noteTime(.read, of: coordination, by: member, now)
            }
            if case .failed(.insufficientReplicas) = answer { machine.missing += 1 }
        }
        if member == me, let place {
            ownAnswered(answer, at: place, coordination)
        } else {
            machine.add(answer, round: round, from: member, rule: coordination.rule)
        }
        progress(coordination, machine, purpose, now, &effects)
    }

    func ownHintsCollected(_ coordination: Coordination, _ found: HintContent, _ now: Now, _ effects: inout Effects) {
        answered(
            coordination, by: me, found.object.map { .object($0) } ?? .absent, round: view.rounds.current, now, &effects
        )
    }

    /// Decides what can be decided, and keeps or ends the read.
    private func progress(
        _ coordination: Coordination, _ machine: ReadMachine, _ purpose: ReadPurpose, _ now: Now,
        _ effects: inout Effects
    ) {
        if machine.needsWhole { return readWhole(coordination, now, &effects) }
        if purpose == .answer, !machine.isDecided, machine.hasSeveralEntries,
            replica.retirement.outlasts(machine.merged, readSince: machine.round, coordination.rule)
        {
            return readWhole(coordination, now, &effects)
        }
        var asksItself = false
        if !machine.isDecided, purpose.needsQuorum {
            if purpose == .catchUp, machine.quorum.verdict != .waiting {
                return handOver(coordination, purpose)
            }
            let floorIsMet = coordination.request.options.floor.map { machine.meets($0) } ?? true
            if machine.missing > 0,
                !ownersWillDo(coordination, machine, now) || machine.quorum.verdict == .enough && !floorIsMet
            {
                asksItself = askFallbacksOfMissing(coordination, machine, now)
            }
            switch machine.quorum.verdict {
            case .enough where floorIsMet:
                // A count cannot leave out what has expired.
                if machine.isProjected, let end = CollectionPart.end(ofCount: machine.merged),
                    end <= now.wall || !view.isClockAgreed
                {
                    return readWhole(coordination, now, &effects)
                }
                machine.decide()
                if purpose == .write { return handOver(coordination, purpose) }
                answer(coordination, machine, now, &effects)
            case .enough where !machine.isWaiting && !machine.hasLeftOut:
                // What the session has seen may still be a hint, so all fallbacks are asked before the read fails.
                if purpose == .answer || coordination.preparation.hasFetched {
                    while askNextFallback(coordination, machine, now) {}
                    asksItself = askItself(coordination, machine)
                }
                if machine.isWaiting { break }
                fail(
                    coordination, machine,
                    Failure(
                        .insufficientReplicas,
                        "no \(machine.quorum.asked.quorum) replicas cover the context asked as floor"), now, &effects)
            case .failed: fail(coordination, machine, machine.failure(timedOut: false), now, &effects)
            case .waiting, .enough: break
            }
        }
        if machine.wantsWholeToRepair, repairedWhole.insert(coordination.key.detached).inserted {
            return readWhole(coordination, now, &effects)
        }
        if machine.needsLeftOut, !putsOffRepair(machine, coordination, purpose) {
            askLeftOut(coordination, now)
        }
        if !machine.isWaiting || !requests.linger(coordination, holding: machine.merged.memory) {
            end(coordination, machine, purpose)
        } else if asksItself {
            readOwnHints(coordination, now, &effects)
        }
    }

    /// The read is decided, or has taken too long. Its write goes on next.
    func handOver(_ coordination: Coordination, _ purpose: ReadPurpose) {
        coordination.phase = .arrived
        decidedForWrites.append(ReadForWrite(coordination: coordination, purpose: purpose))
    }

    func answer(_ coordination: Coordination, _ machine: ReadMachine, _ now: Now, _ effects: inout Effects) {
        var object = machine.merged
        let rule = coordination.rule
        if view.needsClock(for: .get, over: object, rule) {
            return fail(coordination, machine, ClusterView.unconfirmedClock, now, &effects)
        }
        if machine.quorum.fallbacks > 0 { counters.fallbackReads += 1 }
        if machine.buildsOnLastRead { counters.repeatedReads += 1 }
        if machine.hasDelta { counters.deltaReads += 1 }
        if machine.isProjected { counters.projectedReads += 1 }
        if machine.isConfirmed { counters.confirmedReads += 1 }
        if coordination.plan.ownPlace == nil, !machine.hasProjection { keepAsLastRead(machine, of: coordination.key) }
        let expires = rule.deadline(of: object, at: now.wall)
        replica.store.counterSums.show(&object, of: coordination.key, rule, at: now.wall)
        if !machine.isProjected { coordination.omitUnwantedValues(of: &object) }
        var receipt = receipt(coordination, machine, now)
        receipt.expires = expires
        requests.answer(coordination, .object(object), receipt, &effects)
    }

    func fail(
        _ coordination: Coordination, _ machine: ReadMachine, _ failure: Failure, _ now: Now, _ effects: inout Effects
    ) {
        machine.decide()
        requests.answer(coordination, .failed(failure), receipt(coordination, machine, now), &effects)
    }

    @inline(__always)
    private func receipt(_ coordination: Coordination, _ machine: ReadMachine, _ now: Now) -> Receipt {
        requests.receipt(
            of: coordination, machine.quorum.asked, met: machine.quorum.met, metPrimary: machine.quorum.primary,
            counted: coordination.isWrite ? nil : machine.quorum.counted, responders: machine.responders, now)
    }

    private func keepAsLastRead(_ machine: ReadMachine, of key: ObjectKey) {
        let state =
            machine.hasSeveralEntries && replica.store.isLarge(machine.merged)
            ? LastReads.State(object: machine.merged, digest: machine.mergedDigest) : nil
        if let state, machine.buildsOnLastRead {
            lastReads.advance(to: state, of: key, limit: settings.lastReadBytes)
        } else {
            lastReads.keep(state, of: key, limit: settings.lastReadBytes)
        }
    }

    // MARK: Ending

    /// The read fails, or its repair goes without the silent owners.
    func timedOut(
        _ coordination: Coordination, _ machine: ReadMachine, _ purpose: ReadPurpose, _ now: Now,
        _ effects: inout Effects
    ) {
        if !machine.isDecided, purpose.needsQuorum {
            fail(coordination, machine, machine.failure(timedOut: true), now, &effects)
        }
        for owner in machine.owners where machine.isWaiting(for: owner) { requests.noteTimeout(of: owner) }
        machine.giveUp()
        end(coordination, machine, purpose)
    }

    /// Ends a read without a repair: what was read under an older layout is not stored under a newer one (rule 8).
    func abandon(_ coordination: Coordination, _ purpose: ReadPurpose) {
        if case .allOwners(let purpose) = purpose { events.append(.readEnded(coordination.key, purpose, nil)) }
        requests.end(coordination)
    }

    private func putsOffRepair(_ machine: ReadMachine, _ coordination: Coordination, _ purpose: ReadPurpose) -> Bool {
        machine.mayPutOffRepair && purpose == .answer
            && (machine.buildsOnLastRead || repairedWhole.contains(coordination.key))
    }

    private func end(_ coordination: Coordination, _ machine: ReadMachine, _ purpose: ReadPurpose) {
        defer { requests.end(coordination) }
        var reason = OwnersReadPurpose.repair
        if case .allOwners(let asked) = purpose { reason = asked }
        guard reason != .repair || machine.hasSomethingToRepair && !putsOffRepair(machine, coordination, purpose) else {
            return
        }
        report(coordination, machine, reason)
    }

    @inline(never)
    private func report(_ coordination: Coordination, _ machine: ReadMachine, _ reason: OwnersReadPurpose) {
        var read = FinishedRead(
            group: coordination.plan.group, key: coordination.key, epoch: coordination.plan.epoch,
            merged: machine.merged, round: machine.round)
        (read.stale, read.silent, read.lossesBefore) = (machine.stale, machine.silent, machine.lossesBefore)
        (read.hasAllOtherOwners, read.hasIntactOwner) = (machine.isComplete(but: me), machine.hasIntactOwner)
        read.isLostEverywhere = machine.isLostEverywhere
        if machine.hasDelta, !read.stale.isEmpty { repairedWhole.insert(coordination.key.detached) }
        events.append(.readEnded(coordination.key, reason, read))
    }

    // MARK: Fallbacks

    /// A share of the read's time is over: the owners that were left out are asked, and fallbacks for those that are silent.
    func lookForSilent(_ coordination: Coordination, _ machine: ReadMachine, _ now: Now, _ effects: inout Effects) {
        if machine.hasLeftOut { askLeftOut(coordination, now) }
        let silent = machine.owners.filter { machine.isWaiting(for: $0) }
        if machine.missing > 0 { for owner in silent { requests.noteOwedAnswer(of: owner) } }
        let asksItself = machine.missing > 0 && askFallbacksOfMissing(coordination, machine, now)
        for _ in silent { askNextFallback(coordination, machine, now) }
        if asksItself { readOwnHints(coordination, now, &effects) }
    }

    /// Whether enough owners have answered, or are expected to.
    private func ownersWillDo(_ coordination: Coordination, _ machine: ReadMachine, _ now: Now) -> Bool {
        func isExpected(_ place: Int) -> Bool {
            let owner = machine.owners[place]
            guard coordination.lookAt != nil, machine.isOpen(place) else { return false }
            return owner == me ? !replica.disk.readsAreStalled : view.isResponsive(owner, now)
        }
        let (quorum, places) = (machine.quorum, machine.owners.indices)
        return quorum.primary + places.count(where: isExpected) >= quorum.asked.most
            && quorum.counted - quorum.fallbacks + places.count { !quorum.uncounted.contains($0) && isExpected($0) }
                >= quorum.asked.quorum
    }

    /// Asks one fallback for each missing owner. Returns whether this node is to read its own hints.
    private func askFallbacksOfMissing(_ coordination: Coordination, _ machine: ReadMachine, _ now: Now) -> Bool {
        for _ in 0 ..< exchange(&machine.missing, with: 0) { askNextFallback(coordination, machine, now) }
        return askItself(coordination, machine)
    }

    @discardableResult
    private func askNextFallback(_ coordination: Coordination, _ machine: ReadMachine, _ now: Now) -> Bool {
        guard let member = machine.nextFallback(of: coordination.plan.fallbacks, where: { view.isWell($0) }) else {
            return false
        }
        let fetch = Fetch(
            exchange: coordination.id, epoch: layout.epoch, group: coordination.plan.group, key: coordination.key,
            digest: nil, hints: true,
            timeLeft: coordination.deadline - now.monotonic, abridgement: machine.projection.map { .projection($0) })
        peers.outbox.add(fetch, for: member)
        return true
    }

    private func askItself(_ coordination: Coordination, _ machine: ReadMachine) -> Bool {
        guard !machine.hasAskedItself, coordination.plan.options.sloppy, !replica.disk.isBacklogged,
            !machine.owners.contains(me),
            replica.hints.mayHaveHints(in: coordination.plan.group)
        else { return false }
        machine.askItself(me)
        return true
    }

    private func readOwnHints(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        if let found = replica.hints.collect(
            coordination.plan.group, coordination.key, for: .read(coordination.id), &effects)
        {
            ownHintsCollected(coordination, found, now, &effects)
        }
    }
}

extension ReplicaAnswer {
    /// The own replica's answer. The record must not be pending.
    init(_ local: LocalObject) {
        switch local {
        case .object(let object): self = .object(object)
        case .absent: self = .absent
        case .corrupt: self = .failed(.corrupt)
        case .pending: preconditionFailure("a pending read is no answer")
        }
    }
}
