// Riak's protocol over a `PipelinedSession`: cuts frames, runs their steps at the node, and writes the answers.
//
// Riak's clients send a request and wait. One that sends several at once gets what it would get one by one: a request waits while
// another of the same key is in progress, and one that concerns no key while any is.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieTransport
import CoterieWire
import Logging
import NIOCore

/// The requests of one connection. Confined to its event loop.
final class RiakHandler: PipelineHandler, @unchecked Sendable {
    /// An answer of several frames. Its request concerns no key, so it is the only one in progress.
    private struct Stream {
        let ticket: Ticket
        var unwritten: ByteBuffer?
        /// Makes the rest, once the frame is written and the client takes more.
        let rest: @Sendable () -> Step
    }

    private struct Turn {
        let frame: RiakFrame
        /// What the frame asks for, once that is known.
        var step: Step?
    }

    let session: PipelinedSession
    private let logger: Logger
    private var conversation: RiakProtocol
    private var frames: FrameReader
    private var answers: AnswerQueue<Void, ByteBuffer>
    /// A frame whose turn has not come.
    private var waiting: Turn?
    private var stream: Stream?

    init(
        _ conversation: RiakProtocol, roster: Roster, settings: RiakListener.Settings, held: ByteBudget, logger: Logger
    ) {
        let limits = conversation.node.limits
        let rules = PipelinedSession.Settings(frameTimeout: settings.frameTimeout, closeTimeout: limits.answerTimeout)
        session = PipelinedSession(settings: rules, roster: roster, held: held, logger: logger)
        self.conversation = conversation
        self.logger = logger
        frames = FrameReader(maxBytes: limits.maxFrameBytes)
        answers = AnswerQueue(hold: session.hold, maxPipelined: settings.maxPipelined)
        session.handler = self
    }

    var backlog: Backlog { answers.backlog(unreadBytes: frames.waiting, hasParsed: waiting != nil) }

    // MARK: Reading

    func receive(_ bytes: ByteBuffer) -> Int {
        frames.receive(bytes)
        return frames.waiting
    }

    func discardInput() {
        waiting = nil
        frames = FrameReader(maxBytes: 0)
    }

    func beginRequests() {
        if let stream, stream.unwritten == nil {
            self.stream = nil
            perform(stream.rest(), stream.ticket)
        }
        guard waiting != nil || frames.waiting > 0 else { return }
        let slice = TimeSlice(on: session.roster.eventLoop)
        while session.isOpen, answers.hasRoom, var turn = waiting.take() ?? nextFrame().map({ Turn(frame: $0) }) {
            // A login that is in progress may change what the frame comes to.
            if turn.step == nil, RiakProtocol.isKeyed(turn.frame), answers.admits(.nothing) {
                turn.step = step(of: turn.frame)
            }
            let reach = turn.step?.reach ?? .everything
            guard answers.admits(reach) else {
                waiting = turn
                return
            }
            let ticket = answers.begin(reach, (), bytes: turn.frame.body.readableBytes)
            perform(turn.step ?? step(of: turn.frame), ticket)
            if slice.isOver { return session.rest() }
        }
    }

    private func step(of frame: RiakFrame) -> Step {
        do throws(RiakError) { return try conversation.begin(frame) } catch { return .answer(Self.frame(of: error)) }
    }

    private func nextFrame() -> RiakFrame? {
        do throws(FrameFault) {
            if let frame = try frames.next() { return frame }
            if conversation.node.session.isTooLongForStranger(frames.waiting) {
                end(with: RiakError(.unauthenticated, "log in before a message this long"), answers.begin(.nothing, ()))
            }
            return nil
        } catch {
            logger.warning("a client sent a malformed frame", metadata: ["reason": "\(error)"])
            end(with: .bad("\(error)"), answers.begin(.nothing, ()))
            return nil
        }
    }

    // MARK: Performing

    private func perform(_ step: Step, _ ticket: Ticket) {
        let node = conversation.node
        switch step {
        case .answer(let frames): answer(ticket, frames)
        case .ask(let request, let then):
            node.perform(request, from: session.hold.flow) { [self] reply in
                resume(ticket) { () throws(RiakError) in try then(reply) }
            }
        case .properties(let bucket, let type, let then):
            node.properties(
                bucket: bucket, of: type,
                resuming(ticket) { (known) throws(RiakError) in
                    try then(try known.mapError { RiakError($0.code, $0.message) }.get())
                })
        case .set(let patch, let bucket, let then):
            node.setProperties(patch, bucket: bucket, resuming(ticket, then))
        case .list(let page, let deadline, let then): node.list(page, until: deadline, resuming(ticket, then))
        case .part(let frame, let then):
            stream = Stream(ticket: ticket, unwritten: frame, rest: then)
            session.scheduleTurn()
        case .logIn(let login):
            node.session.logIn(
                login, on: session.roster.eventLoop,
                resuming(ticket) { (refusal) throws(RiakError) in
                    if let refusal { throw RiakError(.unauthenticated, "Authentication failed: \(refusal)") }
                    return .answer(.authenticate)
                })
        case .startTLS:
            // Clear text behind STARTTLS would later pass for what the client has sent under TLS.
            guard frames.waiting == 0 else {
                return end(with: .bad("nothing may follow STARTTLS before its answer"), ticket)
            }
            perform(.answer(.startTLS), ticket)
            // Before more is read, and behind all earlier answers: this request is the only one in progress.
            _ = writeAnswers()
            session.flushNow()
            do { try node.session.connection?.startTLS() } catch { session.stopReading() }
        }
    }

    private func end(with error: RiakError, _ ticket: Ticket) {
        answer(ticket, Self.frame(of: error))
        session.stopReading()
    }

    /// The callback that goes on with a request when the node has answered.
    private func resuming<Reply>(
        _ ticket: Ticket, _ then: @escaping @Sendable (Reply) throws(RiakError) -> Step
    ) -> @Sendable (Reply) -> Void {
        { [self] reply in resume(ticket) { () throws(RiakError) in try then(reply) } }
    }

    private func resume(_ ticket: Ticket, _ step: () throws(RiakError) -> Step) {
        guard session.isOpen else { return }
        do throws(RiakError) { perform(try step(), ticket) } catch { answer(ticket, Self.frame(of: error)) }
        session.scheduleTurn()
    }

    // MARK: Answering

    private func answer(_ ticket: Ticket, _ frames: ByteBuffer) {
        if !answers.answer(ticket, frames, bytes: frames.readableBytes) { session.closeOverBudget() }
    }

    func writeAnswers() -> Bool {
        if answers.isReady {
            while let (frames, _) = answers.next() { session.write(frames) }
            answers.resizeWindow()
            return true
        }
        // All earlier requests were answered before the stream began, and their answers are written now.
        guard let frame = stream?.unwritten.take() else { return false }
        session.write(frame)
        return true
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
}

extension Step {
    /// Of the first step of a request about a key. Reads count as writes, so that two reads of one key keep their order too.
    fileprivate var reach: Reach {
        switch self {
        case .ask(let request, _): .key(KeyMark(request.key), isWrite: true)
        case .answer: .nothing
        default: .everything
        }
    }
}
