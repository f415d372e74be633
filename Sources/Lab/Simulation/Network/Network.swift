// Connections and the bytes on their way. Every message is encoded by the production codec into its connection, flushed at the end of
// the tick, and cut into frames and decoded where it arrives.

import BasicContainers
import CoterieClientMachine
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing
import CoterieWire
import DequeModule
import NIOCore

/// All sockets and links of a world.
final class Network {
    var links: Links
    /// What was sent, by kind, where somebody counts it.
    var traffic: [MessageKind: SentMessages]?
    private(set) var sockets = Sockets()

    private unowned(unsafe) let world: World
    private let plan: NetworkPlan
    private var draws: SeededGenerator
    /// By process, the sockets that it has written to and not flushed.
    private var unflushed = UniqueArray<UniqueDeque<Socket>>()
    /// Segments that have arrived; kept for their memory.
    private var spareBuffers = UniqueDeque<ByteBuffer>()

    /// Bytes: most ticks send less to one process.
    private static let usualSegment = 1_024
    /// However slow the link: what was sent before the faults are over arrives within the time that a run gives to healing.
    private static let longestDelay: Int64 = 20_000_000_000
    private static let longestHealedTail: Int64 = 50_000_000

    init(in world: World) {
        (self.world, plan, draws) = (world, world.plan.network, world.draws.network)
        let processes = world.plan.machines + world.plan.workload.clients
        links = Links(processes: processes, plan: plan, &draws)
        for _ in 0 ..< processes { unflushed.append(UniqueDeque()) }
    }

    private var now: Int64 { world.now }

    private func node(_ process: Int) -> SimulatedNode? { process < world.nodes.count ? world.nodes[process] : nil }

    /// Whether either direction is cut.
    func isCut(between one: Int, _ other: Int) -> Bool { links.isCut(one, other) || links.isCut(other, one) }

    // MARK: Sending

    /// Whether so much is on its way from the socket that it takes no more.
    func isBackedUp(_ socket: Socket) -> Bool {
        sockets[socket.remote].inbound.bytesUnderWay >= world.plan.limits.maxPeerBacklogBytes
    }

    /// It leaves when its process flushes; `patiently`: with the next that does, or a little later.
    func write(_ message: Message, to socket: Socket, patiently: Bool = false) {
        encode(message, for: socket)
        let (process, remote) = (sockets[socket].process, socket.remote)
        if let datagrams = links[process, sockets[socket].peer].datagrams, sockets[remote].isUp {
            sendDatagram(from: socket, datagrams)
        } else if patiently, plan.patience > .zero {
            guard sockets[remote].inbound.departure == .none else { return }
            sockets[remote].inbound.departure = .soon
            world.schedule(.linger, socket.rawValue, at: now + plan.patience.nanoseconds)
        } else if sockets[remote].inbound.departure != .atEndOfTick {
            sockets[remote].inbound.departure = .atEndOfTick
            unflushed[process].append(socket)
        }
    }

    /// Says hello, at once.
    func greet(over socket: Socket, _ hello: Hello) {
        encode(.hello(hello), for: socket)
        flush(socket)
    }

    private func encode(_ message: Message, for socket: Socket) {
        let (process, target) = (sockets[socket].process, sockets[socket].peer)
        // Half of the pairs are taken to be far from each other.
        let isFar = (process + target) % 2 == 0
        let (length, head) = sockets[socket.remote].inbound.write(message, packing: isFar, orBegin: emptySegment)
        world.digest.mix(head ^ UInt64(process) << 56)
        world.statistics.messages += 1
        world.statistics.bytes += length
        traffic?[message.kind, default: SentMessages()].add(bytes: length)
        world.note("send", at: process, "\(message.kind) to \(world.name(target)), \(length) bytes: \(message.line)")
    }

    private func emptySegment() -> ByteBuffer {
        guard var spare = spareBuffers.popLast() else { return ByteBuffer(capacity: Self.usualSegment) }
        spare.clear()
        return spare
    }

