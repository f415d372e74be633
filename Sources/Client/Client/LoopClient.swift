// The shell around the client's machine: one event loop, its connections, its timers. Everything here is synchronous
// and confined to the loop; the async surface is `CoterieClient`. Programs that make many thousand requests a second
// (the benchmark) use this level: a call costs no task, no promise and no lock.

import CoterieClientMachine
import CoteriePrimitives
import CoterieRing
import CoterieWire
import DequeModule
import Logging
import NIOCore

/// Who waits for a call's outcome at the level of the event loop.
public protocol CompletionReceiver: AnyObject {
    /// Once for each call, on the event loop; `tag` is what the call was submitted with. It may submit more.
    func completed(_ tag: UInt64, _ completion: Completion)
}

/// A call on its way, to cancel it by.
public struct CallToken: Hashable, Sendable {
    let slot: Int
    let generation: UInt64
}

/// A client on one event loop, without concurrency. All functions are called on that loop.
///
/// ```swift
/// loop.execute {
///     let client = LoopClient(seeds: [seed], eventLoop: loop, logger: logger)
///     client.start()
///     _ = client.submit(ClientRequest(key: key, operation: .get), tag: 7, to: receiver)
/// }
/// ```
public final class LoopClient: @unchecked Sendable {
    public let eventLoop: any EventLoop
    let limits: Limits
    let logger: Logger
    var machine: ClientMachine
    var links: [LinkID: any ClientLink] = [:]
    let network: any ClientNetwork

    private var waiters: [Waiter] = []
    private var freeWaiters: [Int] = []
    private var generations: UInt64 = 0
    private var timers: [ClientTimer: Scheduled<Void>] = [:]
    private var inbox = UniqueDeque<ClientInput>()
    private var effects: [ClientEffect] = []
    private var isBusy = false
    /// So many reads leave without waiting for the end of the tick: else the nodes would have nothing to do while this client takes a long
    /// pipeline's answers, and then it would wait for them. Writes gain more by sharing an fsync.
    static let readsInABatch = 192
    private var batchedReads = 0
    /// So do so many requests in a row for one node, writes too: else that node, the other owners and this client would work by turns.
    static let longestRow = 256
    private var row = (node: 0, count: 0)
    private var whenClosed: [() -> Void] = []
    private var isClosed = false
    /// Called on the loop for each newer layout.
    public var whenLearnt: ((Layout) -> Void)?
    /// Called on the loop when a node has told a later round than any before.
    var whenRoundMoved: ((UInt64) -> Void)?
    private var toldRound: UInt64 = 0

    private struct Waiter {
        var receiver: (any CompletionReceiver)?
        var tag: UInt64
        var generation: UInt64
        var request: RequestID?
    }

    init(
        settings: ClientSettings, seeds: [Endpoint], clusterName: String?, limits: Limits, origin: UInt64,
        network: any ClientNetwork, logger: Logger
    ) {
        self.limits = limits
        self.logger = logger
        self.network = network
        eventLoop = network.eventLoop
        machine = ClientMachine(settings: settings, seeds: seeds, clusterName: clusterName, origin: origin)
    }

    // MARK: Calls

    /// Begins to connect. Once, before anything else.
    public func start() {
        eventLoop.assertInEventLoop()
        handle(.start)
    }

    /// Makes a request. `receiver` is retained until it has been told.
    @discardableResult
    public func submit(_ request: consuming ClientRequest, tag: UInt64, to receiver: any CompletionReceiver)
        -> CallToken
    {
        eventLoop.assertInEventLoop()
        generations += 1
        if !request.operation.isWrite { batchedReads += 1 }
        let generation = generations
        let waiter = Waiter(receiver: receiver, tag: tag, generation: generation, request: nil)
        let slot: Int
        if let free = freeWaiters.popLast() {
            slot = free
            waiters[slot] = waiter
        } else {
            slot = waiters.count
            waiters.append(waiter)
        }
        handle(.call(CallID(UInt64(slot)), consume request))
        return CallToken(slot: slot, generation: generation)
    }

    /// Ends a call if it has no outcome yet: its receiver is told at once.
    public func cancel(_ token: CallToken) {
        eventLoop.assertInEventLoop()
        guard waiters.indices.contains(token.slot), waiters[token.slot].generation == token.generation else { return }
        if let request = waiters[token.slot].request {
            handle(.cancel(request))
        } else {
            // It waits in the inbox still, behind what is being handled.
            eventLoop.assumeIsolated().execute { self.cancel(token) }
        }
    }

    /// Takes no more calls, answers those that wait and disconnects.
    public func close(_ then: @escaping () -> Void) {
        eventLoop.assertInEventLoop()
        if isClosed { return then() }
        whenClosed.append(then)
        handle(.close)
    }

    /// As `close`, without waiting for answers.
    public func abort() {
        eventLoop.assertInEventLoop()
        handle(.abort)
    }

    /// The newest layout learnt.
    public var layout: Layout? { machine.layout }
    /// Calls without an outcome.
    public var pending: Int { machine.pending }

    // MARK: The machine

    /// Feeds the machine. What its effects lead to meanwhile (a receiver that submits more) is handled behind them, so
    /// that no effect is overtaken by one of a later input.
    func handle(_ input: consuming ClientInput) {
        guard !isBusy else {
            inbox.append(consume input)
            return
        }
        isBusy = true
        step(consume input)
        while let next = inbox.popFirst() { step(next) }
        isBusy = false
        guard batchedReads >= Self.readsInABatch || row.count >= Self.longestRow else { return }
        (batchedReads, row.count) = (0, 0)
        network.flush()
    }

