// Making objects smaller that grow with their operations: counters (docs/internals/types.md, "Folding").
//
// What must hold, for what the types do (`ReplicatedType.fold`):
//
//   - *Settled*: every owner, and who takes a slot over, has told that it has the dot's event durably, and all that it told is here. What an owner took
//     before it had the event is therefore known.
//   - *Closed*: a name of round r is taken by nobody whose round is r + 2 or more, and no content of before is on its way any
//     more, in a message or as a hint, once everybody is at r + 3. No member is more than one round behind another: so names
//     of rounds up to this node's less four are closed.
//   - *Over*: what an earlier life of this member wrote, and nobody has, can arrive nowhere any more: by the same rounds. So it is with
//     a former owner, counted from this version of the layout: should it get the slot back, it is another life. What another owner has
//     of it is known only by an advert of such a round: its reports of rounds may arrive where its adverts do not.
//
// It is done in the steps of reclaiming, at a pace that follows the updates (`Folding`). While names wait to be closed the rounds go
// on. What is handed back has a pace of its own (NodeMachine+Discharging.swift).

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire

/// What came of a look at an object.
enum FoldOutcome {
    case folded(CausalObject)
    /// A later one will gain something.
    case waits
    case nothing
}

extension NodeMachine {
    /// So many rounds later everybody refuses what was told in a round, and all of it that had been taken is with its owners.
    private static let closingRounds: UInt64 = 4

    /// The tick.
    func tendFolds(_ now: Now) {
        folding.look(at: minter.identity, under: layout.epoch, in: rounds.current)
        folding.time = isClockAgreed ? now.wall : nil
        handedBack.lookAgain()
        let someWait = folding.candidates.count > 0 && mayFold
        folding.lookAgain(hasBudget: someWait && mayBegin(.reclaim, now))
    }

    /// A step of reclaiming: looks at so many keys.
    func fold(atMost count: Int, _ effects: inout Effects) {
        for _ in 0 ..< count {
            guard mayFold, diskTakesMore, let candidate = folding.candidates.next() else { return }
            switch look(at: candidate, &effects) {
            case .nothing:
                folding.candidates.lookedInVain()
                continue
            case .waits: folding.candidates.putBack(candidate)
            case .folded(let object):
                guard isWorthFolding(object, candidate.key) else { continue }
                folding.candidates.append(candidate)
            }
            wantNextRound(&effects)
        }
    }

    private func isWorthFolding(_ object: CausalObject, _ key: ObjectKey) -> Bool {
        rule(of: key).isWorthFolding(object, by: minter.identity, entries: settings.foldedEntries)
    }

    var mayFold: Bool { service == .serving && !isReadOnly && !isStopping }

    /// Names are closed, and lives are over, by rounds alone.
    func wantNextRound(_ effects: inout Effects) {
        guard rounds.wanted <= rounds.current else { return }
        rounds.want(rounds.current + 1)
        reportRound(&effects)
    }

    private func look(at candidate: KeptKey, _ effects: inout Effects) -> FoldOutcome {
        guard layout.isOwner(me, of: candidate.group) else { return .nothing }
        // Who takes a slot over counts as an owner here, and may not have everything yet.
        guard layout.handover(in: candidate.group) == nil else { return .waits }
        // What lies on disk was not updated lately; it is read with the next update.
        guard case .typed(let type) = rule(of: candidate.key),
            case .object(let object) = load(candidate.group, candidate.key, &effects),
            isWorthFolding(object, candidate.key)
        else { return .nothing }
        return fold(object, type, candidate, isHandedBack: false, &effects)
    }

    /// Of a key that this node owns, and none of whose slots is handed over. What was handed back waits for no other owner.
    func fold(
        _ object: CausalObject, _ type: AnyReplicatedType, _ candidate: KeptKey, isHandedBack: Bool,
        _ effects: inout Effects
    ) -> FoldOutcome {
        let group = candidate.group
        // No ordinary fold is settled meanwhile: to find that out at each tick would keep all requests waiting.
        let absent = layout.holders(of: group).filter(isAway)
        let isHeldUp = engine.isLarge(object) && !absent.isEmpty
        if isHandedBack || !isHeldUp, !minter.isAhead(object.context, in: group),
            let occasion = occasion(for: object, in: group) ?? (isHandedBack ? occasionAlone : nil),
            let change = try? type.fold(object, occasion)
        {
            return write(change, over: object, type, candidate, &effects)
        }
        if isHeldUp {
            guard Outage.isUrgent(object, foldedEntries: settings.foldedEntries, maxObjectBytes: limits.maxObjectBytes),
                !minter.isAhead(object.context, in: group), let isSettled = settled(in: group, without: absent)?.test,
                let change = try? type.outageFolding?.fold(
                    object, during: Outage(minter: minter.identity, absent: absent, isSettled: isSettled))
            else { return .waits }
            return write(change, over: object, type, candidate, &effects)
        }
        // An event whose note all owners have lost is in no clock, and would never be settled.
        handled(object.liveDots, of: candidate.key, group, &effects)
        return foldsInTheEnd(object, type, in: group) ? .waits : .nothing
    }

