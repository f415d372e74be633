// The one place where dots are minted: for every put, delete, update and fold, at an owner over its object, and at a fallback over
// its hints (Rules, section 4, rules 2 and 13).

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// A write that is to get its dots.
package struct WriteIntent {
    let group: Group
    let key: ObjectKey
    let rule: TypeRule
    let operation: Operation
    /// The part of the client's context that a read has found, for an update that acts on what its client saw.
    let actsOn: VersionVector?
    let hasReadMajority: Bool
    /// Whether what the client saw has been read.
    let hasFetched: Bool
    /// Of a plain update: what decides its change.
    package var procedure: Procedure?
    /// Of an ordered update: the change that a procedure has decided.
    package var change: TypeChange?
    /// See `ClusterView.ttl(of:)`.
    package var ttl: TTL?

    package init(
        _ operation: Operation, of key: ObjectKey, in group: Group, _ rule: TypeRule, actsOn: VersionVector?,
        hasReadMajority: Bool, hasFetched: Bool
    ) {
        self.hasFetched = hasFetched
        self.group = group
        self.key = key
        self.rule = rule
        self.operation = operation
        self.actsOn = actsOn
        self.hasReadMajority = hasReadMajority
    }
}

/// A write that is applied here, in the form in which the other owners get it.
package struct AppliedWrite {
    package let object: CausalObject
    /// Nil for an update that was applied before: the object as it is must become as safe as a new write.
    package let event: Store.Event?
    /// The encoded object or, with a `digest`, the encoded event alone.
    package let encoded: ByteBuffer
    package let digest: UInt64?
    /// Of the write's procedure.
    package var answer: ByteBuffer?

    package init(_ object: CausalObject, _ event: Store.Event?, encoded: ByteBuffer, digest: UInt64? = nil) {
        self.object = object
        self.event = event
        self.encoded = encoded
        self.digest = digest
    }
}

/// What a write came to. Nothing was minted unless it is `applied`.
package enum WriteOutcome {
    case applied(AppliedWrite)
    /// The update acts on what its client saw, and this replica has to take that in first.
    case behind(VersionVector)
    /// Other replicas must perform something first: why, and what.
    case demands(String, [TypeDemand])
    /// Another owner must take the write: why.
    case elsewhere(String)
    case lacksRoom(RoomDemand)
    /// The write's procedure has changed nothing, and has this answer.
    case answered(ByteBuffer)
    /// The object was an excerpt, and the write cannot travel as an event alone.
    case needsWhole
}

/// What an ordered command makes of its object. Nothing is stored, and no dot is spent.
package enum OrderedDraft {
    /// `event`: all that was done, if the object was large and has stayed so.
    case changed(CausalObject, DotRun, event: CausalEvent?)
    case unchanged
    /// Never `applied`.
    case other(WriteOutcome)
}

