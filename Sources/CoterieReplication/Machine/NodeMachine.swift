// A node as a pure state machine: coordinator and replica in one, the same in production and in the simulator.
//
// Input in, effects out. The store is a synchronous map that the machine owns; what may block leaves as an effect and
// comes back as an input. An acknowledgement exists only as the effect of a durability barrier that has completed.
// This file is the state and the switch; each subject has a file of its own beside it.

import CoterieCausality
import CoterieMembership
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// One node. Not thread-safe: it lives on one event loop. A class, since it is one of a kind: it owns its store, and a copy would
/// write to the same one.
public final class NodeMachine {
    /// What the machine is born with.
    public struct Birth {
        public var member: MemberNumber
        /// Random, never used before; made durable before anything is minted under it. Also the seed of what the node
        /// itself draws: whom it probes in which order.
        public var nonce: UInt64
        /// The newest layout that is known to be durable here, or the cluster's first one.
        public var layout: Layout
        public var settings: ReplicationSettings
        public var limits: Limits
        /// The types that keys may have. The layout must name no other (`TypeRegistry.objection(to:)`).
        public var types: TypeRegistry
        /// Opening the store met losses that do not tell which keys they touch: what is there vouches for nothing.
        public var storeIsDoubtful: Bool
        /// What the store's records say of the events that were handled: `Knowledge.replay` while it was opened.
        public var knowledge: Knowledge
        /// By so many thousandths of its interval, 0 to 999, periodic work is first done earlier. Nodes that start together would
        /// else fsync and scrub at the same moments for ever, and no quorum would be without one that is busy.
        public var phase: Int
        /// How long the shell lets what is sent patiently wait. The fsync of an update that does not count on this node waits half as long.
        public var patience: TimeSpan

        public init(
            member: MemberNumber, nonce: UInt64, layout: Layout, settings: ReplicationSettings = ReplicationSettings(),
            limits: Limits = Limits(), types: TypeRegistry = .builtIn, storeIsDoubtful: Bool = false,
            knowledge: Knowledge = Knowledge(), phase: Int = 0, patience: TimeSpan = .zero
        ) {
            self.member = member
            self.nonce = nonce
            self.layout = layout
            self.settings = settings
            self.limits = limits
            self.types = types
            self.storeIsDoubtful = storeIsDoubtful
            self.knowledge = knowledge
            self.phase = phase
            self.patience = patience
        }

        /// A phase that lies far from those of members with numbers near by, however many there are: multiples of the golden
        /// ratio (Knuth, The Art of Computer Programming 3, section 6.4).
        public static func phase(of member: MemberNumber) -> Int { Int(member.rawValue) * 618 % 1_000 }
    }

    let me: MemberNumber
    let nonce: UInt64
    let settings: ReplicationSettings
    let limits: Limits
    let types: TypeRegistry
    let engine: ObjectStore
    let storeIsDoubtful: Bool
    let phase: Int
    let fsyncPatience: TimeSpan
    let knowledge: Knowledge

