// A whole cluster and its clients in virtual time, on one thread. Production's code decides, and the seed draws what happens to it.
//
// The world is the clock, the event loop and the stages of a run. The network, the nodes, the faults and each workload own their state.

import CoterieCausality
import CoterieHistory
import CoterieMembership
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing
import CoterieWire

/// One simulated cluster. Deterministic: a plan decides everything that happens.
final class World {
    /// Where a run stands.
    enum Stage: Comparable {
        /// Until every node has served for the first time.
        case bootstrap
        /// A workload has the cluster to itself.
        case preparing
        /// The workloads under faults.
        case safety
        /// Faults are over: all must serve and be connected.
        case healing
        /// All keys are read at r=all until all owners have the same.
        case converging
        case over
    }

    let plan: RunPlan
    /// What the store promises under the plan's faults.
    let promise: Promise
    /// Nanoseconds since the world began.
    private(set) var now: Int64 = 0
    private(set) var stage = Stage.bootstrap
    private(set) var stageBegan: Int64 = 0
    /// A property that was broken before the eyes of the world, which ended the run.
    private(set) var violation: Violation?

    /// What the clients asked and were answered.
    var history: History
    var statistics = RunStatistics()
    var probes = ProbeCounts()
    var trace: Trace
    var digest = RunDigest()
    var draws: Draws
    var observers = Observers()

    let layouts: LayoutHistory
    private(set) var nodes: [SimulatedNode] = []
    private(set) var clients: [SimulatedClient] = []
    private(set) var workloads: [any Workload] = []
    private(set) lazy var network = Network(in: self)
    private(set) lazy var keys = KeyTable(in: self)
    private(set) lazy var faults = FaultInjector(in: self)
    private(set) lazy var saboteur = Saboteur(in: self)
    private(set) lazy var admin = Operator(in: self)
    private(set) lazy var settling = Settling(in: self)

    private var queue = EventQueue()
    private var actions: [UInt64: () -> Void] = [:]
    private var tokens: UInt64 = 0
    private var processNumbers: UInt32 = 0

    /// How often the run looks whether a stage is over.
    static let stageStep: Int64 = 10_000_000

    /// - Parameter trace: what is written down for people.
    init(_ plan: RunPlan, trace: Trace = Trace()) throws(LayoutError) {
        (self.plan, self.trace, draws) = (plan, trace, Draws(seed: plan.seed))
        layouts = LayoutHistory(first: try Layout(first: plan.firstDefinition), of: plan)
        (history, promise) = (History(rules: plan.rules), plan.promise)
        history.reserveCapacity(min(plan.workload.operations, 1 << 12))
        nodes = (0 ..< plan.machines).map { SimulatedNode($0, in: self) }
        layouts.findMembers(among: nodes)
        clients = (0 ..< plan.workload.clients).map { SimulatedClient(plan.machines + $0, in: self) }
        workloads = plan.makeWorkloads(in: self)
        for node in members {
            let delay = Int(plan.process.startWithin.nanoseconds)
            node.start(after: TimeSpan(nanoseconds: delay > 0 ? Int64(draws.process.below(delay)) : 0))
        }
        for client in clients { client.start() }
        after(Self.stageStep) { [unowned self] in lookAtStage() }
        admin.begin()
    }

    /// The callbacks of unanswered requests hold their nodes.
    deinit {
        for node in nodes { node.dropCallbacks() }
        for client in clients { client.dropCallbacks() }
    }

    /// The nodes that the newest layout names.
    var members: [SimulatedNode] { layouts.members }

    // MARK: The loop

    /// Lets the next thing happen; false when the run is over.
    func step() -> Bool {
        guard stage != .over, let event = queue.pop() else { return false }
        precondition(event.time >= now, "time runs backwards: \(event.time) after \(now)")
        now = event.time
        statistics.events += 1
        let subject = Int(event.subject)
        switch event.kind {
        case .deliver: network.deliver(to: Socket(rawValue: subject))
        case .linger: network.endLinger(of: Socket(rawValue: subject))
        case .notice: network.noticeBreak(at: Socket(rawValue: subject))
        case .disk: nodes[subject].diskIsDone(event.detail)
        case .tick: nodes[subject].tickIsDue()
        case .nodeTimer: nodes[subject].timerIsDue(event.detail)
        case .dial: nodes[subject].peers.dial(Int(event.detail))
        case .clientTimer: client(subject).timerIsDue(event.detail)
        case .action: actions.removeValue(forKey: event.detail)?()
        }
        return true
    }

    /// Steps until the condition holds; false if the run is over before.
    @discardableResult
    func run(until isSo: () -> Bool = { false }) -> Bool {
        while !isSo() {
            guard step() else { return false }
        }
        return true
    }

    /// Steps through so much virtual time.
    func run(for span: TimeSpan) {
        let end = now + span.nanoseconds
        run { queue.earliest ?? .max > end }
    }

    /// The frequent events allocate nothing.
    func schedule(_ kind: Event.Kind, _ subject: Int, detail: UInt64 = 0, at time: Int64) {
        queue.push(kind, subject, detail: detail, at: time)
    }

