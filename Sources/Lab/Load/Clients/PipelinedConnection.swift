// One connection on which replies come in the order of their requests.

import CoterieRing
import CoterieWire
import DequeModule
import NIOCore

/// The only handler of its channel. Confined to its event loop.
final class PipelinedConnection: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// A request that waits for its replies.
    private struct Asked {
        let tag: Int
        /// Nil for the greeting.
        let receiver: (any LoadReceiver)?
        let replies: Int
        let isRead: Bool
        /// Only a reply with values, or a failure, can answer it.
        let isGet: Bool
        let at: NIODeadline
    }

    /// Its number among the client's connections.
    let place: Int
    private let client: PipeliningClient
    private let spoken: LoadProtocol
    private let pipeline: Int
    private let host: String
    private var context: ChannelHandlerContext?
    private var output = ByteBuffer()
    /// The beginning of a reply.
    private var unread: ByteBuffer?
    private var asked = Deque<Asked>()
    /// The replies that the oldest request has so far.
    private var gathered = (count: 0, reply: LoadReply())
    private(set) var isReady = false
    /// Requests that wait for the end of the tick.
    private(set) var unsent = 0

    init(place: Int, of client: PipeliningClient) {
        (self.place, self.client) = (place, client)
        (spoken, pipeline, host) = (client.target.spoken, client.target.pipeline, "\(client.target.endpoints[place])")
    }

    var hasRoom: Bool { isReady && asked.count < pipeline }

    func ask(_ request: LoadRequest, tag: Int, to receiver: (any LoadReceiver)?) {
        let isRead = request.isRead
        var (replies, isGet) = (1, false)
        switch request.body {
        case .object(let object):
            spoken.write(object, host: host, to: &output)
            isGet = isRead
        case .rendered(let bytes, let count, _):
            output.writeImmutableBuffer(bytes)
            replies = count
        }
        let at = (unsent > 0 ? asked.last?.at : nil) ?? .now()
        asked.append(Asked(tag: tag, receiver: receiver, replies: replies, isRead: isRead, isGet: isGet, at: at))
        unsent += 1
    }

    func send() {
        unsent = 0
        context?.writeAndFlush(wrapOutboundOut(output), promise: nil)
        output.clear()
    }

    /// No reply can be left out, so all requests end with the one that has waited too long.
    func giveUp(ifWaitingSince deadline: NIODeadline) {
        if let since = asked.first?.at, since < deadline { end("timeout", "no answer in time") }
    }

    func close() { end("closing", "the run is over") }

    // MARK: ChannelInboundHandler

    func channelActive(context: ChannelHandlerContext) {
        self.context = context
        client.opened(self)
        guard self.context != nil else { return }
        guard let greeting = client.target.greeting else { return becomeReady() }
        ask(greeting, tag: 0, to: nil)
        send()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var input = unwrapInboundIn(data)
        if var begun = unread.take() {
            begun.writeImmutableBuffer(input)
            input = begun
        }
        do {
            while input.readableBytes > 0, self.context != nil, let reply = try spoken.readReply(from: &input) {
                try take(reply)
            }
        } catch {
            return end("malformed", "the server does not speak the \(spoken) protocol")
        }
        guard input.readableBytes > 0 else { return }
        input.discardReadBytes()
        unread = input
    }

    func channelInactive(context: ChannelHandlerContext) { end("disconnected", "the connection was closed") }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { end("disconnected", "the connection broke") }

    // MARK: Replies

    private func becomeReady() {
        isReady = true
        client.becameReady(place)
    }

    private func take(_ reply: consuming LoadReply) throws(ForeignReply) {
        guard let first = asked.first else {
            // This is how a listener says that it takes no more connections.
            guard let refusal = reply.failure else { throw ForeignReply() }
            return end(refusal.code, refusal.description)
        }
        guard !first.isGet || reply.found != nil || reply.failure != nil else { throw ForeignReply() }
        if first.replies > 1 {
            // The first failure or miss stands for all replies.
            let isDecided = gathered.reply.failure != nil || gathered.reply.found == 0 && reply.failure == nil
            if !isDecided { swap(&gathered.reply, &reply) }
            gathered.count += 1
            guard gathered.count == first.replies else { return }
            reply = exchange(&gathered, with: (0, LoadReply())).reply
        }
        asked.removeFirst()
        if let receiver = first.receiver {
            client.requestEnded(on: self)
            receiver.answered(first.tag, reply)
        } else if let refusal = reply.failure {
            end(refusal.code, refusal.description)
        } else {
            becomeReady()
        }
    }

    private func end(_ code: String, _ why: String) {
        guard let context = context.take() else { return }
        client.ended(place, wasReady: exchange(&isReady, with: false), why)
        context.close(promise: nil)
        while let request = asked.popFirst() {
            guard let receiver = request.receiver else { continue }
            client.requestEnded(on: self)
            let failure = LoadFailure(code, why, outcome: request.isRead ? .notApplied : .unknown)
            receiver.answered(request.tag, LoadReply(failure: failure))
        }
    }
}
