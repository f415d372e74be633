// Holds the polls of watchers that have caught up, until there is a reason to carry them out. Ten times a second it asks each member which
// watched keys have changed. That costs the same for any number of watchers, buckets and partitions.
//
// What must hold: **a poll is held only if a poll has caught up at its cursor, and no change in its scope was reported since that poll
// began.** Whatever may hide a change counts as one: a member that is silent, lost or restarted, or a new layout. A held poll never moves
// its cursor, so a mistake here could delay an event but not lose it.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// Owns the held polls, and the exchanges that tell when they are due.
final class Lookout: NodePart {
    /// A watched bucket and prefix, for as long as nothing happens there.
    final class Calm {
        fileprivate let number: Int
        fileprivate let scope: ObjectKey
        fileprivate let feed: FeedRetention
        /// When its watchers get new cursors.
        fileprivate let renewal: (round: UInt64, time: Instant)
        /// The hashes of the cursors that have caught up.
        fileprivate var cursors: Set<UInt64> = []
        fileprivate var held: [(request: PollRequest, until: Instant)] = []
        fileprivate var lastUse: Instant
        fileprivate var isOver = false

        fileprivate init(_ number: Int, _ scope: ObjectKey, _ feed: FeedRetention, round: UInt64, _ now: Instant) {
            (self.number, self.scope, self.feed, lastUse) = (number, scope, feed, now)
            // After at most a sixteenth of the retention and ten minutes, and not for all scopes together.
            let share = 16 + number % 16
            renewal = (round + max(1, feed.rounds / UInt64(share)), now + .seconds(Int64(16 * 600 / share)))
        }

        /// A poll that began in this calm has caught up.
        func add(_ cursor: FeedCursor) { cursors.insert(cursor.fingerprint) }
    }

    /// What is known of one member.
    private struct Source {
        var position: NewsPosition?
        var asked: (id: UInt64, at: Instant)?
    }

    /// Sends a `feedQuery`, and returns its id.
    typealias Ask = (NewsQuestion, MemberNumber) -> UInt64

    let view: ClusterView
    /// The oldest first. Those that are over stay until the next look.
    private var calms: [Calm] = []
    /// By bucket, by the length of the prefix, and by the prefix.
    private var index: [ByteBuffer: [Int: [ByteBuffer: Calm]]] = [:]
    private var ended: [Calm] = []
    private var sources: [MemberNumber: Source] = [:]
    private var lastNumber = 0
    private var heldCount = 0
    private var lastEntry: Instant?
    /// `PropertiesTable.feedChanges` at the last look.
    private var feedChanges = 0
    /// Nil while nobody watches.
    private(set) var nextLook: Instant?

    private static let interval = TimeSpan.milliseconds(100)
    /// A calm is kept so long after its last poll, and so is what is known of the members.
    private static let linger = TimeSpan.seconds(10)
    /// A listener that stops waits for its held polls, so they are held for long only if they are many.
    private static let holding = (
        least: TimeSpan.milliseconds(300), each: TimeSpan.milliseconds(10), most: TimeSpan.seconds(5)
    )

    init(_ view: ClusterView) { self.view = view }

    // MARK: Polls

    private func calm(of scope: ObjectKey) -> Calm? {
        let prefix = scope.key
        return index[scope.prefixes.bucket]?[prefix.readableBytes]?[prefix]
    }

    /// The calm in which a poll begins now.
    func enter(_ scope: ObjectKey, _ now: Instant) -> Calm? {
        lastEntry = now
        if let calm = calm(of: scope) {
            calm.lastUse = now
            return calm
        }
        let (bucket, prefix) = (scope.prefixes.bucket, scope.key)
        guard let feed = view.properties.feed(of: bucket) else { return nil }
        lastNumber += 1
        let calm = Calm(lastNumber, scope, feed, round: view.rounds.current, now)
        calms.append(calm)
        index[bucket, default: [:]][prefix.readableBytes, default: [:]][prefix] = calm
        nextLook = nextLook ?? now
        return calm
    }

