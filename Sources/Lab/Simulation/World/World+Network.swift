// Bytes on their way: every message is encoded by the production codec into its connection, flushed at the end of the
// tick, and cut into frames and decoded where it arrives.

import BasicContainers
import CoterieClientMachine
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import DequeModule
import NIOCore

extension World {
    // MARK: Sending

    /// Sends to a member at the end of the tick. False: certainly not sent.
    func send(_ message: Message, from node: SimulatedNode, to peer: Int, patiently: Bool = false) -> Bool {
        guard node.sockets.indices.contains(peer), let socket = node.sockets[peer], !sockets.isGone(socket),
            sockets[socket].isUp, !isBackedUp(socket)
        else { return false }
        watchSums(in: message)
        if faults.ambush != nil, message.kind == .ordering { springAmbush(from: node, to: peer) }
        if let spoiled = spoiled(message) {
            write(spoiled, to: socket, patiently: patiently)
        } else {
            write(message, to: socket, patiently: patiently)
        }
        return true
    }

    /// Whether so much is on its way from the socket that it takes no more.
    func isBackedUp(_ socket: Socket) -> Bool {
        sockets[socket.remote].inbound.bytesUnderWay >= plan.limits.maxPeerBacklogBytes
    }

    /// Answers a client's connection, if it still stands.
    func answer(_ message: Message, from node: SimulatedNode, over token: ConnectionToken) {
        let socket = Socket(rawValue: Int(token.rawValue))
        guard sockets[socket].isOpen, sockets[socket].life == node.life, sockets[socket].process == node.index
        else { return }
        write(message, to: socket)
    }

    /// It leaves when its process flushes; `patiently`: with the next that does, or a little later.
    func write(_ message: Message, to socket: Socket, patiently: Bool = false) {
        encode(message, for: socket)
        let (process, remote) = (sockets[socket].process, socket.remote)
        if let datagrams = links[process, sockets[socket].peer].datagrams, sockets[remote].isUp {
            sendDatagram(from: socket, datagrams)
        } else if patiently, plan.network.patience > .zero {
            guard sockets[remote].inbound.departure == .none else { return }
            sockets[remote].inbound.departure = .soon
            queue.push(.patience, socket.rawValue, at: now + plan.network.patience.nanoseconds)
        } else if sockets[remote].inbound.departure != .atEndOfTick {
            sockets[remote].inbound.departure = .atEndOfTick
            unflushed[process].append(socket)
        }
    }

    /// Appends a frame to what leaves with the socket's next flush.
    func encode(_ message: Message, for socket: Socket) {
        let (process, target) = (sockets[socket].process, sockets[socket].peer)
        // Half of the pairs are taken to be far from each other.
        let isFar = (process + target) % 2 == 0
        let (length, head) = sockets[socket.remote].inbound.write(message, packing: isFar, orBegin: emptySegment)
        digest.mix(head ^ UInt64(process) << 56)
        statistics.messages += 1
        statistics.bytes += length
        traffic?[message.kind, default: SentMessages()].add(bytes: length)
        note("send", process, "\(message.kind) to \(name(target)), \(length) bytes: \(message.line)")
    }

    /// Bytes: most ticks send less to one process.
    private static let usualSegment = 1_024

    private func emptySegment() -> ByteBuffer {
        guard var spare = spareBuffers.popLast() else { return ByteBuffer(capacity: Self.usualSegment) }
        spare.clear()
        return spare
    }

    /// What was in no hurry has found nothing to leave with.
    func endPatience(of socket: Socket) {
        guard sockets[socket.remote].inbound.departure == .soon else { return }
        if isHalted(sockets[socket].process) {
            queue.push(.patience, socket.rawValue, at: now + plan.network.patience.nanoseconds)
        } else if sockets[socket].isOpen {
            flush(socket)
        }
    }

    /// What was written in a tick leaves.
    func flush(process: Int) {
        while let socket = unflushed[process].popFirst() {
            if !sockets.isGone(socket) { flush(socket) }
        }
    }

    func flush(_ socket: Socket) {
        let remote = socket.remote
        guard let bytes = sockets[remote].inbound.takeOutbox(), canCarry(from: socket) else { return }
        let (process, target) = (sockets[socket].process, sockets[socket].peer)
        let left = departure(of: bytes.readableBytes, from: process, to: target)
        let arrival = max(left + delay(from: process, to: target), sockets[remote].inbound.lastArrival)
        sockets[remote].inbound.lastArrival = arrival
        sockets[remote].inbound.append(Segment(arrival: arrival, bytes: consume bytes))
        scheduleDelivery(to: remote)
    }

    /// Each frame on its own: lost, repeated, overtaken.
    private func sendDatagram(from socket: Socket, _ plan: DatagramPlan) {
        let remote = socket.remote
        guard let bytes = sockets[remote].inbound.takeOutbox(), canCarry(from: socket) else { return }
        let (process, target) = (sockets[socket].process, sockets[socket].peer)
        if networkDraws.chance(plan.lost, in: 1000) {
            probes.reach(.datagramLost)
            note("lost", process, "\(bytes.readableBytes) bytes to \(name(target))")
            return
        }
        let isRepeated = networkDraws.chance(plan.repeated, in: 1000)
        for _ in 0 ..< (isRepeated ? 2 : 1) {
            let isOvertaken = networkDraws.chance(plan.overtaken, in: 1000)
            let left = departure(of: bytes.readableBytes, from: process, to: target)
            var arrival = left + delay(from: process, to: target)
            if isOvertaken {
                arrival += Int64(networkDraws.below(20_000_000))
                probes.reach(.datagramOvertaken)
            } else {
                arrival = max(arrival, sockets[remote].inbound.lastArrival)
                sockets[remote].inbound.lastArrival = arrival
            }
            sockets[remote].inbound.insert(Segment(arrival: arrival, bytes: bytes))
        }
        if isRepeated { probes.reach(.datagramRepeated) }
        scheduleDelivery(to: remote)
    }

