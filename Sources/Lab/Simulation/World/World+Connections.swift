// How connections begin and end: who dials, what the hellos tell, who sees a break and when. Of two members the one
// with the smaller number dials and alone tries again, as in production's transport.

import CoterieClientMachine
import CoterieMembership
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import NIOCore

extension World {
    // MARK: Members

    func scheduleDial(_ node: SimulatedNode, _ peer: Int, at time: Int64) {
        guard node.index < peer, node.state != .down else { return }
        node.dialAt[peer] = time
        queue.push(.dial, node.index, detail: UInt64(peer), at: time)
    }

    /// The pause before the next attempt, between half and whole of what doubles with each failure.
    func drawRetry(_ node: SimulatedNode, failures: Int = 0) -> Int64 {
        let initial = plan.network.reconnectInitial.nanoseconds
        let whole = min(plan.network.reconnectMax.nanoseconds, initial << Int64(min(failures, 20)))
        return whole / 2 + Int64(networkDraws.below(Int(whole / 2 + 1)))
    }

    func dial(_ node: SimulatedNode, _ peer: Int) {
        guard node.state != .down, node.dialAt[peer] == now else { return }
        node.dialAt[peer] = .max
        if node.state == .paused { return scheduleDial(node, peer, at: now + 50_000_000) }
        guard knows(node, nodes[peer]) else { return }
        if let standing = node.sockets[peer], !sockets.isGone(standing) {
            if sockets[standing].isUp { return }
            // The hello has taken too long.
            close(standing)
        }
        let socket = connect(.members, from: node.index, to: peer)
        node.sockets[peer] = socket
        guard !sockets[socket].isBroken else { return }
        greet(over: socket, hello(of: node))
        scheduleDial(node, peer, at: now + plan.network.connectTimeout.nanoseconds)
    }

    private func hello(of node: SimulatedNode) -> Hello {
        let known = node.machine?.layout ?? layout
        return Hello(
            clusterName: known.clusterName,
            speaker: .member(number: node.member.number, name: node.member.name, nonce: node.nonce),
            epoch: known.epoch, layoutDigest: known.digest)
    }

    /// Says hello, at once.
    func greet(over socket: Socket, _ hello: Hello) {
        encode(.hello(hello), for: socket)
        flush(socket)
    }

    /// The other end has introduced itself. The dialled end answers with its own hello; then messages pass.
    func greeted(at socket: Socket, _ hello: Hello) {
        guard !sockets[socket].isUp else { return }
        let (process, peer) = (sockets[socket].process, sockets[socket].peer)
        switch sockets[socket].kind {
        case .members:
            let node = nodes[process]
            guard knows(node, nodes[peer]) else { return refuse(socket, at: node, from: peer) }
            sockets[socket].isUp = true
            if !socket.hasDialled { accept(socket, at: node, from: peer) }
            guard case .member(let number, _, let nonce) = hello.speaker else {
                preconditionFailure("a member says hello as \(hello.speaker)")
            }
            node.dialFailures[peer] = 0
            statistics.connections += 1
            feed(node, .memberConnected(number, nonce: nonce))
        case .client(let link):
            sockets[socket].isUp = true
            if socket.hasDialled {
                handle(clients[process - plan.machines], .linkUp(link, hello))
            } else {
                greet(over: socket, self.hello(of: nodes[process]))
            }
        }
    }

    /// The dialled member: a newcomer takes the place of what it had.
    private func accept(_ socket: Socket, at node: SimulatedNode, from peer: Int) {
        if let old = node.sockets[peer], !sockets.isGone(old) {
            probes.reach(.replacedConnection)
            let wasUp = sockets[old].isUp
            close(old)
            if wasUp { feed(node, .memberDisconnected(nodes[peer].member.number)) }
        }
        node.sockets[peer] = socket
        greet(over: socket, hello(of: node))
    }

    // MARK: Beginning and ending

    /// The dialler's end of a connection over which it may say hello, or of one that fails when the dialler can see it.
    func connect(_ kind: SocketState.Kind, from: Int, to: Int) -> Socket {
        let target = nodes[to]
        let socket = sockets.connect(
            kind, from: (from, life(of: from)), to: (to, target.life), maxFrameBytes: plan.limits.maxFrameBytes)
        let roundTrip = delay(from: from, to: to) + delay(from: to, to: from)
        let isCut = links.isCut(from, to) || links.isCut(to, from)
        if isCut || target.state == .down {
            sockets.markBroken(socket)
            sockets.close(socket.remote)
            let after = isCut ? plan.network.connectTimeout.nanoseconds : roundTrip
            queue.push(.notice, socket.rawValue, at: now + after)
        } else {
            // The hello follows what TCP exchanges first.
            sockets[socket.remote].inbound.lastArrival = now + roundTrip
        }
        return socket
    }

