// One client's connection behind SwiftNIO's decoder: when to read, when to begin a request, when to flush and when to close.
//
// Requests run one after the other, so a pipelined request sees what the one before it wrote. Only consecutive reads of keys run side by
// side, and are answered in their order. No request begins while the client does not take its answers, and nothing more is read while
// decoded parts wait: a client that sends without end holds a bounded amount of memory.

import CoterieAccess
import CoteriePrimitives
import CoterieTransport
import CoterieWire
import DequeModule
import Logging
import NIOCore
import NIOHTTP1
import Tracing

/// The last handler of a connection. Confined to its event loop, but for its `async` methods.
final class HTTPConnection: ChannelInboundHandler, @unchecked Sendable {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = ByteBuffer
    typealias BodyReceiver = (Result<ByteBuffer, any Error>) -> Void

    /// What the connections of a listener share.
    final class Service: Sendable {
        let settings: HTTPListener.Settings
        let limits: Limits
        /// Nil where nobody traces.
        let tracer: (any Tracer)?
        let logger: Logger
        let tasks = RouteTasks()
        /// What all clients together make the node hold.
        let held: ByteBudget

        init(settings: HTTPListener.Settings, limits: Limits, tracer: (any Tracer)?, logger: Logger) {
            self.settings = settings
            self.limits = limits
            self.tracer = tracer
            self.logger = logger
            held = ByteBudget(limit: limits.maxHeldBytes, requestLimit: settings.maxBodyBytes)
        }
    }

    private enum Part {
        case head(RequestHead)
        case body(ByteBuffer)
        case end
        case malformed
    }

    private enum Phase {
        /// Can transition to: answering, closing.
        case idle
        /// A route or the node is at work. Can transition to: collecting, idle, closing.
        case answering
        /// A route waits for the body. Can transition to: answering.
        case collecting(BodyReceiver)
        /// No further request begins, and what the client still sends is thrown away.
        case closing
    }

    let service: Service
    let eventLoop: any EventLoop
    private let bytes = RequestBytesHandler()
    /// Where a long pipeline waits for its next turn. Shared by the connections of the event loop.
    private let turns: YieldQueue
    private let hold: ClientHold
    private var logins: ConnectionLogins
    private var decoder: ByteToMessageHandler<HTTPRequestDecoder>
    /// Of the request that was decoded last. Java's client and `curl --http2` offer HTTP/2.
    private var offersUpgrade = false
    /// SwiftNIO's decoder parses nothing behind such a request, so a new one takes its place.
    private var isDecoderSpent = false
    private var body: RequestBodyReader
    private var context: ChannelHandlerContext?
    private var phase = Phase.idle
    private var parts = Deque<Part>()
    /// The requests that have begun behind the one that is being answered.
    private var ahead = Deque<CallRunner>()
    /// Whether all requests in progress are reads, so that the next read may begin.
    private var hasOnlyReads = false
    private var window = PipelineWindow(most: 32)
    private var isFlushPutOff = false
    private var isInputClosed = false
    private var isQuiescing = false
    private var isAdvancing = false
    private var needsFlush = false
    private var isPaused = false
    /// When a part of a request last came, or an answer ended.
    private var lastActive: NIODeadline
    private var idleTimer: Scheduled<Void>?
    /// The body's deadline, or while closing the end of the linger time.
    private var deadline: Scheduled<Void>?
    /// A stream that waits until the client has taken its last piece.
    private var blockedStream: EventLoopPromise<Void>?

    /// Decoding and reading pause when so many parts wait, until all are taken.
    private static let mostParts = 10

    /// Adds the decoder to the channel. The caller adds this handler behind it.
    init(on channel: any Channel, service: Service, logins: ConnectionLogins, turns: YieldQueue) throws {
        self.turns = turns
        self.service = service
        self.logins = logins
        eventLoop = channel.eventLoop
        hold = ClientHold(budget: service.held, limits: service.limits)
        body = RequestBodyReader(hold: hold)
        lastActive = eventLoop.now
        decoder = Self.makeDecoder(service.settings)
        // A connection that pauses keeps what its last reads have brought, outside every budget.
        try channel.syncOptions?.setOption(
            .recvAllocator, value: AdaptiveRecvByteBufferAllocator(minimum: 512, initial: 2_048, maximum: 64 << 10))
        try channel.pipeline.syncOperations.addHandlers(bytes, decoder)
    }

    private static func makeDecoder(_ settings: HTTPListener.Settings) -> ByteToMessageHandler<HTTPRequestDecoder> {
        var limits = NIOHTTPDecoderLimitConfiguration()
        limits.maxHeaderFieldSize = settings.maxHeaderBytes
        limits.maxHeaderListSize = settings.maxHeaderBytes
        limits.maxHeaderFieldCount = settings.maxHeaderFields
        return ByteToMessageHandler(
            HTTPRequestDecoder(limitConfiguration: limits), maximumBufferSize: limits.maxHeaderListSize + (1 << 20))
    }

