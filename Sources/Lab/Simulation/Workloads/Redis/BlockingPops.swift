// Clients that wait in `BLPOP` at any node, while transactions push to their lists. Production's `Wait` and `WaitingRoom` decide when each
// tries. The tries are transactions, so their checker sees that no element is handed out twice, and that each comes from the first list
// that has one.
//
// What must hold besides:
//   - **Once the faults are over, nobody waits for a list that has an element**, whichever hints were lost.
//   - **Of two clients of one node that have blocked on one list, the earlier is served first.**

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieWire
import NIOCore

/// The workload `blockingPops`.
final class BlockingPops: Workload {
    /// The listener's part of one blocking command.
    private final class Client: WaitOwner {
        let node: SimulatedNode
        let sources: [Int]
        let wait: Wait
        var hasTimedOut = false
        private unowned let pops: BlockingPops
        private var isAsleep = false
        private var isLooking = false

        init(at node: SimulatedNode, _ sources: [Int], _ pops: BlockingPops) {
            (self.node, self.sources, self.pops, wait) = (node, sources, pops, Wait(in: pops.rooms[node.index]))
        }

        func rouse() { if exchange(&isAsleep, with: false) { advance() } }

        /// It is never roused again.
        func retire() { isAsleep = false }

        func advance() {
            switch wait.next(isReading: node.state != .down, hasTimedOut: hasTimedOut) {
            case .sleep: isAsleep = true
            case .timeOut, .abandon: pops.remove(self)
            case .attempt:
                pops.lists.run(Transaction([.popFirst(sources)]), at: node) { [self] result, answer in
                    guard wait.isWaiting else { return }
                    guard result == .ran([.elements([])]) || answer.reply?.result.failure?.outcome == .notApplied else {
                        return pops.remove(self, isServed: result != nil)
                    }
                    wait.endTry()
                    advance()
                }
            }
        }

        func look(at source: Int) {
            guard isAsleep, !exchange(&isLooking, with: true) else { return }
            node.ask(ClientRequest(key: pops.lists.keys[sources[source]], operation: .get)) { [self] answer in
                isLooking = false
                if case .object(let object)? = answer.reply?.result, RedisUnion.isThere(object) {
                    wait.wake(for: source)
                }
            }
        }
    }

    private unowned let world: World
    private let lists: Transactions
    private let pacer: Pacer
    /// By node.
    private let rooms: [WaitingRoom]
    /// In the order of their arrival.
    private var clients: [Client] = []
    private var pushAgainAt: Int64 = 0
    private var violations: [Violation] = []

    init(waitingFor lists: Transactions, in world: World) {
        (self.world, self.lists, pacer) = (world, lists, Pacer(.blockingPops, in: world))
        rooms = world.nodes.map { _ in WaitingRoom() }
        lists.readied = { [unowned self] in hint($0, from: $1) }
    }

    deinit { leaveAll() }

    var isDone: Bool { pacer.isDone }

    func start() {
        tick()
        pacer.start { [self] in
            // Most clients share a node, so that they stand in one line.
            guard let node = pacer.draws.chance(1, in: 2) ? world.members.first : pacer.pickNode(), node.state == .up
            else {
                return
            }
            var sources = Array(lists.keys.indices)
            pacer.draws.shuffle(&sources)
            let client = Client(at: node, Array(sources.prefix(1 + pacer.draws.below(2))), self)
            clients.append(client)
            client.wait.enter(for: client.sources.map { lists.keys[$0] }, isList: true, owner: client)
            client.advance()
            guard pacer.draws.chance(1, in: 3) else { return }
            world.after(Int64(pacer.draws.below(300_000_000))) {
                client.hasTimedOut = true
                client.rouse()
            }
        }
    }

    private func tick() {
        world.after(WaitingRoom.tick.nanoseconds) { [self] in
            // A process that ends takes its connections along.
            for client in clients where client.node.state == .down { client.rouse() }
            for node in world.nodes where node.state == .up && !world.saboteur.strikes(.lostWakeUp, oneIn: 1) {
                rooms[node.index].look()
            }
            if world.stage < .converging { tick() }
        }
    }

    /// As the transport's broadcast: to the members that can be reached, at most once.
    private func hint(_ keys: [ObjectKey], from member: MemberNumber) {
        guard let sender = world.node(member) else { return }
        for node in world.members where node === sender || sender.peers.isConnected(to: node) {
            if world.network.links.isCut(sender.index, node.index) || world.saboteur.strikes(.lostWakeUp, oneIn: 2) {
                continue
            }
            world.after(Int64(pacer.draws.below(2_000_000))) { [self] in
                if node.state == .up { rooms[node.index].hint(keys) }
            }
        }
    }

    private func remove(_ client: Client, isServed: Bool = false) {
        guard let place = clients.firstIndex(where: { $0 === client }) else { return }
        if isServed, client.wait.hasTried {
            world.probes.reach(.waiterServed)
            if clients[..<place].contains(where: {
                $0.node === client.node && client.sources.allSatisfy($0.sources.contains)
            }) {
                let text =
                    "a client of \(client.node.number) is served before an earlier one that waits for the same lists"
                violations.append(Violation(.arrival, key: lists.keys[client.sources[0]], text))
            }
        }
        clients.remove(at: place)
        client.wait.leave()
    }

    /// Breaks the cycles between clients and their lines. A client that leaves wakes the next, so all sleep for good first.
    private func leaveAll() {
        for client in clients { client.retire() }
        for client in exchange(&clients, with: []) { client.wait.leave() }
    }

    /// Pushes an element for each client that still waits.
    func recover() -> Bool {
        if world.settling.needsAnOperator { leaveAll() }
        guard !clients.isEmpty else { return true }
        guard world.now >= pushAgainAt, let node = pacer.pickNode() else { return false }
        pushAgainAt = world.now + TimeSpan.seconds(10).nanoseconds
        let steps = lists.keys.indices.compactMap { list -> Transaction.Step? in
            let count = clients.count { $0.sources.contains(list) }
            return count == 0 ? nil : .insert(list, .list, lists.freshElements(count))
        }
        lists.run(Transaction(steps), at: node) { [self] result, _ in
            if result == nil { pushAgainAt = world.now + 10 * World.stageStep }
        }
        return false
    }

    var pending: [Pending] {
        guard pushAgainAt > 0 else { return [] }
        return clients.map { (.unserved, "a client of \($0.node.number) still waits for the lists \($0.sources)") }
    }

    func check() -> [Violation] { violations }
}
