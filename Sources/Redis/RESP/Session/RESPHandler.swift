// RESP over a `PipelinedSession`: parses commands, runs their steps at the node, and encodes the answers.

import CoterieAccess
import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieTransport
import CoterieWire
import DequeModule
import Logging
import NIOCore
import Synchronization

/// The commands of one connection. Confined to its event loop.
final class RESPHandler: PipelineHandler, @unchecked Sendable {
    /// What is kept of a command in progress.
    struct CommandState {
        var version: RESPVersion
        /// How long the command may still wait for replicas.
        var timeLeft = TimeSpan.zero
        var ordering = Precedence.Ordering.never
        /// Each part of the answer is a push frame.
        var isConfirmation = false
        /// Nil unless it is a `SET` without options.
        var partition: PartitionIndex?
    }

    let session: PipelinedSession
    private let client: RESPClient
    private let access: AccessSession
    /// What all clients may hold together: an answer that is longer would not even fit into that.
    private let longestAnswer: Int
    private var reader: CommandReader
    private var answers: AnswerQueue<CommandState, RESPValue>
    /// Fields and members of the objects that commands have looked at since answers were last written.
    private var entries = 0
    /// Commands that were read, and whose turn has not come.
    private var ahead = UniqueDeque<Turn>()
    /// The bytes of the client's transaction that are counted as held.
    private var transactionBytes = 0
    /// The last write that is ordered by default was plain, so the bucket has `ordered` off.
    private var isOrderingOff = false
    /// The ticket that follows that of the last `PUBLISH`.
    private var behindPublish: Ticket?
    /// Takes the replies to all `GET`s and `SET`s without options. Nil once the connection has ended, which breaks the cycle.
    private var whenReplied: (@Sendable (ClientReply, Ticket) -> Void)?
    private var order = SlotOrder<KeyMark>()
    private var stall = Stall()
    private var timer = CommandTimer()

    init(_ client: RESPClient, roster: Roster, settings: RESPListener.Settings, held: ByteBudget, logger: Logger) {
        // Many clients send a whole pipeline before they read the first answer, so reading goes on for one command's bytes.
        let rules = PipelinedSession.Settings(
            frameTimeout: settings.commandTimeout, closeTimeout: settings.commandTimeout,
            idleTimeout: settings.idleTimeout, bytesReadWhileBlocked: settings.maxCommandBytes)
        session = PipelinedSession(settings: rules, roster: roster, held: held, logger: logger)
        self.client = client
        access = client.node.session

        reader = CommandReader(maxBytes: settings.maxCommandBytes, maxArguments: settings.maxArguments)
        longestAnswer = min(held.limit, Int(UInt32.max) / 2)
        answers = AnswerQueue(hold: session.hold, maxPipelined: settings.maxPipelined)
        session.handler = self
        whenReplied = { self.replied($0, to: $1) }
        (client.connection, client.eventLoop) = (session, roster.eventLoop)
    }

    var backlog: Backlog {
        answers.backlog(unreadBytes: reader.waiting, hasParsed: !ahead.isEmpty || access.isLoggingIn)
    }

    var isWaiting: Bool { client.waiter?.hasTried == true || client.copyWait != nil }
    var unreadBytes: Int { reader.waiting }
    var isListening: Bool { client.subscriber != nil }

    func inputEnded() {
        client.waiter?.rouse()
        client.copyWait?.interrupt()
    }

    func connectionEnded() {
        whenReplied = nil
        client.waiter?.end()
        client.copyWait?.interrupt()
        client.subscriber?.end()
    }

    /// Commands have waited for the client, not for replicas.
    func writabilityChanged() { stall.end() }

    // MARK: Reading

    func receive(_ bytes: ByteBuffer) -> Int {
        client.statistics.usage.receivedBytes.add(bytes.readableBytes, ordering: .relaxed)
        reader.receive(bytes)
        return reader.waiting
    }

