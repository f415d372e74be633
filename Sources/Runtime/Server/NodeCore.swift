// The shell around the machine: one exhaustive switch over effects, on one event loop.
//
// Bytes come in, a burst of frames is decoded, the machine runs in place, and at the end of the tick the disk's work is
// handed out and every connection that was written to is flushed once. A tick that grows long is ended early, and
// one of nothing but writes may be ended later (`CommitDelay`). Nothing here decides what is done, only when.

import CCoterieSystem
import CoterieGateway
import CoterieHTTP
import CoterieMembership
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTransport
import CoterieWire
import DequeModule
import Logging
import NIOCore
import Synchronization
import Tracing

/// A machine on its event loop. Everything but `layout` and `clock` is called there.
final class NodeCore: NetworkReceiver, @unchecked Sendable {
    private struct Asker {
        let done: ReplyHandler
        let client: ClientFlow?
        /// Nil for the node's own questions.
        let speaking: ClientProtocol?
    }

    private struct Arrival {
        let input: Input
        let place: KeyPlace?
    }

    let eventLoop: any EventLoop
    /// This node, as the layout named it at the start.
    let member: Member
    let clock = SharedClock()
    private let network: Network
    let lanes: DiskLanes
    /// What goes on without waiting for anybody: pages of a listing of the own store, batches that members have asked for.
    private let longWork: YieldQueue
    /// Nil where nobody traces.
    private let spans: RequestSpans?
    private let logger: Logger
    /// Others only ask it questions.
    let machine: NodeMachine
    private var effects = Effects()
    /// Messages and reads that wait, at most until the tick's end, so that the machine learns of several before it handles the first. Every other
    /// input comes behind them.
    private var arrived = UniqueDeque<Arrival>()
    /// What effects have led to at once: the machine takes it when it is done with what it handles.
    private var following: [Input] = []
    private var isHandling = false
    /// When the first and the last input of this tick were handled.
    private var tick: (began: Instant, last: Instant)?
    /// The time of the last input, if that was an accepted write or a request of a burst. Eight in a row share one look at the clock.
    private var keptTime: Now?
    private var requestsHandled = 0
    private var commit: CommitDelay
    private var commitTimer: Scheduled<Void>?
    /// What was to be sent while writes were gathered, in its order.
    private var held: [(message: Message, member: MemberNumber, patiently: Bool)] = []
    /// Who waits for an answer, and who for a part of a listing, by token. Tokens do not outlive the process.
    private var waiting = SlotTable<Asker>(life: 0)
    private var listing = SlotTable<@Sendable (ListedPage.Status) -> Void>(life: 0)
    /// The time of day, and when it was read.
    private var wall = WallTime(milliseconds: 0)
    private var wallRead = Instant(nanoseconds: -1_000_000)
    private var timers: [TimerName: Scheduled<Void>] = [:]
    private let outbox: Outbox<Answer>
    private let limits: Limits
    private lazy var large = LargeRequests(limits: limits) { [weak self] flow in self?.wake(flow) }
    /// Where large requests begin, one at a time.
    private let admitting: YieldQueue
    private var isAdmitting = false
    /// Whom it asks for the layout besides the members, while it reaches none.
    private let seeds: [Endpoint]
    private lazy var inquiry = LayoutInquiry(self, seeds: seeds, transport: network.settings)
    /// Why the store takes nothing, as it was logged last.
    private var refusal: String?
    private var whenServing: (@Sendable () -> Void)?
    private var whenStopped: (@Sendable () -> Void)?
    /// Called once the layout does not name this node any more.
    var whenDismissed: (@Sendable () -> Void)?
    /// Called once the node adopts a layout that has it at other addresses than those where it listens.
    var whenPlacedElsewhere: (@Sendable () -> Void)?
    var whenMemberConnected: (@Sendable () -> Void)?
    /// The layout that the machine acts on, for whoever asks from another thread.
    private let currentLayout: Mutex<Layout>
    private(set) var transitions = TransitionMeter()
    private(set) var requestCounts = RequestCounts()