    private func life(of process: Int) -> UInt32 {
        process < plan.machines ? nodes[process].life : clients[process - plan.machines].life
    }

    /// One process lets go of a connection; what it has sent still arrives, then the other end sees it.
    func close(_ socket: Socket) {
        guard sockets[socket].isOpen else { return }
        sockets.close(socket)
        guard sockets[socket.remote].isOpen else { return }
        let seen = max(now, sockets[socket.remote].inbound.lastArrival)
        let way = delay(from: sockets[socket].process, to: sockets[socket].peer)
        queue.push(.notice, socket.remote.rawValue, at: seen + way)
    }

    /// A connection breaks: what is on its way is lost, and each end sees it in its own time.
    func breakConnection(of socket: Socket) {
        guard !sockets[socket].isBroken else { return }
        sockets.markBroken(socket)
        statistics.breaks += 1
        let dialler = socket.hasDialled ? socket : socket.remote
        note("break", sockets[dialler].process, "connection with \(name(sockets[dialler].peer))")
        for end in [dialler, dialler.remote] {
            sockets[end].inbound.clear()
            if sockets[end].isOpen { notice(at: end, within: plan.network.noticeWithin) }
        }
    }

    /// A process is gone, and all its connections with it.
    func closeAll(of process: Int, hard: Bool) {
        for socket in sockets.standing(where: { $0.process == process && $0.isOpen }) {
            if hard { closeHard(socket) } else { close(socket) }
        }
    }

    /// The machine is gone: nobody says so, the other end finds out.
    private func closeHard(_ socket: Socket) {
        sockets.close(socket)
        if networkDraws.chance(1, in: 2) { sockets[socket.remote].inbound.clear() }
        if sockets[socket.remote].isOpen { notice(at: socket.remote, within: plan.network.noticePowerLossWithin) }
    }

    private func notice(at socket: Socket, within span: TimeSpan) {
        queue.push(.notice, socket.rawValue, at: now + Int64(networkDraws.below(Int(span.nanoseconds) + 1)))
    }

    /// One end sees that its connection is no more.
    func noticeBreak(at socket: Socket) {
        guard sockets[socket].isOpen else { return }
        let (process, isUp) = (sockets[socket].process, sockets[socket].isUp)
        sockets.close(socket)
        digest.mix(UInt64(bitPattern: now) ^ UInt64(socket.serial) << 40 ^ 0x6e)
        switch sockets[socket].kind {
        case .members: lost(socket, at: nodes[process], peer: sockets[socket].peer, wasUp: isUp)
        case .client(let link):
            if socket.hasDialled {
                lost(link, at: clients[process - plan.machines], wasUp: isUp)
            } else if isUp {
                feed(nodes[process], .connectionClosed(ConnectionToken(rawValue: UInt64(socket.rawValue))))
                settle(nodes[process])
            }
        }
    }

    private func lost(_ socket: Socket, at node: SimulatedNode, peer: Int, wasUp: Bool) {
        guard node.sockets[peer] == socket else { return }
        node.sockets[peer] = nil
        note("notice", node.index, "connection with \(nodes[peer].member.number) is lost")
        if wasUp { feed(node, .memberDisconnected(nodes[peer].member.number)) }
        if node.index < peer, knows(node, nodes[peer]) {
            let retry = drawRetry(node, failures: node.dialFailures[peer])
            node.dialFailures[peer] += 1
            scheduleDial(node, peer, at: now + retry)
        }
        settle(node)
    }

    /// Whether every member that is up sees all others alive.
    var allMembersAreAlive: Bool { members.allSatisfy { $0.machine?.seesAllAlive ?? true } }

    /// Whether all others that are up see the member so.
    func isSeen(_ member: MemberNumber, _ status: MemberStatus) -> Bool {
        nodes.allSatisfy { node in
            guard node.member.number != member, node.state == .up, let machine = node.machine else { return true }
            return machine.standings.first { $0.member == member }?.status == status
        }
    }

    /// Whether every two members are connected both ways.
    var allMembersAreConnected: Bool {
        members.allSatisfy { node in members.allSatisfy { $0 === node || isConnected(node, to: $0) } }
    }

    func isConnected(_ node: SimulatedNode, to other: SimulatedNode) -> Bool {
        node.sockets[other.index].map { sockets.isEstablished($0) } ?? false
    }
}