    /// Whether waiting leads to anything.
    func foldsInTheEnd(_ object: CausalObject, _ type: AnyReplicatedType, in group: Group) -> Bool {
        let occasion = FoldOccasion.inTheEnd(
            minter: minter.identity, retention: retention(of: object), isHeir: layout.holders(of: group).first == me,
            hasLeft: { self.isLeaving($0, group) })
        return (try? type.fold(object, occasion)) != nil
    }

    private func retention(of object: CausalObject) -> IDRetention? {
        guard let now = folding.time, rounds.current > 0 else { return nil }
        return IDRetention(of: object, maxObjectBytes: limits.maxObjectBytes, now: now, round: rounds.current)
    }

    /// Whether the member is no owner, or hands its slot over.
    func isLeaving(_ member: MemberNumber, _ group: Group) -> Bool {
        layout.slot(of: member, in: group).map { $0 == layout.handover(in: group)?.slot } ?? true
    }

    private func isAway(_ member: MemberNumber) -> Bool { member != me && !isReachable(member) }

    /// What is known without a word of the others.
    private var occasionAlone: FoldOccasion {
        FoldOccasion(minter: minter.identity, closedBefore: 0, isSettled: { _ in false }, isOver: { _ in false })
    }

    /// Which dots are settled among a group's owners, and the oldest round of their adverts. Nil where one of them has told nothing, or
    /// something that is not here yet.
    private func settled(in group: Group, without absent: [MemberNumber] = []) -> (test: (Dot) -> Bool, toldIn: UInt64)?
    {
        let known = knowledge[group]
        var (clocks, toldIn) = ([known.durable], rounds.current)
        for owner in layout.holders(of: group) where owner != me && !absent.contains(owner) {
            guard let heard = known.heard[owner], heard.clock.isSubset(of: known.clock) else { return nil }
            clocks.append(heard.clock)
            toldIn = min(toldIn, heard.round)
        }
        return ({ dot in clocks.allSatisfy { $0.contains(dot) } }, toldIn)
    }

    private func occasion(for object: CausalObject, in group: Group) -> FoldOccasion? {
        guard let (isSettled, toldIn) = settled(in: group) else { return nil }
        let round = rounds.current
        // Either may have changed since the tick.
        folding.look(at: minter.identity, under: layout.epoch, in: round)
        func isLongAgo(_ since: UInt64) -> Bool { since > 0 && toldIn >= since + Self.closingRounds }
        let (isOldLife, isOldLayout) = (isLongAgo(folding.since), isLongAgo(folding.epochSince))
        var occasion = FoldOccasion(
            minter: minter.identity, closedBefore: round < Self.closingRounds ? 0 : round - Self.closingRounds + 1,
            isSettled: isSettled, isOver: { _ in isOldLife },
            hasLeft: { isOldLayout && !self.layout.isOwner($0, of: group) })
        occasion.retention = retention(of: object)
        occasion.isHeir = isOldLife && layout.holders(of: group).first == me
        return occasion
    }

    /// Writes the change as an event of this node's own, and tells the other owners. Who does not hear it gets it by
    /// anti-entropy.
    private func write(
        _ change: TypeChange, over object: CausalObject, _ type: AnyReplicatedType, _ candidate: KeptKey,
        _ effects: inout Effects
    ) -> FoldOutcome {
        let (group, key) = (candidate.group, candidate.key)
        guard let event = try? change.event(on: object, first: minter.next(in: group), observed: nil) else {
            return .nothing
        }
        var folded = object
        folded.perform(event)
        type.settle(&folded, since: object)
        let minted = minter.mint(event.run.count, in: group)
        precondition(minted == event.run, "\(minted) was minted where \(event.run) was written")
        do throws(StorageFailure) {
            let dots = folded.isMarker ? event.run.dots + folded.namedDots : event.run.dots
            try apply(folded, knowledge.unhandled(dots, in: group), group, key)
        } catch {
            effects.append(.note(.writesRefused(error)))
            return .waits
        }
        noteHandedBack(folded, .typed(type), group, key)
        counters.folds += 1
        barriers.await(.told, strength(forcedDurable: false))
        let isAlone = engine.isLarge(folded)
        let store = Store(
            exchange: 0, epoch: layout.epoch, round: rounds.current, group: group, key: key,
            object: isAlone ? event.encoded() : folded.encoded(),
            digest: isAlone ? engine.digest(of: folded, group, key.bytes) : nil,
            event: Store.Event(dot: event.run.first, previous: event.previous, count: event.run.count), durable: false)
        for owner in layout.holders(of: group) where owner != me && isReachable(owner) {
            effects.append(.send(.store(store), to: owner))
        }
        return .folded(folded)
    }
}
