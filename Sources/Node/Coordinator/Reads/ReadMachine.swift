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

/// The state of one read. It is a class because each answer changes it in place.
final class ReadMachine {
    /// What is known of one owner's replica.
    enum Standing: Equatable {
        /// The owner has not been asked yet.
        case leftOut
        case waiting
        /// The replica holds an object with this digest; 0 stands for none.
        case holds(UInt64)
        /// The replica holds an object, and has sent a projection of it.
        case projects
        /// The replica holds no object. It is repaired if another replica has one.
        case lacks
        /// The replica's record is unreadable. The key is lost there, not absent.
        case corrupt
        case failed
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

    let owners: [MemberNumber]
    private(set) var standings: [Standing]
    private(set) var quorum: ReadQuorum
    private(set) var merged = CausalObject()
    private(set) var mergedDigest: UInt64 = 0
    private(set) var responders: [Responder] = []
    /// The digest that replicas answer `same` to.
    private(set) var ownDigest: UInt64?
    /// What the answer `same` means. If the coordinator has no object to compare, that answer is the peer's fault.
    private var ownStanding = Standing.failed
    /// The projection that replicas may send instead of the whole object (`QuorumReads`).
    let projection: Projection?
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
    /// How many replicas were asked and have not answered.
    private(set) var waiting: Int
    /// How many owners were not asked.
    private(set) var leftOut = 0
    /// Whether the owners of the coordinator's zone suffice, so that all others were left out.
    var staysInZone = false
    /// How many owners are away and have no fallback asked in their place yet.
    var missing = 0
    var wait = Wait.none
    /// The read was late while the hedging budget was used up.
    var isHedgePutOff = false
    /// Owners that were asked later than the others.
    private(set) var askedLate: [MemberNumber] = []
    /// How many lost records this node knew of when the read began.
    var lossesBefore: UInt64 = 0
    /// Whether another owner has answered that has never lost a record of the group.
    var hasIntactOwner = false
    private var confirmations = 0
    private var firstError: ErrorCode?
    /// The available fallbacks, in order; empty for a strict quorum.
    private let fallbacks: [MemberNumber]
    private var nextFallback = 0
    /// Fallbacks that were asked and have not answered.
    private var asked: [MemberNumber] = []

    init(owners: [MemberNumber], fallbacks: [MemberNumber] = [], quorum: ReadQuorum, projection: Projection? = nil) {
        self.projection = projection
        self.owners = owners
        self.fallbacks = fallbacks
        self.quorum = quorum
        standings = owners.map { _ in .waiting }
        waiting = owners.count
        responders.reserveCapacity(owners.count)
    }

    /// Starts from the last read's result. A coordinator that is no owner calls this before it asks anybody.
    func build(on last: LastReads.State) {
        (merged, mergedDigest, ownStanding) = (last.object, last.digest, .holds(last.digest))
        ownDigest = last.digest
        (buildsOnLastRead, unconfirmed) = (true, Array(last.object.context.lastDots))
    }

    /// Whether owners may be left out. If the local replica lacks the object or has failed, all other owners are needed.
    var canLeaveOut: Bool {
        standings.allSatisfy {
            switch $0 {
            case .waiting, .leftOut, .holds, .projects: true
            case .lacks, .corrupt, .failed: false
            }
        }
    }

    /// Whether the owner at this index has answered with what it holds, or may still do so.
    func mayCount(_ place: Int) -> Bool { standings[place] != .failed && standings[place] != .corrupt }

    /// Leaves an owner out for now. Returns false if the read was not waiting for that owner.
    func leaveOut(_ member: MemberNumber) -> Bool {
        guard let index = owners.firstIndex(of: member), standings[index] == .waiting else { return false }
        standings[index] = .leftOut
        (waiting, leftOut) = (waiting - 1, leftOut + 1)
        return true
    }

    /// Marks the owners that were left out as asked, and returns them.
    func askLeftOut() -> [MemberNumber] {
        for index in owners.indices where standings[index] == .leftOut {
            standings[index] = .waiting
            askedLate.append(owners[index])
        }
        (waiting, leftOut) = (waiting + leftOut, 0)
        return askedLate
    }

    /// Whether the owners that were left out are needed: all others have answered, and the read is undecided, empty or shows a stale
    /// replica. Another zone is not asked only because the key is missing here, or an owner is away.
    var needsLeftOut: Bool {
        guard leftOut > 0, waiting == 0 else { return false }
        if staysInZone { return !isDecided || standings.contains(.corrupt) || hasSomethingToRepair }
        return !isDecided || merged.isEmpty || standings.contains { !isSettled($0) }
    }

