// Performs faults, ends them and heals them all.
//
// Some faults wait for a message of the ordering protocol, and then strike its sender. A batch is open for a few hundred microseconds, so
// a fault at a random time seldom falls between its accept and its choice, or between an acceptance and the next fsync.

import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing

/// The faults of a world that are going on.
final class FaultInjector {
    private unowned(unsafe) let world: World
    private let plan: FaultPlan
    private(set) var driver: FaultDriver
    /// By the order in which they began.
    private var active: [(number: Int, fault: Fault)] = []
    private var begun = 0

    init(in world: World) {
        (self.world, plan, driver) = (world, world.plan.faults, FaultDriver(world.plan.faults, world.draws.faults))
    }

    private var network: Network { world.network }

    // MARK: Drawn faults

    func start() {
        if let datagrams = plan.lossyLinks, plan.kinds.contains(.datagrams) {
            let all = world.nodes.map { ProcessName.member($0.number) }
            for from in all {
                for to in all where to != from { begin(.datagrams(from, to, datagrams, during: nil)) }
            }
        }
        scheduleNext()
    }

    private func scheduleNext() {
        guard let pause = driver.drawPause() else { return }
        world.after(pause) { [self] in
            guard world.stage == .safety else { return }
            injectNext()
            scheduleNext()
        }
    }

    /// Draws one fault, and performs it if the store has promised to bear it now.
    func injectNext() {
        guard let fault = driver.draw(members: world.members.map(\.number), clients: world.clients.count),
            isBearable(fault)
        else { return }
        perform(fault)
    }

    /// A member sends a message of the ordering protocol.
    func springAmbush(from node: SimulatedNode, to peer: SimulatedNode) {
        guard let passing = driver.ambush?.passing, passing >= 0, let delay = driver.ambush?.delay else { return }
        driver.ambush?.passing -= 1
        guard passing == 0 else { return }
        let members = world.members.map(\.number)
        world.after(delay) { [self] in
            guard let drawn = driver.ambush.take()?.fault, world.stage == .safety,
                case let fault = drawn.aimed(at: node.number, peer.number, among: members) ?? drawn, isBearable(fault)
            else { return }
            world.probes.reach(.ambush)
            perform(fault)
        }
    }

    private func isBearable(_ fault: Fault) -> Bool {
        // A restore from copies presumes that no further disk loses anything.
        let mayLose = world.stage != .preparing
        switch fault {
        case .wipe(let member, _):
            // In turn, the next disk may only be lost when all that the last one held is back in its place.
            let isItsTurn = plan.losses == .inTurn ? world.layouts.canLoseADisk : plan.badDisks.contains(member)
            return mayLose && isItsTurn && world.layouts.outlivesADisk
        case .rot(let member, _): return mayLose && plan.badDisks.contains(member) && world.layouts.outlivesADisk
        case .failingReads(let member, _, _): return mayLose && plan.badDisks.contains(member)
        case .failingFsyncs(let member, _, _): return plan.mayFailFsyncs(member) && (mayLose || !plan.losesPower)
        default: return true
        }
    }

    // MARK: Performing

    /// Does it, whatever the plan says. What lasts ends after its time, or with `heal`.
    func perform(_ fault: Fault) {
        world.statistics.faults[fault.kind?.rawValue ?? "start", default: 0] += 1
        world.note("fault", "\(fault)")
        switch fault {
        case .kill(let member, let downFor): world.node(member)?.end(hard: false, downFor: downFor)
        case .powerLoss(let member, let downFor): world.node(member)?.end(hard: true, downFor: downFor)
        case .blackout(let downFor): for node in world.nodes { node.end(hard: true, downFor: downFor) }
        case .stop(let member, let downFor): world.node(member)?.stop(downFor: downFor)
        case .wipe(let member, let downFor):
            guard let node = world.node(member) else { return }
            node.end(hard: true)
            node.loseDisk()
            node.start(after: downFor)
        case .start(let member): world.node(member)?.start()
        case .breakConnection(let one, let other):
            if let one = world.process(one), let other = world.process(other) { network.breakAll(between: one, other) }
        case .clockJump(let name, let span): withClock(name) { $0.jump(by: span) }
        case .clockDrift(let name, let drift): withClock(name) { $0.setDrift(drift, at: world.now) }
        case .rot(let member, let file): rot(member, file)
        case .clientRestart(let number): if world.clients.indices.contains(number) { world.clients[number].restart() }
        case .pause, .cut, .partition, .slowLink, .datagrams, .slowDisk, .fullDisk, .failingFsyncs, .failingAppends,
            .failingReads:
            begin(fault)
        }
    }

