// A node's process: the production machine over the production engine, with what the shell keeps for them. It starts, handles what has
// come in ticks as production's event loop does, and ends. Nothing here decides anything that production decides.

import CoterieHistory
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import DequeModule

/// What came of a request.
enum Answer {
    case reply(ClientReply)
    /// No node has answered.
    case failure(Failure)

    var reply: ClientReply? { if case .reply(let reply) = self { reply } else { nil } }

    var failure: Failure? {
        switch self {
        case .reply(let reply): reply.result.failure
        case .failure(let failure): failure
        }
    }

    var line: String { reply?.result.line ?? failure.map { "\($0.outcome) \($0)" } ?? "" }
}

/// One node of the world, through all its incarnations.
final class SimulatedNode {
    enum State: Equatable {
        case down
        case up
        /// Stopped by a signal: nothing is handled, connections stand.
        case paused
    }

    let index: Int
    let member: Member
    let drive: Drive
    let peers: PeerConnections
    var clock: ProcessClock
    var effects = Effects()

    private(set) var state = State.down
    /// Counts the incarnations; what an earlier one began does not reach a later one.
    private(set) var life: UInt32 = 0
    private(set) var machine: NodeMachine?
    private(set) var engine: LogEngine?
    private(set) var inbox = UniqueDeque<Input>()
    private(set) var ticks = 0
    /// Whether it has ever served.
    private(set) var hasServed = false
    /// Whether its disk was lost or doubted and it does not serve again yet.
    private(set) var isIncomplete = false
    /// When a rebuild last began, moved or was over.
    private(set) var rebuildNews: Int64 = 0
    private(set) var isStopping = false
    /// Whether its operator takes it for gone; some come back.
    private(set) var isGivenUp = false
    /// Whether its machine is gone for ever.
    private(set) var isDestroyed = false

    private unowned(unsafe) let world: World
    /// What the machine is told as soon as it is done with its input.
    private var unsent = UniqueDeque<Input>()
    private var nonce: UInt64 = 0
    /// On which it acted when it ended.
    private var lastLayout: Layout?
    private var isTickScheduled = false
    private var isTicking = false
    /// The processor is busy with the last tick until then.
    private var busyUntil: Int64 = 0
    /// By name, and by the process's own clock.
    private var timers = [(serial: UInt64, at: Instant)?](repeating: nil, count: TimerName.allCases.count)
    private var timerSerial: UInt64 = 0
    private var calls: [UInt64: (Answer) -> Void] = [:]
    private var listings: [UInt64: (ListedPage.Status?) -> Void] = [:]
    /// Whether it has lost state, and was not seen to take part in ordered commands again.
    private var mayLackAcceptors = false
    /// Of its layout, as of the last effect that was performed: the machine may be ahead of that.
    private var epoch = Epoch(0)
    /// Under which version this disk last had everything of a slot that was to become its member's.
    private var takenOver: [PartitionIndex: Epoch] = [:]
    private var downAfterStop: TimeSpan?
    /// Its store can only be used again by opening it anew.
    private var needsRestart = false
    /// What it counted when its counters were last added up.
    private var counted = Counters()

    init(_ index: Int, in world: World) {
        (self.world, self.index, member) = (world, index, world.plan.member(index + 1))
        (drive, peers) = (Drive(of: index, in: world), PeerConnections(of: index, in: world))
        clock = ProcessClock(world.plan.process, &world.draws.process)
    }

    var number: MemberNumber { member.number }
    var isServing: Bool { state == .up && machine?.isServing == true }
    var time: Now { clock.now(at: world.now) }
    /// On which it acts, or acted when it ended.
    var layout: Layout? { machine?.layout ?? lastLayout }

    var hello: Hello {
        let known = machine?.layout ?? world.layouts.first
        return Hello(
            clusterName: known.clusterName, speaker: .member(number: number, name: member.name, nonce: nonce),
            epoch: known.epoch, layoutDigest: known.digest)
    }

