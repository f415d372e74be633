// Connections to the doors that answer in order, spread over the nodes. As other people's clients it knows no owners: a request takes
// a connection that has room. What is said in one tick of the event loop leaves together, on as few connections as hold it.

import CoterieCommandSupport
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import DequeModule
import NIOCore
import NIOPosix

final class PipeliningClient<Spoken: Dialect>: BenchClient, @unchecked Sendable {
    /// Where a connection is, or is to be.
    private struct Place {
        let endpoint: Endpoint
        var connection: PipelinedConnection<Spoken>?
    }

    let eventLoop: any EventLoop
    private let plan: BenchPlan
    private var receiver: (any BenchReceiver)?
    private var places: [Place]
    /// Places whose pipelines have room, each once. Some may have lost it since, or their connection.
    private var room = Deque<Int>()
    /// Whether each stands there. As a part of `Place` its type would be looked up at each answer.
    private var isListed: [Bool]
    /// The place that took the last request for which none had room.
    private var lastCrowded = 0
    private var unsent: [PipelinedConnection<Spoken>] = []
    /// In this tick.
    private var lastAsked: PipelinedConnection<Spoken>?
    private var underWay = 0
    private var ready = 0
    /// Places whose first attempt has not ended, and those that have not begun it.
    private var untried: Set<Int>
    private var notDialled: Range<Int>
    private var lastTrouble = ""
    private var watch: RepeatedTask?

    /// More would overflow a listener's queue, and wait a second for TCP to try again.
    private static var dialledAtOnce: Int { 64 }

    /// - Parameter number: which of `plan.threads`.
    init(_ plan: BenchPlan, number: Int, on eventLoop: any EventLoop) {
        self.plan = plan
        self.eventLoop = eventLoop
        places = stride(from: number, to: plan.connections, by: plan.threads).map {
            Place(endpoint: plan.endpoints[$0 % plan.endpoints.count])
        }
        isListed = places.map { _ in false }
        notDialled = places.indices
        untried = Set(places.indices)
    }

    var layout: Layout? { nil }
    var isFullyConnected: Bool { ready == places.count }
    var connectionTrouble: String? { ready == 0 && untried.isEmpty ? lastTrouble : nil }

    func start(for receiver: any BenchReceiver) {
        self.receiver = receiver
        for _ in 0 ..< Self.dialledAtOnce { dialNext() }
        let interval = TimeAmount.milliseconds(100)
        watch = eventLoop.scheduleRepeatedTask(initialDelay: interval, delay: interval) { [self] _ in
            let before = NIODeadline.now() - .nanoseconds(plan.timeout.nanoseconds)
            for place in places.indices { places[place].connection?.giveUp(ifWaitingSince: before) }
        }
    }

    func submit(_ request: BenchRequest, tag: Int) {
        guard underWay < BenchPlan.maxOpenInFlight || plan.rate == nil else {
            return refuse(tag, BenchFailure(code: "overloaded", message: "\(grouped(underWay)) requests wait already"))
        }
        guard let connection = begun() ?? withRoom() ?? leastLately() else {
            return refuse(tag, BenchFailure(code: "unreachable", message: lastTrouble))
        }
        underWay += 1
        connection.ask(request, tag: tag)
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

    private func refuse(_ tag: Int, _ failure: BenchFailure) { receiver?.answered(tag, .failed(failure)) }

    func close() -> EventLoopFuture<Void> {
        receiver = nil
        watch?.cancel()
        for place in places { place.connection?.close() }
        return eventLoop.makeSucceededVoidFuture()
    }

    // MARK: Which connection

    /// The one that took the last request of this tick, if it takes another. In an open loop that is a whole pipeline, whatever is unanswered:
    /// bursts cut into pieces would cost more just when the load is behind.
    private func begun() -> PipelinedConnection<Spoken>? {
        guard let last = lastAsked, last.isReady else { return nil }
        return (plan.rate == nil ? last.hasRoom : last.unsent % depth != 0) ? last : nil
    }

    private func withRoom() -> PipelinedConnection<Spoken>? {
        while let place = room.popFirst() {
            isListed[place] = false
            if let connection = places[place].connection, connection.hasRoom { return connection }
        }
        return nil
    }

    private func list(_ place: Int) {
        guard !isListed[place] else { return }
        isListed[place] = true
        room.append(place)
    }

    /// An open loop does not wait for room.
    private func leastLately() -> PipelinedConnection<Spoken>? {
        while ready > 0 {
            lastCrowded = (lastCrowded + 1) % places.count
            if let connection = places[lastCrowded].connection, connection.isReady { return connection }
        }
        return nil
    }

    // MARK: Connections

    private func dialNext() {
        if let place = notDialled.popFirst() { dial(place) }
    }

    private func dial(_ place: Int) {
        guard receiver != nil else { return }
        let endpoint = places[place].endpoint
        ClientBootstrap(group: eventLoop)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { [self] channel in
                eventLoop.makeCompletedFuture {
                    try Spoken.prepare(channel.pipeline.syncOperations)
                    try channel.pipeline.syncOperations.addHandler(
                        PipelinedConnection(Spoken(plan, at: endpoint), place: place, of: self))
                }
            }
            .connect(host: endpoint.host, port: endpoint.port)
            .whenFailure { [self] in ended(place, wasReady: false, DialFailure.text($0)) }
    }

    func opened(_ connection: PipelinedConnection<Spoken>) {
        if receiver == nil { connection.close() } else { places[connection.place].connection = connection }
    }

    func isReady(_ place: Int) {
        ready += 1
        list(place)
        if untried.remove(place) != nil { dialNext() }
    }

    /// - Parameter hasRoom: whether its connection takes another request for this one.
    func answered(_ tag: Int, _ answer: BenchAnswer, at place: Int, hasRoom: Bool) {
        underWay -= 1
        if hasRoom { list(place) }
        receiver?.answered(tag, answer)
    }

    func ended(_ place: Int, wasReady: Bool, _ why: String) {
        places[place].connection = nil
        lastTrouble = "\(places[place].endpoint): \(why)"
        if wasReady { ready -= 1 }
        if untried.remove(place) != nil { dialNext() }
        guard receiver != nil else { return }
        eventLoop.scheduleTask(in: .milliseconds(100)) { [self] in dial(place) }
    }

    /// Requests that a connection takes before it has no room.
    var depth: Int { plan.pipeline }
    var door: BenchDoor { plan.door }
}
