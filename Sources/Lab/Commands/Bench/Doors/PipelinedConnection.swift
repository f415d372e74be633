// One connection on which answers come in the order of their requests.

import CoterieWire
import DequeModule
import NIOCore

/// A request that waits for its answer. Within the generic class its type would be looked up at each use.
private struct Asked {
    let tag: Int
    let isRead: Bool
    let at: NIODeadline
}

/// The last handler of a channel. Confined to its event loop.
final class PipelinedConnection<Spoken: Dialect>: ChannelInboundHandler {
    typealias InboundIn = Spoken.Inbound
    typealias OutboundOut = Spoken.Outbound

    /// Its number among the client's.
    let place: Int
    private let client: PipeliningClient<Spoken>
    private var dialect: Spoken
    private var context: ChannelHandlerContext?
    private var asked = Deque<Asked>()
    private var greeted: NIODeadline?
    private(set) var isReady = false
    /// Requests that wait for the end of the tick.
    private(set) var unsent = 0

    init(_ dialect: Spoken, place: Int, of client: PipeliningClient<Spoken>) {
        self.dialect = dialect
        self.place = place
        self.client = client
    }

    /// Whether it takes another request.
    var hasRoom: Bool { isReady && asked.count < client.depth }

    func ask(_ request: BenchRequest, tag: Int) {
        dialect.ask(request)
        let ofThisTick = unsent > 0 ? asked.last?.at : nil
        asked.append(Asked(tag: tag, isRead: request.value == nil, at: ofThisTick ?? .now()))
        unsent += 1
    }

    func send() {
        unsent = 0
        guard let context else { return }
        for part in dialect.takeOutput() { context.write(wrapOutboundOut(part), promise: nil) }
        context.flush()
    }

    /// No answer can be left out, so all that wait end with the one that has waited too long.
    func giveUp(ifWaitingSince deadline: NIODeadline) {
        if let since = greeted ?? asked.first?.at, since < deadline { end("timeout", "no answer in time") }
    }

    func close() { end("closing", "the run is over") }

    // MARK: ChannelInboundHandler

    func channelActive(context: ChannelHandlerContext) {
        self.context = context
        client.opened(self)
        guard self.context != nil else { return }
        guard dialect.greet() else { return begin() }
        greeted = .now()
        send()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        dialect.receive(unwrapInboundIn(data))
        do throws(ForeignAnswer) {
            while self.context != nil, let answer = try dialect.nextAnswer() { try take(answer) }
        } catch {
            endWithForeigner()
        }
    }

    func channelInactive(context: ChannelHandlerContext) { end("disconnected", "the connection was closed") }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if error is IOError { end("disconnected", "the connection broke") } else { endWithForeigner() }
    }

    // MARK: Answers

    private func begin() {
        isReady = true
        client.isReady(place)
    }

    private func take(_ answer: BenchAnswer) throws(ForeignAnswer) {
        if greeted.take() != nil {
            if case .failed(let refusal) = answer { end(refusal.code, refusal.description) } else { begin() }
        } else if let first = asked.popFirst() {
            client.answered(first.tag, answer, at: place, hasRoom: hasRoom)
        } else if case .failed(let refusal) = answer {
            // So a door says that it takes no more connections.
            end(refusal.code, refusal.description)
        } else {
            throw ForeignAnswer()
        }
    }

    private func endWithForeigner() {
        end("malformed", "the server does not speak the \(client.door) protocol")
    }

    private func end(_ code: String, _ why: String) {
        guard let context = context.take() else { return }
        client.ended(place, wasReady: exchange(&isReady, with: false), why)
        context.close(promise: nil)
        while let request = asked.popFirst() {
            let failure = BenchFailure(code: code, message: why, outcome: request.isRead ? .notApplied : .unknown)
            client.answered(request.tag, .failed(failure), at: place, hasRoom: false)
        }
    }
}
