// Bytes on their way: every message is encoded by the production codec into its connection, flushed at the end of the
// tick, and cut into frames and decoded where it arrives.

import CoterieClientMachine
import CoteriePrimitives
import CoterieReplication
import CoterieRing
import CoterieWire
import DequeModule
import NIOCore

extension World {
    // MARK: Sending

    /// Sends to a member at the end of the tick. False: certainly not sent.
    func send(_ message: Message, from node: SimulatedNode, to peer: Int, patiently: Bool = false) -> Bool {
        guard node.connections.indices.contains(peer), node.connections[peer] >= 0,
            let connection = connections[node.connections[peer]]
        else { return false }
        let side = connection.side(of: node.index)
        guard connection[side].isUp else { return false }
        let end = connection[1 - side]
        if end.inbound.bytesUnderWay >= plan.limits.maxPeerBacklogBytes { return false }
        let isFirst =
            if let spoiled = spoiled(message) {
                write(spoiled, to: end, of: connection, patiently: patiently)
            } else {
                write(message, to: end, of: connection, patiently: patiently)
            }
        if isFirst { node.dirty.append(connection.serial) }
        return true
    }

    /// Answers a client's connection, if it still stands.
    func answer(_ message: Message, from node: SimulatedNode, over token: ConnectionToken) {
        guard let connection = connections[Int(token.rawValue)], connection[1].isOpen,
            connection[1].life == node.life, connection[1].process == node.index
        else { return }
        if write(message, to: connection[0], of: connection) { node.dirty.append(connection.serial) }
    }

    /// Appends a frame to what a tick sends in one direction.
    ///
    /// - Returns: whether it is the first for which the tick's end has to flush the connection.
    func write(_ message: Message, to end: ConnectionSide, of connection: Connection, patiently: Bool = false) -> Bool {
        let (process, side) = (end.peer, end.side)
        var outbox = end.inbound.outbox.take() ?? emptySegment()
        let start = outbox.writerIndex
        // Half of the pairs are taken to be far from each other.
        let isFar = (process + end.process) % 2 == 0
        let length = message.encode(into: &outbox, packing: isFar)
        // The length and the checksum of the frame stand for its content.
        let head: UInt64 = outbox.getInteger(at: start) ?? 0
        end.inbound.outbox = consume outbox
        digest.mix(head ^ UInt64(process) << 56)
        statistics.messages += 1
        statistics.bytes += length
        traffic?[message.kind, default: SentMessages()].add(bytes: length)
        note("send", process, "\(message.kind) to \(name(end.process)), \(length) bytes: \(message.line)")
        if let datagrams = links[process, end.process].datagrams, end.isUp {
            sendDatagram(to: end, of: connection, datagrams)
        } else if patiently, plan.network.patience > .zero {
            guard end.inbound.departure == .none else { return false }
            end.inbound.departure = .soon
            queue.push(.patience, connection.serial, detail: UInt64(side), at: now + plan.network.patience.nanoseconds)
        } else if end.inbound.departure != .atEndOfTick {
            end.inbound.departure = .atEndOfTick
            return true
        }
        return false
    }

    /// Bytes: most ticks send less to one process.
    private static let usualSegment = 1_024

    private func emptySegment() -> ByteBuffer {
        guard var spare = spareBuffers.popLast() else { return ByteBuffer(capacity: Self.usualSegment) }
        spare.clear()
        return spare
    }

    /// What was in no hurry has found nothing to leave with.
    func endPatience(_ serial: Int, to side: Int) {
        guard let connection = connections[serial], connection[side].inbound.departure == .soon else { return }
        let sender = connection[1 - side]
        if isHalted(sender.process) {
            queue.push(.patience, serial, detail: UInt64(side), at: now + plan.network.patience.nanoseconds)
        } else if sender.isOpen {
            flush(connection, from: sender.process)
        }
    }

    /// What was written in a tick leaves.
    func flush(_ node: SimulatedNode) { flush(&node.dirty, from: node.index) }

    func flush(_ dirty: inout UniqueDeque<Int>, from process: Int) {
        while let serial = dirty.popFirst() {
            if let connection = connections[serial] { flush(connection, from: process) }
        }
    }

    func flush(_ connection: Connection, from process: Int) {
        let end = connection[1 - connection.side(of: process)]
        guard let bytes = end.inbound.takeOutbox(), canCarry(connection, to: end) else { return }
        let left = departure(of: bytes.readableBytes, from: process, to: end.process)
        let arrival = max(left + delay(from: process, to: end.process), end.inbound.lastArrival)
        end.inbound.lastArrival = arrival
        end.inbound.append(Segment(arrival: arrival, bytes: bytes))
        scheduleDelivery(to: end, of: connection)
    }

