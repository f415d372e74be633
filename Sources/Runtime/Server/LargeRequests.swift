// Admits the requests that the machine has deferred for their size, of all protocols together.
//
// What must hold: the bytes under way stay below what a link between two nodes buffers, so no answer or write is dropped there. Clients
// take turns, and none has more than a quarter of the room. A client that does not take its answers is admitted nothing more.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieTransport
import CoterieWire
import DequeModule

/// The large requests of one node that wait or are under way. Confined to the node's event loop.
final class LargeRequests {
    /// What to do with a request that has waited.
    enum Decision: Equatable {
        /// `waited` counts against its timeout.
        case admit(DeferredRequest, waited: TimeSpan)
        /// It is a read, and its client has gone.
        case drop(DeferredRequest)
    }

    /// The requests of one client.
    private final class Lane {
        let flow: ClientFlow
        var waiting = Deque<(request: DeferredRequest, since: Instant)>()
        var bytesUnderWay = 0
        var hasTurn = false
        /// When its client last began to take answers again: a wait before that was the client's own doing.
        var unblockedAt: Instant?

        init(_ flow: ClientFlow) { self.flow = flow }
    }

    private let room: Int
    private let wake: @Sendable (ClientFlow) -> Void
    private var lanes: [ObjectIdentifier: Lane] = [:]
    private var turns = Deque<Lane>()
    private var underWay: [DeferredRequest.Origin: (lane: Lane, bytes: Int)] = [:]
    private var bytesUnderWay = 0
    /// The latest time through which admitted requests waited in vain.
    private var stall: ClosedRange<Instant>?

    /// - Parameter wake: called on any thread when a blocked client no longer is; `unblock` is to follow.
    init(limits: Limits, wake: @escaping @Sendable (ClientFlow) -> Void) {
        room = min(limits.maxPeerBacklogBytes, limits.maxHeldBytes) / 2
        self.wake = wake
    }

    var isAnyUnderWay: Bool { !underWay.isEmpty }

    func add(_ request: DeferredRequest, of flow: ClientFlow, at now: Instant) {
        let lane = lanes[ObjectIdentifier(flow)] ?? Lane(flow)
        lanes[ObjectIdentifier(flow)] = lane
        lane.waiting.append((request, now))
        update(lane)
    }

    func unblock(_ flow: ClientFlow, at now: Instant) {
        guard let lane = lanes[ObjectIdentifier(flow)] else { return }
        lane.unblockedAt = now
        update(lane)
    }

    /// The next request whose turn has come. One that is larger than all the room goes alone.
    func next(at now: Instant) -> Decision? {
        while let lane = turns.first, let (request, since) = lane.waiting.first {
            let status = lane.flow.status { [wake, flow = lane.flow] in wake(flow) }
            let isUnwanted = status == .closed && !request.request.operation.isWrite
            let mustWait = status == .blocked || !Self.fits(request.bytes, beside: lane.bytesUnderWay, in: room / 4)
            // It keeps its turn, so that smaller ones do not starve it.
            guard isUnwanted || mustWait || Self.fits(request.bytes, beside: bytesUnderWay, in: room) else {
                return nil
            }
            turns.removeFirst()
            lane.hasTurn = false
            if mustWait, !isUnwanted { continue }
            lane.waiting.removeFirst()
            defer { update(lane) }
            if isUnwanted { return .drop(request) }
            lane.bytesUnderWay += request.bytes
            bytesUnderWay += request.bytes
            // A native client may send one id twice; it is answered once.
            release(request.origin)
            underWay[request.origin] = (lane, request.bytes)
            return .admit(request, waited: timeSpent(by: request, in: lane, since: since, now))
        }
        return nil
    }

    /// A request is answered.
    /// - Returns: whether it was one of these.
    func finish(_ origin: DeferredRequest.Origin, with reply: ClientReply, at now: Instant) -> Bool {
        guard release(origin) else { return false }
        if reply.result.failure?.code == .timeout, reply.receipt.duration > .zero {
            let began = Instant(nanoseconds: now.nanoseconds - reply.receipt.duration.nanoseconds)
            stall = (stall.flatMap { $0.upperBound >= began ? min($0.lowerBound, began) : nil } ?? began) ... now
        }
        return true
    }

    /// A native client has gone. It may ask again over another connection, which then gets the answers.
    func forget(_ connection: ConnectionToken) {
        for case .connection(connection, let id) in Array(underWay.keys) { release(.connection(connection, id)) }
    }

    /// To wait for room in a healthy cluster is back-pressure, and costs a request none of its default timeout. A client that has
    /// stated its timeout is not kept longer, and nobody sits out the timeouts of others before its own.
    private func timeSpent(by request: DeferredRequest, in lane: Lane, since: Instant, _ now: Instant) -> TimeSpan {
        guard case .listener = request.origin, request.request.options.timeout == nil else { return now - since }
        guard let stall else { return .zero }
        return max(.zero, stall.upperBound - max(stall.lowerBound, since, lane.unblockedAt ?? since))
    }

    private static func fits(_ bytes: Int, beside others: Int, in room: Int) -> Bool {
        others == 0 || others + bytes <= room
    }

    @discardableResult
    private func release(_ origin: DeferredRequest.Origin) -> Bool {
        guard let (lane, bytes) = underWay.removeValue(forKey: origin) else { return false }
        lane.bytesUnderWay -= bytes
        bytesUnderWay -= bytes
        update(lane)
        return true
    }

    /// Gives a lane a turn if it has requests waiting, and forgets one that has none at all.
    private func update(_ lane: Lane) {
        if lane.waiting.isEmpty {
            if lane.bytesUnderWay == 0 { lanes[ObjectIdentifier(lane.flow)] = nil }
        } else if !lane.hasTurn {
            lane.hasTurn = true
            turns.append(lane)
        }
    }
}
