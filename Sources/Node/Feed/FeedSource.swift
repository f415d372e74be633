// An owner's part of the change feed. A key has changed if its context ends at an event that the watcher's position lacks. So the
// objects and tombstones are themselves the record of changes, and whatever replicates them replicates that.
//
// What must hold:
//   - **A walk that ends has looked at every key with an event of its goal that the position lacked.**
//   - **No position is answered for whose deletes a tombstone may be gone.** `Reclaimer` keeps them for the feed's rounds.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// Answers the questions of polls from the own store.
final class FeedSource: NodePart {
    /// A question that is being answered.
    private final class Reading {
        let asker: MemberNumber
        let correlationID: UInt64
        let epoch: Epoch
        let rebuilds: Int
        let began: Instant
        let scope: ObjectKey
        var asks: ArraySlice<(partition: PartitionIndex, ask: FeedQuestion.Ask)>
        var answer = FeedAnswer()
        var walk: Walk?
        var spent = (records: 0, bytes: 0)

        init(_ question: FeedQuestion, in message: FeedMessage, from asker: MemberNumber, rebuilds: Int, _ now: Now) {
            (self.asker, correlationID, epoch) = (asker, message.correlationID, message.epoch)
            (self.rebuilds, began, scope, asks) = (rebuilds, now.monotonic, question.scope, question.asks[...])
        }

        /// Requests wait while an answer is made, and a poll gives up on a slow one.
        func isFull(_ now: Now) -> Bool {
            spent.records >= 1_024 || spent.bytes >= 512 << 10
                || spent.records > 0 && now.monotonic - began >= .milliseconds(200)
        }
    }

    /// The keys of one group, in their order.
    private struct Walk {
        let group: Group
        let goal: Milestone
        var page: FeedPage
        var keys: ArraySlice<ByteBuffer>
        /// Where the store's index gives further keys; nil if `keys` are all.
        var more: ByteBuffer?
    }

    let view: ClusterView
    private let replica: Replica
    private let events: EventQueue<FeedEvent>
    /// The readings that wait for the disk.
    private var loading = SlotTable<Reading>(life: 0)

    private var store: LocalStore { replica.store }

    init(_ view: ClusterView, _ replica: Replica, _ events: EventQueue<FeedEvent>) {
        self.view = view
        self.replica = replica
        self.events = events
    }

    func receive(_ message: FeedMessage, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        if let question = try? NewsQuestion(decoding: message.body, as: "a question for news") {
            return reply(news(since: question.since), to: member, message.correlationID, &effects)
        }
        guard let question = try? FeedQuestion(decoding: message.body, as: "a question of a poll") else { return }
        goOn(Reading(question, in: message, from: member, rebuilds: store.clocks.rebuilds, now), now, &effects)
    }

    func loaded(_ result: ReadResult, for id: UInt64, _ now: Now, _ effects: inout Effects) {
        guard let reading = loading.remove(id) else { return }
        if feed(for: reading) != nil { take(result, reading, now, &effects) }
        goOn(reading, now, &effects)
    }

    private func news(since earlier: NewsPosition?) -> News {
        let position = NewsPosition(
            nonce: view.node.nonce, rebuilds: UInt64(store.clocks.rebuilds),
            isAnswering: replica.reader.objection == nil,
            offset: store.clocks.changesEnd)
        guard let earlier, position.continues(earlier) else { return News(position, keys: nil) }
        return News(position, keys: store.clocks.changedKeys(since: earlier.offset))
    }

    /// The bucket's feed and replica count, if this node can answer now.
    private func feed(for reading: Reading) -> (retention: FeedRetention, n: UInt8)? {
        guard reading.epoch == layout.epoch, reading.rebuilds == store.clocks.rebuilds, view.knowsRound,
            replica.reader.objection == nil, let type = layout.typeIndex(of: reading.scope),
            let retention = view.properties.feed(of: reading.scope.prefixes.bucket), retention.isOn
        else { return nil }
        return (retention, UInt8(layout.bucketTypes[type].n))
    }

    private func goOn(_ reading: Reading, _ now: Now, _ effects: inout Effects) {
        while let (retention, n) = feed(for: reading) {
            if reading.walk != nil {
                guard walk(reading, now, &effects) else { return }
                if let walk = reading.walk.take() {
                    let finding =
                        isTooOld(walk.page.position, retention) ? .tooOld : FeedAnswer.Finding.page(page(of: walk))
                    reading.answer.findings.append((walk.group.partition, finding))
                }
                continue
            }
            guard let (partition, ask) = reading.asks.popFirst() else { break }
            let group = Group(partition: partition, n: n)
            guard layout.has(group), view.owns(group) else { continue }
            store.clocks.watch(reading.scope.prefixes.bucket, in: group)
            if let finding = answer(ask, in: group, retention, reading, now) {
                reading.answer.findings.append((partition, finding))
            }
        }
        reply(reading.answer, to: reading.asker, reading.correlationID, &effects)
    }

    private func reply(_ answer: some Canonical, to asker: MemberNumber, _ id: UInt64, _ effects: inout Effects) {
        let reply = Message.feedReply(
            FeedMessage(correlationID: id, epoch: layout.epoch, body: answer.canonicalBytes()))
        if asker == me { events.append(.toItself(reply)) } else { effects.append(.send(reply, to: asker)) }
    }

