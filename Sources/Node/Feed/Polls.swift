// The polls that this node carries: their admission, their messages and their timer. No changes are kept for a watcher between two
// polls, so a slow watcher costs nothing and holds up no write.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// Owns the polls in progress.
final class Polls: NodePart {
    /// A poll and its exchanges with the owners. Each owner has one question at a time.
    private final class Entry {
        let poll: Poll
        let requests: [PollRequest]
        let calm: Lookout.Calm?
        var asked: [MemberNumber: (id: UInt64, question: FeedQuestion, at: Instant)] = [:]
        /// When an owner that could not answer everything is asked again, and how long that pause was.
        var pauses: [MemberNumber: (until: Instant, length: TimeSpan)] = [:]

        init(_ poll: Poll, for requests: [PollRequest], in calm: Lookout.Calm?) {
            (self.poll, self.requests, self.calm) = (poll, requests, calm)
        }
    }

    let view: ClusterView
    private let replica: Replica
    private let events: EventQueue<FeedEvent>
    /// The oldest first.
    private var entries: [Entry] = []
    private var queue = PollQueue()
    private let lookout: Lookout
    /// The requests that are held, queued or under way.
    private var unanswered = (count: 0, bytes: 0)
    private var timer: Instant?

    private static let mostUnanswered = (count: 65_536, bytes: 256 << 20)
    /// Under way at once.
    private static let mostPolls = 1_024
    /// An owner mostly confirms after its next fsync.
    private static let pause = (least: TimeSpan.milliseconds(4), most: TimeSpan.milliseconds(256))

    init(_ view: ClusterView, _ replica: Replica, _ events: EventQueue<FeedEvent>) {
        self.view = view
        self.replica = replica
        self.events = events
        lookout = Lookout(view)
    }

    // MARK: Admission

    /// Whether the request is the bucket's first poll, or finds its feed about to lapse. It must be given again when that is mended.
    func switchesFeedOn(_ request: ClientRequest) -> Bool {
        let feed = view.properties.feed(of: request.key.prefixes.bucket)
        guard feed?.lapsesTooSoon(in: view.rounds.current) ?? true,
            (try? type(of: request.key, isWrite: request.operation.isWrite)) != nil, knowsProperties
        else { return false }
        if feed == nil, case .cursor? = request.options.poll.map(FeedStart.init(encoded:)) { return false }
        return true
    }

    /// Members tell all properties when they connect. A node that has missed them would serve a feed that an operator has switched off.
    private var knowsProperties: Bool {
        let heard = view.otherMembers.count { view.isWell($0) && view.rounds.heard[$0] != nil }
        return view.knowsRound && replica.service == .serving && (heard + 1) * 2 > view.otherMembers.count + 1
    }

    private func type(of scope: ObjectKey, isWrite: Bool = false) throws(Failure) -> BucketType {
        if view.isStopping { throw Failure(.shuttingDown, "this node is stopping") }
        guard !isWrite, scope.bucket.readableBytes > 0, !scope.isReserved else {
            throw Failure(.badRequest, "a feed needs a bucket whose name is neither empty nor reserved")
        }
        guard scope.bytes.readableBytes <= 3 * limits.maxKeyBytes else {
            throw Failure(
                .keyTooLarge,
                "the bucket's name or the prefix is longer than limits.maxKeyBytes (\(limits.maxKeyBytes))")
        }
        guard let place = layout.typeIndex(of: scope) else {
            let known = layout.bucketTypes.map(\.name).joined(separator: ", ")
            throw Failure(
                .unknownBucketType, "there is no bucket type '\(String(buffer: scope.type))'; there are: \(known)")
        }
        return layout.bucketTypes[place]
    }