    /// Whether the layout that it acts on names the other.
    func knows(_ other: SimulatedNode) -> Bool {
        !world.plan.transitions.changesMembers || machine?.layout.member(other.number) != nil
    }

    // MARK: Starting

    /// Nil: never. Nothing happens if it has been started meanwhile.
    func start(after span: TimeSpan?) {
        guard let span else { return }
        world.after(span.nanoseconds) { [self, life] in if life == self.life { start() } }
    }

    /// Opens the store and begins a new incarnation, if it is down.
    func start() {
        guard state == .down, !isDestroyed else { return }
        let engine: LogEngine
        let knowledge = ReplicaClocks()
        do throws(StorageOpenError) {
            engine = try LogEngine.open(
                disk: drive.disk, settings: world.plan.storage, secret: ~UInt64(bitPattern: world.now),
                replay: knowledge.replay)
        } catch {
            return cannotOpen(error)
        }
        // Only a stored layout that differs from the cluster's first is taken apart.
        let first = world.layouts.first
        let stored = engine.metadata("layout").flatMap { $0 == first.encoded() ? first : try? Layout(decoding: $0) }
        guard let known = stored ?? world.admin.firstLayout(of: self), known.member(number) != nil else {
            return stayAway(hasLeft: stored != nil)
        }
        engine.beforeCheckpoint = knowledge.summarise
        world.saboteur.opened(engine)
        (life, state, nonce) = (life + 1, .up, max(1, world.draws.process.next()))
        clock.restart(monotonic: Int64(world.draws.process.below(1_000_000_000_000)), at: world.now)
        let report = engine.openingReport
        opened(report)
        var configuration = NodeMachine.Configuration(
            member: number, nonce: nonce, layout: known, settings: world.plan.replication, limits: world.plan.limits,
            storeIsDoubtful: report.hasUnknownLosses, clocks: knowledge, linger: world.plan.network.patience)
        if world.plan.sides[.scripts] != nil { configuration.scripts = world.saboteur.scripts }
        (self.engine, epoch, counted) = (engine, known.epoch, Counters())
        machine = NodeMachine(configuration, engine: engine)
        // It may have learnt a version just before it ended.
        if let stored, stored.epoch > world.layouts.newest.epoch { world.layouts.adopted(stored, by: self, in: world) }
        world.statistics.starts += 1
        world.mix(UInt64(index) << 56 ^ 1 << 40)
        world.note("up", at: index, "life \(life), \(engine.statistics.keys) keys, cut \(report.cutBytes) bytes")
        feed(.start)
        peers.open()
        settle()
        for observe in world.observers.started { observe(self) }
    }

    private func opened(_ report: OpeningReport) {
        if life == 1, index >= world.plan.nodes { world.probes.reach(.memberJoined) }
        if report.usedCheckpoint { world.probes.reach(.checkpointUsed) }
        if report.cutBytes > 0 { world.probes.reach(.tornTailCut) }
        if report.hasUnknownLosses {
            world.probes.reach(.doubtfulStore)
            losesState()
        } else if report.cutBytes > 0, drive.rotten.count > (drive.isMarked ? 1 : 0),
            drive.rotten.contains(where: isCut)
        {
            // Rot of a write without a mark looks like a torn tail, which is cut off without any doubt. A second flip may hit the mark.
            world.probes.reach(.rottenTailCut)
        }
        (drive.rotten, drive.isMarked) = ([], false)
        for fault in report.faults {
            world.note("fault", at: index, "\(fault.file) at \(fault.offset): \(fault.reason) (\(fault.extent))")
        }
    }

    private func isCut(_ place: (file: String, offset: Int)) -> Bool {
        place.file.hasSuffix(".log") && drive.disk.content(of: place.file)?.count ?? 0 <= place.offset
    }

    /// Tried again, or given a new disk where metadata is rotten, as the error says.
    private func cannotOpen(_ error: StorageOpenError) {
        world.note("down", at: index, "cannot open: \(error)")
        world.probes.reach(.openingFailed)
        if case .corruptMetadata = error {
            world.probes.reach(.rottenMetadata)
            loseDisk()
        }
        start(after: .milliseconds(100))
    }

