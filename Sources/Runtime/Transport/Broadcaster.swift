// Broadcasts between the listeners of all members, for pub/sub and wake-ups.
//
// What must hold: **a receiver gets the broadcasts of one sender in their order, and each at most once.** They share the pair's one
// connection, and nothing is sent again. Only a broadcast beyond `Limits.maxFrameBytes` travels in pieces, and may be overtaken.

import CoteriePrimitives
import CoterieWire
import NIOCore
import Synchronization

/// Takes a broadcast, and returns its answer or nil.
public typealias BroadcastReceiver = @Sendable (Broadcast) -> ByteBuffer?

/// Sends one node's broadcasts, delivers those of all nodes, and gathers answers. Confined to the network's event loop.
public final class Broadcaster: @unchecked Sendable {
    /// A receiver on its event loop.
    private final class Mailbox: Sendable {
        let eventLoop: any EventLoop
        let receiver: BroadcastReceiver
        let waitingBytes = Atomic(0)

        init(_ receiver: @escaping BroadcastReceiver, on eventLoop: any EventLoop) {
            self.eventLoop = eventLoop
            self.receiver = receiver
        }
    }

    /// A broadcast whose sender waits for answers.
    private struct Question {
        /// This node is among them until its own receivers have answered.
        var awaited: Set<MemberNumber>
        var answers: [ByteBuffer] = []
        let timer: Scheduled<Void>
        let done: @Sendable ([ByteBuffer]) -> Void
    }

    private unowned let network: Network
    private let eventLoop: any EventLoop
    private let me: MemberNumber
    private var mailboxes: [Mailbox] = []
    private var questions: [UInt64: Question] = [:]
    private var lastCorrelationID: UInt64 = 0
    /// Members that have let a question time out. They are still asked, but not awaited until they reply to anything.
    private var silent: Set<MemberNumber> = []

    /// About what a broadcast that waits takes beside its name and payload.
    private static let bytesOfBroadcast = 256

    init(_ network: Network) {
        self.network = network
        eventLoop = network.eventLoop
        me = network.local.number
    }

    /// Adds a receiver for the node's life. It is called on its event loop, never from within `send`. While
    /// `Limits.maxPeerBacklogBytes` wait for that loop, it misses broadcasts.
    public func register(on eventLoop: any EventLoop, _ receiver: @escaping BroadcastReceiver) {
        self.eventLoop.assertInEventLoop()
        mailboxes.append(Mailbox(receiver, on: eventLoop))
    }

    /// A receiver may hold the node, and with it the lock of the data directory.
    func removeReceivers() { mailboxes = [] }

    /// Delivers to this node's receivers, and sends to every connected member whose backlog has room.
    /// - Parameter done: gets the answers that arrive within `TransportSettings.broadcastTimeout`, never before this returns.
    public func send(_ broadcast: Broadcast, answers done: (@Sendable ([ByteBuffer]) -> Void)?) {
        eventLoop.assertInEventLoop()
        if done != nil { lastCorrelationID += 1 }
        let id = done == nil ? 0 : lastCorrelationID
        let message = Message.broadcastRequest(BroadcastRequest(correlationID: id, broadcast: broadcast))
        let reached = network.peers.keys.filter { network.send(message, to: $0) }
        guard let done else { return deliver(broadcast, then: nil) }
        let timer = eventLoop.scheduleTask(in: network.settings.broadcastTimeout.timeAmount) { self.timeOut(id) }
        questions[id] = Question(awaited: Set(reached).subtracting(silent).union([me]), timer: timer, done: done)
        deliver(broadcast) { self.take($0, of: self.me, for: id) }
    }

    func receive(_ request: BroadcastRequest, on connection: Connection) {
        guard request.correlationID != 0 else { return deliver(request.broadcast, then: nil) }
        // The reply takes the request's connection or none: a later one may lead to a process that numbers its questions anew.
        deliver(request.broadcast) { [id = request.correlationID] answers in
            _ = connection.send(.broadcastReply(BroadcastReply(correlationID: id, answers: answers)))
        }
    }

    func receive(_ reply: BroadcastReply, from member: MemberNumber) {
        silent.remove(member)
        take(reply.answers, of: member, for: reply.correlationID)
    }

    /// The member's connection has ended, so no reply of it will come.
    func forget(_ member: MemberNumber) {
        silent.remove(member)
        for (id, question) in questions where question.awaited.contains(member) { take([], of: member, for: id) }
    }

    /// - Parameter done: is called on the network's event loop, never before this returns.
    private func deliver(_ broadcast: Broadcast, then done: (@Sendable ([ByteBuffer]) -> Void)?) {
        let bytes = Self.bytesOfBroadcast + broadcast.name.readableBytes + broadcast.payload.readableBytes
        var answers: [EventLoopFuture<ByteBuffer?>] = []
        for mailbox in mailboxes
        where mailbox.waitingBytes.load(ordering: .relaxed) < network.limits.maxPeerBacklogBytes {
            mailbox.waitingBytes.add(bytes, ordering: .relaxed)
            let promise = done == nil ? nil : eventLoop.makePromise(of: ByteBuffer?.self)
            if let promise { answers.append(promise.futureResult) }
            mailbox.eventLoop.execute {
                mailbox.waitingBytes.subtract(bytes, ordering: .relaxed)
                let answer = mailbox.receiver(broadcast)
                promise?.succeed(answer)
            }
        }
        guard let done else { return }
        // Not at once: there may be no receiver, or one on another loop may have answered already.
        eventLoop.execute { [answers, eventLoop] in
            EventLoopFuture.whenAllSucceed(answers, on: eventLoop).whenSuccess { done($0.compactMap(\.self)) }
        }
    }

    private func take(_ answers: [ByteBuffer], of member: MemberNumber, for id: UInt64) {
        guard var question = questions.removeValue(forKey: id) else { return }
        question.awaited.remove(member)
        question.answers += answers
        if question.awaited.isEmpty { finish(question) } else { questions[id] = question }
    }

    private func timeOut(_ id: UInt64) {
        guard let question = questions.removeValue(forKey: id) else { return }
        silent.formUnion(question.awaited.subtracting([me]))
        finish(question)
    }

    /// The sender is called outside of whatever the network is doing, because it may send again.
    private func finish(_ question: Question) {
        question.timer.cancel()
        eventLoop.execute { [done = question.done, answers = question.answers] in done(answers) }
    }
}
