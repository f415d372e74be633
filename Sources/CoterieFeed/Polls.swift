// The polls that this node carries: their admission, their messages and their timer. A node keeps nothing of a watcher between two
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

/// Who gets the answer to a poll.
package enum PollTarget {
    case listener(ReplyToken)
    case connection(ConnectionToken, RequestID)
}

/// Owns the polls in progress.
final class Polls: NodePart {
    /// A poll and its exchanges with the owners. Each owner has one question at a time.
    private final class Entry {
        let poll: Poll
        var asked: [MemberNumber: (id: UInt64, question: FeedQuestion, at: Instant)] = [:]
        /// When an owner that could not answer everything is asked again, and how long that pause was.
        var pauses: [MemberNumber: (until: Instant, length: TimeSpan)] = [:]

        init(_ poll: Poll) { self.poll = poll }
    }

    let view: ClusterView
    private let replica: Replica
    private let events: EventQueue<FeedEvent>
    /// The oldest first.
    private var entries: [Entry] = []
    private var timer: Instant?

    private static let mostPolls = 1_024
    /// An owner mostly confirms after its next fsync.
    private static let pause = (least: TimeSpan.milliseconds(4), most: TimeSpan.milliseconds(256))

    init(_ view: ClusterView, _ replica: Replica, _ events: EventQueue<FeedEvent>) {
        self.view = view
        self.replica = replica
        self.events = events
    }

    // MARK: Admission

    /// Whether the request is the bucket's first poll, and must be given again when the feed is on.
    func switchesFeedOn(_ request: ClientRequest) -> Bool {
        guard (try? type(of: request)) != nil, view.properties.feed(of: request.key.prefixes.bucket) == nil,
            knowsProperties
        else { return false }
        if case .cursor? = request.options.poll.map(FeedStart.init(encoded:)) { return false }
        return true
    }

    /// Members tell all properties when they connect. A node that has missed them would replace them with its own.
    private var knowsProperties: Bool {
        let heard = view.otherMembers.count { view.isWell($0) && view.rounds.heard[$0] != nil }
        return view.knowsRound && replica.service == .serving && (heard + 1) * 2 > view.otherMembers.count + 1
    }

    private func type(of request: ClientRequest) throws(Failure) -> BucketType {
        let scope = request.key
        if view.isStopping { throw Failure(.shuttingDown, "this node is stopping") }
        guard !request.operation.isWrite, scope.bucket.readableBytes > 0, !scope.isReserved else {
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
            let type = try type(of: request)
            guard entries.count < Self.mostPolls else {
                throw Failure(.overloaded, "\(entries.count) polls of change feeds are under way at this node")
            }
            let start = FeedStart(encoded: request.options.poll ?? ByteBuffer())
            let timeout = min(
                timeLeft ?? limits.maxTimeout, request.options.timeout ?? limits.defaultTimeout, limits.maxTimeout)
            // The answer says what it has waited for, so it leaves before the client gives up.
            let deadline = now.monotonic + TimeSpan(nanoseconds: max(0, timeout.nanoseconds) / 2)
            let poll = try Poll(view, request.key.detached, from: start, n: type.n, for: target, now, until: deadline)
            try checkFeed(of: request.key, start)
            entries.append(Entry(poll))
            counters.feedPolls += 1
            goOn(entries[entries.count - 1], now, &effects)
        } catch {
            answer(.failure(error), to: target, &effects)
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
        guard let entry = entries.first(where: { $0.asked[member]?.id == reply.correlationID }) else { return }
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
        for entry in entries {
            take(FeedAnswer(), from: member, entry, now)
            goOn(entry, now, &effects)
        }
    }

    func followLayout(_ now: Now, _ effects: inout Effects) {
        for entry in entries {
            entry.asked = [:]
            entry.poll.restart(now)
            goOn(entry, now, &effects)
        }
    }

    func stop(_ effects: inout Effects) {
        for entry in exchange(&entries, with: []) {
            answer(.failure(Failure(.shuttingDown, "this node is stopping")), to: entry.poll.target, &effects)
        }
    }

    func timerFired(_ now: Now, _ effects: inout Effects) {
        timer = nil
        for entry in entries {
            for member in entry.asked.filter({ $0.value.at + silence <= now.monotonic }).keys.sorted() {
                take(FeedAnswer(), from: member, entry, now)
            }
            goOn(entry, now, &effects)
        }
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
            return answer(outcome, to: poll.target, &effects)
        }
        for (member, question) in questions {
            let id = view.node.nextCorrelationID()
            entry.asked[member] = (id, question, now.monotonic)
            let query = Message.feedQuery(
                FeedMessage(correlationID: id, epoch: layout.epoch, body: question.canonicalBytes()))
            if member == me {
                events.append(.toItself(query))
            } else {
                events.append(.answerOwed(by: member))
                effects.append(.send(query, to: member))
            }
        }
        let instants =
            entry.asked.values.map { $0.at + silence } + entry.pauses.values.map(\.until) + [
                poll.began + settings.hintAfter
            ]
        let next = min(poll.deadline, instants.filter { $0 > now.monotonic }.min() ?? poll.deadline)
        guard timer.map({ next < $0 }) ?? true else { return }
        timer = next
        effects.append(.setTimer(.feed, at: next))
    }

    private func answer(_ outcome: Result<FeedBatch, Failure>, to target: PollTarget, _ effects: inout Effects) {
        let receipt = Receipt(coordinator: me, epoch: layout.epoch)
        let reply =
            switch outcome {
            case .success(let batch):
                ClientReply(result: .object(.init()), receipt: receipt, answer: batch.canonicalBytes())
            case .failure(let failure): ClientReply(result: .failed(failure), receipt: receipt)
            }
        switch target {
        case .listener(let token): effects.append(.reply(token, reply))
        case .connection(let connection, let id):
            effects.append(.answer(.response(Response(id: id, reply: reply)), to: connection))
        }
    }
}