    func begin(
        _ request: ClientRequest, for target: PollTarget, timeLeft: TimeSpan?, _ now: Now, _ effects: inout Effects
    ) {
        do throws(Failure) {
            _ = try type(of: request.key, isWrite: request.operation.isWrite)
            guard unanswered.count < Self.mostUnanswered.count, unanswered.bytes < Self.mostUnanswered.bytes else {
                throw Failure(
                    .overloaded,
                    "this node has \(unanswered.count) watchers with cursors of \(unanswered.bytes) bytes; it takes "
                        + "\(Self.mostUnanswered.count) watchers and \(Self.mostUnanswered.bytes) bytes")
            }
        } catch {
            return send(reply(.failure(error)), to: target, &effects)
        }
        let start = request.options.poll?.detached ?? ByteBuffer()
        let timeout = min(
            timeLeft ?? limits.maxTimeout, request.options.timeout ?? limits.defaultTimeout, limits.maxTimeout)
        let poll = PollRequest(
            subject: PollRequest.Subject(scope: request.key.detached, start: FeedStart(encoded: start)), target: target,
            mayBeHeld: request.mayBeHeld, bytes: request.key.bytes.readableBytes + start.readableBytes,
            timeout: timeout, givesUp: timeLeft == nil ? nil : now.monotonic + timeout)
        unanswered = (unanswered.count + 1, unanswered.bytes + poll.bytes)
        if !lookout.hold(poll, now.monotonic) { queue.add(poll) }
        advance(now, &effects)
    }

    /// Begins the polls whose turn has come. Every input ends with it.
    private func advance(_ now: Now, _ effects: inout Effects) {
        for request in lookout.takeWoken() { queue.add(request) }
        while let requests = queue.next(at: now.monotonic, hasRoom: entries.count < Self.mostPolls) {
            carryOut(requests, now, &effects)
        }
        for instant in [queue.nextTurn, lookout.nextLook] { if let instant { wake(at: instant, &effects) } }
    }

    /// - Parameter requests: of one subject.
    private func carryOut(_ requests: [PollRequest], _ now: Now, _ effects: inout Effects) {
        do throws(Failure) {
            let (scope, start) = (requests[0].subject.scope, requests[0].subject.start)
            let timeLeft = requests.map { $0.timeLeft(at: now.monotonic) }.max() ?? .zero
            guard timeLeft > .zero else {
                throw Failure(.overloaded, "the poll has waited for too long behind those of other watchers")
            }
            // The answer says what it has waited for, so it leaves before the client gives up.
            let deadline = now.monotonic + TimeSpan(nanoseconds: timeLeft.nanoseconds / 2)
            let poll = try Poll(view, scope, from: start, n: type(of: scope).n, now, until: deadline)
            try checkFeed(of: scope, start)
            // A program that only catches up once starts no lookout.
            let isWatched = lookout.nextLook != nil || requests.contains { $0.mayBeHeld }
            let entry = Entry(poll, for: requests, in: isWatched ? lookout.enter(scope, now.monotonic) : nil)
            entries.append(entry)
            counters.feedPolls += 1
            goOn(entry, now, &effects)
        } catch {
            answer(requests, .failure(error), &effects)
        }
    }

    private func checkFeed(of scope: ObjectKey, _ start: FeedStart) throws(Failure) {
        if let feed = view.properties.feed(of: scope.prefixes.bucket) {
            if feed.isOn { return }
            throw Failure(
                .operationRefused, "the bucket's feed is switched off: set its property feed to a duration, such as 1h")
        }
        if case .cursor = start, knowsProperties { throw Failure.cursorIsTooOld }
        throw Failure(.notInSync, "this node cannot tell yet whether the bucket has a feed")
    }

    // MARK: Exchanges

    func receive(_ reply: FeedMessage, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        defer { advance(now, &effects) }
        guard !lookout.receive(reply, from: member),
            let entry = entries.first(where: { $0.asked[member]?.id == reply.correlationID })
        else { return }
        let answer =
            reply.epoch == layout.epoch ? try? FeedAnswer(decoding: reply.body, as: "an answer to a poll") : nil
        take(answer ?? FeedAnswer(), from: member, entry, now)
        goOn(entry, now, &effects)
    }

    private func take(_ answer: FeedAnswer, from member: MemberNumber, _ entry: Entry, _ now: Now) {
        guard let asked = entry.asked.removeValue(forKey: member),
            !entry.poll.take(answer, to: asked.question, from: member, now)
        else { return }
        let length = min(entry.pauses[member].map { $0.length * 2 } ?? Self.pause.least, Self.pause.most)
        entry.pauses[member] = (now.monotonic + length, length)
    }