    init(
        eventLoop: any EventLoop, member: Member, machine: NodeMachine, network: Network, lanes: DiskLanes,
        limits: Limits, seeds: [Endpoint], commitDelay: TimeSpan, spans: RequestSpans?, logger: Logger
    ) {
        self.eventLoop = eventLoop
        self.member = member
        self.machine = machine
        self.network = network
        self.lanes = lanes
        longWork = YieldQueue(on: eventLoop)
        admitting = YieldQueue(on: eventLoop)
        self.limits = limits
        self.seeds = seeds
        commit = CommitDelay(longest: commitDelay)
        self.spans = spans
        self.logger = logger
        outbox = Outbox(on: eventLoop)
        currentLayout = Mutex(machine.layout)
    }

    /// Safe from any thread.
    var layout: Layout { currentLayout.withLock { $0 } }

    /// The same, for whoever is on the event loop.
    var machineLayout: Layout { machine.layout }

    /// Whether members may know a layout that none of them can tell over a member's connection.
    var needsInquiry: Bool { !network.reachesMembers || machine.isPlacementUnconfirmed }

    /// Starts the machine; calls back once when it serves.
    func start(whenServing: @escaping @Sendable () -> Void) {
        self.whenServing = whenServing
        coterie_thread_takes_short_turns()
        measure(machine.layout)
        feed(.start)
        network.touch()
        inquiry.begin()
    }

    /// Finishes what is under way; calls back when all is answered and durable.
    func stop(whenStopped: @escaping @Sendable () -> Void) {
        self.whenStopped = whenStopped
        feed(.stop)
        network.touch()
    }

    /// Asks for a door; calls back on the event loop.
    /// - Parameter client: nil for one that has a single request at a time.
    /// - Parameter speaking: nil for a request of the node itself.
    /// - Parameter context: of whoever asks, for the request's span.
    /// - Returns: whether it is a write that this node makes as an owner, before all that it is asked of the key from now on.
    @discardableResult
    func ask(
        _ request: consuming ClientRequest, from client: ClientFlow?, speaking: ClientProtocol?,
        in context: ServiceContext? = nil, _ done: consuming ReplyHandler
    ) -> Bool {
        if let spans {
            let span = spans.begin(request, in: context)
            done = .closure { [done = consume done] reply in
                spans.end(span, reply)
                done(reply)
            }
        }
        let token = ReplyToken(rawValue: waiting.insert(Asker(done: done, client: client, speaking: speaking)))
        defer { network.touch() }
        guard request.operation.isWrite else {
            arrive(.client(token, request))
            return false
        }
        endLongTick()
        if !arrived.isEmpty { handleArrived() }
        let accepted = machine.acceptedWrites
        enter(.client(token, request))
        return machine.acceptedWrites != accepted
    }

    func setProperties(_ change: PropertiesChange, _ done: @escaping @Sendable (ClientReply) -> Void) {
        feed(.setProperties(token(done), change))
        network.touch()
    }

    /// Proposes the next layout; answered when it is decided or not.
    func propose(_ layout: Layout, _ done: @escaping @Sendable (ClientReply) -> Void) {
        feed(.propose(token(done), layout))
        network.touch()
    }

    /// Goes on without members that are gone for ever.
    func recover(without lost: [MemberNumber], _ done: @escaping @Sendable (ClientReply) -> Void) {
        feed(.recover(token(done), lost: lost))
        network.touch()
    }

    var broadcasts: Broadcaster { network.broadcasts }

    var lostRecords: [ObjectKey] { machine.lostRecords }

    /// Accepts that what only the lost record of the key had is gone.
    func writeOff(_ key: ObjectKey, _ done: @escaping @Sendable (ClientReply) -> Void) {
        feed(.writeOff(token(done), key))
        network.touch()
    }