    /// Each frame on its own: lost, repeated, overtaken.
    private func sendDatagram(to end: ConnectionSide, of connection: Connection, _ plan: DatagramPlan) {
        guard let bytes = end.inbound.takeOutbox(), canCarry(connection, to: end) else { return }
        let (process, target) = (end.peer, end.process)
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
                arrival = max(arrival, end.inbound.lastArrival)
                end.inbound.lastArrival = arrival
            }
            end.inbound.insert(Segment(arrival: arrival, bytes: bytes))
        }
        if isRepeated { probes.reach(.datagramRepeated) }
        scheduleDelivery(to: end, of: connection)
    }

    /// Whether bytes have a chance; a process that writes to a machine that has forgotten the connection is told so.
    private func canCarry(_ connection: Connection, to end: ConnectionSide) -> Bool {
        if connection.isBroken { return false }
        if end.isOpen { return true }
        let (process, target) = (end.peer, end.process)
        let isMachineUp = target >= plan.machines || nodes[target].state != .down
        if isMachineUp, !links.isCut(process, target), !links.isCut(target, process) {
            let reset = now + delay(from: process, to: target) + delay(from: target, to: process)
            queue.push(.notice, connection.serial, detail: UInt64(1 - end.side), at: reset)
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

    private func scheduleDelivery(to end: ConnectionSide, of connection: Connection) {
        guard let arrival = end.inbound.nextArrival, !end.inbound.isStalled else { return }
        let at = max(now, arrival)
        guard at < end.inbound.scheduledAt else { return }
        end.inbound.scheduledAt = at
        queue.push(.deliver, connection.serial, detail: UInt64(end.side), at: at)
    }

    func deliver(_ serial: Int, to side: Int, dueAt: Int64) {
        guard let connection = connections[serial] else { return }
        let end = connection[side]
        guard end.inbound.scheduledAt == dueAt else { return }
        end.inbound.scheduledAt = .max
        guard !connection.isBroken, end.isOpen else { return }
        if links.isCut(end.peer, end.process) || isHalted(end.process) {
            end.inbound.isStalled = true
            return
        }
        var last: ByteBuffer?
        while let arrival = end.inbound.nextArrival, arrival <= now, let bytes = end.inbound.popFirst() {
            last = bytes
            end.inbound.decoder.append(bytes)
            decode(at: end, of: connection)
            guard end.isOpen, !connection.isBroken else { break }
        }
        scheduleDelivery(to: end, of: connection)
        settle(process: end.process)
        if let last = consume last, last.capacity == Self.usualSegment { spareBuffers.append(last) }
    }

    private func decode(at end: ConnectionSide, of connection: Connection) {
        do {
            while end.isOpen, let frame = try end.inbound.decoder.next() {
                digest.mix(UInt64(bitPattern: now) ^ UInt64(connection.serial) << 40 ^ UInt64(frame.body.readableBytes))
                receive(try Message.decode(frame), at: end, of: connection)
            }
        } catch {
            preconditionFailure("what the codec wrote it cannot read: \(error)")
        }
    }

    private func isHalted(_ process: Int) -> Bool { process < plan.machines && nodes[process].state == .paused }

    private func settle(process: Int) {
        if process < plan.machines { settle(nodes[process]) }
    }

    private func receive(_ message: consuming Message, at end: ConnectionSide, of connection: Connection) {
        let (process, side) = (end.process, end.side)
        if trace.isOn { noteReceived(message, process, from: end.peer) }
        if case .hello(let hello) = message { return greeted(connection, side, hello) }
        switch connection.kind {
        case .members:
            receive(message, from: nodes[end.peer].member.number, at: nodes[process])
        case .client(let link):
            if side == 0 {
                handle(clients[process - plan.machines], .received(link, message))
            } else {
                receive(message, over: ConnectionToken(rawValue: UInt64(connection.serial)), at: nodes[process])
            }
        }
    }

    private func noteReceived(_ message: Message, _ process: Int, from other: Int) {
        note("recv", process, "\(message.kind) from \(name(other)): \(message.line)")
    }

    /// A cut is mended or a process goes on: what has waited arrives.
    func resumeDeliveries(where isConcerned: (_ from: Int, _ to: Int) -> Bool) {
        for connection in standingConnections() where !connection.isBroken {
            for side in 0 ..< 2 where connection[side].inbound.isStalled {
                guard isConcerned(connection[side].peer, connection[side].process) else { continue }
                connection[side].inbound.isStalled = false
                scheduleDelivery(to: connection[side], of: connection)
            }
        }
    }
}