    public internal(set) var layout: Layout {
        didSet {
            rules = Self.rules(of: layout, types)
            spansZones = layout.spansZones
        }
    }
    /// Those of the layout's bucket types, in their order.
    private(set) var rules: [TypeRule]
    private(set) var spansZones: Bool
    public internal(set) var counters = Counters()
    /// How long the requests took that were not failures, by kind.
    public internal(set) var latencies = Latencies()
    /// How long other owners take to answer.
    public internal(set) var messageTimes = MessageTimes()
    var minter: Minter
    /// How many writes were minted here as an owner: each is in its object from then on.
    public internal(set) var ownWrites: UInt64 = 0
    /// The object of the last write: mostly it has left by the next one.
    var lastEncoded = ReusedBuffer()
    /// Mints what this node writes as a fallback (design, section 4, rule 13).
    var fallbackMinter: FallbackMinter
    public internal(set) var service = Service.starting
    var peers = MemberTable<Peer>()
    /// What this node takes for the time of day.
    public internal(set) var clocks: WallClocks
    var membership: MembershipMachine
    /// Requests have noticed something of a peer that the membership has not been told: see `Peer`.
    var hasUntold = false
    /// And it is a vain wait, of which it is told at once.
    var hasNewTimeout = false
    /// Some member is suspect or dead: what it says is looked at.
    var someAreDoubtful = false
    var requests: RequestTable
    var plain = PlainWrites()
    var rankings = Rankings()
    var keyQueues = KeyQueues()
    /// Slots of requests that wait for owners to be connected.
    var parked: [UInt64] = []
    /// Requests that are answered and kept for late answers.
    var lingering = Lingering()
    /// Keys that reads have set out to repair since the last tick of anti-entropy, because projections or deltas showed a difference.
    var repairedWhole: Set<ObjectKey> = []
    var lastReads = LastReads()
    var arrears = Arrears()
    /// Until all members were connected.
    var comeback: Comeback?
    var hedging = Hedging()
    var confirmations: Confirmations
    var deadlines = DeadlineQueue()
    var deadlineTimer: Instant?
    var lateness = Lateness()
    var loads = LoadTable()
    var earlyEvents = EarlyEvents()
    var folding = Folding()
    var handedBack: FoldQueue
    var endings: Endings
    var barriers = Barriers()
    /// Empty; kept for its memory.
    var spareEvents: [StorageEvent] = []
    /// What the next inputs will look at, until it is prefetched.
    var expected: [Access] = []
    var expectedKeys: [UInt8] = []
    var hints: HintTable
    var hintLoads = HintLoads()
    var deliveries: [MemberNumber: HintDelivery] = [:]
    /// Hints on their way, by the exchange that their answer names.
    var hintExchanges: [UInt64: HintPlace] = [:]
    /// The next tick of the delivery, where it is set.
    var hintTimer: Instant?
    /// How many there were.
    var hintTicks = 0
    /// Targets of hints that were not taken since there was room.
    var hintsRefusedFor: Set<MemberNumber> = []
    /// Of hints that this node has others keep. Their timer is set while there are any.
    var hintPauses: [HintPause.Subject: HintPause] = [:]
    var remembered: RememberedRequests
    var forwards: [RequestID: UInt64] = [:]
    var nextForward: UInt64 = 0
    var properties = PropertiesTable()
    /// Decides which layout is next.
    var chain: LayoutChain
    var chainTimer: Instant?
    /// By name, the last record behind which something was written once it was durable (`awaitTwice`).
    var writtenTwice: [String: ByteBuffer] = [:]
    /// The operator whose proposal is under way.
    var proposer: ReplyToken?
    var recovery: Recovery?
    /// A version that this node has decided: it tells everybody.
    var decidedHere: Epoch?
    /// This member has handed everything over, and goes at any moment: it keeps nothing more for others. One that restarts does not know
    /// whether it has been let go already.
    var isDeparting: Bool
    var dismissal: Dismissal?
    /// For how many ticks a version could have followed that follows by itself.
    var ticksSinceReady = 0
    var staging = StagingTable()
    /// Pages of listings that are under way, by exchange.
    var listings: [UInt64: Listing] = [:]
    var listingFlushes = ListingFlushes()
    /// Keys whose record here cannot be read, until something is stored over it; each with the number of its loss.
    var corruptKeys: [ObjectKey: UInt64] = [:]
    /// How many records this life has found lost.
    var losses: UInt64 = 0
    var background: BackgroundBudget
    var backgroundQueue = BackgroundQueue()
    var isBackgroundSet = false
    var refill: Refill?
    var exchanges: ExchangeState
    var scrub: ScrubState
    var rounds = Rounds()
    var markers: Markers
    var isReclaimScheduled = false
    /// What the present layout has this node hand over and take over.
    var transition = Transition()
    var isHandoverSet = false
    /// The newest epoch whose layout is on its way to the disk.
    var learning = Epoch(0)
    /// The newest that was to be recorded, whether the disk took it or not.
    var newestTold = Epoch(0)
    /// The layout that was read last from a message.
    var lastRead: Layout?
    /// Members that were told of this epoch, and asked for a newer one, since the last tick of anti-entropy.
    var layoutsTold: Set<MemberNumber> = []
    var layoutsAsked: Set<MemberNumber> = []
    var early = EarlyMessages()
    /// Messages of this node to itself: a hint that it keeps for a slot that it has got.
    var toItself: [Message] = []
    var watch = SyncWatch()
    /// Merges that `coterie explain` tells of.
    var mergeMemory: MergeMemory
    /// What this replica is could not be recorded: tried again.
    var markFailed = false
    /// Complete scans whose clocks are not adopted yet: those that wait, and all with the sweeps under way.
    var adoptions: [Adoption] = []
    var sweeps = 0
    /// Adopted clocks that could not be recorded, on a disk that was full: tried again.
    var unrecordedAdoptions: [(group: Group, clock: PartitionClock)] = []
    /// Who has answered this life's introduction.
    var acquainted: Set<MemberNumber> = []
    /// Those of them that have accepted no newer layout, and are sure of it.
    var acceptedNothing: Set<MemberNumber> = []
    /// Who has introduced itself while this node could not tell whether it is new.
    var unanswered: Set<MemberNumber> = []
    /// How often something was tried again.
    var retries: UInt64 = 0
    var isRetrySet = false
    /// The store refuses writes; whether it still does is tried again and again.
    var isReadOnly = false
    var disk = DiskWatch()
    var ownPace = WritePace()
    var isStopping = false
    var hasTakenLastBarrier = false
    var hasStopped = false