    /// What was in no hurry has found nothing to leave with.
    func endLinger(of socket: Socket) {
        guard sockets[socket.remote].inbound.departure == .soon else { return }
        if node(sockets[socket].process)?.state == .paused {
            world.schedule(.linger, socket.rawValue, at: now + plan.patience.nanoseconds)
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
        if draws.chance(plan.lost, in: 1000) {
            world.probes.reach(.datagramLost)
            world.note("lost", at: process, "\(bytes.readableBytes) bytes to \(world.name(target))")
            return
        }
        let isRepeated = draws.chance(plan.repeated, in: 1000)
        for _ in 0 ..< (isRepeated ? 2 : 1) {
            let isOvertaken = draws.chance(plan.overtaken, in: 1000)
            let left = departure(of: bytes.readableBytes, from: process, to: target)
            var arrival = left + delay(from: process, to: target)
            if isOvertaken {
                arrival += Int64(draws.below(20_000_000))
                world.probes.reach(.datagramOvertaken)
            } else {
                arrival = max(arrival, sockets[remote].inbound.lastArrival)
                sockets[remote].inbound.lastArrival = arrival
            }
            sockets[remote].inbound.insert(Segment(arrival: arrival, bytes: bytes))
        }
        if isRepeated { world.probes.reach(.datagramRepeated) }
        scheduleDelivery(to: remote)
    }

    /// Whether bytes have a chance; a process that writes to a machine that has forgotten the connection is told so.
    private func canCarry(from socket: Socket) -> Bool {
        if sockets[socket].isBroken { return false }
        if sockets[socket.remote].isOpen { return true }
        let (process, target) = (sockets[socket].process, sockets[socket].peer)
        if node(target)?.state != .down, !isCut(between: process, target) {
            let reset = now + delay(from: process, to: target) + delay(from: target, to: process)
            world.schedule(.notice, socket.rawValue, at: reset)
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

    func delay(from: Int, to: Int) -> Int64 {
        var delay = links[from, to].delay
        // A link that holds up some messages for a second is a fault like others, and ends with them.
        if world.stage >= .healing { delay.tail = min(delay.tail, Self.longestHealedTail) }
        let drawn = draws.pick(plan.drawnDelays) ?? delay.draw(&draws)
        return min(drawn * links[from, to].slowness + links[from, to].added, Self.longestDelay)
    }

    // MARK: Receiving

    private func scheduleDelivery(to socket: Socket) {
        guard let at = sockets[socket].inbound.schedule(notBefore: now) else { return }
        world.schedule(.deliver, socket.rawValue, at: at)
    }

    func deliver(to socket: Socket) {
        guard sockets[socket].inbound.scheduledAt == now else { return }
        sockets[socket].inbound.scheduledAt = .max
        guard isReading(socket) else { return }
        let process = sockets[socket].process
        if links.isCut(sockets[socket].peer, process) || node(process)?.state == .paused {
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
        node(process)?.settle()
        if let last = consume last, last.capacity == Self.usualSegment { spareBuffers.append(last) }
    }

    private func isReading(_ socket: Socket) -> Bool { sockets[socket].isOpen && !sockets[socket].isBroken }

    private func decode(at socket: Socket) {
        do {
            while sockets[socket].isOpen, let frame = try sockets[socket].inbound.decoder.next() {
                world.mix(UInt64(socket.serial) << 40 ^ UInt64(frame.body.readableBytes))
                receive(try Message.decode(consume frame), at: socket)
            }
        } catch {
            preconditionFailure("what the codec wrote it cannot read: \(error)")
        }
    }

    private func receive(_ message: Message, at socket: Socket) {
        let (process, peer) = (sockets[socket].process, sockets[socket].peer)
        world.note("recv", at: process, "\(message.kind) from \(world.name(peer)): \(message.line)")
        if case .hello(let hello) = message { return greeted(at: socket, hello) }
        switch sockets[socket].kind {
        case .members: world.saboteur.deliver(message, from: world.nodes[peer], to: world.nodes[process])
        case .client(let link) where socket.hasDialled: world.client(process).handle(.received(link, message))
        case .client: world.saboteur.deliver(message, over: socket.token, to: world.nodes[process])
        }
    }

    /// The other end has introduced itself. The dialled end answers with its own hello; then messages pass.
    private func greeted(at socket: Socket, _ hello: Hello) {
        guard !sockets[socket].isUp else { return }
        let (process, peer) = (sockets[socket].process, sockets[socket].peer)
        sockets[socket].isUp = true
        switch sockets[socket].kind {
        case .members: world.nodes[process].peers.greeted(at: socket, by: peer, hello)
        case .client(let link) where socket.hasDialled: world.client(process).handle(.linkUp(link, hello))
        case .client: greet(over: socket, world.nodes[process].hello)
        }
    }

    /// A cut is mended or a process goes on: what has waited arrives.
    func resumeDeliveries(where isConcerned: (_ from: Int, _ to: Int) -> Bool) {
        let stalled = sockets.standing { !$0.isBroken && $0.inbound.isStalled }
        for socket in stalled where isConcerned(sockets[socket].peer, sockets[socket].process) {
            sockets[socket].inbound.isStalled = false
            scheduleDelivery(to: socket)
        }
    }

    // MARK: Beginning and ending

    /// The dialler's end of a connection over which it may say hello, or of one that fails when the dialler can see it.
    func connect(_ kind: SocketState.Kind, from: Int, to target: SimulatedNode) -> Socket {
        let socket = sockets.connect(
            kind, from: (from, node(from)?.life ?? 0), to: (target.index, target.life),
            maxFrameBytes: world.plan.limits.maxFrameBytes)
        let roundTrip = delay(from: from, to: target.index) + delay(from: target.index, to: from)
        let isCut = isCut(between: from, target.index)
        if isCut || target.state == .down {
            sockets.markBroken(socket)
            sockets.close(socket.remote)
            world.schedule(.notice, socket.rawValue, at: now + (isCut ? plan.connectTimeout.nanoseconds : roundTrip))
        } else {
            // The hello follows what TCP exchanges first.
            sockets[socket.remote].inbound.lastArrival = now + roundTrip
        }
        return socket
    }

    /// The pause before a member's next attempt, between half and whole of what doubles with each failure.
    func drawRetry(failures: Int) -> Int64 {
        let whole = min(plan.reconnectMax.nanoseconds, plan.reconnectInitial.nanoseconds << Int64(min(failures, 20)))
        return whole / 2 + Int64(draws.below(Int(whole / 2 + 1)))
    }

    /// One process lets go of a connection; what it has sent still arrives, then the other end sees it.
    func close(_ socket: Socket) {
        guard sockets[socket].isOpen else { return }
        sockets.close(socket)
        guard sockets[socket.remote].isOpen else { return }
        let seen = max(now, sockets[socket.remote].inbound.lastArrival)
        let way = delay(from: sockets[socket].process, to: sockets[socket].peer)
        world.schedule(.notice, socket.remote.rawValue, at: seen + way)
    }

    /// A process is gone, and all its connections with it. `hard`: so is its machine, and the other ends have to find out.
    func closeAll(of process: Int, hard: Bool) {
        for socket in sockets.standing(where: { $0.process == process && $0.isOpen }) {
            guard hard else {
                close(socket)
                continue
            }
            sockets.close(socket)
            if draws.chance(1, in: 2) { sockets[socket.remote].inbound.clear() }
            notice(at: socket.remote, within: plan.noticePowerLossWithin)
        }
        if node(process) == nil { unflushed[process].removeAll() }
    }

    /// What is on its way is lost, and each end sees the break in its own time.
    func breakAll(between one: Int, _ other: Int) {
        for socket in sockets.standing(where: { !$0.isBroken && $0.process == one && $0.peer == other }) {
            sockets.markBroken(socket)
            world.statistics.breaks += 1
            world.note("break", at: one, "connection with \(world.name(other))")
            for end in socket.hasDialled ? [socket, socket.remote] : [socket.remote, socket] {
                sockets[end].inbound.clear()
                notice(at: end, within: plan.noticeWithin)
            }
        }
    }

    private func notice(at socket: Socket, within span: TimeSpan) {
        guard sockets[socket].isOpen else { return }
        world.schedule(.notice, socket.rawValue, at: now + Int64(draws.below(Int(span.nanoseconds) + 1)))
    }

    /// One end sees that its connection is no more.
    func noticeBreak(at socket: Socket) {
        guard sockets[socket].isOpen else { return }
        let (process, isUp) = (sockets[socket].process, sockets[socket].isUp)
        sockets.close(socket)
        world.mix(UInt64(socket.serial) << 40 ^ 0x6e)
        switch sockets[socket].kind {
        case .members: world.nodes[process].peers.lost(socket, to: sockets[socket].peer)
        case .client(let link) where socket.hasDialled: world.client(process).lost(link, wasUp: isUp)
        case .client:
            guard isUp else { return }
            world.nodes[process].feed(.connectionClosed(socket.token))
            world.nodes[process].settle()
        }
    }
}
