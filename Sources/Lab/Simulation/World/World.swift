// A whole cluster and its clients in virtual time, on one thread: what decides is production's code, what happens to it
// is drawn from the seed. The world is the shell: it stands where sockets, files and clocks stand in production.
//
// This file is the state and the loop; processes, network, disks, clients and faults have files of their own. Nothing
// calls back: whatever shall happen later is an event in the queue.

import BasicContainers
import CoterieClientMachine
import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieWire
import DequeModule
import NIOCore

/// One simulated cluster. Deterministic: a plan decides everything that happens.
///
/// It has one thread and no callbacks, so accesses to its state do not overlap; that they do not is not checked at each
/// of them, which took a sixth of a run's time.
public final class World {
    public let plan: RunPlan
    /// The first one.
    public let layout: Layout
    /// All that were decided, in the order of their epochs.
    @exclusivity(unchecked) public internal(set) var versions: [Layout]
    /// What operators have proposed and nobody has adopted: one of them may be decided already.
    @exclusivity(unchecked) var proposals: [Layout] = []
    /// Nanoseconds since the world began.
    @exclusivity(unchecked) public internal(set) var now: Int64 = 0
    /// What the clients asked and were answered.
    @exclusivity(unchecked) public internal(set) var history: History
    @exclusivity(unchecked) public internal(set) var statistics = RunStatistics()
    @exclusivity(unchecked) public internal(set) var trace: Trace
    /// What was sent, by kind, where somebody counts it.
    @exclusivity(unchecked) var traffic: [MessageKind: SentMessages]?
    /// Which rare paths were reached, and how often.
    @exclusivity(unchecked) public internal(set) var probes = ProbeCounts()

    @exclusivity(unchecked) var queue = EventQueue()
    @exclusivity(unchecked) var digest = RunDigest()
    @exclusivity(unchecked) var nodes: [SimulatedNode] = []
    /// The nodes that the newest layout names.
    @exclusivity(unchecked) var members: [SimulatedNode] = []
    @exclusivity(unchecked) var clients: [SimulatedClient] = []
    @exclusivity(unchecked) var sessions: [Session] = []
    @exclusivity(unchecked) var sockets = Sockets()
    /// By process, the sockets that it has written to and not flushed.
    @exclusivity(unchecked) var unflushed = UniqueArray<UniqueDeque<Socket>>()
    @exclusivity(unchecked) var links: Links
    /// Segments that have arrived; kept for their memory.
    @exclusivity(unchecked) var spareBuffers = UniqueDeque<ByteBuffer>()
    @exclusivity(unchecked) var timerSerial: UInt64 = 0
    @exclusivity(unchecked) var workSerial: UInt64 = 0

    // Each with draws of its own, so that one's do not move another's.
    @exclusivity(unchecked) var networkDraws: SeededGenerator
    @exclusivity(unchecked) var diskDraws: SeededGenerator
    @exclusivity(unchecked) var processDraws: SeededGenerator
    @exclusivity(unchecked) var workloadDraws: SeededGenerator
    @exclusivity(unchecked) var canaryDraws: SeededGenerator
    @exclusivity(unchecked) var layoutDraws: SeededGenerator
    @exclusivity(unchecked) var listingDraws: SeededGenerator
    @exclusivity(unchecked) var faults: FaultDriver

    let requests: RequestSource
    /// Nil unless the workload makes ordered commands.
    var commands: Commands?
    /// Nil unless the workload makes transactions.
    var transactions: Transactions?
    /// Every key of the run: those of `requests`, then those that only steps name, and pages.
    var keys: [ObjectKey]
    @exclusivity(unchecked) var operationsLeft: Int
    @exclusivity(unchecked) var doorCalls: [ReplyToken: DoorCaller] = [:]
    /// The answers to requests that are not recorded, where somebody wants them.
    var asideReplies: [ReplyToken: ClientReply]?
    /// How many tokens were given to requests at doors.
    var tokens: UInt64 = 0
    var processNumbers: UInt32 = 0
    @exclusivity(unchecked) var stage = Stage.bootstrap
    var stageBegan: Int64 = 0
    /// When an operator has last looked for records to write off.
    var lastWriteOff: Int64 = 0
    /// When a refill began, moved or was over.
    var refillNews: Int64 = 0
    /// The newest version that a survivor had when a majority was lost for ever, which happens once; nil: none was.
    var survivingEpoch: Epoch?
    /// A law that was broken before the eyes of the world, which ended the run.
    var broken: Violation?
    /// Whether all owners of all keys have come to hold the same.
    var isEqual = false
    /// What has not come about in time.
    var pending: [String] = []
    /// And why, in a word.
    var stuckBecause = RunOutcome.ok
    var convergence: ConvergenceState?
    var listings = Listings()
    @exclusivity(unchecked) var held: HeldObjects
    /// Of each key of the type redis.
    @exclusivity(unchecked) var removedSums: [ObjectKey: RemovedSums] = [:]
    var script = ScriptState()
    /// Where each node listens.
    let nodeOfEndpoint: [Endpoint: Int]