    func beginRequests() {
        guard !ahead.isEmpty || reader.waiting > 0 else { return }
        var slice = TimeSlice(on: session.roster.eventLoop)
        while answers.hasRoom, !access.isLoggingIn {
            if ahead.isEmpty {
                readAhead()
                session.roster.announce()
            }
            guard let turn = ahead.popFirst() else { return }
            switch consume turn {
            case .answer(let value):
                if client.transaction.isOpen { client.transaction.isSpoilt = true }
                // Whether a command is known is told only after a login.
                answer(access.denial(of: .connect).map { .error(RESPError($0)) } ?? value)
            case .end(let error):
                guard answers.admits(.nothing) else { return ahead.prepend(.end(error)) }
                answer(.error(error))
                session.stopReading()
            case .command(let command, let arguments):
                let precedence = Precedence(command, arguments, for: client)
                guard admits(precedence) else { return ahead.prepend(.command(command, arguments)) }
                begin(command, arguments, precedence)
            case .get(let key):
                guard let ticket = ticket(for: key, .read) else { return ahead.prepend(.get(key)) }
                timer.begin(.get(key), ticket)
                askPlainly(.get, of: key, ticket)
                if slice.isOver(lookingEvery: 4) { return session.rest() }
                continue
            case .set(let key, let operation):
                guard let ticket = ticket(for: key, .plainSet) else { return ahead.prepend(.set(key, operation)) }
                timer.begin(.set(key), ticket)
                answers[ticket].partition = client.node.layout.partition(for: key)
                askPlainly(.update(operation, context: nil, id: nil), of: key, ticket)
                if slice.isOver(lookingEvery: 8) { return session.rest() }
                continue
            }
            if slice.isOver { return session.rest() }
        }
    }

    /// Begins a `GET` or a `SET`; nil if it has to wait.
    @inline(__always)
    private func ticket(for key: ObjectKey, _ kind: Footprint<KeyMark>.Kind) -> Ticket? {
        let mark = KeyMark(key)
        let reach = Reach.key(mark, isWrite: kind != .read)
        let footprint = Footprint(kind, key: mark, slot: client.database.slot(of: key))
        guard answers.admits(reach), order.admits(footprint) else { return nil }
        client.statistics.commands.add(1, ordering: .relaxed)
        client.lastCommand = kind == .read ? "GET" : "SET"
        order.begin(footprint, answers.nextTicket)
        return ticket(for: reach)
    }

    @inline(__always)
    private func askPlainly(_ operation: Operation, of key: ObjectKey, _ ticket: Ticket) {
        guard let whenReplied else { return }
        var options = client.options
        options.timeLimit = answers[ticket].timeLeft
        let request = ClientRequest(key: key, operation: operation, options: options)
        if client.node.perform(request, from: session.hold.flow, .ticket(ticket, whenReplied)) { release(ticket) }
    }

    /// Answers a `GET` or a `SET`.
    private func replied(_ reply: ClientReply, to ticket: Ticket) {
        note(reply)
        let partition = answers[ticket].partition
        if let partition { client.noteWrite(reply, in: partition) }
        guard session.isOpen else { return }
        let value: RESPValue
        do throws(RESPError) {
            value = try client.requests.answer(in: reply, isWrite: partition != nil)
        } catch {
            value = .error(error)
        }
        answer(ticket, value, mayWrite: true)
        session.scheduleTurn()
    }

    private func admits(_ precedence: Precedence) -> Bool {
        if let footprint = precedence.footprint, !order.admits(footprint) { return false }
        // All that came before the previous `PUBLISH` is answered, and broadcasts keep their order.
        if precedence.isPublish { return answers.nextTicket == behindPublish || answers.admits(.everything) }
        let isOff = client.options.ordered.map { $0 == .off } ?? isOrderingOff
        let isOrdered = precedence.ordering == .always || precedence.ordering == .unlessOff && !isOff
        return isOrdered ? answers.admitsOrdered(precedence.reach) : answers.admits(precedence.reach)
    }

    private func begin(_ command: Command, _ arguments: Arguments, _ precedence: Precedence) {
        client.statistics.commands.add(1, ordering: .relaxed)
        client.lastCommand = command.name
        if let footprint = precedence.footprint { order.begin(footprint, answers.nextTicket) }
        let timed = CommandTimer.Timed.command(command, arguments, began: now)
        let step: Step
        do throws(RESPError) {
            step = try client.dispatch(command, arguments)
        } catch {
            step = .answer(.error(error))
        }
        // HELLO is answered in the version that it has chosen.
        let ticket = ticket(for: precedence.reach, bytes: arguments.bytes, precedence.ordering)
        timer.begin(timed, ticket)
        perform(step, ticket)
        if precedence.isPublish { behindPublish = answers.nextTicket }
        let growth = client.transaction.bytes - exchange(&transactionBytes, with: client.transaction.bytes)
        if growth != 0, session.isOpen, !session.hold.addResults(growth) { session.closeOverBudget() }
    }