    /// Members' rounds differ by one.
    private func isTooOld(_ position: FeedPosition, _ retention: FeedRetention) -> Bool {
        guard let round = position.round, !omits(.refusingOldCursors) else { return false }
        return round < max(1, retention.oldestRound(in: view.rounds.current)) - 1
    }

    /// Nil if a walk has begun, or there is nothing to say.
    private func answer(
        _ ask: FeedQuestion.Ask, in group: Group, _ retention: FeedRetention, _ reading: Reading, _ now: Now
    ) -> FeedAnswer.Finding? {
        let present = Milestone(store.clocks.clock(of: group), round: view.rounds.current)
        switch ask {
        case .confirm(let clock): return clock.isSubset(of: store.clocks.durableClock(of: group)) ? .confirmed : nil
        case .start:
            var position = FeedPosition()
            position.reported = present
            return .page(FeedPage(position))
        case .page(let position):
            if isTooOld(position, retention) { return .tooOld }
            guard position.required.isSubset(of: present.clock) || omits(.coveringCursors) else {
                return .behind(PartitionClock(present.clock.missing(from: position.required)))
            }
            let walk = walk(from: position, to: position.walk?.goal ?? present, in: group, reading.scope)
            let hasKeys = !walk.keys.isEmpty || walk.more != nil
            // A position that only lacks events of other buckets moves once in a round.
            if !hasKeys, position.walk == nil, position.round == present.round { return .unchanged }
            if hasKeys, reading.isFull(now) || replica.disk.readsAreStalled {
                return reading.isFull(now) ? .postponed : nil
            }
            reading.walk = walk
            return nil
        }
    }

    private func walk(from position: FeedPosition, to goal: Milestone, in group: Group, _ scope: ObjectKey) -> Walk {
        var walk = Walk(group: group, goal: goal, page: FeedPage(position), keys: [])
        // A client may have made the position up, and must not get keys from outside its scope.
        let first = position.walk.flatMap { scope.bytes.isOrderedBefore($0.next) ? $0.next : nil } ?? scope.bytes
        // Most groups have no key with a long prefix, however many other keys have changed since the watcher's last poll.
        if scope.key.readableBytes > 0, !store.keys(in: group, from: first, limit: 1).contains(where: scope.contains) {
            return walk
        }
        if let reported = position.reported,
            let keys = store.clocks.changedKeys(of: scope.prefixes.bucket, in: group, after: reported.clock)
        {
            walk.keys = keys.drop { $0.isOrderedBefore(first) }.prefix { scope.contains($0) }
        } else {
            walk.more = first
        }
        return walk
    }

    /// False while a record is read from the disk.
    private func walk(_ reading: Reading, _ now: Now, _ effects: inout Effects) -> Bool {
        while let group = reading.walk?.group {
            if reading.walk?.keys.isEmpty == true, let from = reading.walk?.more {
                let keys = store.keys(in: group, from: from, limit: 256).prefix { reading.scope.contains($0) }
                reading.walk?.keys = keys
                reading.walk?.more = keys.count < 256 ? nil : keys.last?.next
            }
            guard let bytes = reading.walk?.keys.first, let key = ObjectKey(encoded: bytes), !reading.isFull(now) else {
                break
            }
            let result = store.get(group, bytes)
            if case .pending(let ticket) = result {
                store.awaitLoad(ticket, group, key, for: .feed(loading.insert(reading)))
                return false
            }
            take(result, reading, now, &effects)
        }
        return true
    }

    /// Looks at the walk's next key. The walk is given up if the record is lost, or this node cannot tell whether it has expired.
    private func take(_ result: ReadResult, _ reading: Reading, _ now: Now, _ effects: inout Effects) {
        guard let key = reading.walk?.keys.popFirst().flatMap({ ObjectKey(encoded: $0) }) else { return }
        reading.spent = (reading.spent.records + 1, reading.spent.bytes + result.size)
        counters.feedReads += 1
        let (local, rule) = (store.interpret(result, key, &effects), view.rule(of: key))
        if case .absent = local { return }
        guard case .object(let object) = local, view.isClockAgreed || rule.end(of: object) == nil else {
            return reading.walk = nil
        }
        let isThere = rule.isThere(object, at: now.wall)
        guard let (reported, goal) = reading.walk.map({ ($0.page.position.reported, $0.goal) }) else { return }
        // A snapshot reports deletes since its start: the watcher may have applied this page before, and lost its cursor.
        guard reported == nil && isThere || !(reported ?? goal).clock.hasLastDots(of: object.context) else { return }
        reading.walk?.page.changes.append(
            FeedChange(key: key.key, object: isThere ? rule.shown(object, at: now.wall) : object.keeping([])))
    }

    private func page(of walk: Walk) -> FeedPage {
        var page = walk.page
        var shown = page.position.required.merged(with: walk.goal.clock)
        // A key that was read after the walk began may include later events.
        if !page.changes.isEmpty { shown.merge(store.clocks.clock(of: walk.group)) }
        page.position.shown = shown == walk.goal.clock ? nil : shown
        page.position.walk = walk.keys.first.map { (walk.goal, $0) }
        if page.position.walk == nil { page.position.reported = walk.goal }
        return page
    }
}

extension ObjectKey {
    /// Whether the encoded key lies in this key's bucket, and begins with this key.
    fileprivate func contains(_ encoded: ByteBuffer) -> Bool {
        guard let other = ObjectKey(encoded: encoded), other.prefixes.bucket == prefixes.bucket else { return false }
        return other.key.readableBytesView.starts(with: key.readableBytesView)
    }
}
