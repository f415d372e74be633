// The nodes' processes: they start, handle what came to them in ticks as production's event loop does, and end.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieWire
import DequeModule
import NIOCore

extension World {
    func makeNodes() {
        for index in 0 ..< plan.machines {
            let node = SimulatedNode(
                index: index, member: plan.member(index + 1), disk: newDisk(), clock: drawClock(),
                processes: processCount)
            node.lanes = [
                SimulatedLane(width: 1), SimulatedLane(width: plan.disk.readers), SimulatedLane(width: 1),
                SimulatedLane(width: 1),
            ]
            nodes.append(node)
        }
        findMembers()
    }

    func newDisk() -> SimulatedDisk {
        let disk = SimulatedDisk(seed: diskDraws.next(), size: plan.disk.size, tellsFreeSpace: plan.disk.tellsFreeSpace)
        // In the end the world itself reads what the replicas hold.
        let isHealed = stage == .healing || stage == .converging
        disk.faults.blockingReads = isHealed ? 0 : plan.disk.blockingReads
        if isHealed { enlarge(disk) }
        return disk
    }

    func drawClock() -> ProcessClock {
        let skew = plan.process.skew.nanoseconds
        let drift = plan.process.drift
        return ProcessClock(
            at: 0, monotonic: Int64(processDraws.below(1_000_000_000_000)),
            skew: TimeSpan(nanoseconds: skew > 0 ? Int64(processDraws.below(Int(2 * skew))) - skew : 0),
            drift: drift > 0 ? Int64(processDraws.below(Int(2 * drift))) - drift : 0)
    }

    // MARK: Lives

    func startIsDue(_ node: SimulatedNode, afterLife life: UInt64) {
        guard node.state == .down, UInt64(node.life) == life else { return }
        start(node)
    }

    /// Opens the store and begins a new life.
    func start(_ node: SimulatedNode) {
        guard !node.isDestroyed else { return }
        let engine: LogEngine
        let knowledge = ReplicaClocks()
        do throws(StorageOpenError) {
            engine = try LogEngine.open(
                disk: node.disk, settings: plan.storage, secret: ~UInt64(bitPattern: now), replay: knowledge.replay)
        } catch {
            return cannotOpen(node, error)
        }
        // Each life reads the layout that it stored; only one that differs from the cluster's is taken apart.
        let stored = engine.metadata("layout").flatMap { $0 == layout.encoded() ? layout : try? Layout(decoding: $0) }
        guard let known = stored ?? firstLayout(of: node), known.member(node.member.number) != nil else {
            return stayAway(node, hasLeft: stored != nil)
        }
        engine.beforeCheckpoint = knowledge.summarise
        forget(engine)
        node.life += 1
        node.state = .up
        if node.life == 1, node.index >= plan.nodes { probes.reach(.memberJoined) }
        node.nonce = max(1, processDraws.next())
        node.clock.restart(monotonic: Int64(processDraws.below(1_000_000_000_000)), at: now)
        let report = engine.openingReport
        if report.usedCheckpoint { probes.reach(.checkpointUsed) }
        if report.cutBytes > 0 { probes.reach(.tornTailCut) }
        if report.hasUnknownLosses {
            probes.reach(.doubtfulStore)
            losesState(node)
        }
        opened(node, report)
        node.engine = engine
        node.epoch = known.epoch
        node.machine = NodeMachine(
            NodeMachine.Configuration(
                member: node.member.number, nonce: node.nonce, layout: known, settings: plan.replication,
                limits: plan.limits, storeIsDoubtful: report.hasUnknownLosses, clocks: knowledge,
                linger: plan.network.patience), engine: engine)
        node.counted = Counters()
        // It may have learnt a version just before it ended.
        if let stored, stored.epoch > newest.epoch { adopted(stored, by: node) }
        statistics.starts += 1
        mixProcess(node, 1)
        note("up", node.index, "life \(node.life), \(engine.statistics.keys) keys, cut \(report.cutBytes) bytes")
        for fault in report.faults {
            note("fault", node.index, "\(fault.file) at \(fault.offset): \(fault.reason) (\(fault.extent))")
        }
        feed(node, .start)
        for other in nodes where other.index > node.index && knows(node, other) {
            scheduleDial(node, other.index, at: now)
        }
        for other in nodes where other.index < node.index && knows(other, node) {
            scheduleDial(other, node.index, at: now + drawRetry(other))
        }
        settle(node)
    }

    /// Tried again, or given a new disk where metadata is rotten, as the error says.
    private func cannotOpen(_ node: SimulatedNode, _ error: StorageOpenError) {
        note("down", node.index, "cannot open: \(error)")
        probes.reach(.openingFailed)
        if case .corruptMetadata = error {
            probes.reach(.rottenMetadata)
            replaceDisk(of: node)
        }
        queue.push(.start, node.index, detail: UInt64(node.life), at: now + 100_000_000)
    }