    /// It has left, and stays away; or nobody has told it yet that it may join.
    private func stayAway(hasLeft: Bool) {
        guard world.layouts.newest.member(number) != nil else { return }
        // Its number was given again: it had joined by a version that was lost with a majority. So it joins as a new one.
        if hasLeft { loseDisk() }
        start(after: .milliseconds(100))
    }

    // MARK: Ending

    /// The process is no more. `hard`: the machine is, too.
    func end(hard: Bool, downFor: TimeSpan? = nil) {
        guard state != .down else { return }
        collectCounters()
        // Nobody can ask a process that has ended.
        _ = remembers()
        drive.interrupt()
        if hard { drive.disk.crash() }
        (state, lastLayout, machine, engine) = (.down, machine?.layout, nil, nil)
        (isTickScheduled, isStopping, needsRestart) = (false, false, false)
        inbox.removeAll()
        unsent.removeAll()
        timers = timers.map { _ in nil }
        world.mix(UInt64(index) << 56 ^ (hard ? 3 : 2) << 40)
        world.note("down", at: index, hard ? "power lost" : "process ended")
        world.network.closeAll(of: index, hard: hard)
        peers.reset()
        for (_, then) in exchange(&listings, with: [:]).sorted(by: { $0.key < $1.key }) { then(nil) }
        for (_, then) in exchange(&calls, with: [:]).sorted(by: { $0.key < $1.key }) {
            then(.failure(Failure(.ownerLost, "the node is gone", outcome: .unknown)))
        }
        start(after: downFor)
    }

    /// As SIGTERM does.
    func stop(downFor: TimeSpan?) {
        guard state == .up, !isStopping else { return }
        (isStopping, downAfterStop) = (true, downFor)
        feed(.stop)
        settle()
    }

    func pause() { if state == .up { state = .paused } }

    func resume() {
        guard state == .paused else { return }
        state = .up
        world.network.resumeDeliveries { _, to in to == index }
        settle()
    }

    /// A store that has met an IO error writes again only when it is opened anew.
    func restartIfNeeded() {
        guard needsRestart else { return }
        world.probes.reach(.operatorRestart)
        end(hard: false)
        start()
    }

    /// Its operator takes it for gone.
    func giveUp(isDestroyed: Bool, _ why: String) {
        end(hard: true)
        (isGivenUp, self.isDestroyed) = (true, isDestroyed)
        world.note("lost", at: index, why)
    }

    func loseDisk() {
        drive.replace()
        takenOver = [:]
        losesState()
        world.statistics.disksLost += 1
        world.mix(UInt64(index) << 56 ^ 0x6c)
        world.note("wipe", at: index, "the disk is lost, an empty one takes its place")
    }

    /// Its disk is gone, or it has found that it lacks something.
    private func losesState() {
        isIncomplete = true
        guard hasServed else { return }
        mayLackAcceptors = true
        OrderingLimits.countForgetfulOwners(in: world)
    }

    /// Whether it has all its promises and acceptances, or has been restored since it lost them.
    func remembers() -> Bool {
        if mayLackAcceptors, isServing, machine?.isRestoringAcceptors == false { mayLackAcceptors = false }
        return !mayLackAcceptors && !isGivenUp
    }

    /// Adds what the incarnation has counted to the run's probes.
    func collectCounters() {
        guard let machine, let figures = engine?.statistics else { return }
        world.probes.reach(counters: machine.counters, since: exchange(&counted, with: machine.counters))
        if figures.compactions > 0 { world.probes.reach(.compaction) }
        if figures.reusedSegments > 0 { world.probes.reach(.segmentReused) }
        if figures.checkpoints > 0 { world.probes.reach(.checkpointWritten) }
    }

    func checkInvariants() {
        engine?.checkInvariants()
        machine?.checkInvariants()
    }

    // MARK: Requests of listeners. Each is answered once, maybe before the call returns.