    private func begin(_ fault: Fault) {
        apply(fault, isOn: true)
        begun += 1
        active.append((begun, fault))
        if let during = fault.duration { world.after(during.nanoseconds) { [self, begun] in end(begun) } }
    }

    private func end(_ number: Int) {
        guard let place = active.firstIndex(where: { $0.number == number }) else { return }
        let fault = active.remove(at: place).fault
        world.note("heal", "\(fault)")
        apply(fault, isOn: false)
    }

    func end(where isMeant: (Fault) -> Bool) { for (number, fault) in active where isMeant(fault) { end(number) } }

    /// Ends all faults and starts all that is down. What the disks have lost stays lost.
    func heal() {
        end { _ in true }
        for node in world.nodes {
            node.drive.heal()
            node.restartIfNeeded()
            node.start()
        }
    }

    private func apply(_ fault: Fault, isOn: Bool) {
        func disk(_ member: MemberNumber) -> SimulatedDisk? { world.node(member)?.drive.disk }
        switch fault {
        case .pause(let member, _): isOn ? world.node(member)?.pause() : world.node(member)?.resume()
        case .cut(let from, let to, let breaks, _): cut(from, to, breaks: breaks, isOn: isOn)
        case .partition(let one, let other, let breaks, _):
            cut(one, other, breaks: breaks, isOn: isOn)
            cut(other, one, breaks: breaks, isOn: isOn)
        case .slowLink(let from, let to, let factor, let rate, _):
            guard let from = world.process(from), let to = world.process(to) else { return }
            network.links[from, to].slowness = isOn ? factor : 1
            network.links[from, to].added = 0
            network.links[from, to].bytesPerSecond = isOn && rate > 0 ? rate : world.plan.network.bytesPerSecond
        case .datagrams(let from, let to, let datagrams, _):
            guard let from = world.process(from), let to = world.process(to) else { return }
            network.links[from, to].datagrams = isOn ? datagrams : nil
            // What was lost on a link is not said again on the same connection: when the mode ends, the connection does.
            if !isOn { network.breakAll(between: from, to) }
        case .slowDisk(let member, let factor, _): world.node(member)?.drive.slowness = isOn ? factor : 1
        case .fullDisk(let member, let room, _):
            if let disk = disk(member) { disk.faults.capacity = isOn ? disk.usedBytes + room : nil }
        case .failingFsyncs(let member, let permille, _): disk(member)?.faults.failingFsyncs = isOn ? permille : 0
        case .failingAppends(let member, let permille, _): disk(member)?.faults.failingAppends = isOn ? permille : 0
        case .failingReads(let member, let permille, _): disk(member)?.faults.failingReads = isOn ? permille : 0
        case .kill, .powerLoss, .blackout, .stop, .wipe, .start, .breakConnection, .clockJump, .clockDrift, .rot,
            .clientRestart:
            break
        }
    }

    private func withClock(_ name: ProcessName, _ change: (inout ProcessClock) -> Void) {
        guard let process = world.process(name) else { return }
        if process < world.nodes.count {
            change(&world.nodes[process].clock)
        } else {
            change(&world.client(process).clock)
        }
    }

    private func rot(_ member: MemberNumber, _ file: Int) {
        guard let node = world.node(member), let files = try? node.drive.disk.list(), !files.isEmpty,
            case let name = files[file % files.count], let place = node.drive.disk.rot(name)
        else { return }
        node.drive.rotten.append((name, place))
        world.note("rot", at: node.index, "\(name) at \(place)")
    }

    private func cut(_ from: [ProcessName], _ to: [ProcessName], breaks: Bool, isOn: Bool) {
        for one in from.compactMap(world.process) {
            for other in to.compactMap(world.process) where one != other {
                network.links[one, other].cuts += isOn ? 1 : -1
                if isOn, breaks { network.breakAll(between: one, other) }
            }
        }
        if !isOn { network.resumeDeliveries { !network.links.isCut($0, $1) } }
    }
}