    /// A node over an opened store. Traps where `layout` does not name the member, or names a type that is not known.
    public init(_ birth: Birth, engine: any StorageEngine) {
        precondition(
            birth.layout.members.contains { $0.number == birth.member },
            "\(birth.member) is not in the layout of epoch \(birth.layout.epoch)")
        if let objection = birth.types.objection(to: birth.layout) { preconditionFailure(objection) }
        me = birth.member
        nonce = birth.nonce
        requests = RequestTable(life: birth.nonce)
        confirmations = Confirmations(life: birth.nonce)
        exchanges = ExchangeState(life: birth.nonce)
        scrub = ScrubState(life: birth.nonce)
        settings = birth.settings
        limits = birth.limits
        types = birth.types.omitting(birth.settings.omitted)
        layout = birth.layout
        rules = Self.rules(of: birth.layout, types)
        spansZones = birth.layout.spansZones
        self.engine = ObjectStore(
            engine, largeBytes: birth.settings.largeObjectBytes, knownBytes: birth.settings.knownObjectBytes)
        storeIsDoubtful = birth.storeIsDoubtful
        phase = birth.phase
        fsyncPatience = TimeSpan(nanoseconds: birth.patience.nanoseconds / 2)
        knowledge = birth.knowledge
        knowledge.restore(from: engine, layout)
        minter = Minter(member: birth.member, nonce: birth.nonce)
        if settings.omitted.contains(.incarnation) {
            let store: UInt64? = engine.metadata(MetadataName.store)?.getInteger(at: 0)
            minter = Minter(goingOnIn: store ?? birth.nonce, of: birth.member, knowledge)
        }
        fallbackMinter = FallbackMinter(member: birth.member, nonce: birth.nonce)
        hints = HintTable(countedIn: engine)
        remembered = RememberedRequests(limit: birth.settings.rememberedRequests, bytes: birth.settings.rememberedBytes)
        handedBack = FoldQueue(limit: birth.settings.endingsRemembered)
        endings = Endings(limit: birth.settings.endingsRemembered)
        mergeMemory = MergeMemory(limit: birth.settings.mergesRemembered)
        background = BackgroundBudget(birth.settings.background)
        membership = MembershipMachine(
            me: birth.member, members: birth.layout.members.map(\.number), settings: birth.settings.membership,
            seed: birth.nonce, at: Instant(nanoseconds: 0))
        markers = Markers(limit: birth.settings.markersRemembered)
        // From an empty store on, each marker is met when it is stored.
        if engine.groups.isEmpty { markers.walk = nil }
        clocks = WallClocks(most: birth.settings.maxClockSkew)
        chain = LayoutChain(
            me: birth.member, nonce: birth.nonce, patience: birth.settings.retryInterval, newest: birth.layout.epoch,
            voters: birth.layout.voters)
        isDeparting = birth.layout.departed.contains(birth.member)
        loads.epoch = birth.layout.epoch
        for member in layout.members where member.number != me { peers[member.number] = Peer() }
    }