/// Mints and applies this node's own writes.
package final class Minting: NodePart {
    /// What a write has done to its object, before its dots are minted.
    private struct Draft {
        var object: CausalObject
        var run: DotRun
        var discarded = 0
        /// All that was done, if an update did it to a large object and nothing was settled besides.
        var event: CausalEvent?
        /// The update was applied before, or changes nothing.
        var isRepeat = false
        /// A delete or an expiry has left the rank of its value.
        var leavesRank = false
        var answer: ByteBuffer?

        var asRepeat: WriteOutcome { .applied(AppliedWrite(object, nil, encoded: object.encoded())) }
    }

    package let view: ClusterView
    private let events: EventQueue<ReplicaEvent>
    private let store: LocalStore
    private let disk: DiskHealth
    private let hints: HintStore
    private let merger: Merger
    private let retirement: Retirement
    private let writeLimits: WriteLimits
    /// How many clients' writes were minted here as an owner.
    package private(set) var ownWrites: UInt64 = 0
    private var arena = Arena()

    init(
        _ view: ClusterView, _ events: EventQueue<ReplicaEvent>, _ store: LocalStore, _ disk: DiskHealth,
        _ hints: HintStore, _ merger: Merger, _ retirement: Retirement
    ) {
        self.view = view
        self.events = events
        self.store = store
        self.disk = disk
        self.hints = hints
        self.merger = merger
        self.retirement = retirement
        writeLimits = WriteLimits(view)
    }

    // MARK: Entries

    /// Mints a write over the own object, and stores it.
    package func write(_ intent: WriteIntent, over local: CausalObject, _ now: Now, _ effects: inout Effects)
        throws(Failure) -> WriteOutcome
    {
        if case .update = intent.operation { reportIfWorthFolding(local, intent) }
        let first = try freshDot(intent, over: local, asFallback: false, &effects)
        var draft = Draft(object: local, run: DotRun(first))
        if let other = try perform(intent, on: &draft, over: local, asFallback: false, now, &effects) { return other }
        if local.isExcerpt, draft.event == nil { return .needsWhole }
        if draft.isRepeat { return draft.asRepeat }
        ownWrites += 1
        do throws(StorageFailure) {
            var write = try commit(draft, over: local, intent.rule, intent.group, intent.key)
            write.answer = draft.answer
            return .applied(write)
        } catch {
            throw Failure(error.code, "nothing was written: \(error)")
        }
    }

    /// Mints a write over all hints of its key, and keeps it as a hint for `target`.
    package func write(
        _ intent: WriteIntent, over found: HintContent, for target: MemberNumber, _ now: Now, _ effects: inout Effects
    ) throws(Failure) -> WriteOutcome {
        let local = found.object ?? CausalObject()
        let first = try freshDot(intent, over: local, asFallback: true, &effects)
        var draft = Draft(object: local, run: DotRun(first))
        var outcome = try perform(intent, on: &draft, over: local, asFallback: true, now, &effects)
        if draft.isRepeat {
            outcome = draft.asRepeat
        } else if outcome == nil {
            let event = event(of: draft, minted: hints.minter.mint(draft.run.count, in: intent.group), over: local)
            var write = AppliedWrite(draft.object, event, encoded: draft.object.encoded())
            write.answer = draft.answer
            outcome = .applied(write)
        }
        guard case .applied(let write)? = outcome else { return outcome ?? .behind(VersionVector()) }
        try hints.keepOwn(write.encoded, over: found, for: target, intent.key, intent.group.partition, now, &effects)
        return .applied(write)
    }

    /// Performs an ordered command on a copy of its object, with dots from `first` on.
    package func draft(
        _ intent: WriteIntent, over object: CausalObject, first: Dot, _ now: Now, _ effects: inout Effects
    )
        throws(Failure) -> OrderedDraft
    {
        guard object.canMint(first, observed: intent.operation.context ?? VersionVector()) else {
            throw Self.madeUpContext
        }
        if case .update = intent.operation { reportIfWorthFolding(object, intent) }
        var draft = Draft(object: object, run: DotRun(first))
        if let other = try perform(intent, on: &draft, over: object, asFallback: false, now, &effects) {
            return .other(other)
        }
        return draft.isRepeat
            ? .unchanged : .changed(draft.object, draft.run, event: store.isLarge(object) ? draft.event : nil)
    }

    /// The first dot of the group's next ordered batch.
    package func nextOrderedDot(in group: Group) -> Dot {
        omits(.orderedIdentity) ? store.minter.next(in: group) : store.minter.nextOrdered(in: group)
    }

    /// No later batch of this identity has a dot up to this one.
    package func spend(upTo dot: Dot, in group: Group) { store.minter.spend(upTo: dot, in: group) }

    /// Writes a change that makes the object smaller as an event of this node. Nil if the change does not fit the object.
    package func fold(_ change: TypeChange, over local: CausalObject, _ kept: KeptKey)
        throws(StorageFailure) -> AppliedWrite?
    {
        var change = change
        let rule = view.rule(of: kept.key)
        // The new entries expire with those that they replace.
        let ttl = KeyTTL(of: local)
        if let end = ttl.end, !change.payloads.isEmpty {
            ttl.mark(&change, on: local, until: nil, at: WallTime(milliseconds: end.milliseconds - 1)) { true }
        }
        guard let event = try? change.event(on: local, first: store.minter.next(in: kept.group), observed: nil) else {
            return nil
        }
        var draft = Draft(object: local, run: event.run)
        perform(event, on: &draft, over: local, rule)
        return try commit(draft, over: local, rule, kept.group, kept.key)
    }

    // MARK: Minting

    /// The dot that is minted next. If the object or the context already covers it, state was lost (INV 2) or the context is made up,
    /// and the identity is renewed. A made-up context may name the next few identities too.
    private func freshDot(_ intent: WriteIntent, over local: CausalObject, asFallback: Bool, _ effects: inout Effects)
        throws(Failure) -> Dot
    {
        let context = intent.operation.context ?? VersionVector()
        for _ in 0 ... Self.mostRenewals {
            let dot = asFallback ? hints.minter.next(in: intent.group) : store.minter.next(in: intent.group)
            if local.canMint(dot, observed: context) { return dot }
            if asFallback {
                hints.minter.renew(in: intent.group)
            } else {
                store.renewIdentity("an event of its own that it does not know came back", &effects)
            }
        }
        throw Self.madeUpContext
    }

    private static let madeUpContext = Failure(
        .badRequest,
        "the context names events that were never written: read the key and write with the context of the answer")

    private static let mostRenewals = 4

    private func event(of draft: borrowing Draft, minted: DotRun, over local: CausalObject) -> Store.Event {
        precondition(minted == draft.run, "\(minted) was minted where \(draft.run) was written")
        return Store.Event(dot: minted.first, previous: local.context[minted.replica], count: minted.count)
    }

    /// Mints the draft's dots as an owner, and stores its object.
    private func commit(_ draft: Draft, over local: CausalObject, _ rule: TypeRule, _ group: Group, _ key: ObjectKey)
        throws(StorageFailure) -> AppliedWrite
    {
        try retirement.record(replacing: local, by: draft.object, key, group)
        let event = event(of: draft, minted: store.minter.mint(draft.run.count, in: group), over: local)
        var fresh = event.count == 1 || omits(.wholeRuns) ? store.clocks.list(of: event.dot) : event.run.dots
        // All that a delete covers must be everywhere before its tombstone goes, also what only its client had seen.
        if draft.object.isTombstone || draft.leavesRank {
            fresh = store.clocks.unhandled(fresh, andNamedBy: draft.object, in: group)
        }
        store.reportLeavings(of: draft.object, rule, group, key)
        guard let alone = draft.event else {
            let encoded = draft.object.encoded(in: &arena)
            try store.apply(draft.object, over: local, encoded: encoded, fresh, group, key, rule)
            return AppliedWrite(draft.object, event, encoded: encoded)
        }
        try store.apply(draft.object, over: local, by: alone, fresh, group, key, rule)
        return AppliedWrite(
            draft.object, event, encoded: alone.encoded(), digest: store.digest(of: draft.object, group, key))
    }

    // MARK: Operations

    /// Performs the operation on the draft, and checks the limits. Returns what the write came to instead, if that is no event.
    private func perform(
        _ intent: WriteIntent, on draft: inout Draft, over local: CausalObject, asFallback: Bool, _ now: Now,
        _ effects: inout Effects
    ) throws(Failure) -> WriteOutcome? {
        let rule = intent.rule
        switch intent.operation {
        case .get: preconditionFailure("a get mints nothing")
        case .put(var content, let context, _):
            content.expires = intent.ttl?.deadline(from: now.wall)
            put(content, observing: context ?? VersionVector(), &draft, rule, now)
        case .update(let operation, _, _) where rule.isRemoval(operation):
            let expired = view.isClockAgreed ? rule.expired(in: local, at: now.wall) : []
            draft.isRepeat = expired.isEmpty
            if draft.isRepeat { return nil }
            remove(expired, observing: VersionVector(), &draft, intent)
            rule.settle(&draft.object)
        case .delete(let context, _):
            let context = context ?? VersionVector()
            if let other = try checkDelete(observing: context, over: local, intent) { return other }
            let hidden =
                omits(.deletingHidden) ? nil : rule.ranked.map { RankedEntries(of: local, $0).outranked(by: context) }
            remove(hidden ?? [], observing: context, &draft, intent)
            draft.discarded = rule.settle(&draft.object)
        case .update(let operation, let context, let id):
            let observed = intent.actsOn ?? context
            var occasion = Occasion(
                minter: draft.run.replica,
                observed: asFallback ? observed : observed.map { stillLive($0, over: local, in: intent.group) },
                now: now.wall, id: omits(.recognising) ? nil : id, hasReadMajority: intent.hasReadMajority,
                maxObjectBytes: limits.maxObjectBytes)
            occasion.ranksByClock = omits(.orderedRank)
            if id != nil {
                occasion.hasRoomForID = ReplicatedCounter.hasRoomForID(local, maxObjectBytes: limits.maxObjectBytes)
            }
            if rule.sharesOut {
                occasion.otherOwners = view.otherOwners(of: intent.group).filter(view.isWell).compactMap { owner in
                    view.peers[owner].map { ReplicaID(member: owner, incarnation: Incarnation(nonce: $0.nonce)) }
                }
            }
            var change = intent.change
            if let procedure = intent.procedure {
                switch try PlainProcedure(view).run(procedure, of: intent, over: local, occasion) {
                case .changes(let decided, let answer): (change, draft.answer) = (decided, answer)
                case .answers(let answer): return .answered(answer)
                case .halts(let fault): return try outcome(of: fault)
                }
            }
            if let other = try update(operation, or: change, &draft, over: local, occasion, intent) {
                return other
            }
            if draft.isRepeat { return nil }
            try view.checkAge(of: id)
        }
        try writeLimits.checkSize(of: draft.object, over: local, rule, intent.key, &effects)
        retirement.revise(&draft.object, writing: draft.run.first, over: local, intent, asFallback: asFallback)
        // An ordered write waits for room at its acceptors.
        if let demand = disk.roomLacking(for: draft.object, over: local, intent.key),
            !draft.run.replica.isOrdered || !disk.willFit(demand)
        {
            return .lacksRoom(demand)
        }
        counters.discardedSiblings += draft.discarded
        remember(draft, of: intent.key, rule, over: local, now)
        return nil
    }

    private func put(
        _ content: Content, observing context: VersionVector, _ draft: inout Draft, _ rule: TypeRule, _ now: Now
    ) {
        var occasion = Occasion(minter: draft.run.replica, now: now.wall)
        occasion.ranksByClock = omits(.orderedRank)
        var (observed, isRanked) = (context, false)
        if case .lastWriterWins = rule {
            isRanked = true
            // The put replaces all that is held, whether or not its client saw it.
            var unseen = 0
            draft.object.siblings.visit { if !context.covers($0.dot), !$0.isRemovedRank { unseen += 1 } }
            draft.discarded = max(0, unseen - rule.hidden(in: draft.object))
            observed.merge(draft.object.context)
        } else if view.isClockAgreed {
            // Nothing extends the TTL of a value, and an expired one must not count towards the limits.
            draft.object.drop(rule.expired(in: draft.object, at: now.wall))
        }
        let payload = content.stamped(on: draft.object, occasion, isRanked: isRanked)
        draft.object.write(dot: draft.run.first, payload: payload, observed: observed)
    }

    /// Drops these dots, and those that the context covers.
    private func remove(_ dots: [Dot], observing context: VersionVector, _ draft: inout Draft, _ intent: WriteIntent) {
        let removal = removal(from: draft.object, intent) { context.covers($0) || dots.contains($0) }
        draft.leavesRank = removal?.entry != nil
        draft.object.drop(dots)
        draft.object.drop(removal?.drops ?? [])
        draft.object.write(dot: draft.run.first, payload: removal?.entry, observed: context)
    }

    /// See `RemovedRanks.removal`.
    private func removal(from object: CausalObject, _ intent: borrowing WriteIntent, dropping isDropped: (Dot) -> Bool)
        -> (drops: [Dot], entry: ByteBuffer?)?
    {
        guard let type = intent.rule.ranked, !omits(.keepingRemovedRanks), !omits(.deletingHidden) else { return nil }
        return RemovedRanks(view, store.clocks).removal(from: object, type, in: intent.group, dropping: isDropped)
    }

    private func update(
        _ operation: ByteBuffer, or change: TypeChange?, _ draft: inout Draft, over local: CausalObject,
        _ occasion: Occasion, _ intent: borrowing WriteIntent
    ) throws(Failure) -> WriteOutcome? {
        let rule = intent.rule
        guard case .typed(let type) = rule else { preconditionFailure("an update of a key of the type \(rule.name)") }
        do throws(TypeFault) {
            var change =
                if let change { change } else { try decide(operation, over: local, occasion, type, intent.ttl) }
            if let ranked = type.ranked, !change.drops.isEmpty,
                !change.payloads.contains(where: { ranked.rank(ofValue: $0) != nil }),
                let removal = removal(from: local, intent, dropping: change.drops.contains)
            {
                change.drops += removal.drops
                // Marks and continuations name the dots that follow them.
                if let entry = removal.entry { change.payloads.insert(entry, at: 0) }
            }
            guard let event = try change.event(on: local, first: draft.run.first, observed: occasion.observed) else {
                counters.repeatedUpdates += 1
                draft.isRepeat = true
                return nil
            }
            guard !writeLimits.hasTooManyEntries(event) else {
                throw TypeFault.refused(
                    "the update writes \(event.run.count) entries; at most \(limits.maxUpdateEntries) are allowed: make several updates of it"
                )
            }
            perform(event, on: &draft, over: local, rule)
            return nil
        } catch {
            return try outcome(of: error)
        }
    }

    /// What an operation does to the entries that have not expired, and to the key's TTL.
    private func decide(
        _ operation: ByteBuffer, over local: CausalObject, _ occasion: Occasion, _ type: AnyReplicatedType, _ ttl: TTL?
    ) throws(TypeFault) -> TypeChange {
        guard type.takesTTL else { return try type.apply(operation, to: local, occasion) }
        let marks = KeyTTL(of: local)
        let live = marks.unexpired(local, type.ranked, at: occasion.now)
        var occasion = occasion
        if let ranked = type.ranked, !marks.isEmpty || ranked.hasRemovedRank(local) {
            occasion.greatestRank = RankedEntries(of: local, ranked).greatest
        }
        var change = try type.apply(operation, to: live, occasion)
        let until = ttl.map { $0.deadline(from: occasion.now) ?? KeyTTL.never }
        marks.mark(&change, on: local, until: until, at: occasion.now) { live.isExcerpt || type.isThere(live) }
        return change
    }

    /// A delete must not take a part of a fold (`Outage`). Returns what it comes to instead, if it cannot be minted here now.
    private func checkDelete(observing context: VersionVector, over local: CausalObject, _ intent: WriteIntent)
        throws(Failure) -> WriteOutcome?
    {
        guard case .typed(let type) = intent.rule else { return nil }
        if type.outageFolding != nil, !intent.hasFetched {
            let observed = stillLive(context, over: local, in: intent.group)
            if !local.context.descends(observed) { return .behind(observed) }
        }
        do throws(TypeFault) {
            try type.checkRemoval(context, by: me, of: local)
            return nil
        } catch {
            // This owner may have an exclusion of its own to drop.
            reportIfWorthFolding(local, intent)
            return try outcome(of: error)
        }
    }

    private func outcome(of fault: TypeFault) throws(Failure) -> WriteOutcome {
        switch fault {
        case .behind(let observed): return .behind(observed)
        case .demands(let why, let demands): return .demands(why, demands)
        case .elsewhere(let why): return .elsewhere(why)
        case .refused(let why): throw Failure(.operationRefused, why)
        case .unmet(let unmet, let why): throw Failure(.operationRefused, why, unmet: unmet)
        case .malformed, .unknownType: throw Failure(.badOperation, "\(fault)")
        }
    }

    private func reportIfWorthFolding(_ local: CausalObject, _ intent: borrowing WriteIntent) {
        // An excerpt shows only its own fields. The others are looked at whenever the object has grown by about an eighth.
        let isDue =
            local.isExcerpt && local.entryCount.trailingZeroBitCount + local.entryCount.leadingZeroBitCount >= 60
        guard intent.rule.isWorthFolding(local, by: store.minter.identity, entries: isDue ? 0 : settings.foldedEntries)
        else { return }
        events.append(.worthFolding(KeptKey(group: intent.group, key: intent.key)))
    }

    private func perform(
        _ event: CausalEvent, on draft: inout Draft, over local: CausalObject, _ rule: TypeRule
    ) {
        // A large object stays in memory, and must not keep the request's buffer there.
        let event = store.isLarge(local) ? event.detached : event
        let arrival = draft.object.apply(event)
        precondition(arrival == .applied, "the event of \(event.run) does not fit the object it was made of")
        let count = draft.object.siblings.count
        draft.run = event.run
        draft.discarded = rule.settle(&draft.object, since: local)
        if draft.object.siblings.count == count, store.isLarge(draft.object) {
            draft.event = store.isLarge(local) ? event : event.detached
            if let order = rule.hashOrdered, case let dropped = event.dropped.compactMap(local.sibling),
                dropped.count == event.dropped.count
            {
                draft.event?.droppedHashes = dropped.map { order.hash(of: $0) }
            }
        }
    }

    /// The part of what a client saw that may still live. What the own clock vouches for and the own object does not cover was
    /// deleted, and its tombstone is gone.
    private func stillLive(_ observed: VersionVector, over local: CausalObject, in group: Group) -> VersionVector {
        if local.context.descends(observed) { return observed }
        let handled = omits(.takingIn) ? observed : store.clocks.handled(of: observed, in: group)
        return VersionVector(observed.lastDots.filter { local.context.covers($0) || !handled.covers($0) })
    }

    /// Remembers for `coterie explain` a write that stays beside other values, replaces several, or only takes away.
    private func remember(
        _ draft: borrowing Draft, of key: ObjectKey, _ rule: TypeRule, over local: CausalObject, _ now: Now
    ) {
        guard merger.memory.isOn, !local.siblings.isEmpty, !local.isExcerpt,
            rule.isTyped
                ? !(rule.ranked?.withoutRemoved(draft.object) ?? draft.object).holds(draft.run.first)
                : max(draft.object.siblings.count, local.siblings.count) > 1
        else { return }
        merger.memory.remember(
            RememberedMerge(of: key, at: now.monotonic, event: draft.run.first, own: local, written: draft.object))
    }
}

