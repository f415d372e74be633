// One connection: bytes in, requests to the node, answers out in order. Everything happens on its event loop,
// without promises or tasks; answers that are ready in one tick leave with one flush.
//
// What bounds it: a frame's length, requests under way, and bytes that wait to be sent. Beyond them nothing more is read,
// so that a client that sends without end or never reads its answers holds what it holds and no more.

import CoteriePrimitives
import CoterieTransport
import CoterieWire
import Logging
import NIOCore

/// A client's connection. Confined to its event loop.
final class RiakSession: ChannelDuplexHandler, @unchecked Sendable {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let settings: RiakDoor.Settings
    private let logger: Logger
    private let hold: ClientHold
    private let resting: YieldQueue
    private var conversation: RiakProtocol
    private var frames: FrameReader
    private var answers = AnswerQueue()
    private var window: PipelineWindow
    /// A frame whose turn has not come.
    private var held: RiakFrame?
    /// The rest of an answer, until the client has taken what was sent.
    private var paused: (() -> Void)?
    private var context: ChannelHandlerContext?
    private var isBeginning = false
    /// It has had the event loop for long enough: its next frame is held until others have had their turn.
    private var isResting = false
    private var isFlushSet = false
    private var wantsRead = false
    /// Nothing more is read: the client has closed its side, or sent what is no frame.
    private var isEnding = false
    /// All is answered; the connection closes when the client has taken it.
    private var isClosing = false
    /// It does not take it for ever.
    private var closing: Scheduled<Void>?
    /// A client that begins a frame has to end it in time.
    private var patience: FramePatience?

    init(
        _ conversation: RiakProtocol, settings: RiakDoor.Settings, held: ByteBudget, resting: YieldQueue, logger: Logger
    ) {
        self.conversation = conversation
        self.settings = settings
        self.resting = resting
        self.logger = logger
        frames = FrameReader(maxBytes: conversation.node.limits.maxFrameBytes)
        hold = ClientHold(budget: held, limits: conversation.node.limits)
        window = PipelineWindow(most: settings.maxPipelined)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        patience = FramePatience(settings.frameTimeout, on: context.eventLoop) { [unowned self] in
            logger.info("a client began a frame and did not end it in time")
            self.context?.close(promise: nil)
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        self.context = nil
        paused = nil
        closing?.cancel()
        patience?.end()
        hold.end()
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        logger.debug("a protobuf connection failed", metadata: ["error": "\(error)"])
        context.close(promise: nil)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent { return end() }
        guard case .some(.inputClosed) = event as? ChannelEvent else {
            context.fireUserInboundEventTriggered(event)
            return
        }
        isEnding = true
        closeIfDone()
    }

    // MARK: Reading

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isEnding else { return }
        frames.receive(unwrapInboundIn(data))
        begin()
        if !hold.holdsRequest(frames.waiting) { closeGreedy() }
    }

    /// Reads on only while there is room for more.
    func read(context: ChannelHandlerContext) {
        if isFull { wantsRead = true } else { context.read() }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if !hold.holdsAnswers(in: context.channel) { closeGreedy() }
        if context.channel.isWritable, let goOn = paused {
            paused = nil
            goOn()
        }
        begin()
        context.fireChannelWritabilityChanged()
    }

    private var isFull: Bool {
        held != nil || answers.count >= window.size || hold.isFull || !(context?.channel.isWritable ?? false)
    }

    /// Begins what can begin now, and sends what is answered; what leaves makes room for more.
    private func begin() {
        guard !isBeginning else { return }
        isBeginning = true
        repeat { beginFrames() } while send()
        isBeginning = false
        // What was begun is held no more: it only gives back.
        _ = hold.holdsRequest(frames.waiting)
        // While nothing is begun for want of room, what waits may be whole.
        let isPartial = held == nil && frames.waiting > 0 && !isEnding && answers.count < window.size
        patience?.watch(isPartial: isPartial, behind: frames.count)
        closeIfDone()
        if wantsRead, !isFull {
            wantsRead = false
            context?.read()
        }
    }

    private func beginFrames() {
        guard !isResting, held != nil || frames.waiting > 0, let eventLoop = context?.eventLoop else { return }
        let slice = TimeSlice(on: eventLoop)
        while let context, context.channel.isWritable, answers.count < window.size, let frame = nextFrame() {
            if slice.isOver { return rest(before: frame) }
            let key = RiakProtocol.key(of: frame)
            guard answers.admits(key) else {
                held = frame
                return
            }
            hold.addRequests(frame.body.readableBytes)
            begin(frame, answers.begin(key, bytes: frame.body.readableBytes))
        }
    }

    private func rest(before frame: RiakFrame) {
        (held, isResting) = (frame, true)
        resting.runLater {
            self.isResting = false
            self.begin()
        }
    }