    private static func rules(of layout: Layout, _ types: TypeRegistry) -> [TypeRule] {
        layout.bucketTypes.map { TypeRule($0.kind, in: types) }
    }

    /// Requests that wait for their answer.
    public var underWay: Int { requests.count - lingering.count + confirmations.waiting }

    /// Grows with each write that this node mints as an owner, or begins to rank. What a listener asks of the key later comes after it.
    public var acceptedWrites: UInt64 { ownWrites + rankings.begun }

    /// `counters.plainWrites`, without a copy of the others.
    public var plainWrites: Int { counters.plainWrites }

    /// Takes one input; appends what it wants done.
    public func handle(_ input: Input, at now: Now, into effects: inout Effects) {
        let now = clocks.bounded(now, members: peers.count + 1)
        if !plain.open.isEmpty, !input.isRequest { sendBatches(&effects) }
        switch input {
        case .start: start(now, &effects)
        case .client(let token, let request):
            arrive(request, for: .door(token), timeLeft: nil, id: nil, now, &effects)
        // It says nothing more after its last barrier.
        case .setProperties(let token, _) where isStopping, .propose(let token, _) where isStopping,
            .recover(let token, _) where isStopping, .stage(let token, _) where isStopping,
            .writeOff(let token, _) where isStopping:
            refuse(.door(token), Failure(.shuttingDown, "this node is stopping"), now, &effects)
        case .setProperties(let token, let change): setProperties(change, for: token, now, &effects)
        case .inspect(let token, let key): inspect(key, for: token, now, &effects)
        case .propose(let token, let layout): propose(layout, for: token, now, &effects)
        case .recover(let token, let lost): recover(without: lost, for: token, now, &effects)
        case .writeOff(let token, let key): writeOff(key, for: token, now, &effects)
        case .stage(let token, let change): stage(change, for: token, now, &effects)
        case .setBackgroundRate(let rate): background.change(to: rate, at: now.monotonic)
        case .list(let token, let page): list(page, for: token, now, &effects)
        case .peer(let message, let member): receive(message, from: member, now, &effects)
        case .connection(let message, let connection): receive(message, from: connection, now, &effects)
        case .memberConnected(let member, let nonce): connected(member, nonce: nonce, now, &effects)
        case .memberDisconnected(let member): disconnected(member, now, &effects)
        case .connectionClosed: break  // Its requests go on; nobody reads their answers.
        case .unsent(let message, let member): unsent(message, to: member, now, &effects)
        case .disk(let completion): completed(completion, now, &effects)
        case .timer(let name): fired(name, now, &effects)
        case .tickEnded:
            tendExpiry(now, &effects)
            tickEnded(now, &effects)
        case .stop: stop(now, &effects)
        }
    }

