// A node's connections with the other members. Of two members the one with the smaller number dials and alone tries again, as in
// production's transport.

import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing
import CoterieWire

/// One node's ends, by the other node's index.
final class PeerConnections {
    private struct Peer {
        var socket: Socket?
        /// Failed attempts in a row.
        var failures = 0
        /// When it is dialled, or the hello of the attempt under way must have come.
        var dialAt = Int64.max
    }

    private unowned(unsafe) let world: World
    private let index: Int
    private var peers: [Peer]

    init(of index: Int, in world: World) {
        (self.world, self.index, peers) = (world, index, Array(repeating: Peer(), count: world.plan.machines))
    }

    private var node: SimulatedNode { world.nodes[index] }
    private var network: Network { world.network }

    /// Unless nothing can happen to the connection any more.
    private func socket(to peer: Int) -> Socket? {
        peers[peer].socket.flatMap { network.sockets.isGone($0) ? nil : $0 }
    }

    func isConnected(to other: SimulatedNode) -> Bool {
        peers[other.index].socket.map { network.sockets.isEstablished($0) } ?? false
    }

    /// Sends at the end of the tick. False: certainly not sent.
    func send(_ message: Message, to peer: Int, patiently: Bool = false) -> Bool {
        guard peers.indices.contains(peer), let socket = socket(to: peer), network.sockets[socket].isUp,
            !network.isBackedUp(socket)
        else { return false }
        switch message {
        case .store(let store): for observe in world.observers.stores { observe(store) }
        case .storeBatch(let batch): for observe in world.observers.stores { batch.stores.forEach(observe) }
        case .ordering: world.faults.springAmbush(from: node, to: world.nodes[peer])
        default: break
        }
        network.write(world.saboteur.spoiled(message) ?? message, to: socket, patiently: patiently)
        return true
    }

    // MARK: Dialling

    /// The process has started.
    func open() {
        for other in world.nodes where other.index > index && node.knows(other) { dial(other.index, after: 0) }
        for other in world.nodes where other.index < index && other.knows(node) {
            other.peers.dial(index, after: network.drawRetry(failures: 0))
        }
    }

    /// The process has ended.
    func reset() { peers = Array(repeating: Peer(), count: peers.count) }

    private func dial(_ peer: Int, after delay: Int64) {
        guard index < peer, node.state != .down else { return }
        peers[peer].dialAt = world.now + delay
        world.schedule(.dial, index, detail: UInt64(peer), at: world.now + delay)
    }

    func dial(_ peer: Int) {
        guard node.state != .down, peers[peer].dialAt == world.now else { return }
        peers[peer].dialAt = .max
        if node.state == .paused { return dial(peer, after: 50_000_000) }
        guard node.knows(world.nodes[peer]) else { return }
        if let standing = socket(to: peer) {
            if network.sockets[standing].isUp { return }
            // The hello has taken too long.
            network.close(standing)
        }
        let socket = network.connect(.members, from: index, to: world.nodes[peer])
        peers[peer].socket = socket
        guard !network.sockets[socket].isBroken else { return }
        network.greet(over: socket, node.hello)
        dial(peer, after: world.plan.network.connectTimeout.nanoseconds)
    }

    func greeted(at socket: Socket, by peer: Int, _ hello: Hello) {
        guard case .member(let number, _, let nonce) = hello.speaker else {
            preconditionFailure("a member says hello as \(hello.speaker)")
        }
        guard node.knows(world.nodes[peer]) else {
            world.note("refuse", at: index, "\(number), which is no member")
            if peers[peer].socket == socket { peers[peer].socket = nil }
            return network.close(socket)
        }
        if !socket.hasDialled {
            if let old = self.socket(to: peer) {
                world.probes.reach(.replacedConnection)
                drop(old, to: peer)
            }
            peers[peer].socket = socket
            network.greet(over: socket, node.hello)
        }
        peers[peer].failures = 0
        world.statistics.connections += 1
        node.feed(.memberConnected(number, nonce: nonce))
    }

    // MARK: Ending

    private func drop(_ socket: Socket, to peer: Int) {
        network.close(socket)
        peers[peer].socket = nil
        if network.sockets[socket].isUp { node.feed(.memberDisconnected(world.nodes[peer].number)) }
    }

    /// The process sees that the connection is no more.
    func lost(_ socket: Socket, to peer: Int) {
        guard peers[peer].socket == socket else { return }
        world.note("notice", at: index, "connection with \(world.name(peer)) is lost")
        drop(socket, to: peer)
        if index < peer, node.knows(world.nodes[peer]) {
            dial(peer, after: network.drawRetry(failures: peers[peer].failures))
            peers[peer].failures += 1
        }
        node.settle()
    }

    /// The node acts on another layout: connections with those that it does not name end, and who is new is dialled.
    func reachMembers(of layout: Layout) {
        guard world.plan.transitions.changesMembers else { return }
        for peer in peers.indices where peer != index {
            if layout.member(world.nodes[peer].number) != nil {
                if peers[peer].socket == nil, peers[peer].dialAt == .max { dial(peer, after: 0) }
            } else if let socket = socket(to: peer) {
                // What was said before still leaves.
                network.flush(socket)
                drop(socket, to: peer)
            }
        }
    }
}
