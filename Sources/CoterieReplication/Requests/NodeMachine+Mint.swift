// What a write makes of an object where its dots are minted: at an owner of the own object, at a fallback of all hints of
// the key.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// What a write came to.
enum MintedWrite {
    /// A new object, and the event that made it. `alone`: all that the event did, where that is to travel by itself.
    case event(CausalObject, Store.Event, alone: CausalEvent?)
    /// The update was applied before: the object as it is must become as safe as a new write.
    case repeated
    /// The update acts on what its client saw, and this is not here: it must be taken in first.
    case behind(VersionVector)
    /// Other replicas must perform something first: why, and what.
    case demands(String, [TypeDemand])
    /// Another owner must take it: why.
    case elsewhere(String)
    /// The disk has no room for it now.
    case lacksRoom(RoomDemand)
}

extension NodeMachine {
    /// Mints the write's event over the object. Where it throws, or came to no event, nothing was minted.
    func mint(
        _ coordination: Coordination, over local: CausalObject, asFallback: Bool, _ now: Now, _ effects: inout Effects
    ) throws(Failure) -> MintedWrite {
        let (request, group) = (coordination.request, coordination.plan.group)
        let context = request.operation.context ?? VersionVector()
        let first = try freshDot(over: local, observing: context, in: group, asFallback: asFallback, &effects)
        var object = local
        var write = Written(run: DotRun(first))
        switch request.operation {
        case .get: preconditionFailure("a get mints nothing")
        case .put(let content, _, _): put(content, observing: context, &object, &write, coordination.rule, now)
        case .delete:
            if let other = try checkDelete(observing: context, over: local, coordination) { return other }
            if !settings.omitted.contains(.deletingHidden) {
                object.drop(coordination.rule.outranked(by: context, in: local))
            }
            object.write(dot: first, payload: nil, observed: context)
            write.discarded = coordination.rule.settle(&object)
        case .update(let operation, let context, let id):
            if !asFallback {
                folding.note(local, coordination.rule, minter.identity, group, coordination.key, settings)
            }
            let observed = coordination.actsOn ?? context
            var occasion = Occasion(
                minter: first.replica,
                observed: asFallback ? observed : observed.map { notGone($0, over: local, in: group) },
                now: now.wall, id: settings.omitted.contains(.recognising) ? nil : id,
                hasReadMajority: coordination.hasReadMajority, maxObjectBytes: limits.maxObjectBytes)
            if id != nil {
                occasion.hasRoomForID = ReplicatedCounter.hasRoomForID(local, maxObjectBytes: limits.maxObjectBytes)
            }
            if let other = try update(operation, of: local, &object, &write, occasion, coordination.rule) {
                return other
            }
            try checkAge(of: id)
        }
        try checkSize(of: object, over: local, coordination.rule, coordination.key, &effects)
        if let demand = roomLacking(for: object, over: local, coordination.key) { return .lacksRoom(demand) }
        counters.discardedSiblings += write.discarded
        let count = write.run.count
        let minted = asFallback ? fallbackMinter.mint(count, in: group) : minter.mint(count, in: group)
        if !asFallback {
            ownWrites += 1
            noteLeavings(of: object, coordination.rule, group, coordination.key)
        }
        precondition(minted == write.run, "\(minted) was minted where \(write.run) was written")
        let event = Store.Event(dot: first, previous: local.context[first.replica], count: count)
        remember(event, of: coordination.key, coordination.rule, over: local, written: object, now)
        return .event(consume object, event, alone: write.event.take())
    }

    /// The dot that is minted next, under another identity where this one's was seen already: state was lost (INV 2), or somebody
    /// has made a context up. That may name the next few identities, too.
    private func freshDot(
        over local: CausalObject, observing context: VersionVector, in group: Group, asFallback: Bool,
        _ effects: inout Effects
    ) throws(Failure) -> Dot {
        for _ in 0 ... Self.mostRenewals {
            let dot = asFallback ? fallbackMinter.next(in: group) : minter.next(in: group)
            if local.canMint(dot, observed: context) { return dot }
            if asFallback {
                fallbackMinter.renew(in: group)
            } else {
                renewIdentity("an event of its own that it does not know came back", &effects)
            }
        }
        throw Failure(
            .badRequest,
            "the context names events that were never written: read the key and write with the context of the answer")
    }

    /// For one write.
    private static let mostRenewals = 4

    /// What a write has done to its object, before its dots are minted.
    private struct Written {
        var run: DotRun
        var discarded = 0
        /// All that was done, where an update did it to a large object and nothing was settled besides.
        var event: CausalEvent?
    }

    /// An operation whose name is older than the others remember may have been applied, and folded with others since.
    private func checkAge(of id: OperationID?) throws(Failure) {
        guard let id, id.round > 0, refuses(id.round) else { return }
        throw Failure(
            .operationTooOld,
            "the operation's id \(id) is of round \(id.round), and it is round \(rounds.current): an earlier try may have been "
                + "applied; this one was not. If there was none, give it a new id")
    }

    private func put(
        _ content: Content, observing context: VersionVector, _ object: inout CausalObject, _ write: inout Written,
        _ rule: TypeRule, _ now: Now
    ) {
        var content = content
        content.written = .next(at: now.wall, after: latestTime(of: object))
        var observed = context
        if case .lastWriterWins = rule {
            // It replaces all that is held, seen by its client or not: as `LastWriterWins` does.
            var unseen = 0
            object.siblings.visit { if !context.covers($0.dot) { unseen += 1 } }
            write.discarded = max(0, unseen - rule.hidden(in: object))
            observed.merge(object.context)
        }
        object.write(dot: write.run.first, payload: content.encoded(), observed: observed)
    }

