// One connection: bytes in, commands to the node, answers out in order. Everything happens on its event loop, without
// promises or tasks; answers that are ready in one tick leave in one piece with one flush.
//
// What bounds it: a command's bytes and words, commands under way, and bytes that wait to be sent. Beyond them nothing more is
// read, so that a client that sends without end or never reads its answers holds what it holds and no more.

import CoterieCausality
import CoteriePrimitives
import CoterieTransport
import CoterieWire
import DequeModule
import Logging
import NIOCore
import Synchronization

/// A client's connection. Confined to its event loop.
final class RESPSession: ChannelDuplexHandler, @unchecked Sendable {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let client: RESPClient
    private let roster: Roster
    private let settings: RESPDoor.Settings
    private let logger: Logger
    private let hold: ClientHold
    /// What all clients may hold together: an answer that is longer would not even fit into that.
    private let longestAnswer: Int
    private var reader: CommandReader
    private var answers = AnswerQueue()
    private var window: PipelineWindow
    /// Fields and members of the objects that commands have looked at since answers were last written.
    private var entries = 0
    /// Commands that were read, and whose turn has not come.
    private var ahead = UniqueDeque<Turn>()
    /// As of the last command that was read.
    private var transaction = Transaction()
    private var stall = Stall()
    private var context: ChannelHandlerContext?
    private var isBeginning = false
    /// It has had the event loop for long enough: others have their turn before it goes on.
    private var isResting = false
    /// It is on the roster.
    private var isDue = false
    /// Written answers; kept for its memory.
    private var outbound = ByteBuffer()
    private var wantsRead = false
    private var isInputClosed = false
    /// Nothing more is read: the client has said QUIT, or sent what is no command.
    private var isEnding = false
    /// All is answered; the connection closes when the client has taken it.
    private var isClosing = false
    private var lastHeard = NIODeadline.uptimeNanoseconds(0)
    private var patience: Scheduled<Void>?
    /// The command that had come in part when it was last looked at, by the number of those before it, and since when.
    private var partial: (before: UInt64, since: NIODeadline)?

    init(
        _ client: RESPClient, roster: Roster, settings: RESPDoor.Settings, held: ByteBudget, logger: Logger
    ) {
        self.client = client
        self.roster = roster
        self.settings = settings
        self.logger = logger
        reader = CommandReader(maxBytes: settings.maxCommandBytes, maxArguments: settings.maxArguments)
        hold = ClientHold(budget: held, limits: client.node.limits)
        longestAnswer = min(held.limit, Int(UInt32.max) / 2)
        window = PipelineWindow(most: settings.maxPipelined)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        lastHeard = context.eventLoop.now
        watch()
    }

    func channelInactive(context: ChannelHandlerContext) {
        // Who does not wait for the answer has still given the command.
        if isDue { beginCommands() }
        self.context = nil
        patience?.cancel()
        hold.end()
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        logger.debug("a RESP connection failed", metadata: ["error": "\(error)"])
        context.close(promise: nil)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent { return end() }
        guard case .some(.inputClosed) = event as? ChannelEvent else {
            context.fireUserInboundEventTriggered(event)
            return
        }
        // What has come whole is answered first.
        isInputClosed = true
        begin()
    }