    /// The process is no more. `hard`: the machine is, too.
    func end(_ node: SimulatedNode, hard: Bool) {
        guard node.state != .down else { return }
        collectCounters(of: node)
        // Nobody can ask a process that has ended.
        _ = remembers(node)
        interruptDisk(of: node)
        if hard { node.disk.crash() }
        node.state = .down
        node.lastLayout = node.machine?.layout
        node.machine = nil
        node.engine = nil
        node.inbox.removeAll()
        node.unsent.removeAll()
        node.isTickScheduled = false
        node.isStopping = false
        node.needsRestart = false
        for index in node.timers.indices { node.timers[index] = SimulatedTimer() }
        mixProcess(node, hard ? 3 : 2)
        note("down", node.index, hard ? "power lost" : "process ended")
        closeAll(of: node.index, hard: hard)
        for peer in node.sockets.indices {
            node.sockets[peer] = nil
            node.dialAt[peer] = .max
            node.dialFailures[peer] = 0
        }
        failDoorCalls(of: node)
    }

    /// A store that has met an IO error writes again only when it is opened anew.
    func operatorRestarts(_ node: SimulatedNode, life: UInt64) {
        guard node.state != .down, UInt64(node.life) == life, node.needsRestart else { return }
        probes.reach(.operatorRestart)
        end(node, hard: false)
        start(node)
    }

    func startLater(_ node: SimulatedNode, _ span: TimeSpan?) {
        guard let span else { return }
        queue.push(.start, node.index, detail: UInt64(node.life), at: now + span.nanoseconds)
    }

    /// Adds what the life has counted to the run's statistics, and looks at what it says about rare paths.
    func collectCounters(of node: SimulatedNode) {
        guard let machine = node.machine, let engine = node.engine else { return }
        probes.reach(counters: machine.counters, since: node.counted)
        node.counted = machine.counters
        let figures = engine.statistics
        if figures.compactions > 0 { probes.reach(.compaction) }
        if figures.reusedSegments > 0 { probes.reach(.segmentReused) }
        if figures.checkpoints > 0 { probes.reach(.checkpointWritten) }
    }

    // MARK: Ticks

    /// An input has come.
    func feed(_ node: SimulatedNode, _ input: consuming Input) {
        guard node.state != .down else { return }
        node.inbox.append(input)
    }

    /// Has what came handled: now where the processor is free, else when it is.
    func settle(_ node: SimulatedNode, isAwake: Bool = false) {
        guard node.state == .up, !node.inbox.isEmpty, !node.isTickScheduled, !node.isTicking else { return }
        if !isAwake, node.busyUntil <= now { node.busyUntil = now + plan.process.wake.nanoseconds }
        if node.busyUntil <= now {
            tick(node)
        } else {
            scheduleTick(node)
        }
    }

    private func scheduleTick(_ node: SimulatedNode) {
        node.isTickScheduled = true
        queue.push(.tick, node.index, at: max(now, node.busyUntil))
    }

    func tickIsDue(_ node: SimulatedNode) {
        guard node.isTickScheduled, node.busyUntil <= now else { return }
        node.isTickScheduled = false
        settle(node, isAwake: true)
    }

    /// One tick of the event loop: all inputs, then the tick's end, then every connection is flushed once.
    private func tick(_ node: SimulatedNode) {
        guard let machine = node.machine else { return }
        node.isTicking = true
        defer { node.isTicking = false }
        var weight = 0
        let time = node.clock.now(at: now)
        // What comes meanwhile waits for the next tick.
        for _ in 0 ..< node.inbox.count {
            guard node.state == .up, let input = node.inbox.popFirst() else { break }
            weight += input.weight
            handle(input, by: machine, of: node, at: time)
        }
        guard node.state == .up else { return }
        handle(.tickEnded, by: machine, of: node, at: time)
        flush(process: node.index)
        node.busyUntil = now + plan.process.inputCost * Int64(weight)
        node.ticks += 1
        statistics.ticks += 1
        if plan.checkEvery > 0, node.ticks % plan.checkEvery == 0 {
            node.engine?.checkInvariants()
            node.machine?.checkInvariants()
        }
        // What the answers to this tick have brought meanwhile.
        if !node.inbox.isEmpty { scheduleTick(node) }
    }

    private func handle(_ input: Input, by machine: NodeMachine, of node: SimulatedNode, at time: Now) {
        handleOne(input, by: machine, of: node, at: time)
        while let input = node.unsent.popFirst() { handleOne(input, by: machine, of: node, at: time) }
    }

    private func handleOne(_ input: Input, by machine: NodeMachine, of node: SimulatedNode, at time: Now) {
        guard node.state == .up else { return }
        machine.handle(input, at: time, into: &node.effects)
        // A process that has ended says nothing more.
        while let effect = node.effects.next() { if node.state == .up { perform(effect, of: node) } }
    }