    /// - Returns: what it came to instead, where that is no event.
    private func update(
        _ operation: ByteBuffer, of local: CausalObject, _ object: inout CausalObject, _ write: inout Written,
        _ occasion: Occasion,
        _ rule: TypeRule
    ) throws(Failure) -> MintedWrite? {
        guard case .typed(let type) = rule else { preconditionFailure("an update of a key of the type \(rule.name)") }
        do throws(TypeFault) {
            guard var event = try type.event(of: operation, on: object, first: write.run.first, occasion) else {
                return .repeated
            }
            guard !hasTooManyEntries(event) else {
                throw TypeFault.refused(
                    "the update writes \(event.run.count) entries; at most \(limits.maxUpdateEntries) are allowed: make "
                        + "several updates of it")
            }
            if engine.isLarge(object) { event = event.detached }
            let arrival = object.apply(event)
            precondition(arrival == .applied, "the event of \(event.run) does not fit the object it was made of")
            let count = object.siblings.count
            write.run = event.run
            write.discarded = type.settle(&object, since: local)
            if object.siblings.count == count, engine.isLarge(object) { write.event = event }
            return nil
        } catch {
            return try outcome(of: error)
        }
    }

    /// A delete must not take a part of a fold (Outage.swift in CoterieTypes).
    /// - Returns: what it comes to instead, if it cannot be minted here now.
    private func checkDelete(
        observing context: VersionVector, over local: CausalObject, _ coordination: Coordination
    ) throws(Failure) -> MintedWrite? {
        guard case .typed(let type) = coordination.rule else { return nil }
        let group = coordination.plan.group
        if type.outageFolding != nil, !coordination.hasFetched {
            let observed = notGone(context, over: local, in: group)
            if !local.context.descends(observed) { return .behind(observed) }
        }
        do throws(TypeFault) {
            try type.checkRemoval(context, by: me, of: local)
            return nil
        } catch {
            // This owner may have an exclusion of its own to drop.
            folding.note(local, coordination.rule, minter.identity, group, coordination.key, settings)
            return try outcome(of: error)
        }
    }

    private func outcome(of fault: TypeFault) throws(Failure) -> MintedWrite {
        switch fault {
        case .behind(let observed): return .behind(observed)
        case .demands(let why, let demands): return .demands(why, demands)
        case .elsewhere(let why): return .elsewhere(why)
        case .refused(let why): throw Failure(.operationRefused, why)
        case .unmet(let unmet, let why): throw Failure(.operationRefused, why, unmet: unmet)
        case .malformed, .unknownType: throw Failure(.badOperation, "\(fault)")
        }
    }

    /// Of what a client has seen that which may live still. What the own clock vouches for and the own object does not
    /// cover was deleted, and the marker is gone: nothing of it is left to act on.
    private func notGone(_ observed: VersionVector, over local: CausalObject, in group: Group) -> VersionVector {
        if local.context.descends(observed) { return observed }
        if settings.omitted.contains(.takingIn) {
            return VersionVector(observed.lastDots.filter { local.context.covers($0) })
        }
        let handled = knowledge.handled(of: observed, in: group)
        return VersionVector(observed.lastDots.filter { local.context.covers($0) || !handled.covers($0) })
    }

    private func checkSize(
        of object: CausalObject, over local: CausalObject, _ rule: TypeRule, _ key: ObjectKey, _ effects: inout Effects
    ) throws(Failure) {
        let count = object.siblings.count
        if object.isLarger(than: limits.maxObjectBytes), object.isLarger(than: local.encodedSize),
            !isLargeByHistory(object, over: local, rule)
        {
            let bytes = object.encodedSize
            throw Failure(
                .valueTooLarge,
                "the key's \(count) live values would have \(bytes) bytes; at most \(limits.maxObjectBytes) are "
                    + "allowed: read it and write with the context of the answer, or take something away")
        }
        if rule.isTyped { return }
        if count > limits.maxSiblings, addsSibling(object, over: local) {
            throw Failure(
                .tooManySiblings,
                "the key would have \(count) siblings; at most \(limits.maxSiblings) are allowed: "
                    + "read it and write with the context of the answer")
        }
        if count > limits.warnSiblings {
            counters.siblingWarnings += 1
            effects.append(.note(.manySiblings(key, count: count)))
        }
    }

    /// Whether a write leaves more siblings here, or too many of this member's. Two owners that replace the same sibling make two of it:
    /// only since none has more than `maxSiblings` of its own is there a bound for all together.
    private func addsSibling(_ object: CausalObject, over local: CausalObject) -> Bool {
        func own(_ object: CausalObject) -> Int { object.siblings.count { $0.dot.replica.member == me } }
        return object.siblings.count > local.siblings.count || own(object) > max(limits.maxSiblings, own(local))
    }

    /// The latest time among the siblings, which a new write must come after.
    private func latestTime(of object: CausalObject) -> HybridTime? {
        var latest: HybridTime?
        object.siblings.visit {
            let time = Content.written(in: $0.payload) ?? HybridTime(rawValue: 0)
            latest = max(latest ?? time, time)
        }
        return latest
    }
}

extension Operation {
    /// What a write's client has seen, where it says so.
    var context: VersionVector? {
        switch self {
        case .get: nil
        case .put(_, let context, _), .delete(let context, _), .update(_, let context, _): context
        }
    }
}
