// A client's process: the production client machine, over the same network as the nodes.

import CoterieClientMachine
import CoteriePrimitives
import CoterieRing
import CoterieWire
import DequeModule

/// One client of the world, through all its incarnations.
final class SimulatedClient {
    /// Its number among all processes.
    let index: Int
    var clock: ProcessClock
    private(set) var life: UInt32 = 1

    private unowned(unsafe) let world: World
    private var machine: ClientMachine
    private var effects: [ClientEffect] = []
    /// What has come while another input was handled.
    private var pending = UniqueDeque<ClientInput>()
    private var isHandling = false
    /// The machine's names for its connections.
    private var links: [(link: LinkID, socket: Socket)] = []
    private var timers: [(name: ClientTimer, serial: UInt64, at: Instant)] = []
    private var serial: UInt64 = 0
    private var calls: [UInt64: (Answer?) -> Void] = [:]

    init(_ index: Int, in world: World) {
        (self.world, self.index) = (world, index)
        clock = ProcessClock(world.plan.process, &world.draws.process)
        machine = Self.newMachine(in: world)
    }

    private static func newMachine(in world: World) -> ClientMachine {
        ClientMachine(
            settings: world.plan.client, seeds: world.layouts.newest.members.map(\.peer),
            clusterName: world.layouts.first.clusterName, origin: max(1, world.draws.process.next()))
    }

    var hasCalls: Bool { !calls.isEmpty }

    func start() {
        handle(.start)
        for observe in world.observers.clientStarted { observe(self) }
    }

    /// The process dies with its requests and connections; another takes its place.
    func restart() {
        world.network.closeAll(of: index, hard: false)
        (links, timers, life, machine) = ([], [], life + 1, Self.newMachine(in: world))
        world.note("up", at: index, "life \(life)")
        for (_, then) in exchange(&calls, with: [:]).sorted(by: { $0.key < $1.key }) { then(nil) }
        start()
    }

    /// - Parameter then: gets nil if this process dies before the answer.
    func ask(_ request: ClientRequest, then: @escaping (Answer?) -> Void) {
        serial += 1
        calls[serial] = then
        handle(.call(CallID(serial), request))
    }

    func dropCallbacks() { calls = [:] }

    func checkInvariants() { machine.checkInvariants() }

    func handle(_ input: consuming ClientInput) {
        pending.append(input)
        guard !exchange(&isHandling, with: true) else { return }
        while let input = pending.popFirst() {
            machine.handle(input, at: clock.now(at: world.now), into: &effects)
            // None is added meanwhile: further inputs wait.
            effects.reverse()
            while let effect = effects.popLast() { perform(effect) }
        }
        isHandling = false
        world.network.flush(process: index)
        if world.plan.checkEvery > 0, world.statistics.events % world.plan.checkEvery == 0 { checkInvariants() }
    }

    private func perform(_ effect: consuming ClientEffect) {
        let network = world.network
        switch consume effect {
        case .connect(let link, let endpoint, let hello):
            guard let target = world.nodes.first(where: { $0.member.peer == endpoint }) else {
                preconditionFailure("nobody listens at \(endpoint)")
            }
            let socket = network.connect(.client(link), from: index, to: target)
            links.append((link, socket))
            if !network.sockets[socket].isBroken { network.greet(over: socket, hello) }
        case .disconnect(let link):
            if let place = links.firstIndex(where: { $0.link == link }) {
                network.close(links.remove(at: place).socket)
            }
        case .send(let link, let message):
            guard let socket = links.first(where: { $0.link == link })?.socket, !network.sockets.isGone(socket) else {
                return
            }
            if network.isBackedUp(socket), case .request(let request) = message {
                pending.append(.notSent(link, request.id))
            } else {
                network.write(message, to: socket)
            }
        case .complete(let id, let completion): complete(id, completion)
        case .setTimer(let name, let instant):
            timers.removeAll { $0.name == name }
            serial += 1
            timers.append((name, serial, instant))
            world.schedule(.clientTimer, index, detail: serial, at: clock.time(of: instant, notBefore: world.now))
        case .cancelTimer(let name): timers.removeAll { $0.name == name }
        case .learnt: world.probes.reach(.clientLearntLayout)
        case .closed: break
        case .trace(let trace): world.note("trace", at: index, "\(trace)")
        }
    }

    private func complete(_ id: CallID, _ completion: Completion) {
        guard let then = calls.removeValue(forKey: id.rawValue) else {
            preconditionFailure("call \(id.rawValue) is answered twice, or was never made")
        }
        switch completion {
        case .answered(let reply, by: _): then(.reply(reply))
        case .unanswered(let unanswered):
            world.probes.reach(unanswered: unanswered.reason)
            then(.failure(unanswered.failure))
        }
    }

    /// A connection is no more.
    func lost(_ link: LinkID, wasUp: Bool) {
        guard let place = links.firstIndex(where: { $0.link == link }) else { return }
        links.remove(at: place)
        handle(.linkDown(link, wasUp ? .lost("the connection broke") : .notConnected("nobody answers")))
    }

    func timerIsDue(_ serial: UInt64) {
        guard let place = timers.firstIndex(where: { $0.serial == serial }) else { return }
        guard clock.now(at: world.now).monotonic >= timers[place].at else {
            let at = clock.time(of: timers[place].at, notBefore: world.now + 1)
            return world.schedule(.clientTimer, index, detail: serial, at: at)
        }
        world.mix(UInt64(index) << 56 ^ 0x63)
        handle(.timer(timers.remove(at: place).name))
    }
}