    func ask(_ request: ClientRequest, then: @escaping (Answer) -> Void) { call({ .client($0, request) }, then: then) }

    func call(_ input: (ReplyToken) -> Input, then: @escaping (Answer) -> Void) {
        guard state != .down else { return then(.failure(Failure(.ownerLost, "connection refused"))) }
        let token = world.nextToken()
        calls[token.rawValue] = then
        feed(input(token))
        settle()
    }

    /// - Parameter then: gets nil if the process has ended.
    func list(_ page: ListPage, then: @escaping (ListedPage.Status?) -> Void) {
        guard state != .down else { return then(nil) }
        let token = world.nextToken()
        listings[token.rawValue] = then
        feed(.list(token, page))
        settle()
    }

    func dropCallbacks() { (calls, listings) = ([:], [:]) }

    // MARK: Ticks

    /// An input has come.
    func feed(_ input: consuming Input) { if state != .down { inbox.append(input) } }

    /// Has what came handled: now where the processor is free, else when it is.
    func settle(isAwake: Bool = false) {
        guard state == .up, !inbox.isEmpty, !isTickScheduled, !isTicking else { return }
        if !isAwake, busyUntil <= world.now { busyUntil = world.now + world.plan.process.wake.nanoseconds }
        if busyUntil <= world.now { tick() } else { scheduleTick() }
    }

    private func scheduleTick() {
        isTickScheduled = true
        world.schedule(.tick, index, at: max(world.now, busyUntil))
    }

    func tickIsDue() {
        guard isTickScheduled, busyUntil <= world.now else { return }
        isTickScheduled = false
        settle(isAwake: true)
    }

    func diskIsDone(_ detail: UInt64) {
        guard let completion = drive.complete(detail) else { return }
        feed(.disk(completion))
        settle()
    }

    func timerIsDue(_ serial: UInt64) {
        guard let place = timers.firstIndex(where: { $0?.serial == serial }), let at = timers[place]?.at,
            let name = TimerName(rawValue: UInt8(place))
        else { return }
        guard time.monotonic >= at else {
            // The clock has been slowed down meanwhile.
            return world.schedule(.nodeTimer, index, detail: serial, at: clock.time(of: at, notBefore: world.now + 1))
        }
        timers[place] = nil
        world.mix(UInt64(index) << 56 ^ UInt64(place) << 48 ^ 0x74)
        feed(.timer(name))
        settle()
    }

    /// One tick of the event loop: all inputs, then the tick's end, then every connection is flushed once.
    private func tick() {
        guard let machine else { return }
        isTicking = true
        defer { isTicking = false }
        var weight = 0
        let time = time
        // What comes meanwhile waits for the next tick.
        for _ in 0 ..< inbox.count {
            guard state == .up, let input = inbox.popFirst() else { break }
            weight += input.weight
            if let key = input.writtenKey { for observe in world.observers.writes { observe(key) } }
            handle(input, by: machine, at: time)
        }
        guard state == .up else { return }
        handle(.tickEnded, by: machine, at: time)
        world.network.flush(process: index)
        busyUntil = world.now + world.plan.process.inputCost * Int64(weight)
        ticks += 1
        world.statistics.ticks += 1
        if world.plan.checkEvery > 0, ticks % world.plan.checkEvery == 0 { checkInvariants() }
        for observe in world.observers.ticked { observe(self) }
        // What the answers to this tick have brought meanwhile.
        if !inbox.isEmpty { scheduleTick() }
    }

    private func handle(_ input: Input, by machine: NodeMachine, at time: Now) {
        guard state == .up else { return }
        machine.handle(input, at: time, into: &effects)
        // A process that has ended says nothing more.
        while let effect = effects.next() { if state == .up { perform(effect) } }
        if let next = unsent.popFirst() { handle(next, by: machine, at: time) }
    }

