// Connections on which replies come in the order of their requests. Like other people's clients, this one knows no owners: a request
// takes a connection that has room. The requests of one tick of the event loop leave together, on as few connections as hold them.

import CoterieClient
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import DequeModule
import NIOCore
import NIOPosix

/// Confined to its event loop. With the native protocol it takes only rendered requests.
package final class PipeliningClient: LoadClient, @unchecked Sendable {
    package let eventLoop: any EventLoop
    let target: LoadTarget
    /// A place for each of the target's endpoints.
    private var connections: [PipelinedConnection?]
    /// Places whose pipelines have room, each once. Some may have lost it since, or their connection.
    private var room = Deque<Int>()
    private var isListed: [Bool]
    /// The place that took the last request for which none had room.
    private var lastCrowded = 0
    private var unsent: [PipelinedConnection] = []
    /// In this tick.
    private var lastAsked: PipelinedConnection?
    private var inFlight = 0
    private var ready = 0
    /// Places whose first attempt has not ended, and those that have not begun it.
    private var untried: Set<Int>
    private var notDialled: Range<Int>
    private var lastTrouble = "not connected yet"
    private var watch: RepeatedTask?

    /// More would overflow a listener's queue, and wait a second for TCP to try again.
    private static let dialledAtOnce = 64

    /// Begins to connect.
    package init(_ target: LoadTarget, on eventLoop: any EventLoop) {
        (self.target, self.eventLoop) = (target, eventLoop)
        connections = target.endpoints.map { _ in nil }
        isListed = target.endpoints.map { _ in false }
        (notDialled, untried) = (target.endpoints.indices, Set(target.endpoints.indices))
        eventLoop.execute { self.start() }
    }

    private var isOpen: Bool { watch != nil }

    package var status: LoadClientStatus {
        ready == connections.count
            ? .connected : ready == 0 && untried.isEmpty ? .unreachable(lastTrouble) : .connecting
    }

    private func start() {
        watch = eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: .milliseconds(100)) { [self] _ in
            let before = NIODeadline.now() - .nanoseconds(target.settings.defaultTimeout.nanoseconds)
            for place in connections.indices { connections[place]?.giveUp(ifWaitingSince: before) }
        }
        for _ in 0 ..< Self.dialledAtOnce { dialNext() }
    }

    package func submit(_ request: consuming LoadRequest, tag: Int, to receiver: any LoadReceiver) {
        guard inFlight < target.settings.maxPending else {
            let failure = LoadFailure("overloaded", "\(inFlight) requests wait already")
            return receiver.answered(tag, LoadReply(failure: failure))
        }
        let chosen = if let route = request.route { connections[route] } else { begun() ?? withRoom() ?? leastLately() }
        guard let connection = chosen, connection.isReady else {
            return receiver.answered(tag, LoadReply(failure: LoadFailure("unreachable", lastTrouble)))
        }
        inFlight += 1
        connection.ask(request, tag: tag, to: receiver)
        // A request that names its connection has nothing to share it with.
        guard request.route == nil else { return connection.send() }
        lastAsked = connection
        guard connection.unsent == 1 else { return }
        unsent.append(connection)
        guard unsent.count == 1 else { return }
        eventLoop.execute { [self] in
            lastAsked = nil
            for connection in exchange(&unsent, with: []) {
                connection.send()
                if connection.hasRoom { list(connection.place) }
            }
        }
    }

    package func close() async {
        try? await eventLoop.submit { [self] in
            watch.take()?.cancel()
            for connection in connections { connection?.close() }
        }.get()
    }

    // MARK: Which connection

    /// The one that took the last request of this tick, if it takes another. Bursts that were cut into pieces would cost more just when
    /// an open loop is behind.
    private func begun() -> PipelinedConnection? {
        guard let last = lastAsked, last.isReady else { return nil }
        return (target.keepsBurstsWhole ? last.unsent % target.pipeline != 0 : last.hasRoom) ? last : nil
    }

    private func withRoom() -> PipelinedConnection? {
        while let place = room.popFirst() {
            isListed[place] = false
            if let connection = connections[place], connection.hasRoom { return connection }
        }
        return nil
    }

    private func list(_ place: Int) {
        guard !isListed[place] else { return }
        isListed[place] = true
        room.append(place)
    }

    /// An open loop does not wait for room.
    private func leastLately() -> PipelinedConnection? {
        while ready > 0 {
            lastCrowded = (lastCrowded + 1) % connections.count
            if let connection = connections[lastCrowded], connection.isReady { return connection }
        }
        return nil
    }

    // MARK: Connections

    private func dialNext() {
        if let place = notDialled.popFirst() { dial(place) }
    }

    private func dial(_ place: Int) {
        guard isOpen else { return }
        let endpoint = target.endpoints[place]
        ClientBootstrap(group: eventLoop)
            .connectTimeout(.nanoseconds(target.settings.connectTimeout.nanoseconds))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { [self] channel in
                eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(PipelinedConnection(place: place, of: self))
                }
            }
            .connect(host: endpoint.host, port: endpoint.port)
            .whenFailure { [self] in ended(place, wasReady: false, DialFailure.text($0)) }
    }

    func opened(_ connection: PipelinedConnection) {
        if isOpen { connections[connection.place] = connection } else { connection.close() }
    }

    func becameReady(_ place: Int) {
        ready += 1
        list(place)
        if untried.remove(place) != nil { dialNext() }
    }

    func requestEnded(on connection: PipelinedConnection) {
        inFlight -= 1
        if connection.hasRoom { list(connection.place) }
    }

    func ended(_ place: Int, wasReady: Bool, _ why: String) {
        connections[place] = nil
        lastTrouble = "\(target.endpoints[place]): \(why)"
        if wasReady { ready -= 1 }
        if untried.remove(place) != nil { dialNext() }
        if isOpen { eventLoop.scheduleTask(in: .milliseconds(100)) { self.dial(place) } }
    }
}