    /// Whether bytes have a chance; a process that writes to a machine that has forgotten the connection is told so.
    private func canCarry(from socket: Socket) -> Bool {
        if sockets[socket].isBroken { return false }
        if sockets[socket.remote].isOpen { return true }
        let (process, target) = (sockets[socket].process, sockets[socket].peer)
        let isMachineUp = target >= plan.machines || nodes[target].state != .down
        if isMachineUp, !links.isCut(process, target), !links.isCut(target, process) {
            let reset = now + delay(from: process, to: target) + delay(from: target, to: process)
            queue.push(.notice, socket.rawValue, at: reset)
        }
        return false
    }

    private func departure(of bytes: Int, from: Int, to: Int) -> Int64 {
        let rate = links[from, to].bytesPerSecond
        guard rate > 0 else { return now }
        let left = min(
            max(now, links[from, to].freeAt) + Int64(bytes) * 1_000_000_000 / rate, now + Self.longestDelay)
        links[from, to].freeAt = left
        return left
    }

    /// At most so long, however slow the link: what was sent before the faults are over arrives within the time that a run
    /// gives to healing.
    private static let longestDelay: Int64 = 20_000_000_000

    private static let longestHealedTail: Int64 = 50_000_000

    func delay(from: Int, to: Int) -> Int64 {
        var delay = links[from, to].delay
        // A link that holds up some messages for a second is a fault like others, and ends with them.
        if stage == .healing || stage == .converging { delay.tail = min(delay.tail, Self.longestHealedTail) }
        let drawn = networkDraws.pick(plan.network.drawnDelays) ?? delay.draw(&networkDraws)
        return min(drawn * links[from, to].slowness + links[from, to].added, Self.longestDelay)
    }

    // MARK: Receiving

    private func scheduleDelivery(to socket: Socket) {
        if let at = sockets[socket].inbound.schedule(notBefore: now) { queue.push(.deliver, socket.rawValue, at: at) }
    }

    func deliver(to socket: Socket, dueAt: Int64) {
        guard sockets[socket].inbound.scheduledAt == dueAt else { return }
        sockets[socket].inbound.scheduledAt = .max
        guard isReading(socket) else { return }
        let process = sockets[socket].process
        if links.isCut(sockets[socket].peer, process) || isHalted(process) {
            sockets[socket].inbound.isStalled = true
            return
        }
        var last: ByteBuffer?
        while isReading(socket), let bytes = sockets[socket].inbound.popFirst(arrivedBy: now) {
            last = bytes
            sockets[socket].inbound.decoder.append(consume bytes)
            decode(at: socket)
        }
        scheduleDelivery(to: socket)
        if process < plan.machines { settle(nodes[process]) }
        if let last = consume last, last.capacity == Self.usualSegment { spareBuffers.append(last) }
    }

    private func isReading(_ socket: Socket) -> Bool { sockets[socket].isOpen && !sockets[socket].isBroken }

    private func decode(at socket: Socket) {
        do {
            while sockets[socket].isOpen, let frame = try sockets[socket].inbound.decoder.next() {
                digest.mix(UInt64(bitPattern: now) ^ UInt64(socket.serial) << 40 ^ UInt64(frame.body.readableBytes))
                receive(try Message.decode(consume frame), at: socket)
            }
        } catch {
            preconditionFailure("what the codec wrote it cannot read: \(error)")
        }
    }

    private func isHalted(_ process: Int) -> Bool { process < plan.machines && nodes[process].state == .paused }

    private func receive(_ message: consuming Message, at socket: Socket) {
        let (process, peer) = (sockets[socket].process, sockets[socket].peer)
        if trace.isOn { noteReceived(message, process, from: peer) }
        if case .hello(let hello) = message { return greeted(at: socket, hello) }
        switch sockets[socket].kind {
        case .members: receive(consume message, from: nodes[peer].member.number, at: nodes[process])
        case .client(let link) where socket.hasDialled:
            handle(clients[process - plan.machines], .received(link, consume message))
        case .client:
            receive(consume message, over: ConnectionToken(rawValue: UInt64(socket.rawValue)), at: nodes[process])
        }
    }

    private func noteReceived(_ message: Message, _ process: Int, from other: Int) {
        note("recv", process, "\(message.kind) from \(name(other)): \(message.line)")
    }

    /// A cut is mended or a process goes on: what has waited arrives.
    func resumeDeliveries(where isConcerned: (_ from: Int, _ to: Int) -> Bool) {
        let stalled = sockets.standing { !$0.isBroken && $0.inbound.isStalled }
        for socket in stalled where isConcerned(sockets[socket].peer, sockets[socket].process) {
            sockets[socket].inbound.isStalled = false
            scheduleDelivery(to: socket)
        }
    }
}
