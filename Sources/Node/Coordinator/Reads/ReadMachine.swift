// One quorum read: it merges the answers, decides the read, and finds the stale replicas. Late answers count for the repair too (INV 27).
// Owners may be left out until they are needed.
//
// States: undecided → decided → complete (every replica has answered, failed or timed out).

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieTypes
import CoterieWire
import NIOCore

/// What one replica answered to a read.
enum ReplicaAnswer: Equatable {
    case object(CausalObject)
    /// The part of its object that was asked for.
    case projection(CausalObject)
    /// See `CausalObject.merge(delta:)`.
    case delta(ByteBuffer)
    /// The replica holds the object whose digest it was sent.
    case same
    case absent
    case failed(ErrorCode)

    /// Whether the answer tells what a store holds.
    var isOfAStore: Bool { if case .failed = self { false } else { true } }
}

extension ReplicaAnswer {
    init(_ status: FetchReply.Status) {
        switch status {
        case .same: self = .same
        case .absent: self = .absent
        case .delta(let bytes): self = .delta(bytes)
        case .refused(let code): self = .failed(code)
        case .object(let bytes): self = (try? .object(CausalObject(decoding: bytes))) ?? .failed(.corrupt)
        case .projection(let bytes): self = (try? .projection(CausalObject(decoding: bytes))) ?? .failed(.corrupt)
        }
    }
}

/// The state of one read. A request has one machine for all its reads, and hands it on to a later request.
final class ReadMachine {
    /// What is known of the owners' replicas. Each set has one bit for each owner, by its place; an owner that is in none has failed.
    private struct Standings {
        var waiting: UInt32 = 0
        /// Not asked yet.
        var leftOut: UInt32 = 0
        /// The replica holds an object whose digest is known.
        var holding: UInt32 = 0
        /// The part of `holding` that holds `merged`. As `merged` only grows, a replica that has left this set never returns.
        var current: UInt32 = 0
        /// The replica holds an object, and has sent a projection of it.
        var projecting: UInt32 = 0
        /// The replica holds no object. It is repaired if another replica has one.
        var lacking: UInt32 = 0
        /// The replica's record is unreadable. The key is lost there, not absent.
        var corrupt: UInt32 = 0
        var all: UInt32 = 0

        var failed: UInt32 { all & ~(waiting | leftOut | holding | projecting | lacking | corrupt) }
    }

    /// The ordered writes that an owner must have applied before it answers.
    enum Wait: Equatable {
        case none
        /// A repair waits for this write alone.
        case forWrite(Dot)
        case forAnyBatch

        func ask(in fetch: inout Fetch) {
            switch self {
            case .none: break
            case .forWrite(let dot): (fetch.wait, fetch.floor) = (.forBatch, VersionVector([dot]))
            case .forAnyBatch: fetch.wait = .forAnyBatch
            }
        }
    }

