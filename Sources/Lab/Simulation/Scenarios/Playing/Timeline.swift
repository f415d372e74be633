// Plays a scenario's timeline in virtual time: each step when the one before it is done and its time has come. Its requests are recorded
// and checked as those of the other workloads are.

import CoterieCausality
import CoterieHistory
import CoterieMembership
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing
import CoterieWire

/// The workload of a scenario's steps.
final class Timeline: Workload {
    private unowned let world: World
    private let steps: [Step]
    /// Those that no other workload uses.
    private var ownKeys: [ObjectKey] = []
    /// The step that is next, or that is being waited for.
    private var next = 0
    private var hasBegun = false
    /// The life of each node when that step began.
    private var lives: [UInt32] = []
    /// When that step is given up, if it waits.
    private var deadline = Int64.max
    /// When the step before it was done.
    private var lastDone: Int64 = 0
    /// The next event that will look at the timeline.
    private var wakesAt = Int64.max
    /// The sessions that wait for an answer.
    private var waiting: Set<String> = []
    /// By session, under which number it is recorded.
    private var processes: [String: ProcessNumber] = [:]
    private var requests = StepRequests()
    private var unmetSteps: [UnmetExpectation] = []

    /// How often a step that waits looks whether it may go on.
    private static let lookInterval: Int64 = 1_000_000

    init(in world: World) {
        (self.world, steps) = (world, world.plan.timeline)
        let named = steps.compactMap { if case .request(let request) = $0.action { request.key } else { nil } }
        for key in (named + world.plan.expectations.keys.map(\.key)).map(\.objectKey)
        where world.keys.number(of: key) == nil {
            world.keys.add(key)
            ownKeys.append(key)
        }
    }

    var isDone: Bool { next >= steps.count }

    func start() {
        lastDone = world.now
        play()
    }

    func stop() { giveUp("had not ended when the time of the run was over") }

    func check() -> [Violation] { world.checkHistory(of: ownKeys) }

    /// What the scenario expected and did not find.
    var unmet: [UnmetExpectation] {
        let unmet = world.plan.expectations.unmet(
            by: world.history, except: Set(processes.values), probes: world.probes
        ) {
            world.keys.number(of: $0.objectKey).flatMap { world.settling.found[$0] }.map { requests.observe($0) }
        }
        return (unmetSteps + unmet).sorted { $0.place < $1.place }
    }

    // MARK: Playing

    /// Plays what is due, until something has to be waited for.
    private func play() {
        let now = world.now
        if now >= wakesAt { wakesAt = .max }
        while world.stage == .safety, !isDone {
            let step = steps[next]
            if !hasBegun {
                guard now >= due(step) else { return wake(at: due(step)) }
                lives = world.nodes.map(\.life)
                guard begin(step) else { return wake(at: now + Self.lookInterval) }
                hasBegun = true
            }
            guard isOver(step) else {
                guard now >= deadline, case .await(let condition, let within) = step.action else {
                    return wake(at: min(now + Self.lookInterval, deadline))
                }
                // What follows a wait in vain would be another story.
                return giveUp("waited \(SettingText.text(of: within)) in vain: \(condition)")
            }
            (next, hasBegun, deadline, lastDone) = (next + 1, false, .max, now)
        }
    }

    /// The timeline is looked at then, or before.
    private func wake(at time: Int64) {
        guard time < wakesAt else { return }
        wakesAt = time
        world.after(max(0, time - world.now)) { [self] in play() }
    }

    private func due(_ step: Step) -> Int64 {
        switch step.time {
        case .now: world.now
        case .at(let span): world.stageBegan + span.nanoseconds
        case .after(let span): lastDone + span.nanoseconds
        }
    }

    /// Plays no more of it, and says where it was.
    private func giveUp(_ reason: String) {
        if !isDone { unmetSteps.append(UnmetExpectation(reason, at: steps[next].place)) }
        next = steps.count
    }

    // MARK: Steps

    /// False where it cannot begin yet: its session is waiting for an answer.
    private func begin(_ step: Step) -> Bool {
        if case .request(let request) = step.action, waiting.contains(request.session) { return false }
        world.note("step", "line \(step.place.line): \(step.action.line)")
        let faults = world.faults
        switch step.action {
        case .faults(let all): all.forEach(faults.perform)
        case .slowLink(let one, let other, let delay, let rate, let during):
            for (from, to) in [(one, other), (other, one)] {
                faults.perform(.slowLink(from: from, to: to, factor: 1, bytesPerSecond: rate, during: during))
                guard let from = world.process(from), let to = world.process(to) else { continue }
                world.network.links[from, to].added = delay.nanoseconds
            }
        case .restart(let members):
            for member in members {
                faults.perform(world.node(member)?.state == .down ? .start(member) : .stop(member, downFor: .zero))
            }
        case .resume(let members):
            faults.end { if case .pause(let member, _) = $0 { members.contains(member) } else { false } }
        case .heal(.all): faults.heal()
        case .heal(.network): faults.end { [.partition, .asymmetricCut, .slowLink, .datagrams].contains($0.kind) }
        case .heal(.nodes):
            faults.end { $0.kind == .pause }
            for node in world.nodes where node.state == .down { faults.perform(.start(node.number)) }
        case .heal(.disks):
            faults.end { [.slowDisk, .fullDisk, .failingFsyncs, .failingAppends, .failingReads].contains($0.kind) }
        case .request(let request): ask(request, in: step)
        case .await(_, let within): deadline = world.now + within.nanoseconds
        case .process: preconditionFailure("the reader lets no such step into a scenario for the simulator")
        }
        return true
    }