    @inline(__always)
    private func ticket(for reach: Reach, bytes: Int = 0, _ ordering: Precedence.Ordering = .never) -> Ticket {
        let timeLeft = client.timeLimit - stall.timeLost(byCommandReceivedAt: session.lastHeard, now: now)
        let state = CommandState(version: client.version, timeLeft: timeLeft, ordering: ordering)
        return answers.begin(reach, state, bytes: bytes)
    }

    private var now: NIODeadline { session.roster.eventLoop.now }

    /// Reads the next few commands, unless some wait, and has the roster expect their keys: the node looks for all of them at once.
    func readAhead() {
        let waiting = reader.waiting
        guard waiting > 0, ahead.isEmpty else { return }
        while ahead.count < Self.mostAhead.commands, waiting - reader.waiting < Self.mostAhead.bytes {
            if !client.transaction.isOpen, !isListening,
                reader.nextUsual(atMost: Self.longestCopiedCommand, { readAhead($0, $1) })
            {
                continue
            }
            do throws(ProtocolFault) {
                guard let words = try reader.next() else {
                    if ahead.isEmpty, access.isTooLongForStranger(reader.waiting) {
                        ahead.append(
                            .end(RESPError("NOAUTH Authentication required: log in before a command this long")))
                    }
                    break
                }
                let command = Command.named(words[0])
                if let command, command.isWrite, command.keys == .first, words.count > 1, !client.transaction.isOpen {
                    session.roster.expect(write: client.key(words[1]))
                }
                if let command, !command.words.contains(words.count) { client.statistics.usage.reject(command) }
                ahead.append(Turn(words, as: command))
                if command?.manners.contains(.endsReadAhead) == true { break }
            } catch {
                ahead.append(.end(.bad("\(error)")))
                break
            }
        }
    }

    /// A `GET`, or with a value a `SET`.
    @inline(__always)
    private func readAhead(_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer?) {
        let key = ObjectKey(in: client.database.bucket, key: name, &client.loop.arena)
        guard let value else { return ahead.append(.get(key)) }
        session.roster.expect(write: key)
        let operation = client.loop.arena.next(atMost: RedisOperation.mostBytesBesideValue + value.count) {
            RedisOperation.write(assigning: value, into: &$0)
        }
        ahead.append(.set(key, operation))
    }

    /// A longer value stays in the receive buffer instead of being copied.
    private static let longestCopiedCommand = 2 << 10

    /// What is read ahead is not counted among the bytes that clients hold.
    private static let mostAhead = (commands: Prefetch.keysAtOnce, bytes: 4 << 10)

    private func answer(_ value: RESPValue) {
        answer(answers.begin(.nothing, CommandState(version: client.version)), value)
    }

    func discardInput() {
        ahead.removeAll()
        reader = CommandReader(maxBytes: 0, maxArguments: 0)
    }

    // MARK: Performing

    private func perform(_ step: consuming Step, _ ticket: Ticket) {
        switch consume step {
        case .answer(let value): answer(ticket, value)
        case .end(let value):
            answer(ticket, value)
            session.stopReading()
        case .ask(let request, let then): _ = ask(request, ticket, then)
        case .call(let begin): begin { next in self.goOn(ticket, next) }
        case .anew(let next):
            answers[ticket].timeLeft = client.timeLimit
            goOn(ticket, next)
        case .confirm(let frames):
            answers[ticket].isConfirmation = true
            answer(ticket, .array(frames.map(RESPValue.array)))
        case .write(let request, let then): if ask(request, ticket, then) { release(ticket) }
        case .askAll(let requests, let then):
            for request in requests.prefix(Prefetch.keysAtOnce) where request.operation.isWrite {
                session.roster.expect(write: request.key)
            }
            session.roster.announce()
            ask(Gathering(requests, hold: session.hold, limit: longestAnswer), ticket, then)
        case .logIn(let login, let then):
            access.logIn(login, on: session.roster.eventLoop) { refusal in
                self.goOn(ticket) { () throws(RESPError) in
                    if let refusal { throw RESPError(refusal) }
                    let step = try then()
                    self.answers[ticket].version = self.client.version
                    return step
                }
            }
        case .list(let page, let deadline, let then):
            client.node.list(page.reading(client.options.r), until: deadline) { status in
                self.stall.end()
                self.goOn(ticket) { () throws(RESPError) in try then(status) }
            }
        }
    }

    /// The node has made the write itself.
    @inline(__always)
    private func release(_ ticket: Ticket) {
        if answers[ticket].ordering == .unlessOff { isOrderingOff = true }
        answers.releaseToPlain(ticket)
    }