    /// The member will not answer what it was asked.
    func lose(_ member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        lookout.lose(member)
        for entry in entries {
            take(FeedAnswer(), from: member, entry, now)
            goOn(entry, now, &effects)
        }
        advance(now, &effects)
    }

    func followLayout(_ now: Now, _ effects: inout Effects) {
        lookout.reset()
        for entry in entries {
            entry.asked = [:]
            entry.poll.restart(now)
            goOn(entry, now, &effects)
        }
        advance(now, &effects)
    }

    func stop(_ effects: inout Effects) {
        lookout.reset()
        let requests = exchange(&entries, with: []).flatMap(\.requests) + queue.removeAll() + lookout.takeWoken()
        answer(requests, .failure(Failure(.shuttingDown, "this node is stopping")), &effects)
    }

    func timerFired(_ now: Now, _ effects: inout Effects) {
        timer = nil
        for entry in entries {
            for member in entry.asked.filter({ $0.value.at + silence <= now.monotonic }).keys.sorted() {
                take(FeedAnswer(), from: member, entry, now)
            }
            goOn(entry, now, &effects)
        }
        for request in lookout.look(now.monotonic, silence: silence, ask: { ask($0, of: $1, &effects) }) {
            guard case .cursor(let cursor) = request.subject.start else {
                preconditionFailure("a held poll has a cursor")
            }
            answer([request], .success(FeedBatch(changes: [], cursor: cursor, isCaughtUp: true)), &effects)
        }
        advance(now, &effects)
    }

    /// After this long, another owner is asked.
    private var silence: TimeSpan { settings.hintAfter * 2 }

    private func goOn(_ entry: Entry, _ now: Now, _ effects: inout Effects) {
        let poll = entry.poll
        let questions = poll.questions(now) {
            entry.asked[$0] == nil && entry.pauses[$0].map { $0.until <= now.monotonic } != false
        }
        if let outcome = poll.outcome(now) {
            entries.removeAll { $0 === entry }
            if case .success(let batch) = outcome, batch.isCaughtUp { entry.calm?.add(batch.cursor) }
            return answer(entry.requests, outcome, &effects)
        }
        for (member, question) in questions {
            entry.asked[member] = (ask(question, of: member, &effects), question, now.monotonic)
        }
        let instants =
            entry.asked.values.map { $0.at + silence } + entry.pauses.values.map(\.until) + [
                poll.began + settings.hintAfter
            ]
        wake(at: min(poll.deadline, instants.filter { $0 > now.monotonic }.min() ?? poll.deadline), &effects)
    }

    private func wake(at instant: Instant, _ effects: inout Effects) {
        guard timer.map({ instant < $0 }) ?? true else { return }
        timer = instant
        effects.append(.setTimer(.feed, at: instant))
    }

    /// Returns the id that the reply will have.
    private func ask(_ question: some Canonical, of member: MemberNumber, _ effects: inout Effects) -> UInt64 {
        let id = view.node.nextCorrelationID()
        let query = Message.feedQuery(
            FeedMessage(correlationID: id, epoch: layout.epoch, body: question.canonicalBytes()))
        if member == me {
            events.append(.toItself(query))
        } else {
            events.append(.answerOwed(by: member))
            effects.append(.send(query, to: member))
        }
        return id
    }

    // MARK: Answers

    private func answer(_ requests: [PollRequest], _ outcome: Result<FeedBatch, Failure>, _ effects: inout Effects) {
        let reply = reply(outcome)
        for request in requests {
            unanswered = (unanswered.count - 1, unanswered.bytes - request.bytes)
            send(reply, to: request.target, &effects)
        }
    }

    private func reply(_ outcome: Result<FeedBatch, Failure>) -> ClientReply {
        let receipt = Receipt(coordinator: me, epoch: layout.epoch)
        return switch outcome {
        case .success(let batch):
            ClientReply(result: .object(.init()), receipt: receipt, answer: batch.canonicalBytes())
        case .failure(let failure): ClientReply(result: .failed(failure), receipt: receipt)
        }
    }

    private func send(_ reply: ClientReply, to target: PollTarget, _ effects: inout Effects) {
        switch target {
        case .listener(let token): effects.append(.reply(token, reply))
        case .connection(let connection, let id):
            effects.append(.answer(.response(Response(id: id, reply: reply)), to: connection))
        }
    }
}
