// A connection whose client may send many requests before it reads an answer: when to read, when to begin requests, when to flush and
// when to close. It all happens on the event loop, without promises or tasks; answers that are ready in one tick leave with one flush.
//
// What bounds it: a request's length, the requests in progress, and the bytes that wait to be sent. Beyond them nothing more is read,
// so a client that sends without end or never reads its answers holds a bounded amount of memory.

import CoteriePrimitives
import CoterieTransport
import CoterieWire
import Logging
import NIOCore

/// The channel handler of a RESP or Riak connection. Confined to its event loop.
public final class PipelinedSession: ChannelDuplexHandler, @unchecked Sendable {
    public typealias InboundIn = ByteBuffer
    public typealias OutboundIn = ByteBuffer
    public typealias OutboundOut = ByteBuffer

    /// What the protocols choose differently.
    public struct Settings: Sendable {
        let frameTimeout: TimeSpan
        let closeTimeout: TimeSpan
        let idleTimeout: TimeSpan
        let bytesReadWhileBlocked: Int

        /// - Parameters:
        ///   - frameTimeout: a request that stays incomplete ends the connection after one to two times this.
        ///   - closeTimeout: how long a client may take to read its last answers.
        ///   - idleTimeout: a client that sends nothing for this long is disconnected; zero: never.
        ///   - bytesReadWhileBlocked: how much is still read from a client that does not take its answers.
        public init(
            frameTimeout: TimeSpan, closeTimeout: TimeSpan, idleTimeout: TimeSpan = .zero,
            bytesReadWhileBlocked: Int = 0
        ) {
            self.frameTimeout = frameTimeout
            self.closeTimeout = closeTimeout
            self.idleTimeout = idleTimeout
            self.bytesReadWhileBlocked = bytesReadWhileBlocked
        }
    }

    private enum Phase: Comparable {
        case reading
        /// The client has closed its side. The whole requests that it has sent are still answered.
        case inputClosed
        /// No further request begins.
        case draining
        /// All is answered; the connection closes when the client has taken it.
        case closing
    }

    /// Held until the connection ends, which breaks the cycle between the two.
    public var handler: (any PipelineHandler)?
    public let roster: Roster
    public let hold: ClientHold
    /// Answers that are written and not flushed; kept for its memory.
    public var output = ByteBuffer()
    /// When bytes last came, or the client was last kept waiting.
    public private(set) var lastHeard = NIODeadline.uptimeNanoseconds(0)

    private let settings: Settings
    private let logger: Logger
    @usableFromInline var context: ChannelHandlerContext?
    private var phase = Phase.reading
    private var isInTurn = false
    /// It has had the event loop for long enough: others have their turn before it goes on.
    private var isResting = false
    private var isOnRoster = false
    private var wantsRead = false
    private var frameTimer: FramePatience?
    /// The idle timeout, or while closing the close timeout.
    private var timer: Scheduled<Void>?

    /// Answers leave in pieces of about this size, so that what the client does not take is known.
    @inlinable public static var pieceBytes: Int { 64 << 10 }
    private static let keptCapacity = 16 << 10
    /// Requests of fewer bytes wait for those of the other connections. More are a batch by themselves, and count against the limits.
    private static let fewBytes = 512

    /// - Parameter held: what all connections of the listener may hold together.
    public init(settings: Settings, roster: Roster, held: ByteBudget, logger: Logger) {
        self.settings = settings
        self.roster = roster
        self.logger = logger
        hold = ClientHold(budget: held, limits: roster.node.limits)
    }

    @inlinable public var isOpen: Bool { context != nil }
    /// Whether further requests may come.
    public var isReading: Bool { isOpen && phase == .reading }

    /// The client has been silent because it was kept waiting. Timeouts count from now.
    public func excuseSilence() { lastHeard = roster.eventLoop.now }

    // MARK: The channel