    // MARK: The channel

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        hold.attach(to: context) { [unowned self] in closeOverBudget() }
        watchIdleness()
    }

    func channelInactive(context: ChannelHandlerContext) { tearDown() }

    /// A channel that never became active does not become inactive either.
    func handlerRemoved(context: ChannelHandlerContext) { tearDown() }

    private func tearDown() {
        (context, isInputClosed) = (nil, true)
        idleTimer.take()?.cancel()
        deadline.take()?.cancel()
        blockedStream.take()?.fail(ChannelError.ioOnClosedChannel)
        hold.end()
        ahead.removeAll()
        advance()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let decoded):
            let head = RequestHead(decoded, replacementCharacters: bytes.replacementCharacters)
            bytes.headEnded(bodyBytes: head?.contentLength ?? 0)
            offersUpgrade = head?.offersUpgrade == true
            add(head.map(Part.head) ?? .malformed)
        case .body(let piece): add(.body(piece))
        case .end:
            bytes.requestEnded()
            add(.end)
            isDecoderSpent = offersUpgrade
            if isDecoderSpent { pause() }
        }
        lastActive = eventLoop.now
    }

    private func add(_ part: consuming Part) {
        parts.append(part)
        if parts.count >= Self.mostParts { pause() }
    }

    private func pause() {
        isPaused = true
        bytes.pause()
    }

    private func resume() {
        guard exchange(&isDecoderSpent, with: false), let pipeline = context?.pipeline.syncOperations else {
            bytes.resume()
            return advance()
        }
        pipeline.removeHandler(decoder).assumeIsolated().whenSuccess { [self] in
            decoder = Self.makeDecoder(service.settings)
            do { try pipeline.addHandler(decoder, position: .after(bytes)) } catch { return abort() }
            resume()
        }
    }

    /// A request begins only now: a short body has come with its head then, and needs no deadline.
    func channelReadComplete(context: ChannelHandlerContext) { advance() }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // The decoder reports every read that follows its error.
        if case ByteToMessageDecoderError.dataReceivedInErrorState = error { return add(.malformed) }
        service.logger.debug("a client's connection failed", metadata: ["error": "\(error)"])
        guard error is HTTPParserError else { return abort() }
        add(.malformed)
        advance()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent {
            isQuiescing = true
        } else if case .some(.inputClosed) = event as? ChannelEvent {
            isInputClosed = true
        } else {
            return context.fireUserInboundEventTriggered(event)
        }
        if case .closing = phase, deadline != nil { return abort() }
        advance()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        hold.countAnswers()
        guard context.channel.isWritable else { return }
        lastActive = eventLoop.now
        blockedStream.take()?.succeed()
        advance()
    }

    private var isWritable: Bool { context?.channel.isWritable == true }

    // MARK: Requests

    /// Takes the parts whose turn it is. All answers that this gives leave with one flush.
    private func advance() {
        guard !isAdvancing else { return }
        isAdvancing = true
        while takePart() {}
        isAdvancing = false
        if ahead.isEmpty { flush() } else { flushBehindTick() }
        guard parts.isEmpty, exchange(&isPaused, with: false) else { return }
        turns.run { self.resume() }
    }

    /// - Returns: whether to go on.
    private func takePart() -> Bool {
        switch phase {
        case .idle: return beginRequest()
        case .collecting: return takeBodyPart()
        case .answering: return hasOnlyReads && beginAhead()
        case .closing:
            parts.removeAll()
            ahead.removeAll()
            return false
        }
    }

    private func beginRequest() -> Bool {
        guard isWritable else { return false }
        if let next = ahead.popFirst() {
            phase = .answering
            body.begin(next.head)
            next.takeTurn()
            return true
        }
        switch parts.popFirst() {
        case .head(let head):
            phase = .answering
            body.begin(head)
            hasOnlyReads = CallRunner(head, routes: logins.routes(for: head.fields), on: self).begin()
        // The end of a request whose route has not asked for a body.
        case .body, .end: break
        case .malformed: refuseMalformed()
        case nil:
            guard isInputClosed || isQuiescing else { return false }
            phase = .closing
            context?.closeBehindWrites()
        }
        return true
    }

    private func beginAhead() -> Bool {
        switch parts.first {
        case .end: parts.removeFirst()
        case .head(let head) where head.isBareRead && ahead.count + 1 < window.size && isWritable:
            parts.removeFirst()
            let runner = CallRunner(head, routes: logins.routes(for: head.fields), on: self)
            ahead.append(runner)
            hasOnlyReads = runner.begin(isAhead: true)
        case .head, .body, .malformed, nil: return false
        }
        return true
    }

    /// A large read that has begun ahead waits at the node while the client does not take its answers.
    var flow: ClientFlow { hold.flow }

    /// Counts a reply that waits for its turn, or with a negative number that its turn has come.
    func holdResults(_ bytes: Int) { if !hold.addResults(bytes) { closeOverBudget() } }

    // MARK: Bodies

    var isBodyAsked: Bool { body.isAsked }

    /// Reads the body of the request in progress. Fails with a `Problem`, or with `RequestBodyReader.CutOff`.
    func collectBody(_ limit: Call.BodyLimit, then receiver: @escaping BodyReceiver) {
        do { try body.ask(limit) } catch { return receiver(.failure(error)) }
        if body.expectsContinue { write(ResponseEncoding.proceed) }
        phase = .collecting(receiver)
        advance()
    }

    /// The same for a route's task.
    func body(within limit: Call.BodyLimit) async throws -> ByteBuffer {
        try await withCheckedThrowingContinuation { done in
            eventLoop.execute { self.collectBody(limit) { done.resume(with: $0) } }
        }
    }

    private func takeBodyPart() -> Bool {
        switch parts.popFirst() {
        case .body(let piece): do { try body.add(piece) } catch { endBody(.failure(error)) }
        case .end: endBody(.success(body.whole()))
        case nil where !isInputClosed:
            // A client that sends byte by byte is never idle: the whole body has one deadline.
            if deadline == nil { deadline = schedule(in: service.settings.bodyTimeout.timeAmount, abort) }
            return false
        case .head, .malformed, nil: endBody(.failure(RequestBodyReader.CutOff()))
        }
        return true
    }

    private func endBody(_ result: Result<ByteBuffer, any Error>) {
        deadline.take()?.cancel()
        if case .collecting(let receiver) = exchange(&phase, with: .answering) { receiver(result) }
    }

    // MARK: Answers

    func write(_ bytes: ByteBuffer) {
        needsFlush = true
        hold.willWrite(bytes)
        context?.write(wrapOutboundOut(bytes), promise: nil)
    }

    func flush() {
        guard exchange(&needsFlush, with: false) else { return }
        context?.flush()
        hold.didFlush()
    }

    /// The replies to reads that began together mostly come in one tick.
    private func flushBehindTick() {
        guard needsFlush, !exchange(&isFlushPutOff, with: true) else { return }
        eventLoop.assumeIsolated().execute { [self] in
            isFlushPutOff = false
            flush()
        }
    }

    /// Sends a piece of a stream, and returns when the client can take more. Throws once the connection has ended.
    func send(_ piece: ByteBuffer) async throws {
        try await eventLoop.flatSubmit { [self] () -> EventLoopFuture<Void> in
            write(piece)
            flush()
            if context == nil { return eventLoop.makeFailedFuture(ChannelError.ioOnClosedChannel) }
            if isWritable { return eventLoop.makeSucceededVoidFuture() }
            let taken = eventLoop.makePromise(of: Void.self)
            blockedStream = taken
            return taken.futureResult
        }.get()
    }

    /// The answer to the request in progress is written.
    /// - Parameter bytes: of its body, if that was whole in memory.
    func endAnswer(closing: Bool, bytes: Int = 0) {
        window.sent(1, bytes: bytes)
        body.end()
        lastActive = eventLoop.now
        phase = closing ? .closing : .idle
        if closing { linger() }
        advance()
    }

    func refuseMalformed() {
        write(ResponseEncoding.malformed)
        endAnswer(closing: true)
    }

    /// The answer cannot be completed. Only the end of the connection can tell the client.
    func abandonAnswer() {
        abort()
        endAnswer(closing: true)
    }

    // MARK: Ending

    private func closeOverBudget() {
        service.logger.warning("a client is disconnected: \(ClientHold.overBudget)")
        abort()
    }

    /// Closes at once, whatever is unsent.
    private func abort() { context?.close(promise: nil) }

    /// Ends the output behind the last answer, and the input a while later. A close with unread input would reset the connection, and
    /// the client might lose the answer.
    private func linger() {
        guard let context else { return }
        let written = eventLoop.makePromise(of: Void.self)
        written.futureResult.assumeIsolated().whenComplete { [self] _ in
            guard let context = self.context, !isInputClosed, !isQuiescing else { return abort() }
            deadline = schedule(in: service.settings.lingerTimeout.timeAmount, abort)
            context.close(mode: .output, promise: nil)
        }
        context.writeAndFlush(wrapOutboundOut(ByteBuffer()), promise: written)
    }

    /// A client that waits for the node is not idle. One that does not take its answers is timed by `ClientHold`.
    private func watchIdleness() {
        let timeout = service.settings.idleTimeout.timeAmount
        let waitsForClient = if case .answering = phase { false } else { isWritable }
        let left = waitsForClient ? lastActive + timeout - eventLoop.now : timeout
        if left > .zero { idleTimer = schedule(in: left, watchIdleness) } else { abort() }
    }

    private func schedule(in delay: TimeAmount, _ fire: @escaping () -> Void) -> Scheduled<Void> {
        eventLoop.assumeIsolated().scheduleTask(in: delay, fire)
    }
}
