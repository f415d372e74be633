// An assignment ranks above all that its minter holds. So before it is minted, its owner asks the other owners for their contexts of
// the key, in one query for all writes of a tick. Mostly the own object covers the answers, and the write goes on. Else the objects
// of a majority are read and merged first. A write that returns its object does the same, so that the object is complete.
//
// What must hold: **a write whose receipt says `isRanked` was minted, once, over every write that a majority of the owners had
// acknowledged before it began.** Both majorities share an owner, which answers under the write's epoch. A write that needs a
// majority of owners waits for one. A write that fallbacks can acknowledge does not wait long, and is then ranked by the clock.
//
// Rejected: to mint at once, and again with a higher rank if an owner objects. One write would have two dots (INV 5).

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieWire

extension NodeMachine {
    /// Whether the write is to cover what a majority holds. A client that asks for a weaker quorum spares the round trip too.
    func wantsRank(_ coordination: Coordination) -> Bool {
        let asked = coordination.plan.options.asked
        guard coordination.request.operation.isWrite, coordination.target != .none, asked.most * 2 > asked.n else {
            return false
        }
        return coordination.plan.options.returnBody || coordination.rule.overwrites(coordination.request.operation)
    }

    /// Whether this node is to ask for contexts now. A write that reads first learns them from that read.
    func mayAskForContexts(_ coordination: Coordination, _ now: Now) -> Bool {
        guard coordination.ranking.stage == .unasked, wantsRank(coordination), servesAsOwner(coordination),
            !coordination.request.operation.needsRead
        else { return false }
        let owners = coordination.plan.owners.count
        if coordination.owners(where: { $0 == me || isResponsive($0, now) }) * 2 > owners { return true }
        return !canDoWithoutMajority(coordination) && coordination.owners { $0 == me || isReachable($0) } * 2 > owners
    }

    /// Whether fallbacks could acknowledge the write while most owners are away.
    private func canDoWithoutMajority(_ coordination: Coordination) -> Bool {
        let options = coordination.plan.options
        let owners = max(options.asked.primary, options.durableOwnersOnly ? options.asked.durable : 0)
        return owners * 2 <= options.asked.n && !fallbacks(for: coordination.plan.group, options).isEmpty
    }

    /// Asks at once those owners that the write will count on, and the others with the next message.
    func askForContexts(_ coordination: Coordination, _ slot: UInt64, _ now: Now) {
        let (owners, plan) = (coordination.plan.owners, coordination.plan)
        rankings.begun += 1
        coordination.asked = now.monotonic
        coordination.phase = .ranking
        requests.put(coordination, at: slot)
        guard owners.count > 1, !settings.omitted.contains(.ranks) else {
            coordination.ranking.stage = .answered
            return rankings.markReady(slot)
        }
        coordination.ranking.stage = .asking
        let areAllQuick = areQuick(owners, now)
        let haste = Haste(
            owners, plan.options.asked, handedOver: nil, at: me, sparesNone: sparesNone(areAllQuick: areAllQuick, now))
        let key = ContextQuery.Key(request: slot, partition: plan.group.partition, key: coordination.key)
        for place in owners.indices where owners[place] != me && (areAllQuick || isReachable(owners[place])) {
            rankings.ask(owners[place], patiently: haste.spares(place), for: key)
        }
        // A fallback stands in at once for an owner that is not well, so the write must not wait until `lookAt`.
        if !areAllQuick, canDoWithoutMajority(coordination) {
            deadlines.insert(slot, at: endOfCourtesy(coordination, from: now.monotonic))
        }
    }

    func receive(_ reply: ContextReply, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        noteEpoch(reply.epoch, of: member, &effects)
        if reply.exchange != 0 { endFlushes(now, &effects) { $0 == reply.exchange && $1 == member } }
        for answer in reply.answers { contextAnswered(answer.request, by: member, answer.context) }
    }

    /// - Parameter context: nil where the owner cannot tell or went away. A majority read sorts that out.
    func contextAnswered(_ slot: UInt64, by member: MemberNumber, _ context: VersionVector?) {
        guard let coordination = requests.withoutBatch(slot), coordination.ranking.stage == .asking,
            let place = coordination.plan.owners.firstIndex(of: member)
        else { return }
        if let context {
            coordination.ranking.add(context, from: place, of: coordination.plan.owners.count)
        } else {
            coordination.ranking.stage = .mustRead
        }
        if coordination.ranking.stage != .asking { rankings.markReady(slot) }
    }