    // MARK: Reading

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isEnding else { return }
        lastHeard = context.eventLoop.now
        reader.receive(unwrapInboundIn(data))
        guard reader.waiting >= Self.fewBytes else { return beginSoon() }
        // The node is asked at once; answers wait for the tick's end, so that they leave together.
        beginCommands()
        if answers.isReady { beginSoon() }
        if !hold.holdsRequest(reader.waiting) { closeGreedy() }
    }

    /// Commands of fewer bytes wait for those of the other connections. More are enough by themselves, and count against the limits.
    private static let fewBytes = 512

    /// Reads on only while there is room for more.
    func read(context: ChannelHandlerContext) {
        if mayRead { context.read() } else { wantsRead = true }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if !hold.holdsAnswers(in: context.channel) { closeGreedy() }
        // Commands have waited for the client, not for replicas.
        stall.end()
        begin()
        context.fireChannelWritabilityChanged()
    }

    /// Many clients send a whole pipeline before they read the first answer: what they send meanwhile is kept, as much as one command may
    /// have, and begins when they have taken what is answered.
    private var mayRead: Bool {
        guard let context else { return false }
        if !context.channel.isWritable { return reader.waiting < settings.maxCommandBytes }
        return !isResting && ahead.isEmpty && answers.count < window.size && !hold.isFull
    }

    /// Begins what can begin now, and sends what is answered; what leaves makes room for more.
    private func begin() {
        guard !isBeginning else { return }
        isBeginning = true
        repeat { beginCommands() } while write()
        isBeginning = false
        flush()
        // What was begun is held no more: it only gives back.
        _ = hold.holdsRequest(reader.waiting)
        closeIfDone()
        if wantsRead, mayRead {
            wantsRead = false
            context?.read()
        }
    }

    /// The same at the end of this tick.
    private func beginSoon() {
        guard !isDue, context != nil else { return }
        isDue = true
        roster.add(self)
    }

    /// What `beginSoon` has asked for.
    func takeTurn() {
        isDue = false
        begin()
    }

    private func beginCommands() {
        guard !isResting, !ahead.isEmpty || reader.waiting > 0 else { return }
        // Nothing is sent in here: it stays writable.
        guard let eventLoop = context?.eventLoop, context?.channel.isWritable == true else { return }
        var slice = TimeSlice(on: eventLoop)
        while answers.count < window.size {
            if ahead.isEmpty {
                readAhead()
                roster.announce()
            }
            guard let turn = ahead.popFirst() else { return }
            switch consume turn {
            case .answer(let value): answer(value)
            case .end(let error):
                answer(.error(error))
                stopReading()
            case .command(let command, let arguments, let reach):
                guard answers.admits(reach) else { return ahead.prepend(.command(command, arguments, reach)) }
                begin(command, arguments, reach)
            case .get(let key):
                let reach = Reach.key(KeyMark(key), isWrite: false)
                guard answers.admits(reach) else { return ahead.prepend(.get(key)) }
                client.door.commands.add(1, ordering: .relaxed)
                perform(client.get(key), ticket(for: reach))
                if slice.isOver(lookingEvery: 4) { return rest() }
                continue
            case .set(let key, let value):
                let reach = Reach.key(KeyMark(key), isWrite: true)
                guard answers.admits(reach) else { return ahead.prepend(.set(key, value)) }
                client.door.commands.add(1, ordering: .relaxed)
                perform(client.set(key, value), ticket(for: reach))
                if slice.isOver(lookingEvery: 8) { return rest() }
                continue
            }
            if slice.isOver { return rest() }
        }
    }

    private func begin(_ command: Command, _ arguments: Arguments, _ reach: Reach) {
        client.door.commands.add(1, ordering: .relaxed)
        let step: Step
        do throws(RESPError) {
            step = try command.perform(client)(arguments)
        } catch {
            step = .answer(.error(error))
        }
        // HELLO is answered in the version that it has chosen.
        perform(step, ticket(for: reach, bytes: arguments.bytes))
    }

    @inline(__always)
    private func ticket(for reach: Reach, bytes: Int = 0) -> AnswerQueue.Ticket {
        hold.addRequests(bytes)
        let timeLeft = client.timeLimit - stall.timeLost(byCommandReceivedAt: lastHeard, now: now)
        return answers.begin(reach, client.version, bytes: bytes, timeLeft: timeLeft)
    }

    private var now: NIODeadline { context?.eventLoop.now ?? lastHeard }

    private func rest() {
        isResting = true
        roster.resting.runLater {
            self.isResting = false
            self.begin()
        }
    }

    /// Reads the next few commands, unless some wait, and has the roster expect their keys: the node looks for all of them at once.
    func readAhead() {
        let waiting = reader.waiting
        guard waiting > 0, ahead.isEmpty else { return }
        while !isEnding, ahead.count < Self.mostAhead.commands, waiting - reader.waiting < Self.mostAhead.bytes {
            if !transaction.isOpen, reader.nextUsual(atMost: Self.longestCopiedCommand, readAhead) { continue }
            do throws(ProtocolFault) {
                guard let words = try reader.next() else { break }
                if let answer = transaction.answer(to: words) {
                    ahead.append(.answer(answer))
                } else {
                    ahead.append(Turn(words, roster))
                }
            } catch {
                ahead.append(.end(.bad("\(error)")))
                break
            }
        }
    }

    /// A `GET`, or with a value a `SET`.
    @inline(__always)
    private func readAhead(_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer?) {
        let key = ObjectKey(in: RESPClient.bucket, key: name)
        roster.expect(key, isWrite: value != nil)
        if let value { ahead.append(.set(key, ByteBuffer(copying: value))) } else { ahead.append(.get(key)) }
    }

    /// A longer value stays in the receive buffer instead of being copied.
    private static let longestCopiedCommand = 2 << 10

    /// What is read ahead is not counted among the bytes that clients hold.
    private static let mostAhead = (commands: Prefetch.keysAtOnce, bytes: 4 << 10)

    private func answer(_ value: RESPValue) { answer(answers.begin(.nothing, client.version), value) }

    private func stopReading() {
        isEnding = true
        ahead.removeAll()
        reader = CommandReader(maxBytes: 0, maxArguments: 0)
    }

    // MARK: Performing

    private func perform(_ step: consuming Step, _ ticket: AnswerQueue.Ticket) {
        switch consume step {
        case .answer(let value): answer(ticket, value)
        case .end(let value):
            answer(ticket, value)
            stopReading()
        case .ask(let request, let then): _ = ask(request, ticket, then)
        case .part(let request, let then): _ = ask(request, ticket, spendsTime: false, then)
        case .write(let request, let then): if ask(request, ticket, then) { answers.release(ticket) }
        case .askAll(let requests, let then): ask(Gathering(requests, hold: hold, limit: longestAnswer), ticket, then)
        case .list(let page, let deadline, let then):
            client.node.list(page, until: deadline) { status in
                self.stall.end()
                self.goOn(ticket) { () throws(RESPError) in try then(status) }
            }
        }
    }

    private func ask(
        _ request: consuming ClientRequest, _ ticket: AnswerQueue.Ticket, spendsTime: Bool = true,
        _ then: consuming @escaping @Sendable (ClientReply) throws(RESPError) -> Step
    ) -> Bool {
        client.node.perform(limited(request, ticket), from: hold.flow) { [then = consume then] reply in
            self.note(reply)
            if spendsTime { self.answers.spend(reply.receipt.duration, of: ticket) }
            self.goOn(ticket) { () throws(RESPError) in try then(reply) }
        }
    }

    /// Makes as many of a command's requests as there is room for, and goes on with the command once all are answered.
    private func ask(
        _ gathering: Gathering, _ ticket: AnswerQueue.Ticket,
        _ then: @escaping @Sendable ([ClientReply]) throws(RESPError) -> Step
    ) {
        if gathering.isComplete {
            answers.spend(gathering.timeSpent, of: ticket)
            return goOn(ticket) { () throws(RESPError) in try then(try gathering.result()) }
        }
        while let (request, place) = gathering.next() {
            _ = client.node.perform(limited(request, ticket), from: hold.flow) { reply in
                self.note(reply)
                gathering.take(reply, at: place)
                if self.context != nil { self.ask(gathering, ticket, then) }
            }
        }
    }

    /// The request with the time that its command has left.
    @inline(__always)
    private func limited(_ request: ClientRequest, _ ticket: AnswerQueue.Ticket) -> ClientRequest {
        var request = request
        let timeLeft = answers.timeLeft(of: ticket)
        if request.options.timeLimit != timeLeft { request.options.timeLimit = timeLeft }
        return request
    }

    @inline(__always)
    private func note(_ reply: ClientReply) {
        client.lastReceipt = reply.receipt
        entries += reply.result.entries
        stall.note(reply, now: now)
    }

    private func goOn(_ ticket: AnswerQueue.Ticket, _ next: () throws(RESPError) -> Step) {
        guard context != nil else { return }
        do throws(RESPError) {
            perform(try next(), ticket)
        } catch {
            answer(ticket, .error(error))
        }
        beginSoon()
    }

    // MARK: Answering

    private func answer(_ ticket: AnswerQueue.Ticket, _ value: RESPValue) {
        let length = value.length
        if length > longestAnswer { return answer(ticket, Self.tooLong) }
        hold.addRequests(-answers.commandBytes(of: ticket))
        answers.answer(ticket, value)
        if !hold.addResults(length) { closeGreedy() }
    }

    /// Writes the answers whose turn it is.
    /// - Returns: whether there were any.
    private func write() -> Bool {
        guard answers.isReady else { return false }
        var (count, bytes) = (0, 0)
        while let (value, version) = answers.next() {
            let length = value.length
            hold.addResults(-length)
            write(value, version)
            (count, bytes) = (count + 1, bytes + length)
        }
        window.sent(count, bytes: bytes + Self.bytesOfEntry * exchange(&entries, with: 0))
        return true
    }

    /// A long answer leaves in pieces, and a long value without a copy: neither is in memory twice.
    private func write(_ value: RESPValue, _ version: RESPVersion) {
        switch value {
        case .array(let parts):
            outbound.writeHead(of: .array, parts: parts.count, version)
            for part in parts where context != nil { write(part, version) }
        case .bulk(let bytes) where bytes.readableBytes >= Self.pieceBytes:
            outbound.writeHead("$", Int64(bytes.readableBytes))
            flush(followedBy: bytes.detached)
            outbound.writeStaticString("\r\n")
        default: outbound.write(value, version)
        }
        if outbound.readableBytes >= Self.pieceBytes { flush() }
    }

    /// A short answer about a large collection takes as much memory and time as a long one.
    private static let bytesOfEntry = 256

    private static let tooLong = RESPValue.error(
        .bad("the answer would be too long: ask for less (limits.maxHeldBytes)"))

    /// Sends what is written, in one piece.
    private func flush(followedBy value: ByteBuffer? = nil) {
        guard let context, outbound.readableBytes > 0 else { return }
        // Emptied first: sending may call back to say that the channel can take more.
        var bytes = ByteBuffer()
        swap(&bytes, &outbound)
        context.write(wrapOutboundOut(bytes), promise: nil)
        if let value { context.write(wrapOutboundOut(value), promise: nil) }
        context.flush()
        if !context.channel.isWritable, !hold.holdsAnswers(in: context.channel) { closeGreedy() }
        // Where the operating system took all at once, the buffer is ours alone again and is used on.
        if outbound.capacity == 0, bytes.capacity <= Self.keptCapacity {
            bytes.clear()
            outbound = bytes
        }
    }

    private static let keptCapacity = 16 << 10
    /// Answers leave in pieces of about this size, so that what the client does not take is known.
    private static let pieceBytes = 64 << 10

    /// All clients of this door hold too much together, and this one wants more.
    private func closeGreedy() {
        logger.warning("a client is disconnected: clients hold too much (limits.maxHeldBytes)")
        context?.close(promise: nil)
    }

    private func closeIfDone() {
        guard let context, !isClosing, !isResting, answers.isEmpty, ahead.isEmpty,
            isEnding || isInputClosed && context.channel.isWritable
        else { return }
        isClosing = true
        context.closeBehindWrites()
    }

    // MARK: Patience

    /// A client that begins a command has to go on, one that says QUIT has to take its answers, and one that says nothing may be
    /// sent away.
    private func watch() {
        guard let context else { return }
        let isPartial =
            reader.waiting > 0 && answers.isEmpty && ahead.isEmpty && !isResting && context.channel.isWritable
        let isIdle = answers.isEmpty && settings.idleTimeout > .zero
        let limit = isPartial || isClosing ? settings.commandTimeout : isIdle ? settings.idleTimeout : nil
        let silence = TimeSpan(nanoseconds: (now - lastHeard).nanoseconds)
        if !isPartial {
            partial = nil
        } else if partial?.before != answers.begun {
            partial = (answers.begun, now)
        }
        let isTrickling = partial.map { TimeSpan(nanoseconds: (now - $0.since).nanoseconds) >= settings.commandTimeout }
        if let limit, silence >= limit || isTrickling == true {
            logger.info("a RESP client timed out", metadata: ["partial": "\(isPartial)"])
            context.close(promise: nil)
            return
        }
        let pause = min(limit.map { $0 - silence } ?? settings.commandTimeout, settings.commandTimeout)
        patience = context.eventLoop.assumeIsolated().scheduleTask(in: pause.timeAmount) { self.watch() }
    }

    /// Ends the connection when what is under way is answered.
    private func end() {
        if isDue { beginCommands() }
        stopReading()
        closeIfDone()
    }
}

extension ClientResult {
    fileprivate var entries: Int {
        switch self {
        case .object(let object): object.siblings.count
        case .stored(_, let object): object?.siblings.count ?? 0
        case .failed: 0
        }
    }
}