    private(set) var owners: [MemberNumber] = []
    private var standings = Standings()
    private(set) var quorum = ReadQuorum(asked: AskedQuorum(), notfoundOK: true, basicQuorum: false)
    private(set) var merged = CausalObject()
    private(set) var mergedDigest: UInt64 = 0
    private(set) var responders = SmallList<Responder>()
    /// The digest that replicas answer `same` to. Without one, that answer is the peer's fault.
    private(set) var ownDigest: UInt64?
    /// Whether the answer `same` stands for a projection.
    private var isOwnProjected = false
    /// The projection that replicas may send instead of the whole object (`QuorumReads`).
    private(set) var projection: Projection?
    /// Whether a replica has sent a projection, so that `merged` is a projection too.
    private(set) var isProjected = false
    /// Whether a replica has answered with a delta.
    private(set) var hasDelta = false
    /// Whether `merged` began as the result of the last read (`LastReads`).
    private(set) var buildsOnLastRead = false
    /// The entries of the last read's context that no answer has covered yet.
    private var unconfirmed: [Dot] = []
    /// Whether two answers differed in the parts that both contained.
    private var answersDiffer = false
    /// Whether the projections cannot be merged without the whole objects.
    private var isInconclusive = false
    /// The round of `merged`: the oldest in which any answer left its store.
    private(set) var round = UInt64.max
    /// The part of the floor that the answering replicas' clocks have handled.
    private var handled = VersionVector()
    private(set) var isDecided = false
    /// Whether the owners of the coordinator's zone suffice, so that all others were left out.
    var staysInZone = false
    /// How many owners are away and have no fallback asked in their place yet.
    var missing = 0
    var wait = Wait.none
    /// The read was late while the hedging budget was used up.
    var isHedgePutOff = false
    /// One bit for each owner that was asked later than the others.
    private(set) var askedLate: UInt32 = 0
    /// How many lost records this node knew of when the read began.
    var lossesBefore: UInt64 = 0
    /// Whether another owner has answered that has never lost a record of the group.
    var hasIntactOwner = false
    private var hasConfirmation = false
    private var firstError: ErrorCode?
    /// The index of the next fallback that may be asked.
    private var nextFallback = 0
    /// Whether the plan's fallbacks may be asked.
    private var isSloppy = false
    /// Fallbacks that were asked and have not answered.
    private var asked: [MemberNumber] = []
    /// Whether the coordinator, as a fallback, reads its own hints.
    private(set) var hasAskedItself = false

    /// Forgets the last read, and lets go of its objects.
    func clear() {
        guard standings.all != 0 else { return }
        (standings, merged, mergedDigest, responders) = (Standings(), CausalObject(), 0, SmallList())
        (ownDigest, isOwnProjected, isProjected, hasDelta, buildsOnLastRead) = (nil, false, false, false, false)
        (answersDiffer, isInconclusive, round, isDecided, staysInZone) = (false, false, .max, false, false)
        (missing, wait, isHedgePutOff, askedLate, lossesBefore, hasIntactOwner) = (0, .none, false, 0, 0, false)
        (hasConfirmation, firstError, nextFallback, hasAskedItself) = (false, nil, 0, false)
        if hasProjection { projection = nil }
        if !unconfirmed.isEmpty { unconfirmed = [] }
        if !handled.isEmpty { handled = VersionVector() }
        if !asked.isEmpty { asked = [] }
    }

    /// Begins a read that waits for all owners.
    @inline(__always)
    func begin(owners: [MemberNumber], quorum: ReadQuorum, isSloppy: Bool = false) {
        if standings.all != 0 { clear() }
        (self.owners, self.quorum, self.isSloppy) = (owners, quorum, isSloppy)
        standings.all = ~(UInt32.max << owners.count)
        standings.waiting = standings.all
    }

    /// Lets replicas send a part. Call it before anybody is asked.
    func project(onto projection: Projection) { self.projection = projection }

    var hasProjection: Bool { if case .some = projection { true } else { false } }

    /// False if `merged` is certainly not large, and has no siblings. It copies nothing.
    @inline(__always) var hasSeveralEntries: Bool { merged.siblings.count > 1 || merged.remainder != nil }

    /// Whether some replica was asked and has not answered.
    var isWaiting: Bool { standings.waiting != 0 || !asked.isEmpty }
    var hasLeftOut: Bool { standings.leftOut != 0 }

    /// Starts from the last read's result. A coordinator that is no owner calls this before it asks anybody.
    func build(on last: LastReads.State) {
        (merged, mergedDigest, ownDigest) = (last.object, last.digest, last.digest)
        (buildsOnLastRead, unconfirmed) = (true, last.object.context.lastDots)
    }

    /// Whether owners may be left out. If the local replica lacks the object or has failed, all other owners are needed.
    var canLeaveOut: Bool { standings.lacking | standings.corrupt | standings.failed == 0 }

    /// Whether the owner at this index has answered with what it holds, or may still do so.
    func mayCount(_ place: Int) -> Bool { (standings.failed | standings.corrupt) & .bit(place) == 0 }

    /// Whether the owner at this index is waited for, or may still be asked.
    func isOpen(_ place: Int) -> Bool { (standings.waiting | standings.leftOut) & .bit(place) != 0 }