    public func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        hold.attach(to: context) { [unowned self] in closeOverBudget() }
        lastHeard = context.eventLoop.now
        frameTimer = FramePatience(settings.frameTimeout, on: context.eventLoop) { [unowned self] in
            timeOut("a request stayed incomplete")
        }
        if settings.idleTimeout > .zero { watchIdleness() }
    }

    public func channelInactive(context: ChannelHandlerContext) {
        // A client that does not wait for the answer has still sent the request.
        if isOnRoster, let handler { beginRequests(handler) }
        tearDown()
        context.fireChannelInactive()
    }

    /// A channel that never became active does not become inactive either.
    public func handlerRemoved(context: ChannelHandlerContext) { tearDown() }

    private func tearDown() {
        context = nil
        handler.take()?.connectionEnded()
        timer.take()?.cancel()
        frameTimer.take()?.end()
        hold.end()
    }

    public func errorCaught(context: ChannelHandlerContext, error: any Error) {
        logger.debug("a client's connection failed", metadata: ["error": "\(error)"])
        context.close(promise: nil)
    }

    public func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent {
            if isOnRoster, let handler { beginRequests(handler) }
            stopReading()
        } else if case .some(.inputClosed) = event as? ChannelEvent {
            phase = max(phase, .inputClosed)
        } else {
            return context.fireUserInboundEventTriggered(event)
        }
        handler?.inputEnded()
        runTurn()
    }

    public func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard phase < .draining, let handler else { return }
        lastHeard = context.eventLoop.now
        guard handler.receive(unwrapInboundIn(data)) >= Self.fewBytes else { return scheduleTurn() }
        // The node is asked at once; answers wait for the tick's end, so that they leave together.
        beginRequests(handler)
        let backlog = handler.backlog
        if backlog.hasAnswer { scheduleTurn() }
        watchFrame(backlog)
        if !hold.holdsRequest(backlog.unreadBytes) { closeOverBudget() }
        if handler.isWaiting, backlog.unreadBytes > settings.bytesReadWhileBlocked {
            disconnect("it sent too much behind a request that waits")
        }
    }

    /// Reads on only while there is room for more.
    public func read(context: ChannelHandlerContext) {
        if let handler, mayRead(handler.backlog) { context.read() } else { wantsRead = true }
    }

    public func channelWritabilityChanged(context: ChannelHandlerContext) {
        hold.countAnswers()
        handler?.writabilityChanged()
        runTurn()
        context.fireChannelWritabilityChanged()
    }

    private var isWritable: Bool { context?.channel.isWritable == true }

    private func mayRead(_ backlog: Backlog) -> Bool {
        guard isWritable else { return backlog.unreadBytes < settings.bytesReadWhileBlocked }
        return !isResting && !backlog.hasParsed && backlog.hasRoom && !hold.isFull || handler?.isWaiting == true
    }

    // MARK: Turns

    /// Asks for a turn at the end of this tick: an answer is ready, or a request may begin.
    public func scheduleTurn() {
        guard !isOnRoster, isOpen else { return }
        isOnRoster = true
        roster.add(self)
    }

    /// What `scheduleTurn` has asked for.
    func takeTurn() {
        isOnRoster = false
        runTurn()
    }

    /// The handler's time slice is over: it begins nothing until others have had the event loop.
    public func rest() {
        isResting = true
        roster.resting.runLater {
            self.isResting = false
            self.runTurn()
        }
    }

    /// Begins what can begin now, and sends what is answered; what leaves makes room for more.
    private func runTurn() {
        guard !isInTurn, let handler else { return }
        isInTurn = true
        repeat { beginRequests(handler) } while handler.writeAnswers()
        isInTurn = false
        flush()
        let backlog = handler.backlog
        // Unread bytes have not grown, so this only gives back.
        _ = hold.holdsRequest(backlog.unreadBytes)
        watchFrame(backlog)
        if phase != .reading { closeIfDone(backlog) }
        if wantsRead, mayRead(backlog) {
            wantsRead = false
            context?.read()
        }
    }

    private func beginRequests(_ handler: any PipelineHandler) {
        if !isResting, isWritable { handler.beginRequests() }
    }

    // MARK: Output

    /// Writes encoded bytes; long ones leave without a copy.
    public func write(_ bytes: ByteBuffer) {
        if bytes.readableBytes >= Self.pieceBytes { return flush(followedBy: bytes) }
        output.writeImmutableBuffer(bytes)
        flushIfLong()
    }

    /// Writes a frame that no request has asked for, behind the answers that are ready. Not to be called from within a turn.
    /// - Parameter limit: a client is disconnected that has more bytes than this left to take.
    /// - Returns: false if the client will not get the frame.
    public func push(_ frame: ByteBuffer, unsentAtMost limit: Int) -> Bool {
        guard phase < .draining, let handler else { return false }
        // Sending may call back, and a turn would write into the middle of an answer.
        isInTurn = true
        _ = handler.writeAnswers()
        write(frame)
        isInTurn = false
        scheduleTurn()
        if !isWritable, output.readableBytes + hold.unsentBytes > limit { disconnect("it does not take its messages") }
        return isOpen
    }

    /// Whether so many bytes may be written to `output` outside of a turn. They leave with the next one.
    public func takesAtOnce(_ bytes: Int) -> Bool { !isInTurn && output.readableBytes + bytes <= Self.keptCapacity }

    /// To be called after writing to `output`.
    @inlinable public func flushIfLong() {
        if output.readableBytes >= Self.pieceBytes { flush() }
    }

    /// Sends what was written, without waiting for the end of the turn.
    public func flushNow() { flush() }

    @usableFromInline func flush(followedBy long: ByteBuffer? = nil) {
        guard let context, output.readableBytes > 0 || long != nil else { return }
        // Emptied first: sending may call back to say that the channel can take more.
        var bytes = ByteBuffer()
        swap(&bytes, &output)
        hold.willWrite(long ?? bytes)
        handler?.willSend(bytes: bytes.readableBytes + (long?.readableBytes ?? 0))
        if bytes.readableBytes > 0 { context.write(wrapOutboundOut(bytes), promise: nil) }
        if let long { context.write(wrapOutboundOut(long), promise: nil) }
        context.flush()
        hold.didFlush()
        // Where the operating system took all at once, the buffer is ours alone again and is reused.
        if output.capacity == 0, bytes.capacity <= Self.keptCapacity {
            bytes.clear()
            output = bytes
        }
    }

    // MARK: Ending

    /// Begins no further request, and ends the connection when those in progress are answered.
    public func stopReading() {
        phase = max(phase, .draining)
        handler?.discardInput()
    }

    /// The listener's clients hold too much together, and this one has to go.
    public func closeOverBudget() { disconnect(ClientHold.overBudget) }

    private func disconnect(_ reason: String) {
        logger.warning("a client is disconnected: \(reason)")
        context?.close(promise: nil)
    }

    private func closeIfDone(_ backlog: Backlog) {
        // While the channel is not writable, unread bytes may be whole requests.
        guard let context, !isResting, backlog.isSettled, phase == .draining || phase == .inputClosed && isWritable
        else { return }
        phase = .closing
        setTimer(settings.closeTimeout) { self.timeOut("the last answers were not taken") }
        context.closeBehindWrites()
    }

    private func watchFrame(_ backlog: Backlog) {
        // While something else holds the connection up, unread bytes may be whole requests.
        let isPartial = backlog.unreadBytes > 0 && backlog.isSettled && !isResting && isWritable
        frameTimer?.watch(isPartial: isPartial, behind: backlog.begun)
    }

    private func watchIdleness() {
        guard let backlog = handler?.backlog else { return }
        let silence = TimeSpan(nanoseconds: (roster.eventLoop.now - lastHeard).nanoseconds)
        let isIdle = backlog.isSettled && backlog.unreadBytes == 0 && handler?.isListening == false
        let left = isIdle ? settings.idleTimeout - silence : settings.idleTimeout
        if left > .zero { setTimer(left) { self.watchIdleness() } } else { timeOut("it was idle") }
    }

    private func setTimer(_ delay: TimeSpan, _ fire: @escaping () -> Void) {
        timer?.cancel()
        timer = roster.eventLoop.assumeIsolated().scheduleTask(in: delay.timeAmount, fire)
    }

    private func timeOut(_ reason: String) {
        logger.info("a client timed out", metadata: ["reason": "\(reason)"])
        context?.close(promise: nil)
    }
}