    func receive(
        _ message: Message, from member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) {
        if someAreDoubtful { hasSpoken(member, now) }
        switch message {
        case .store(let store): receive(store, from: member, now, &effects)
        case .storeBatch(let batch): receive(batch, from: member, now, &effects)
        case .storeReply(let reply):
            hasAnswered(member, now)
            receive(reply, from: member, now, &effects)
        case .fetch(let fetch): receive(fetch, from: member, now, &effects)
        case .fetchReply(let reply):
            hasAnswered(member, now)
            receive(reply, from: member, now, &effects)
        case .confirm(let confirm): receive(confirm, from: member, now, &effects)
        case .confirmed(let confirmed):
            hasAnswered(member, now)
            receive(confirmed, from: member, now, &effects)
        case .contextQuery(let query): receive(query, from: member, now, &effects)
        case .contextReply(let reply):
            hasAnswered(member, now)
            receive(reply, from: member, now, &effects)
        case .request(let request):
            remembered.noteDeadline(of: request, at: now.monotonic, limits: limits)
            receive(request, from: member, now, &effects)
        case .response(let response):
            hasAnswered(member, now)
            receive(response, from: member, now, &effects)
        case .layoutRequest(let request) where request.exchange != 0: answerRecovery(request, of: member, now, &effects)
        case .layoutRequest(let request):
            guard request.epoch < layout.epoch else { break }
            // What it was told under this epoch it could not take in: it is told again when it speaks under it.
            transition.isBehind(member)
            answerWithLayout(member, &effects)
        case .layoutReply(let reply):
            learn(reply, from: member, now, &effects)
            hearSurvivor(reply, from: member, now, &effects)
        case .gossip(let gossip): receive(gossip, from: member, now, &effects)
        case .properties(let update): learn(update, &effects)
        case .introduce(let introduce): receive(introduce, from: member, &effects)
        case .introduceReply(let reply): receive(reply, from: member, now, &effects)
        case .scan(let scan): receive(scan, from: member, now, &effects)
        case .scanReply(let reply): receive(reply, from: member, now, &effects)
        case .adverts(let adverts): receive(adverts, from: member, now, &effects)
        case .pull(let pull): receive(pull, from: member, now, &effects)
        case .offer(let offer): receive(offer, from: member, now, &effects)
        case .compare(let compare): receive(compare, from: member, now, &effects)
        case .comparison(let comparison): receive(comparison, from: member, now, &effects)
        case .roundReport(let report): receive(report, from: member, now, &effects)
        case .prepare, .promised, .accept, .accepted: receive(message, ofChainFrom: member, now, &effects)
        case .stagedUpdate(let update): receive(update, &effects)
        case .joinRequest: break  // A member is in already.
        case .handoverDone(let done): receive(done, from: member, now, &effects)
        case .transitionReport(let report): receive(report, from: member, now, &effects)
        case .listPage(let page): receive(page, from: member, now, &effects)
        case .listedPage(let listed):
            hasAnswered(member, now)
            receive(listed, from: member, now, &effects)
        case .hello, .refused, .heartbeat: break  // The transport's matter.
        }
    }

    private func receive(
        _ message: Message, from connection: ConnectionToken, _ now: Now, _ effects: inout Effects
    ) {
        switch message {
        case .request(let request):
            remembered.noteDeadline(of: request, at: now.monotonic, limits: limits)
            remembered.forget(before: request.firstIncomplete, of: request.id)
            arrive(
                request.request, for: .connection(connection, request.id), timeLeft: request.timeLeft, id: request.id,
                now, &effects)
        case .layoutRequest:
            let reply = LayoutReply(layout: layout.encoded(), round: rounds.current)
            effects.append(.answer(.layoutReply(reply), to: connection))
        case .layoutReply(let reply): learn(announced: reply, now, &effects)
        case .joinRequest(let request): receive(request, from: connection, now, &effects)
        default: break  // A client has no business with the rest.
        }
    }

    private func fired(_ timer: TimerName, _ now: Now, _ effects: inout Effects) {
        switch timer {
        case .deadlines: deadlinesDue(now, &effects)
        case .retry: retry(now, &effects)
        case .flush: flushInterval(now, &effects)
        case .stop: finishStopping(&effects)
        case .exchange: exchange(now, &effects)
        case .scrub: scrubIsDue(now, &effects)
        case .membership: tell(.timer, now, &effects)
        case .reclaim: reclaim(now, &effects)
        case .hints: deliverHints(now, &effects)
        case .hintPauses: endHintPauses(now, &effects)
        case .background: resumeBackground(now, &effects)
        case .chain: chainIsDue(now, &effects)
        case .handover: tendTransition(now, &effects)
        case .adverts: advertiseUnlessBusy(now, &effects)
        case .patience: patienceIsOver()
        }
    }
}