    private func perform(_ effect: consuming Effect, of node: SimulatedNode) {
        switch consume effect {
        case .send(let message, let member): send(message, from: node, to: member)
        case .sendPatiently(let message, let member): send(message, from: node, to: member, patiently: true)
        case .answer(let message, let token): answer(message, from: node, over: token)
        case .reply(let token, let reply): doorAnswered(token, reply)
        case .deferred(let request): feed(node, request.admitted())
        case .listed(let token, let status): listed(token, status)
        case .disk(let work): submit(work, of: node)
        case .setTimer(let name, let instant): setTimer(name, at: instant, of: node)
        case .cancelTimer(let name): node.timers[Int(name.rawValue)] = SimulatedTimer()
        case .note(let note): heard(note, from: node)
        case .adopt(let layout):
            adopted(layout, by: node)
            reachMembers(of: layout, from: node)
        case .stopped: hasStopped(node)
        }
    }

    private func send(
        _ message: Message, from node: SimulatedNode, to member: MemberNumber, patiently: Bool = false
    ) {
        if send(message, from: node, to: RunPlan.index(of: member), patiently: patiently) { return }
        probes.reach(.unsent)
        node.unsent.append(.unsent(message, to: member))
    }

    private func hasStopped(_ node: SimulatedNode) {
        probes.reach(.gracefulStop)
        flush(process: node.index)
        let downFor = node.downAfterStop
        end(node, hard: false)
        startLater(node, downFor)
    }

    private func heard(_ note: Note, from node: SimulatedNode) {
        self.note("note", node.index, "\(note)")
        probes.reach(note: note)
        switch note {
        case .serving:
            refillNews = now
            if node.hasServed, node.isIncomplete { probes.reach(.refilled) }
            node.isIncomplete = false
            node.hasServed = true
        case .quarantined:
            refillNews = now
            losesState(node)
        case .rebuildProgress: refillNews = now
        case .slotTakenOver(let move, _, _): node.takenOver[move.partition] = node.epoch
        case .layoutLearnt(let epoch): node.epoch = epoch
        case .partitionEmptied(let partition): hasEmptied(partition, node)
        case .dismissed: askToStop(node.member.number, nil)
        case .writesRefused(let failure):
            checkRefusal(failure, of: node)
            if case .io = failure, !node.needsRestart {
                node.needsRestart = true
                let after = Int64(processDraws.below(500_000_000))
                queue.push(.operatorRestart, node.index, detail: UInt64(node.life), at: now + after)
            }
        case .identityRenewed, .recordCorrupt, .lossEnded, .digestDisagrees, .writesAccepted, .manySiblings,
            .causalityFault,
            .layoutRefused, .memberChanged, .malformedGossip, .hintsDropped,
            .hintRefused, .proposalEnded, .joinOffered, .addressesRefused, .typesEmptied, .clockIsWrong, .clockIsRight,
            .writtenOff:
            break
        }
    }

    // MARK: Timers

    private func setTimer(_ name: TimerName, at instant: Instant, of node: SimulatedNode) {
        timerSerial += 1
        node.timers[Int(name.rawValue)] = SimulatedTimer(serial: timerSerial, at: instant)
        queue.push(
            .nodeTimer, node.index, detail: timerSerial, at: node.clock.time(of: instant, notBefore: now))
    }

    func timerIsDue(_ node: SimulatedNode, _ serial: UInt64) {
        guard let place = node.timers.firstIndex(where: { $0.serial == serial }), let at = node.timers[place].at,
            let name = TimerName(rawValue: UInt8(place))
        else { return }
        if node.clock.now(at: now).monotonic < at {
            // The clock has been slowed down meanwhile.
            queue.push(.nodeTimer, node.index, detail: serial, at: node.clock.time(of: at, notBefore: now + 1))
            return
        }
        node.timers[place] = SimulatedTimer()
        mixTimer(node.index, place)
        feed(node, .timer(name))
        settle(node)
    }

    private func mixTimer(_ process: Int, _ timer: Int) {
        digest.mix(UInt64(bitPattern: now) ^ UInt64(process) << 56 ^ UInt64(timer) << 48 ^ 0x74)
    }

    private func mixProcess(_ node: SimulatedNode, _ what: UInt64) {
        digest.mix(UInt64(bitPattern: now) ^ UInt64(node.index) << 56 ^ what << 40)
    }
}

extension Input {
    /// How many requests it speaks of: each costs a process as much as a message of its own.
    fileprivate var weight: Int {
        switch self {
        case .peer(.fetchBatch(let batch), _): batch.fetches.count
        case .peer(.contextQuery(let query), _): query.keys.count
        case .peer(.storeBatch(let batch), _): batch.stores.count
        case .peer(.storeReply(let reply), _): 1 + reply.others.count
        default: 1
        }
    }
}