    private func ask(
        _ request: consuming ClientRequest, _ ticket: Ticket,
        _ then: consuming @escaping @Sendable (ClientReply) throws(RESPError) -> Step
    ) -> Bool {
        client.perform(limited(request, ticket), from: session.hold.flow) { [then = consume then] reply in
            self.note(reply)
            self.spend(reply.receipt.duration, of: ticket)
            self.goOn(ticket) { () throws(RESPError) in try then(reply) }
        }
    }

    /// Makes as many of a command's requests as there is room for, and goes on with the command once all are answered.
    private func ask(
        _ gathering: Gathering, _ ticket: Ticket,
        _ then: @escaping @Sendable ([ClientReply]) throws(RESPError) -> Step
    ) {
        if gathering.isComplete {
            spend(gathering.timeSpent, of: ticket)
            return goOn(ticket) { () throws(RESPError) in try then(try gathering.result()) }
        }
        while let (request, place) = gathering.next() {
            client.perform(limited(request, ticket), from: session.hold.flow) { reply in
                self.note(reply)
                gathering.take(reply, at: place)
                if self.session.isOpen { self.ask(gathering, ticket, then) }
            }
        }
    }

    private func spend(_ time: TimeSpan, of ticket: Ticket) {
        let left = answers[ticket].timeLeft - time
        answers[ticket].timeLeft = left
    }

    /// The request with the time that its command has left.
    @inline(__always)
    private func limited(_ request: ClientRequest, _ ticket: Ticket) -> ClientRequest {
        var request = request
        let timeLeft = answers[ticket].timeLeft
        if request.options.timeLimit != timeLeft { request.options.timeLimit = timeLeft }
        return request
    }

    @inline(__always)
    private func note(_ reply: ClientReply) {
        client.lastReceipt = reply.receipt
        if isOrderingOff, reply.receipt.isOrdered { isOrderingOff = false }
        entries += reply.result.entries
        stall.note(reply, now: now)
    }

    private func goOn(_ ticket: Ticket, _ next: () throws(RESPError) -> Step) {
        guard session.isOpen else { return }
        do throws(RESPError) {
            perform(try next(), ticket)
        } catch {
            answer(ticket, .error(error))
        }
        session.scheduleTurn()
    }

    // MARK: Answering

    /// - Parameter mayWrite: a turn follows, so a short answer whose turn it is need not be queued.
    private func answer(_ ticket: Ticket, _ value: RESPValue, mayWrite: Bool = false) {
        timer.end(ticket, with: value, of: client, now: now)
        order.end(ticket)
        let length = value.length
        if length > longestAnswer { return answer(ticket, Self.tooLong) }
        let version = answers[ticket].version
        if mayWrite, session.takesAtOnce(length), answers.pass(ticket, bytes: length) {
            return session.output.write(value, version)
        }
        if !answers.answer(ticket, value, bytes: length) { session.closeOverBudget() }
    }

    func willSend(bytes: Int) { client.statistics.usage.sentBytes.add(bytes, ordering: .relaxed) }

    func writeAnswers() -> Bool {
        guard answers.isReady || answers.hasTaken else { return false }
        while let (value, command) = answers.next() {
            if command.isConfirmation, case .array(let frames) = value {
                for case .array(let parts) in frames { session.write(ByteBuffer(push: parts, command.version)) }
            } else {
                write(value, command.version)
            }
        }
        answers.resizeWindow(extraBytes: Self.bytesOfEntry * exchange(&entries, with: 0))
        return true
    }

    /// A long answer leaves in pieces, and a long value without a copy: neither is in memory twice.
    private func write(_ value: RESPValue, _ version: RESPVersion) {
        switch value {
        case .array(let parts):
            session.output.writeHead(of: .array, parts: parts.count, version)
            for part in parts where session.isOpen { write(part, version) }
        case .bulk(let bytes) where bytes.readableBytes >= PipelinedSession.pieceBytes:
            session.output.writeHead("$", Int64(bytes.readableBytes))
            session.write(bytes.detached)
            session.output.writeStaticString("\r\n")
        default: session.output.write(value, version)
        }
        session.flushIfLong()
    }

    /// A short answer about a large collection takes as much memory and time as a long one.
    private static let bytesOfEntry = 256

    private static let tooLong = RESPValue.error(
        .bad("the answer would be too long: ask for less (limits.maxHeldBytes)"))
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