    /// The owners have been silent for a share of the write's time: it goes on without them, if it can.
    func contextsAreLate(_ coordination: Coordination, _ slot: UInt64, _ now: Now) {
        guard coordination.ranking.stage == .asking, canDoWithoutMajority(coordination) else { return }
        for (place, owner) in coordination.plan.owners.enumerated() where !coordination.ranking.hasAnswered(place) {
            if owner != me { owesAnswer(owner, now) }
        }
        coordination.ranking.giveUp()
        rankings.markReady(slot)
    }

    /// At the end of a tick, when the events that came with the answers are stored: writes go on, and the queries leave.
    func continueRankedWrites(_ now: Now, _ effects: inout Effects) {
        for slot in rankings.takeReady() {
            guard let coordination = requests.withoutBatch(slot), case .ranking = coordination.phase,
                !coordination.turn.isWaiting
            else { continue }
            resume(slot, now, &effects)
        }
        while keyQueues.hasReleased {
            for key in keyQueues.takeReleased() { passOn(key, now, &effects) }
        }
        if !plain.open.isEmpty { sendBatches(&effects) }
        for query in rankings.takeQueries() {
            let message = Message.contextQuery(ContextQuery(epoch: layout.epoch, keys: query.keys))
            effects.append(query.isPatient ? .sendPatiently(message, to: query.owner) : .send(message, to: query.owner))
        }
    }

    /// Begins the requests that waited for a key, up to the next one that holds it.
    private func passOn(_ key: ObjectKey, _ now: Now, _ effects: inout Effects) {
        while let slot = keyQueues.next(for: key) {
            guard let coordination = requests.withoutBatch(slot), case .waiting(let holds) = coordination.turn else {
                continue
            }
            coordination.turn = holds ? .holding : .free
            if coordination.ranking.stage != .asking || coordination.plan.epoch != layout.epoch {
                resume(slot, now, &effects)
            }
            if holds { return }
        }
    }

    private func resume(_ slot: UInt64, _ now: Now, _ effects: inout Effects) {
        guard let coordination = requests.take(slot) else { return }
        coordination.phase = .arrived
        if coordination.deadline <= now.monotonic { return expire(coordination, slot, nil, now, &effects) }
        if coordination.plan.epoch != layout.epoch { return followAlone(coordination, slot, now, &effects) }
        let hasMissedLook = coordination.lookAt == nil && whenToLook(coordination) != nil
        dispatch(coordination, hasMissedLook ? renumberAfterWait(coordination, slot, now) : slot, now, &effects)
    }

    /// The own object lacks events that another owner has. True where the write waits for them, or reads them.
    func catchUpToRank(
        _ coordination: Coordination, over local: CausalObject, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) -> Bool {
        guard coordination.ranking.stage == .answered else {
            coordination.ranking.giveUp()
            return false
        }
        // To read a large object costs its size, and while all owners write it each lacks some event most of the time.
        if engine.isLarge(local), !arrears.contains(coordination.plan.group.partition, at: now.monotonic) {
            let until = coordination.ranking.awaitsEventsUntil ?? now.monotonic + settings.hintInterval
            if now.monotonic < until {
                if coordination.ranking.awaitsEventsUntil == nil { deadlines.insert(slot, at: until) }
                coordination.ranking.awaitsEventsUntil = until
                coordination.phase = .ranking
                requests.put(coordination, at: slot)
                rankings.markReady(slot)
                return true
            }
        }
        readToRank(coordination, slot, now, &effects)
        return true
    }

    /// Reads the objects of a majority; `endCatchingUp` takes them in and goes on.
    func readToRank(_ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects) {
        counters.updatesCatchingUp += 1
        coordination.ranking.stage = .mustRead
        if canDoWithoutMajority(coordination) {
            deadlines.insert(slot, at: endOfCourtesy(coordination, from: now.monotonic))
        }
        startRead(coordination, slot, coordination.plan.options.readBefore(), .catchUp, now, &effects)
    }
}
