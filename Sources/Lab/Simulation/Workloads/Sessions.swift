// The users of a workload. Each does one thing after the other, through a client process or directly at any node.

import CoterieHistory
import CoteriePrimitives
import CoterieRing
import CoterieWire

/// Paces the sessions of one workload, and carries their requests.
final class Sessions {
    final class Session {
        let number: Int
        /// Nil: it asks nodes directly.
        let client: SimulatedClient?
        /// Under which its operations are recorded; another one after its client was restarted.
        fileprivate(set) var process: ProcessNumber
        var memory: SessionMemory
        fileprivate var isWaiting = false

        fileprivate init(_ number: Int, _ client: SimulatedClient?, _ process: ProcessNumber, keys: Int) {
            (self.number, self.client, self.process, memory) = (number, client, process, SessionMemory(keys: keys))
        }
    }

    let plan: WorkloadPlan
    var draws: SeededGenerator
    /// Requests that are still to be made.
    var left: Int
    /// Makes a session's next request. It must not hold the workload.
    var act: (Session) -> Void = { _ in }

    private unowned let world: World
    private var all: [Session] = []

    init(_ plan: WorkloadPlan, keys: Int, _ draws: SeededGenerator, in world: World) {
        (self.world, self.plan, self.draws, left) = (world, plan, draws, plan.operations)
        for client in 0 ..< plan.clients {
            for _ in 0 ..< plan.sessionsPerClient {
                let isDirect = self.draws.chance(plan.doorSessions, in: 1000) || client >= world.clients.count
                all.append(Session(all.count, isDirect ? nil : world.clients[client], world.nextProcess(), keys: keys))
            }
        }
        for session in all where session.client == nil { think(session) }
        world.observers.clientStarted.append { [unowned self] client in
            for session in all where session.client === client {
                if client.life > 1 { (session.process, session.isWaiting) = (self.world.nextProcess(), false) }
                session.memory.forget()
                think(session)
            }
        }
    }

    /// Whether every request has its answer and none is left to make.
    var isDone: Bool {
        if let duration = plan.duration, world.now >= world.stageBegan + duration.nanoseconds { left = 0 }
        return left <= 0 && !all.contains(where: \.isWaiting)
    }

    /// The session acts again after a pause.
    func think(_ session: Session, atLeast least: Int64 = 1_000) {
        let most = Int(plan.thinkTime.nanoseconds)
        world.after(least + (most > 0 ? Int64(draws.below(most)) : 0)) { [self, process = session.process] in
            guard session.process == process, world.stage <= .safety, left > 0 else { return }
            if world.stage == .safety { return act(session) }
            think(session, atLeast: world.stage == .bootstrap ? 5_000_000 : 100_000_000)
        }
    }

    /// Whether the key's bucket type is still to be created.
    func isOfTypeToCome(_ key: ObjectKey) -> Bool {
        !world.plan.transitions.lateTypes.isEmpty && world.layouts.newest.bucketType(named: key.type) == nil
    }

    /// - Parameter then: is not called if the session's client dies first.
    func send(_ request: ClientRequest, _ record: RecordID, by session: Session, then: @escaping (Answer) -> Void) {
        session.isWaiting = true
        func answered(_ answer: Answer?) {
            guard let answer else { return }
            session.isWaiting = false
            then(answer)
        }
        if let client = session.client {
            world.note("ask", at: client.index, "\(session.process) \(record) \(request.line)")
            return client.ask(request, then: answered)
        }
        let node = world.members[draws.below(min(world.members.count, plan.doors))]
        world.note("ask", at: node.index, "\(session.process) \(record) directly: \(request.line)")
        node.ask(request, then: answered)
    }
}

/// Spreads the actions of a workload without sessions over the time in which the faults happen.
final class Pacer {
    var draws: SeededGenerator
    private unowned let world: World
    private var left: Int
    private let longestPause: Int

    init(_ kind: WorkloadKind, in world: World) {
        (self.world, draws, left) = (world, world.plan.generator(for: kind), world.plan.sides[kind] ?? 0)
        longestPause = 2 * Int(world.plan.faults.span.nanoseconds) / max(1, left)
    }

    var isDone: Bool { left <= 0 }

    func start(_ action: @escaping () -> Void) {
        guard left > 0 else { return }
        // Often several at once, so that they are concurrent.
        world.after(draws.chance(1, in: 4) ? 0 : Int64(draws.below(longestPause))) { [self] in
            guard world.stage == .safety else { return }
            left -= 1
            action()
            start(action)
        }
    }

    /// A member that is up.
    func pickNode() -> SimulatedNode? { world.pickNode(&draws) }
}