    /// Whether projections or the last read do not suffice: they give no answer, or some replica has nothing of the key.
    var needsWhole: Bool {
        guard isProjected || buildsOnLastRead else { return false }
        return someHaveNothing || !isDecided && (isInconclusive || quorum.verdict == .enough && !unconfirmed.isEmpty)
    }

    /// Whether the read was of a large object, whose replicas may differ only by writes in flight.
    var mayPutOffRepair: Bool { hasDelta && isDecided && !someHaveNothing }

    private var someHaveNothing: Bool { standings.contains { $0 == .lacks || $0 == .corrupt } }

    /// Whether projections have decided the read, and shown that some replica is behind.
    var wantsWholeToRepair: Bool { isProjected && answersDiffer && isDecided }

    /// Whether the replica holds the merged object, or was not asked.
    private func isSettled(_ standing: Standing) -> Bool {
        switch standing {
        case .holds(let digest): digest == mergedDigest || isProjected
        case .leftOut, .projects: true
        case .waiting, .lacks, .corrupt, .failed: false
        }
    }

    /// Takes the local replica's answer, before the other owners are asked.
    /// - Parameter digest: of the whole object, also beside a projection.
    @discardableResult
    func own(
        _ answer: ReplicaAnswer, digest: UInt64? = nil, round: UInt64, handled: VersionVector, of member: MemberNumber,
        rule: TypeRule
    ) -> Verdict {
        let verdict = add(answer, digest: digest, round: round, handled: handled, from: member, rule: rule)
        switch owners.firstIndex(of: member).map({ standings[$0] }) {
        case .holds(let digest): (ownStanding, ownDigest) = (.holds(digest), digest)
        case .projects: (ownStanding, ownDigest) = (.projects, digest)
        default: break
        }
        return verdict
    }

    /// Whether each entry of the floor is covered by `merged`, or was handled by an answering replica. An entry that is only handled was
    /// deleted, and its tombstone is gone.
    func meets(_ floor: VersionVector) -> Bool {
        merged.context.descends(floor)
            || floor.lastDots.allSatisfy { merged.context.covers($0) || handled.covers($0) }
    }

    /// Takes an answer. A replica's second answer changes nothing, and neither does an answer after `giveUp`.
    ///
    /// - Parameters:
    ///   - digest: the object's digest, if it is known.
    ///   - round: the round in which the answer left its store.
    ///   - handled: the part of the floor that the replica's clock has handled.
    @discardableResult
    func add(
        _ answer: ReplicaAnswer, digest: UInt64? = nil, round: UInt64 = .max, handled: VersionVector = VersionVector(),
        from member: MemberNumber, rule: TypeRule
    ) -> Verdict {
        guard isWaiting(for: member) else { return quorum.verdict }
        // A projection that was not asked for is the peer's fault. It is rejected, because it might be stored.
        if projection == nil, case .projection = answer { return add(.failed(.badRequest), from: member, rule: rule) }
        waiting -= 1
        if answer.isOfAStore {
            self.round = min(self.round, round)
            if !handled.isEmpty { self.handled.merge(handled) }
        }
        guard let index = owners.firstIndex(of: member) else { return add(answer, fromFallback: member, rule: rule) }
        let counted: Responder.Answer
        switch answer {
        case .object(let object):
            let digest =
                digest ?? (isProjected ? object.digest : object.digest(near: merged, whoseDigestIs: mergedDigest))
            standings[index] = .holds(digest)
            merge(object, digest, rule: rule)
            counted = object.isEmpty ? .notFound : .value
        case .projection(let part):
            standings[index] = .projects
            merge(projection: part, rule: rule)
            counted = .value
        case .delta(let delta):
            standings[index] = merge(delta: delta, rule: rule).map { .holds($0) } ?? .failed
            counted = standings[index] == .failed ? .failed : .value
        case .same:
            standings[index] = ownStanding
            unconfirmed = []
            confirmations += 1
            counted = ownStanding == .failed ? .failed : .value
        case .absent:
            standings[index] = .lacks
            counted = .notFound
        case .failed(let code):
            standings[index] = code == .corrupt ? .corrupt : .failed
            if firstError == nil { firstError = code }
            counted = .failed
        }
        if !isDecided { responders.append(Responder(member: member, role: .primary, answer: counted)) }
        return quorum.add(counted, role: .primary, at: index)
    }

    /// Takes a fallback's answer. A hint counts, but its absence does not.
    private func add(
        _ answer: ReplicaAnswer, fromFallback member: MemberNumber, rule: TypeRule
    ) -> Verdict {
        if let index = asked.firstIndex(of: member) { asked.remove(at: index) }
        switch answer {
        case .object(var object) where !object.isEmpty:
            // Hints are stored without being settled.
            rule.settle(&object)
            merge(object, object.digest, rule: rule)
        case .projection(var part):
            rule.settle(&part)
            merge(projection: part, rule: rule)
        default: return quorum.add(.failed, role: .fallback)
        }
        if !isDecided { responders.append(Responder(member: member, role: .fallback, answer: .value)) }
        return quorum.add(.value, role: .fallback)
    }