    /// Leaves an owner out for now. Returns false if the read was not waiting for that owner.
    @discardableResult
    func leaveOut(_ place: Int) -> Bool {
        guard isWaiting(at: place) else { return false }
        standings.waiting &= ~.bit(place)
        standings.leftOut |= .bit(place)
        return true
    }

    /// Marks the owners that were left out as asked, and returns them.
    func askLeftOut() -> [MemberNumber] {
        askedLate |= standings.leftOut
        standings.waiting |= exchange(&standings.leftOut, with: 0)
        return owners(in: askedLate)
    }

    private func owners(in places: UInt32) -> [MemberNumber] {
        owners.indices.filter { places & .bit($0) != 0 }.map { owners[$0] }
    }

    /// Whether the owners that were left out are needed: all others have answered, and the read is undecided, empty or shows a stale
    /// replica. Another zone is not asked only because the key is missing here, or an owner is away.
    var needsLeftOut: Bool {
        guard hasLeftOut, !isWaiting else { return false }
        if staysInZone { return !isDecided || standings.corrupt != 0 || hasSomethingToRepair }
        return !isDecided || merged.context.isEmpty || unsettled != 0
    }

    /// Whether projections or the last read do not suffice: they give no answer, or some replica has nothing of the key.
    var needsWhole: Bool {
        guard isProjected || buildsOnLastRead else { return false }
        return someHaveNothing || !isDecided && (isInconclusive || quorum.verdict == .enough && !unconfirmed.isEmpty)
    }

    /// Whether the read was of a large object, whose replicas may differ only by writes in flight.
    var mayPutOffRepair: Bool { hasDelta && isDecided && !someHaveNothing }

    private var someHaveNothing: Bool { standings.lacking | standings.corrupt != 0 }

    /// Whether projections have decided the read, and shown that some replica is behind.
    var wantsWholeToRepair: Bool { isProjected && answersDiffer && isDecided }

    /// The owners that were asked, and are not known to hold the merged object.
    private var unsettled: UInt32 {
        standings.all
            & ~((isProjected ? standings.holding : standings.current) | standings.leftOut | standings.projecting)
    }

    /// Takes the local replica's answer.
    /// - Parameter digest: of the whole object, also beside a projection.
    @inline(__always)
    func own(_ answer: ReplicaAnswer, digest: UInt64?, round: UInt64, at place: Int, rule: TypeRule) {
        guard isWaiting(at: place) else { return }
        let held = add(answer, digest: digest, round: round, at: place, rule: rule)
        isOwnProjected = standings.projecting & .bit(place) != 0
        ownDigest = isOwnProjected ? digest : held
    }

    /// Notes the part of the floor that a replica's clock has handled. Call it before that replica's answer is added.
    func note(handled: VersionVector, by member: MemberNumber) {
        if isWaiting(for: member) { self.handled.merge(handled) }
    }

    /// Whether each entry of the floor is covered by `merged`, or was handled by an answering replica. An entry that is only handled was
    /// deleted, and its tombstone is gone.
    func meets(_ floor: VersionVector) -> Bool {
        merged.context.descends(floor)
            || floor.lastDots.allSatisfy { merged.context.covers($0) || handled.covers($0) }
    }

    /// Takes an answer. A replica's second answer changes nothing, and neither does an answer after `giveUp`.
    /// - Parameter round: the round in which the answer left its store.
    func add(_ answer: ReplicaAnswer, round: UInt64 = .max, from member: MemberNumber, rule: TypeRule) {
        if let place = owners.firstIndex(of: member) {
            if isWaiting(at: place) { add(answer, digest: nil, round: round, at: place, rule: rule) }
        } else if let index = asked.firstIndex(of: member) {
            asked.remove(at: index)
            add(answer, round: round, fromFallback: member, rule: rule)
        }
    }