    private func step(_ input: consuming ClientInput) {
        if let id = input.callID { waiters[Int(id.rawValue)].request = machine.nextRequestID }
        machine.handle(consume input, at: network.now, into: &effects)
        if machine.round != toldRound {
            toldRound = machine.round
            whenRoundMoved?(toldRound)
        }
        // None is added meanwhile: further inputs wait.
        if effects.count > 1 { effects.reverse() }
        while let effect = effects.popLast() { perform(effect) }
    }

    private func perform(_ effect: consuming ClientEffect) {
        switch consume effect {
        case .send(let link, let message): send(message, over: link)
        case .complete(let id, let completion): complete(id, completion)
        case .connect(let link, let endpoint, let hello):
            links[link] = network.connect(endpoint, hello, LinkReceiver(client: self, link: link))
        case .disconnect(let link): links.removeValue(forKey: link)?.close()
        case .setTimer(let timer, let at): set(timer, at)
        case .cancelTimer(let timer): timers.removeValue(forKey: timer)?.cancel()
        case .learnt(let layout): whenLearnt?(layout)
        case .closed: closed()
        case .trace(let trace): log(trace)
        }
    }

    private func send(_ message: Message, over link: LinkID) {
        row = (link.node, link.node == row.node ? row.count + 1 : 1)
        guard links[link]?.send(message) != true, case .request(let request) = message else { return }
        inbox.append(.notSent(link, request.id))
    }

    private func complete(_ id: CallID, _ completion: Completion) {
        let slot = Int(id.rawValue)
        let waiter = exchange(&waiters[slot], with: Waiter(receiver: nil, tag: 0, generation: 0, request: nil))
        freeWaiters.append(slot)
        waiter.receiver?.completed(waiter.tag, completion)
    }

    private func set(_ timer: ClientTimer, _ at: Instant) {
        timers[timer]?.cancel()
        // Closing cancels it. A weak reference would make every other one to this object dearer to count.
        timers[timer] = network.schedule(at: at) { [self] in
            timers[timer] = nil
            if timer == .attention { tellWhatMoves() }
            handle(.timer(timer))
        }
    }

    /// A large value takes a while on a slow connection: its node is not silent meanwhile.
    private func tellWhatMoves() {
        for (id, link) in links where link.hasMoved() { handle(.moved(id)) }
    }

    private func closed() {
        isClosed = true
        let callbacks = whenClosed
        whenClosed = []
        for callback in callbacks { callback() }
    }

    private func log(_ trace: ClientTrace) {
        switch trace {
        case .connected(let endpoint, let member, let epoch):
            logger.debug("connected", metadata: ["node": "\(endpoint)", "member": "\(member)", "epoch": "\(epoch)"])
        case .disconnected(let endpoint, let why):
            logger.debug("disconnected", metadata: ["node": "\(endpoint)", "why": "\(why)"])
        case .cannotConnect(let endpoint, let why):
            logger.debug("cannot connect", metadata: ["node": "\(endpoint)", "why": "\(why)"])
        case .cutOff(let endpoint): logger.debug("reaches too few members", metadata: ["node": "\(endpoint)"])
        case .suspected(let endpoint): logger.debug("silent", metadata: ["node": "\(endpoint)"])
        case .badLayout(let endpoint, let why):
            logger.debug("unusable layout", metadata: ["node": "\(endpoint)", "why": "\(why)"])
        }
    }
}

extension ClientInput {
    /// Of a new call.
    fileprivate var callID: CallID? {
        switch self {
        case .call(let id, _): id
        default: nil
        }
    }
}

/// One link's events, on their way to the machine. What comes of a link that was let go is dropped.
final class LinkReceiver {
    private let client: LoopClient
    private let link: LinkID

    init(client: LoopClient, link: LinkID) {
        self.client = client
        self.link = link
    }

    func up(_ hello: Hello) {
        guard client.links[link] != nil else { return }
        client.handle(.linkUp(link, hello))
    }

    func received(_ message: Message) { client.handle(.received(link, message)) }

    func down(_ failure: LinkFailure) {
        guard client.links.removeValue(forKey: link) != nil else { return }
        client.handle(.linkDown(link, failure))
    }
}

/// A connection as the client uses it.
protocol ClientLink: AnyObject {
    /// False: certainly not sent.
    func send(_ message: Message) -> Bool
    /// Whether the node has sent or taken something since this was last asked, a part of a message maybe.
    func hasMoved() -> Bool
    /// Closes it; nothing more is told of it.
    func close()
}

/// What the client needs of the world: connections, time and timers of one event loop.
protocol ClientNetwork: AnyObject {
    var eventLoop: any EventLoop { get }
    var now: Now { get }
    /// Tells `receiver` later, never from within.
    func connect(_ endpoint: Endpoint, _ hello: Hello, _ receiver: LinkReceiver) -> any ClientLink
    /// Sends now what waits for the end of the tick.
    func flush()
    func schedule(at instant: Instant, _ body: @escaping () -> Void) -> Scheduled<Void>
}

extension LoopClient {
    /// Whether the layout is known and every node that requests may go to has all its connections.
    public var isFullyConnected: Bool {
        eventLoop.assertInEventLoop()
        return machine.isFullyConnected
    }

    /// What is wrong with every node, where none is connected or being tried; else nil.
    public var connectionTrouble: String? {
        eventLoop.assertInEventLoop()
        return machine.connectionTrouble
    }
}