    /// The action must not hold the world.
    func after(_ nanoseconds: Int64, _ action: @escaping () -> Void) {
        actions[queue.inserted] = action
        queue.push(.action, 0, detail: queue.inserted, at: now + nanoseconds)
    }

    // MARK: Stages

    private func lookAtStage() {
        if stage != .over { admin.resumeOrdering() }
        switch stage {
        case .bootstrap:
            let isUp = members.allSatisfy(\.hasServed) && allMembersAreConnected
            guard isUp || now > plan.bounds.bootstrap.nanoseconds else { break }
            stage = .preparing
            fallthrough
        case .preparing:
            guard workloads.allSatisfy({ $0.prepare() }), stage != .over else { break }
            enter(.safety)
            for workload in workloads { workload.start() }
            faults.start()
        case .safety:
            guard workloads.allSatisfy(\.isDone) || now > stageBegan + plan.bounds.safety.nanoseconds else { break }
            enter(.healing)
            statistics.safetyTime = now
            for workload in workloads { workload.stop() }
            faults.heal()
        case .healing, .converging:
            admin.writeOffLostRecords()
            settling.look()
        case .over: return
        }
        after(Self.stageStep) { [unowned self] in lookAtStage() }
    }

    func enter(_ next: Stage) {
        guard stage != .over else { return }
        (stage, stageBegan) = (next, now)
        note("stage", "\(next)")
    }

    /// Ends the run at once: what comes behind such a violation says nothing any more.
    func end(with violation: Violation) {
        if stage != .over { self.violation = violation }
        enter(.over)
    }

    /// The digest of all that has happened so far.
    var runDigest: UInt64 {
        var whole = digest
        whole.mix(UInt64(bitPattern: now))
        whole.mix(queue.inserted)
        whole.mix(history)
        return whole.value
    }

    // MARK: Processes, numbered with the nodes first and the clients behind them

    func node(_ member: MemberNumber) -> SimulatedNode? {
        let index = RunPlan.index(of: member)
        return nodes.indices.contains(index) ? nodes[index] : nil
    }

    func client(_ process: Int) -> SimulatedClient { clients[process - nodes.count] }

    func process(_ name: ProcessName) -> Int? {
        switch name {
        case .member(let number): node(number)?.index
        case .client(let number): clients.indices.contains(number) ? nodes.count + number : nil
        }
    }

    func name(_ process: Int) -> ProcessName {
        process < nodes.count ? .member(nodes[process].number) : .client(process - nodes.count)
    }

    var allMembersAreConnected: Bool {
        members.allSatisfy { node in members.allSatisfy { $0 === node || node.peers.isConnected(to: $0) } }
    }

    /// Whether every member that is up sees all others alive.
    var allMembersAreAlive: Bool { members.allSatisfy { $0.machine?.seesAllAlive ?? true } }

    /// Whether all others that are up see the member so.
    func isSeen(_ member: MemberNumber, _ status: MemberStatus) -> Bool {
        nodes.allSatisfy { node in
            guard node.number != member, node.state == .up, let machine = node.machine else { return true }
            return machine.standings.first { $0.member == member }?.status == status
        }
    }

    // MARK: For the parts

    /// What a right clock says.
    var trueTime: WallTime { WallTime(milliseconds: ProcessClock.epoch + now / 1_000_000) }

    func nextToken() -> ReplyToken {
        tokens += 1
        return ReplyToken(rawValue: tokens)
    }

    func nextProcess() -> ProcessNumber {
        processNumbers += 1
        return ProcessNumber(processNumbers)
    }

    /// Mixes what happens now into the digest.
    func mix(_ what: UInt64) { digest.mix(UInt64(bitPattern: now) ^ what) }

    /// Writes a line where somebody wants to read it.
    @inline(__always)
    func note(_ what: String, at process: Int? = nil, _ detail: @autoclosure () -> String) {
        if trace.isOn { trace.add(now, process.map { "\(name($0))" } ?? "--", what, detail()) }
    }
}

/// A generator for each part of the world, so that one's draws do not move another's.
struct Draws {
    var network, disk, process, workload, canary, faults, layout, listing: SeededGenerator

    init(seed: UInt64) {
        var all = SeededGenerator(seed: seed ^ 0x576f_726c_6421_0000)
        (network, disk, process, workload) = (all.split(), all.split(), all.split(), all.split())
        (canary, faults, layout, listing) = (all.split(), all.split(), all.split(), all.split())
    }
}

/// What workloads want to see of the cluster's inside.
struct Observers {
    var started: [(SimulatedNode) -> Void] = []
    var ticked: [(SimulatedNode) -> Void] = []
    var clientStarted: [(SimulatedClient) -> Void] = []
    /// A node is about to handle a write of the key.
    var writes: [(ObjectKey) -> Void] = []
    /// A member sends an object or an event to another.
    var stores: [(Store) -> Void] = []
    /// A key was read at all its owners, after the faults.
    var finalReads: [(ObjectKey, CausalObject) -> Void] = []
}