    var suspendedGroups: Int { machine.suspendedGroups }

    func resumeOrdering(_ done: @escaping @Sendable (ClientReply) -> Void) {
        feed(.resumeOrdering(token(done)))
        network.touch()
    }

    func stage(_ change: StagingChange, _ done: @escaping @Sendable (ClientReply) -> Void) {
        feed(.stage(token(done), change))
        network.touch()
    }

    var stagedChanges: [StagedChange] { machine.stagedChanges }
    var backgroundRate: BackgroundRate { machine.backgroundRate }

    /// How fast handovers, refills and repairs may go, until the next start.
    func setBackgroundRate(_ rate: BackgroundRate) { feed(.setBackgroundRate(rate)) }

    func effectiveProperties(bucket: ByteBuffer, of type: BucketType) -> BucketProperties {
        machine.effectiveProperties(bucket: bucket, of: type)
    }

    /// The own replica of a key; calls back on the event loop.
    func inspect(_ key: ObjectKey, _ done: @escaping @Sendable (ClientReply) -> Void) {
        feed(.inspect(token(done), key))
        network.touch()
    }

    /// The merge of the hints of a key; calls back on the event loop.
    func inspectHints(_ key: ObjectKey, in group: Group, _ done: @escaping @Sendable (ClientReply) -> Void) {
        feed(.inspectHints(token(done), key, group))
        network.touch()
    }

    /// Asks the machine a question that changes nothing, behind the requests that wait. Safe from any thread.
    func look<Result: Sendable>(_ question: @escaping @Sendable (NodeMachine) -> Result) async -> Result {
        await withCheckedContinuation { done in
            eventLoop.execute { [self] in longWork.run { [self] in done.resume(returning: question(machine)) } }
        }
    }