    /// False if the poll has to be carried out.
    func hold(_ request: PollRequest, _ now: Instant) -> Bool {
        guard request.mayBeHeld, case .cursor(let cursor) = request.subject.start,
            let calm = calm(of: request.subject.scope), calm.cursors.contains(cursor.fingerprint)
        else { return false }
        let span = min(max(Self.holding.least, Self.holding.each * Int64(heldCount)), Self.holding.most)
        calm.held.append((request, now + min(span, TimeSpan(nanoseconds: request.timeout.nanoseconds / 2))))
        heldCount += 1
        return true
    }

    /// Removes and returns the polls that are to be carried out.
    func takeWoken() -> [PollRequest] {
        let woken = exchange(&ended, with: []).sorted { $0.number < $1.number }
            .flatMap { exchange(&$0.held, with: []).map(\.request) }
        heldCount -= woken.count
        return woken
    }

    private func end(_ calm: Calm) {
        guard !exchange(&calm.isOver, with: true) else { return }
        ended.append(calm)
        let (bucket, prefix) = (calm.scope.prefixes.bucket, calm.scope.key)
        index[bucket]?[prefix.readableBytes]?[prefix] = nil
        if index[bucket]?[prefix.readableBytes]?.isEmpty == true { index[bucket]?[prefix.readableBytes] = nil }
        if index[bucket]?.isEmpty == true { index[bucket] = nil }
    }

    private func endAll() { for calm in calms { end(calm) } }

    /// Wakes all polls, and forgets the members.
    func reset() {
        endAll()
        (calms, sources, nextLook) = ([], [:], nil)
    }

    // MARK: Looking

    /// - Parameter silence: how long a member may take to answer.
    /// - Returns: the polls that were held for long enough. Nothing has changed for them.
    func look(_ now: Instant, silence: TimeSpan, ask: Ask) -> [PollRequest] {
        guard let due = nextLook, due <= now else { return [] }
        let expired = reviewCalms(now)
        if calms.isEmpty, lastEntry.map({ now - $0 >= Self.linger }) ?? true {
            reset()
            return expired
        }
        nextLook = now + Self.interval
        for member in [me] + view.otherMembers {
            guard member == me || view.isReachable(member) else {
                if sources[member] != nil { lose(member) }
                continue
            }
            if let asked = sources[member]?.asked {
                guard asked.at + silence <= now else { continue }
                endAll()
            }
            let id = ask(NewsQuestion(since: sources[member]?.position), member)
            sources[member, default: Source()].asked = (id, now)
        }
        return expired
    }

    /// O(held polls).
    private func reviewCalms(_ now: Instant) -> [PollRequest] {
        let feedsHaveChanged = exchange(&feedChanges, with: view.properties.feedChanges) != feedChanges
        let round = view.rounds.current
        var expired: [PollRequest] = []
        for calm in calms where !calm.isOver {
            if !calm.held.isEmpty { calm.lastUse = now }
            if round >= calm.renewal.round || now >= calm.renewal.time || now - calm.lastUse >= Self.linger
                || feedsHaveChanged && view.properties.feed(of: calm.scope.prefixes.bucket) != calm.feed
            {
                end(calm)
            } else if calm.held.contains(where: { $0.until <= now }) {
                expired += calm.held.filter { $0.until <= now }.map(\.request)
                calm.held.removeAll { $0.until <= now }
            }
        }
        calms.removeAll { $0.isOver }
        heldCount -= expired.count
        return expired
    }

    /// False if the reply is to another question.
    func receive(_ reply: FeedMessage, from member: MemberNumber) -> Bool {
        guard sources[member]?.asked?.id == reply.correlationID else { return false }
        let news = try? News(decoding: reply.body, as: "news")
        sources[member] = Source(position: news?.position)
        guard var keys = news?.keys else {
            endAll()
            return true
        }
        while let key = keys.readLengthPrefixed().flatMap({ ObjectKey(encoded: $0) }) {
            let name = key.key
            let matches = index[key.prefixes.bucket]?.compactMap { length, calms in
                name.getSlice(at: name.readerIndex, length: length).flatMap { calms[$0] }
            }
            for calm in matches ?? [] { end(calm) }
        }
        return true
    }

    /// The member will not answer. Polls have to read other owners.
    func lose(_ member: MemberNumber) {
        sources[member] = nil
        endAll()
    }
}

extension FeedCursor {
    fileprivate var fingerprint: UInt64 {
        bytes.withUnsafeReadableBytes { stableHash($0, key: HashKey(0x6361_6C6D, 1)) }
    }
}