extension ClusterView {
    /// An operation whose id is older than the replicas remember may have been applied and folded.
    package func checkAge(of id: OperationID?) throws(Failure) {
        guard let id, id.round > 0, isTooOld(id.round) else { return }
        throw Failure(
            .operationTooOld,
            "the operation's id \(id) is of round \(id.round), and it is round \(rounds.current): an earlier try may have been "
                + "applied; this one was not. If there was none, give it a new id")
    }

    package static let unconfirmedClock = Failure(
        .notInSync, "the key has a TTL, and a majority of the members has not confirmed this node's clock")

    /// The TTL that a client's request brings, or else that of its bucket.
    package func ttl(of request: borrowing ClientRequest) -> TTL? {
        if let ttl = request.options.ttl { return ttl }
        let ttl =
            properties.ttl(for: request.key)
            ?? layout.typeIndex(of: request.key).flatMap { layout.bucketTypes[$0].properties.ttl }
        return ttl == .never ? nil : ttl
    }

    /// Whether the request would have to judge this object's TTL by a clock that no majority has confirmed. A `SET` judges none.
    package func needsClock(for operation: Operation, over object: CausalObject, _ rule: TypeRule) -> Bool {
        !isClockAgreed && rule.end(of: object) != nil && rule.judgesExpiry(operation)
    }
}