    /// Picks the next fallback that can be asked, and waits for it; nil if none is left.
    func nextFallback(where canBeAsked: (MemberNumber) -> Bool) -> MemberNumber? {
        while nextFallback < fallbacks.count {
            let member = fallbacks[nextFallback]
            nextFallback += 1
            guard canBeAsked(member) else { continue }
            asked.append(member)
            waiting += 1
            quorum.expectFallback()
            return member
        }
        return nil
    }

    /// Whether the coordinator, as a fallback, reads its own hints.
    private(set) var hasAskedItself = false

    func askItself(_ member: MemberNumber) {
        hasAskedItself = true
        asked.append(member)
        waiting += 1
        quorum.expectFallback()
    }

    /// Later answers count only for the repair.
    func decide() { isDecided = true }

    /// Stops waiting for the replicas that have not answered.
    func giveUp() {
        for index in standings.indices where standings[index] == .waiting { standings[index] = .failed }
        asked = []
        (waiting, leftOut) = (0, 0)
    }

    /// Whether this replica has not answered yet.
    func isWaiting(for member: MemberNumber) -> Bool {
        owners.firstIndex(of: member).map { standings[$0] == .waiting } ?? asked.contains(member)
    }

    /// The replicas that lack part of the merged object. A replica that is ahead is never stale, because `merged` includes its object.
    ///
    /// Two replicas with lost records are left out: each would read all owners to restore its record, fail on the other, and repair that
    /// one. The list is empty if `merged` is a projection, or builds on the last read.
    var stale: [MemberNumber] {
        guard !merged.isEmpty, !isProjected, !buildsOnLastRead else { return [] }
        return owners.indices.compactMap { index in
            switch standings[index] {
            case .holds(let held): held == mergedDigest ? nil : owners[index]
            case .lacks: owners[index]
            case .corrupt: standings.count { $0 == .corrupt } == 1 ? owners[index] : nil
            case .leftOut, .waiting, .projects, .failed: nil
            }
        }
    }

    /// Whether every other owner has said what it holds. Then `merged` is all that a lost replica can get back, and includes every write
    /// that it had acknowledged together with another owner.
    func isComplete(but member: MemberNumber) -> Bool {
        owners.indices.allSatisfy { index in
            switch standings[index] {
            case .holds, .lacks: true
            case .leftOut, .waiting, .projects, .corrupt, .failed: owners[index] == member
            }
        }
    }

    /// Owners that have reported neither their object nor its loss.
    var silent: [MemberNumber] {
        owners.indices.filter { [.leftOut, .waiting, .failed].contains(standings[$0]) }.map { owners[$0] }
    }

    /// Whether other owners have answered, and all of them have confirmed the digest that they were sent.
    var isConfirmed: Bool { confirmations > 0 && !answersDiffer && !someHaveNothing && !buildsOnLastRead }

    /// Whether some owner is stale, or has lost the record.
    var hasSomethingToRepair: Bool {
        standings.contains { !isSettled($0) && $0 != .failed } && (isLostEverywhere || !stale.isEmpty)
    }

    /// Whether nobody has the key any more: some owner has lost its record, and all others say that they have none.
    var isLostEverywhere: Bool {
        standings.contains(.corrupt) && standings.allSatisfy { $0 == .corrupt || $0 == .lacks }
    }

    /// Why a failed read failed.
    func failure(timedOut: Bool) -> Failure {
        if timedOut { return Failure(.timeout, "request timed out: \(quorum.shortfall)") }
        if firstError == .corrupt, quorum.met == 0 {
            return Failure(.corrupt, "\(quorum.shortfall): a record is corrupt, and no other replica had answered")
        }
        return Failure(.insufficientReplicas, quorum.shortfall)
    }

    private func merge(_ object: CausalObject, _ digest: UInt64, rule: TypeRule) {
        confirm(by: object.context)
        if isProjected {
            merge(projection: project(object, rule), rule: rule)
        } else if merged.isEmpty {
            // Owners have settled what they hold.
            (merged, mergedDigest) = (object, digest)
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
        if !unconfirmed.isEmpty { unconfirmed.removeAll(where: context.covers) }
    }

    /// Takes the result of merging an answer that differed.
    private func settle(_ both: consuming CausalObject, rule: TypeRule) {
        rule.settle(&both)
        mergedDigest = both.digest(near: merged, whoseDigestIs: mergedDigest)
        merged = both
        answersDiffer = true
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