    /// Takes the answer of an owner that is waited for, and returns the digest of the object that the owner holds.
    /// - Parameter digest: of the answer's object, if it is known.
    @discardableResult
    private func add(_ answer: ReplicaAnswer, digest: UInt64?, round: UInt64, at place: Int, rule: TypeRule) -> UInt64?
    {
        var (counted, held) = (Responder.Answer.value, nil as UInt64?)
        standings.waiting &= ~.bit(place)
        switch answer {
        case .object(let object):
            let digest = digest ?? self.digest(of: object)
            merge(object, digest, rule: rule)
            (counted, held) = (object.isEmpty ? .notFound : .value, digest)
        case .projection(let part) where hasProjection:
            standings.projecting |= .bit(place)
            merge(projection: part, rule: rule)
        // A projection that was not asked for is the peer's fault. It is rejected, because it might be stored.
        case .projection: return add(.failed(.badRequest), digest: nil, round: round, at: place, rule: rule)
        case .delta(let delta):
            held = merge(delta: delta, rule: rule)
            if held == nil { counted = .failed }
        case .same:
            if isOwnProjected { standings.projecting |= .bit(place) } else { held = ownDigest }
            if !isOwnProjected, held == nil { counted = .failed }
            if !unconfirmed.isEmpty { unconfirmed = [] }
            hasConfirmation = true
        case .absent:
            standings.lacking |= .bit(place)
            counted = .notFound
        case .failed(let code):
            if code == .corrupt { standings.corrupt |= .bit(place) }
            if firstError == nil { firstError = code }
            counted = .failed
        }
        if answer.isOfAStore { self.round = min(self.round, round) }
        if held != nil { standings.holding |= .bit(place) }
        if held == mergedDigest { standings.current |= .bit(place) }
        if !isDecided { responders.append(Responder(member: owners[place], role: .primary, answer: counted)) }
        quorum.add(counted, role: .primary, at: place)
        return held
    }

    @inline(never)
    private func digest(of object: CausalObject) -> UInt64 {
        isProjected ? object.digest : object.digest(near: merged, whoseDigestIs: mergedDigest)
    }

    /// Takes a fallback's answer. A hint counts, but its absence does not.
    private func add(_ answer: ReplicaAnswer, round: UInt64, fromFallback member: MemberNumber, rule: TypeRule) {
        if answer.isOfAStore { self.round = min(self.round, round) }
        switch answer {
        case .object(var object) where !object.isEmpty:
            // Hints are stored without being settled.
            rule.settle(&object)
            merge(object, object.digest, rule: rule)
        case .projection(var part) where hasProjection:
            rule.settle(&part)
            merge(projection: part, rule: rule)
        default: return quorum.add(.failed, role: .fallback)
        }
        if !isDecided { responders.append(Responder(member: member, role: .fallback, answer: .value)) }
        quorum.add(.value, role: .fallback)
    }

    /// Picks the next of the plan's fallbacks that can be asked, and waits for it; nil if none is left.
    func nextFallback(of fallbacks: [MemberNumber], where canBeAsked: (MemberNumber) -> Bool) -> MemberNumber? {
        while isSloppy, nextFallback < fallbacks.count {
            let member = fallbacks[nextFallback]
            nextFallback += 1
            guard canBeAsked(member) else { continue }
            asked.append(member)
            quorum.expectFallback()
            return member
        }
        return nil
    }

    func askItself(_ member: MemberNumber) {
        hasAskedItself = true
        asked.append(member)
        quorum.expectFallback()
    }

    /// Later answers count only for the repair.
    func decide() { isDecided = true }

    /// Stops waiting for the replicas that have not answered.
    func giveUp() { (standings.waiting, asked) = (0, []) }

    /// Whether this replica has not answered yet.
    func isWaiting(for member: MemberNumber) -> Bool {
        owners.firstIndex(of: member).map { isWaiting(at: $0) } ?? asked.contains(member)
    }

    func isWaiting(at place: Int) -> Bool { standings.waiting & .bit(place) != 0 }

    /// The replicas that lack part of the merged object. A replica that is ahead is never stale, because `merged` includes its object.
    ///
    /// Two replicas with lost records are left out: each would read all owners to restore its record, fail on the other, and repair that
    /// one. The list is empty if `merged` is a projection, or builds on the last read.
    var stale: [MemberNumber] { owners(in: stalePlaces) }