    /// Where a run stands.
    enum Stage: Equatable {
        /// Until every node has served for the first time.
        case bootstrap
        /// The workload under faults.
        case safety
        /// Faults are over: all must serve and be connected.
        case healing
        /// All keys are read at r=all until all owners have the same.
        case converging
        case over
    }

    /// - Parameter trace: what is written down for people.
    public init(_ plan: RunPlan, trace: Trace = Trace()) throws(LayoutError) {
        self.plan = plan
        self.trace = trace
        var draws = SeededGenerator(seed: plan.seed ^ 0x576f_726c_6421_0000)
        networkDraws = draws.split()
        diskDraws = draws.split()
        processDraws = draws.split()
        workloadDraws = draws.split()
        canaryDraws = draws.split()
        faults = FaultDriver(plan.faults, draws.split())
        layoutDraws = draws.split()
        listingDraws = draws.split()
        layout = try Layout(first: plan.firstDefinition)
        versions = [layout]
        requests = RequestSource(plan: plan.workload, bucketTypes: plan.definition.bucketTypes)
        keys = requests.keys
        history = History(rules: plan.rules)
        links = Links(
            processes: plan.machines + plan.workload.clients, plan: plan.network, &networkDraws)
        operationsLeft = plan.workload.operations
        held = HeldObjects(nodes: plan.machines)
        var places: [Endpoint: Int] = [:]
        for index in 0 ..< plan.machines { places[plan.member(index + 1).peer] = index }
        nodeOfEndpoint = places
        history.reserveCapacity(min(operationsLeft, 1 << 12) + 2 * keys.count)
        for _ in 0 ..< processCount { unflushed.append(UniqueDeque()) }
        for (key, kind) in zip(keys, requests.kinds) where plan.workload.embedding?.stored ?? kind == .redis {
            removedSums[key] = RemovedSums()
        }
        commands = plan.workload.commands.map { Commands($0, requests) }
        if let drawn = plan.workload.transactions {
            transactions = Transactions(drawn, keys: keys)
            keys.append(drawn.doomed)
        }
        makeNodes()
        makeClients()
        begin()
    }

    private func begin() {
        for node in members {
            let delay = plan.process.startWithin.nanoseconds
            let at = delay > 0 ? Int64(processDraws.below(Int(delay))) : 0
            queue.push(.start, node.index, detail: 0, at: at)
        }
        for client in clients { start(client) }
        queue.push(.phase, 0, at: Self.phaseStep)
        if plan.faults.fromTheStart { faults.schedule(into: &queue, at: 0) }
        scheduleLayouts()
    }

    /// How often the run looks whether a phase is over.
    static let phaseStep: Int64 = 10_000_000

    /// Lets the next thing happen; false when the run is over.
    public func step() -> Bool {
        guard stage != .over, let event = queue.pop() else { return false }
        precondition(event.time >= now, "time runs backwards: \(event.time) after \(now)")
        now = event.time
        statistics.events += 1
        dispatch(event)
        return true
    }

    private func dispatch(_ event: Event) {
        let subject = Int(event.subject)
        switch event.kind {
        case .deliver: deliver(to: Socket(rawValue: subject), dueAt: event.time)
        case .disk: diskDone(nodes[subject], event.detail)
        case .tick: tickIsDue(nodes[subject])
        case .nodeTimer: timerIsDue(nodes[subject], event.detail)
        case .clientTimer: timerIsDue(clients[subject], event.detail)
        case .session: nextRequest(of: Int(event.detail), life: event.subject)
        case .patience: endPatience(of: Socket(rawValue: subject))
        case .notice: noticeBreak(at: Socket(rawValue: subject))
        case .dial: dial(nodes[subject], Int(event.detail))
        case .start: startIsDue(nodes[subject], afterLife: event.detail)
        case .fault: drawFault()
        case .ambush: strike()
        case .faultEnds: endFault(Int(event.detail))
        case .operatorRestart: operatorRestarts(nodes[subject], life: event.detail)
        case .phase: lookAtPhase()
        case .script: playScript()
        case .layout: lookAtLayout()
        case .listing: lookAtListings()
        }
    }

    /// The digest of all that has happened so far.
    public var runDigest: UInt64 {
        var whole = digest
        whole.mix(UInt64(bitPattern: now))
        whole.mix(queue.inserted)
        whole.mix(history)
        return whole.value
    }

    /// How many processes there are: the nodes first, then the clients.
    var processCount: Int { plan.machines + plan.workload.clients }

    func process(_ name: ProcessName) -> Int? {
        switch name {
        case .member(let number): nodes.firstIndex { $0.member.number == number }
        case .client(let number): clients.indices.contains(number) ? plan.machines + number : nil
        }
    }

    func name(_ process: Int) -> ProcessName {
        process < plan.machines ? .member(nodes[process].member.number) : .client(process - plan.machines)
    }

    /// For a request at a door.
    func nextToken() -> ReplyToken {
        tokens += 1
        return ReplyToken(rawValue: tokens)
    }

    /// Writes a line where somebody wants to read it.
    @inline(__always)
    func note(_ what: @autoclosure () -> String, _ process: Int, _ detail: @autoclosure () -> String) {
        if trace.isOn { trace.add(now, "\(name(process))", what(), detail()) }
    }
}