    /// A part of a listing; calls back on the event loop. What cannot be listed now is tried again until the deadline.
    /// Absent owners get a second, so that the client hears the reason instead of a timeout.
    func list(
        _ page: ListPage, since began: NIODeadline = .now(), until deadline: NIODeadline,
        _ done: @escaping @Sendable (ListedPage.Status) -> Void
    ) {
        let token = listing.insert { [self] status in
            guard case .refused(let code) = status, code != .badRequest, code != .badQuorum,
                NIODeadline.now() < (code == .insufficientReplicas ? min(deadline, began + .seconds(1)) : deadline)
            else {
                done(status)
                return
            }
            eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(50)) {
                self.list(page, since: began, until: deadline, done)
            }
        }
        longWork.run { [self] in
            feed(.list(ReplyToken(rawValue: token), page))
            network.touch()
        }
    }

    func rememberedMerges(of key: ObjectKey) -> [RememberedMerge] { machine.rememberedMerges(of: key) }
    var instant: Instant { now.monotonic }
    /// The time of day as the machine takes it.
    var wallTime: WallTime { machine.clocks.time(at: now) }
    var isClockAgreed: Bool { machine.isClockAgreed }

    var status: MachineStatus { machine.status(at: now.monotonic) }
    var latencies: Latencies { machine.latencies }
    var messageTimes: MessageTimes { machine.messageTimes }

    private func token(_ done: @escaping @Sendable (ClientReply) -> Void) -> ReplyToken {
        ReplyToken(rawValue: waiting.insert(Asker(done: .closure(done), client: nil, speaking: nil)))
    }

    // MARK: Large requests

    private func enqueue(_ request: DeferredRequest) {
        var flow: ClientFlow?
        switch request.origin {
        case .listener(let token):
            guard let asker = waiting.take(token.rawValue) else { return }
            flow = asker.client
            waiting.put(asker, at: token.rawValue)
        case .connection(let connection, _): flow = network.flow(of: ConnectionID(rawValue: connection.rawValue))
        }
        large.add(request, of: flow ?? ClientFlow(), at: instant)
        countWaiting(request, times: 1)
        admitSoon()
    }

    /// The sessions of the other protocols count their requests themselves.
    private func countWaiting(_ request: DeferredRequest, times: Int) {
        guard case .connection(let connection, _) = request.origin else { return }
        let bytes = request.request.valueBytes + request.request.key.bytes.readableBytes + Self.bytesOfRequest
        network.addWaitingRequests(bytes * times, of: ConnectionID(rawValue: connection.rawValue))
    }

    /// About what a request that waits takes beside its key and value.
    private static let bytesOfRequest = 1 << 10

    /// Safe from any thread.
    private func wake(_ flow: ClientFlow) {
        eventLoop.execute {
            self.large.unblock(flow, at: self.instant)
            self.admitSoon()
        }
    }

    private func answered(_ origin: DeferredRequest.Origin, with reply: ClientReply) {
        if large.isAnyUnderWay, large.finish(origin, with: reply, at: instant) { admitSoon() }
    }

    /// One request in each task: an answer that is ready at once reaches its connection, and may block it, before many more are made.
    private func admitSoon() {
        guard !isAdmitting else { return }
        isAdmitting = true
        eventLoop.execute { self.admitting.run { self.admitNext() } }
    }

    private func admitNext() {
        isAdmitting = false
        switch large.next(at: instant) {
        case nil: return
        case .admit(let request, let waited):
            countWaiting(request, times: -1)
            feed(request.admitted(after: waited))
            network.touch()
        case .drop(let request):
            if case .listener(let token) = request.origin { _ = waiting.remove(token.rawValue) }
        }
        admitSoon()
    }

    // MARK: NetworkReceiver

    func received(_ message: Message, from origin: MessageOrigin) {
        switch origin {
        case .member(let member):
            guard case .storeBatch = message else { return arrive(.peer(message, from: member)) }
            // It is a burst by itself.
            feed(.peer(message, from: member))
            endLongTick()
        case .client(let connection):
            if let spans, case .request(let request) = message { spans.received(request, from: connection) }
            arrive(.connection(message, from: ConnectionToken(rawValue: connection.rawValue)))
        }
    }

    func memberConnected(_ member: MemberNumber, hello: Hello) {
        guard case .member(_, _, let nonce) = hello.speaker else { return }
        if !needsInquiry { inquiry.end() }
        feed(.memberConnected(member, nonce: nonce))
        whenMemberConnected?()
        network.touch()
    }

    func memberDisconnected(_ member: MemberNumber, _ end: ConnectionEnd) {
        if !network.reachesMembers { inquiry.begin() }
        feed(.memberDisconnected(member))
        network.touch()
    }

    func memberRefused(_ member: MemberNumber, _ refusal: Refusal, byUs: Bool) {
        logger.warning(
            "\(byUs ? "refused a member" : "a member refused this node")",
            metadata: [
                "member": "\(layout.name(of: member))", "reason": "\(refusal.reason)", "text": "\(refusal.text)",
            ])
    }

    func memberUnreached(_ member: MemberNumber, _ reason: String) {
        logger.info(
            "a member cannot be reached", metadata: ["member": "\(layout.name(of: member))", "reason": "\(reason)"])
    }

    func clientDisconnected(_ connection: ConnectionID) {
        spans?.disconnected(connection)
        if large.isAnyUnderWay {
            large.forget(ConnectionToken(rawValue: connection.rawValue))
            admitSoon()
        }
        feed(.connectionClosed(ConnectionToken(rawValue: connection.rawValue)))
    }

    func tickEnded() {
        if !arrived.isEmpty { handleArrived() }
        if commit.isGathering, instant < commit.due {
            keptTime = nil
            if commitTimer == nil { setCommitTimer(commit.due) }
        } else {
            commitTimer.take()?.cancel()
            feed(.tickEnded)
        }
        if let tick, commit.maySleep(at: tick.last, underWay: machine.underWay) { sleepUntilCommit() }
        tick = nil
    }

    /// What a member has told this node as it tells clients.
    func learn(_ reply: LayoutReply, from member: MemberNumber) {
        feed(.peer(.layoutReply(reply), from: member))
        network.touch()
    }

    func learn(ofDismissalBy epoch: Epoch) { take(.dismissed(epoch)) }

    // MARK: Gathering writes

    private func setCommitTimer(_ instant: Instant) {
        commitTimer?.cancel()
        commitTimer = eventLoop.assumeIsolated().scheduleTask(deadline: instant.deadline) { [unowned self] in
            commitTimer = nil
            network.touch()
        }
    }

    /// Blocks the event loop, which SwiftNIO would wake for each request: that takes more than the request, here and at its sender.
    /// - Parameter tasks: so many in a row come first. Answers pass the outbox and their door before they are sent.
    private func sleepUntilCommit(behind tasks: Int = 3) {
        guard tasks == 0 else { return eventLoop.execute { self.sleepUntilCommit(behind: tasks - 1) } }
        let began = instant
        guard commit.maySleep(at: began, underWay: machine.underWay) else { return }
        coterie_sleep((commit.due - began).nanoseconds)
        // A timer that is due would fire before what has come meanwhile is read.
        if commitTimer != nil { setCommitTimer(instant + .microseconds(50)) }
    }

    @inline(__always)
    private func noteForCommit(_ input: borrowing Input, isAccepted: Bool, at now: Instant) {
        switch input {
        case .client, .connection(.request, _):
            if isAccepted { commit.gather() } else { commit.hurry() }
        case .peer(.storeReply, _), .peer(.adverts, _), .disk: break
        case .tickEnded: commit.tickEnded(at: now, underWay: machine.underWay)
        default: commit.hurry()
        }
        guard !held.isEmpty, !commit.isGathering else { return }
        for one in exchange(&held, with: []) { send(one.message, to: one.member, patiently: one.patiently) }
    }

    // MARK: Inputs and effects

    var now: Now {
        let monotonic = Instant(.now())
        // It has milliseconds: more often than that it need not be asked for.
        if monotonic - wallRead >= .milliseconds(1) || clock.isAgreed != machine.isClockAgreed {
            wall = WallTime(milliseconds: coterie_wall_clock())
            wallRead = monotonic
            clock.set(
                to: machine.clocks.time(at: Now(monotonic: monotonic, wall: wall)), at: monotonic,
                isAgreed: machine.isClockAgreed)
        }
        return Now(monotonic: monotonic, wall: wall)
    }

    private func arrive(_ input: consuming Input) {
        let place = machine.expect(input)
        arrived.append(Arrival(input: input, place: place))
        guard arrived.count == Prefetch.keysAtOnce else { return }
        handleArrived()
        endLongTick()
    }

    /// With shorter ones there are more sends and fsyncs than the overlap makes up for.
    private static let longestTick = TimeSpan.milliseconds(1)

    /// Other owners and the disk have nothing to do for a request until its tick ends, and this node then waits for them.
    private func endLongTick() {
        if let tick, tick.last - tick.began >= Self.longestTick { network.endTickEarly() }
    }

    private func handleArrived() {
        machine.prefetch()
        while let next = arrived.popFirst() { enter(next.input, next.place) }
    }

    private func feed(_ input: Input) {
        if !arrived.isEmpty { handleArrived() }
        enter(input)
    }

    private func enter(_ input: Input, _ place: KeyPlace? = nil) {
        precondition(!isHandling, "the machine is entered once at a time")
        isHandling = true
        handle(input, place)
        while !following.isEmpty {
            let inputs = following
            following = []
            for input in inputs { handle(input) }
        }
        isHandling = false
    }

    private func handle(_ input: Input, _ place: KeyPlace? = nil) {
        let isRequest = input.isRequest
        let now = keptTime.take().flatMap { isRequest ? $0 : nil } ?? now
        let accepted = machine.acceptedWrites
        machine.handle(input, resolved: place, at: now, into: &effects)
        let isAccepted = machine.acceptedWrites != accepted
        noteForCommit(input, isAccepted: isAccepted, at: now.monotonic)
        tick = (tick?.began ?? now.monotonic, now.monotonic)
        if isAccepted || isRequest && !arrived.isEmpty {
            requestsHandled &+= 1
            if !requestsHandled.isMultiple(of: 8) { keptTime = now }
        }
        while let effect = effects.next() { perform(effect) }
    }

    private func perform(_ effect: consuming Effect) {
        switch consume effect {
        case .send(let message, let member): send(message, to: member)
        case .sendPatiently(let message, let member): send(message, to: member, patiently: true)
        case .answer(let message, let connection):
            let client = ConnectionID(rawValue: connection.rawValue)
            if case .response(let response) = message {
                spans?.answered(response, to: client)
                requestCounts.count(response.reply, of: .native)
                answered(.connection(connection, response.id), with: response.reply)
            }
            _ = network.send(message, to: client)
        case .reply(let token, let reply):
            answered(.listener(token), with: reply)
            guard let asker = waiting.remove(token.rawValue) else { return }
            if let speaking = asker.speaking { requestCounts.count(reply, of: speaking) }
            outbox.add(.reply(reply, to: asker.done))
        case .deferred(let request): enqueue(request)
        case .listed(let token, let status):
            if let done = listing.remove(token.rawValue) { outbox.add(.listed(status, to: done)) }
        case .disk(let work):
            if let completion = lanes.performNow(work) {
                // What it allows may have to be stored in turn, and this tick's end has passed.
                following.append(.disk(completion))
                following.append(.tickEnded)
            } else {
                lanes.perform(work) { [self] completion in
                    feed(.disk(completion))
                    network.touch()
                }
            }
        case .setTimer(let name, let instant): set(name, instant)
        case .cancelTimer(let name): timers.removeValue(forKey: name)?.cancel()
        case .note(let note): take(note)
        case .adopt(let layout):
            currentLayout.withLock { $0 = layout }
            network.updateLayout(layout)
            measure(layout)
            if layout.member(member.number)?.addresses != member.addresses { whenPlacedElsewhere.take()?() }
        case .stopped:
            whenStopped?()
            whenStopped = nil
        }
    }

    private func measure(_ layout: Layout) {
        transitions.see(layout.moves, of: member.number, bytes: machine.counters.bytesTakenOver, at: now.monotonic)
    }

    private func send(_ message: Message, to member: MemberNumber, patiently: Bool = false) {
        guard !commit.isGathering else { return held.append((message, member, patiently)) }
        if !network.send(message, to: member, patiently: patiently) { following.append(.unsent(message, to: member)) }
    }

    private func set(_ name: TimerName, _ instant: Instant) {
        timers.removeValue(forKey: name)?.cancel()
        timers[name] = eventLoop.assumeIsolated().scheduleTask(deadline: instant.deadline) { [unowned self] in
            if name == .background { longWork.run { [self] in fire(name) } } else { fire(name) }
        }
    }

    private func fire(_ name: TimerName) {
        guard timers.removeValue(forKey: name) != nil else { return }
        feed(.timer(name))
        network.touch()
    }

    /// The last thing: nothing fires any more.
    func cancelTimers() {
        inquiry.end()
        for timer in timers.values { timer.cancel() }
        timers = [:]
        commitTimer.take()?.cancel()
    }

    private func take(_ note: Note) {
        switch note {
        case .writesRefused(let failure):
            // It is tried again twice a second; and the log may lie on the same full disk.
            guard refusal != "\(failure)" else { return }
            refusal = "\(failure)"
        case .writesAccepted: refusal = nil
        case .serving: whenServing.take()?()
        default: break
        }
        note.write(to: logger, naming: layout)
        if case .dismissed = note { whenDismissed.take()?() }
    }
}