    private var stalePlaces: UInt32 {
        guard !merged.context.isEmpty, !isProjected, !buildsOnLastRead else { return 0 }
        let restorable = standings.corrupt & (standings.corrupt &- 1) == 0 ? standings.corrupt : 0
        return standings.holding & ~standings.current | standings.lacking | restorable
    }

    /// Whether every other owner has said what it holds. Then `merged` is all that a lost replica can get back, and includes every write
    /// that it had acknowledged together with another owner.
    func isComplete(but member: MemberNumber) -> Bool {
        owners(in: standings.all & ~(standings.holding | standings.lacking)).allSatisfy { $0 == member }
    }

    /// Owners that have reported neither their object nor its loss.
    var silent: [MemberNumber] { owners(in: standings.leftOut | standings.waiting | standings.failed) }

    /// Whether other owners have answered, and all of them have confirmed the digest that they were sent.
    var isConfirmed: Bool { hasConfirmation && !answersDiffer && !someHaveNothing && !buildsOnLastRead }

    /// Whether some owner is stale, or has lost the record.
    var hasSomethingToRepair: Bool { isLostEverywhere || stalePlaces != 0 }

    /// Whether nobody has the key any more: some owner has lost its record, and all others say that they have none.
    var isLostEverywhere: Bool { standings.corrupt != 0 && standings.corrupt | standings.lacking == standings.all }

    /// Why a failed read failed.
    func failure(timedOut: Bool) -> Failure {
        if timedOut { return Failure(.timeout, "request timed out: \(quorum.shortfall)") }
        if firstError == .corrupt, quorum.met == 0 {
            return Failure(.corrupt, "\(quorum.shortfall): a record is corrupt, and no other replica had answered")
        }
        return Failure(.insufficientReplicas, quorum.shortfall)
    }

    private func merge(_ object: CausalObject, _ digest: UInt64, rule: TypeRule) {
        if !unconfirmed.isEmpty { confirm(by: object.context) }
        if isProjected {
            merge(projection: project(object, rule), rule: rule)
        } else if merged.context.isEmpty {
            // Owners have settled what they hold.
            merged = object
            take(mergedDigest: digest)
        } else if mergedDigest != digest {
            settle(merged.merged(with: object), rule: rule)
        }
    }

    /// Returns the digest of the replica's object; nil if the delta is invalid.
    private func merge(delta: ByteBuffer, rule: TypeRule) -> UInt64? {
        var both = merged
        guard projection == nil, let (digest, context) = try? both.merge(delta: delta) else { return nil }
        hasDelta = true
        confirm(by: context)
        if digest != mergedDigest { settle(both, rule: rule) }
        return digest
    }

    private func confirm(by context: VersionVector) {
        unconfirmed.removeAll { context.covers($0) }
    }

    /// Takes the result of merging an answer that differed.
    @inline(never)
    private func settle(_ both: consuming CausalObject, rule: TypeRule) {
        rule.settle(&both)
        take(mergedDigest: both.digest(near: merged, whoseDigestIs: mergedDigest))
        merged = both
        answersDiffer = true
    }

    private func take(mergedDigest digest: UInt64) {
        if exchange(&mergedDigest, with: digest) != digest { standings.current = 0 }
    }

    private func merge(projection part: CausalObject, rule: TypeRule) {
        if !isProjected { (merged, isProjected) = (merged.isEmpty ? part : project(merged, rule), true) }
        // Different counts may stand under one dot.
        if projection?.part == .count ? merged.context == part.context : merged.hasSameDots(as: part) {
            merged.merge(part)
            return
        }
        answersDiffer = true
        if let projection, let both = rule.merge(merged, part, projection) {
            merged = both
        } else {
            isInconclusive = true
        }
    }

    private func project(_ object: CausalObject, _ rule: TypeRule) -> CausalObject {
        projection.flatMap { rule.project(object, $0) } ?? object
    }
}