    private func isOver(_ step: Step) -> Bool {
        switch step.action {
        case .slowLink, .resume, .heal, .process: true
        case .faults(let faults):
            faults.allSatisfy { if case .stop(let member, _) = $0 { hasStopped(member) } else { true } }
        case .restart(let members): members.allSatisfy { hasStopped($0) && world.node($0)?.state != .down }
        case .request(let request): !request.waits || !waiting.contains(request.session)
        case .await(let condition, within: _): holds(condition)
        }
    }

    /// Whether a node that was told to stop has ended, if it could be told.
    private func hasStopped(_ member: MemberNumber) -> Bool {
        guard let node = world.node(member) else { return true }
        return node.state == .down || node.life != lives[node.index] || !node.isStopping
    }

    private func holds(_ condition: AwaitCondition) -> Bool {
        switch condition {
        case .allServe: world.nodes.allSatisfy { $0.isServing && !$0.isStopping }
        case .serves(let member): world.node(member).map { $0.isServing && !$0.isStopping } ?? false
        case .isDown(let member): world.node(member)?.state == .down
        case .allConnected: upMembersAreConnected
        case .isSeen(let member, let status): world.isSeen(member, status)
        case .allKeysEqual: world.keys.indices.allSatisfy(world.keys.isTheSameEverywhere)
        case .noHints: world.settling.hintsAreGone
        case .workloadDone: world.workloads.allSatisfy { $0 === self || $0.isDone }
        case .requests(let count): world.statistics.operations >= count
        case .answer(let name): requests.isAnswered(name)
        }
    }

    /// So that requests count on them: who was taken for dead is connected a moment before it has refuted that.
    private var upMembersAreConnected: Bool {
        let up = world.nodes.filter { $0.state != .down }
        return up.allSatisfy { node in
            let dead = (node.machine?.standings ?? []).filter { $0.status == .dead }.map(\.member)
            return up.allSatisfy { $0 === node || !dead.contains($0.number) && node.peers.isConnected(to: $0) }
        }
    }

    // MARK: Requests

    private func ask(_ request: DirectedRequest, in step: Step) {
        let process = processes[request.session] ?? world.nextProcess()
        processes[request.session] = process
        let (asked, record): (ClientRequest, RecordID)
        do throws(StepRequests.MissingContext) {
            (asked, record) = try requests.call(
                request, fresh: { world.history.freshValue() },
                record: { world.history.call($0, by: process, at: Instant(nanoseconds: world.now)) })
        } catch {
            return giveUp(error.text)
        }
        guard let asker = world.process(request.door) else {
            preconditionFailure("the reader lets no step name \(request.door)")
        }
        waiting.insert(request.session)
        world.note("ask", at: asker, "\(request.session) \(record) \(asked.line)")
        func answered(_ answer: Answer?) { complete(record, of: request, in: step, answer) }
        if asker < world.nodes.count {
            world.nodes[asker].ask(asked, then: answered)
        } else {
            world.client(asker).ask(asked, then: answered)
        }
    }

    /// - Parameter answer: nil if the client process has died.
    private func complete(_ record: RecordID, of request: DirectedRequest, in step: Step, _ answer: Answer?) {
        waiting.remove(request.session)
        let at = Instant(nanoseconds: world.now)
        let (observed, unmet): (ObservedAnswer, UnmetExpectation?)
        switch answer {
        case .reply(let reply):
            if reply.result.failure.map({ request.ends(with: $0.code) }) ?? true {
                world.history.complete(record, with: reply, at: at)
            }
            (observed, unmet) = requests.complete(step, with: reply)
        case .failure(let failure):
            if request.ends(with: failure.code) { world.history.complete(record, failure: failure, at: at) }
            (observed, unmet) = requests.complete(step, failing: ObservedAnswer(failure))
        case nil: (observed, unmet) = requests.complete(step, failing: ObservedAnswer(.unknown))
        }
        world.note("answer", "\(record) \(observed.description)")
        if let unmet { unmetSteps.append(unmet) }
        wake(at: world.now)
    }
}