    private func perform(_ effect: consuming Effect) {
        switch consume effect {
        case .send(let message, let member): send(message, to: member, patiently: false)
        case .sendPatiently(let message, let member): send(message, to: member, patiently: true)
        case .answer(let message, let token):
            let (socket, network) = (Socket(rawValue: Int(token.rawValue)), world.network)
            if network.sockets[socket].isOpen, network.sockets[socket].life == life {
                network.write(message, to: socket)
            }
        case .reply(let token, let reply):
            guard let then = calls.removeValue(forKey: token.rawValue) else {
                preconditionFailure("request \(token.rawValue) is answered twice, or was never asked")
            }
            then(.reply(reply))
        case .listed(let token, let status):
            guard let then = listings.removeValue(forKey: token.rawValue) else {
                preconditionFailure("a listing is answered twice, or was never asked for")
            }
            then(status)
        case .deferred(let request): feed(request.admitted())
        case .disk(let work): drive.submit(work)
        case .setTimer(let name, let instant):
            timerSerial += 1
            timers[Int(name.rawValue)] = (timerSerial, instant)
            world.schedule(.nodeTimer, index, detail: timerSerial, at: clock.time(of: instant, notBefore: world.now))
        case .cancelTimer(let name): timers[Int(name.rawValue)] = nil
        case .note(let note): heard(note)
        case .adopt(let layout):
            world.layouts.adopted(layout, by: self, in: world)
            peers.reachMembers(of: layout)
        case .stopped:
            world.probes.reach(.gracefulStop)
            drive.isMarked = engine?.writability == .writable
            world.network.flush(process: index)
            end(hard: false, downFor: downAfterStop)
        }
    }

    private func send(_ message: Message, to member: MemberNumber, patiently: Bool) {
        if peers.send(message, to: RunPlan.index(of: member), patiently: patiently) { return }
        world.probes.reach(.unsent)
        unsent.append(.unsent(message, to: member))
    }

    private func heard(_ note: Note) {
        world.note("note", at: index, "\(note)")
        world.probes.reach(note: note)
        switch note {
        case .serving:
            if hasServed, isIncomplete { world.probes.reach(.refilled) }
            (rebuildNews, isIncomplete, hasServed) = (world.now, false, true)
        case .quarantined:
            rebuildNews = world.now
            losesState()
        case .rebuildProgress: rebuildNews = world.now
        case .slotTakenOver(let move, _, _): takenOver[move.partition] = epoch
        case .layoutLearnt(let learnt): epoch = learnt
        case .partitionEmptied(let partition):
            // What was taken over under a version may be all that is left of the slot under the next. Other owners mostly make up for
            // its loss, and clients would seldom see it: so the removal itself is the violation.
            guard let taken = takenOver[partition], epoch <= taken else { return }
            let text = "\(number) has emptied \(partition) under \(epoch), and had taken it over under \(taken)"
            world.end(with: Violation(.layouts, text))
        case .dismissed: stop(downFor: nil)
        case .writesRefused(let failure):
            drive.checkRefusal(failure, liveBytes: engine.map { Int($0.statistics.liveBytes) } ?? .max)
            guard case .io = failure, !exchange(&needsRestart, with: true) else { return }
            world.after(Int64(world.draws.process.below(500_000_000))) { [self, life] in
                if life == self.life { restartIfNeeded() }
            }
        default: break
        }
    }
}

extension Input {
    fileprivate var writtenKey: ObjectKey? {
        switch self {
        case .client(_, let request): request.operation.isWrite ? request.key : nil
        case .connection(.request(let sent), _), .peer(.request(let sent), _):
            sent.request.operation.isWrite ? sent.request.key : nil
        default: nil
        }
    }

    /// How many requests it speaks of: each costs a process as much as a message of its own.
    fileprivate var weight: Int {
        switch self {
        case .peer(.fetchBatch(let batch), _): batch.rows.count
        case .peer(.contextQuery(let query), _): query.rows.count
        case .peer(.storeBatch(let batch), _): batch.rows.count
        case .peer(.storeReply(let reply), _): 1 + reply.others.count
        default: 1
        }
    }
}