    private func nextFrame() -> RiakFrame? {
        if let frame = held {
            held = nil
            return frame
        }
        guard !isEnding || frames.waiting > 0 else { return nil }
        do throws(FrameFault) {
            return try frames.next()
        } catch {
            logger.warning("a client sent a malformed frame", metadata: ["reason": "\(error)"])
            let ticket = answers.begin(nil)
            answer(ticket, Self.frame(of: .bad("\(error)")))
            isEnding = true
            frames = FrameReader(maxBytes: 0)
            return nil
        }
    }

    private func begin(_ frame: RiakFrame, _ ticket: AnswerQueue.Ticket) {
        do throws(RiakError) {
            perform(try conversation.begin(frame), ticket)
        } catch {
            answer(ticket, Self.frame(of: error))
        }
    }

    private func perform(_ step: Step, _ ticket: AnswerQueue.Ticket) {
        switch step {
        case .answer(let frames): answer(ticket, frames)
        case .ask(let request, let then):
            conversation.node.ask(request, from: hold.flow) { reply in
                self.goOn(ticket) { () throws(RiakError) in try then(reply) }
            }
        case .properties(let bucket, let type, let then):
            conversation.node.properties(bucket: bucket, of: type) { properties in
                self.goOn(ticket) { () throws(RiakError) in try then(properties) }
            }
        case .set(let properties, let bucket, let then):
            conversation.node.setProperties(properties, bucket: bucket) { reply in
                self.goOn(ticket) { () throws(RiakError) in try then(reply) }
            }
        case .list(let page, let deadline, let then):
            conversation.node.list(page, until: deadline) { status in
                self.goOn(ticket) { () throws(RiakError) in try then(status) }
            }
        case .part(let frame, let then):
            // Whoever has parts concerns no key, and so is alone.
            guard let context else { return }
            context.write(wrapOutboundOut(frame), promise: nil)
            setFlush(context)
            if context.channel.isWritable {
                perform(then(), ticket)
            } else {
                paused = { self.goOn(ticket, then) }
            }
        }
    }

    private func goOn(_ ticket: AnswerQueue.Ticket, _ next: () throws(RiakError) -> Step) {
        guard context != nil else { return }
        do throws(RiakError) {
            perform(try next(), ticket)
        } catch {
            answer(ticket, Self.frame(of: error))
        }
        begin()
    }

    // MARK: Answering

    private func answer(_ ticket: AnswerQueue.Ticket, _ frames: ByteBuffer) {
        hold.addRequests(-answers.requestBytes(of: ticket))
        answers.answer(ticket, frames)
        if !hold.addResults(frames.readableBytes) { closeGreedy() }
    }

    /// RpbErrorResp; `errcode` is the stable number of the code.
    static func frame(of error: RiakError) -> ByteBuffer {
        var out = ByteBuffer()
        out.writeFrame(AnswerCode.error) {
            $0.writePresent(1, string: error.message)
            $0.writePresent(2, varint: UInt64(error.code.rawValue))
        }
        return out
    }

    /// Writes the answers whose turn it is; they are flushed at the end of the tick.
    /// - Returns: whether there were any.
    private func send() -> Bool {
        guard let context, let first = answers.next() else { return false }
        var answer: ByteBuffer? = first
        var (count, size) = (0, 0)
        while let bytes = answer {
            hold.addResults(-bytes.readableBytes)
            context.write(wrapOutboundOut(bytes), promise: nil)
            (count, size) = (count + 1, size + bytes.readableBytes)
            answer = answers.next()
        }
        window.sent(count, bytes: size)
        setFlush(context)
        if !context.channel.isWritable, !hold.holdsAnswers(in: context.channel) { closeGreedy() }
        return true
    }

    /// All clients of this door hold too much together, and this one wants more.
    private func closeGreedy() {
        logger.warning("a client is disconnected: clients hold too much (limits.maxHeldBytes)")
        context?.close(promise: nil)
    }

    private func setFlush(_ context: ChannelHandlerContext) {
        guard !isFlushSet else { return }
        isFlushSet = true
        context.eventLoop.assumeIsolated().execute {
            self.isFlushSet = false
            self.context?.flush()
            self.closeIfDone()
        }
    }

    private func closeIfDone() {
        // Frames that wait for room to answer them are begun first.
        guard isEnding, !isClosing, answers.isEmpty, held == nil, !isFlushSet, let context,
            frames.waiting == 0 || context.channel.isWritable
        else { return }
        isClosing = true
        let patience = conversation.node.limits.answerTimeout.timeAmount
        closing = context.eventLoop.assumeIsolated().scheduleTask(in: patience) { self.context?.close(promise: nil) }
        context.closeBehindWrites()
    }

    /// Ends the connection when what is under way is answered.
    private func end() {
        isEnding = true
        frames = FrameReader(maxBytes: 0)
        held = nil
        closeIfDone()
    }
}
