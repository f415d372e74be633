// One quorum read, from the first answer to the last: what is merged, when it is decided, and which replicas turned
// out to be stale. Late answers feed the repair too (INV 27). Owners may be left out until they are needed.
//
// States: undecided → decided → complete (every replica answered, failed, or ran out of time).

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieWire
import NIOCore

/// What one replica answered to a read.
enum ReplicaAnswer: Equatable {
    case object(CausalObject)
    /// The part of its object that was asked for.
    case projection(CausalObject)
    /// See `CausalObject.merge(delta:)`.
    case delta(ByteBuffer)
    /// It holds what the coordinator's own replica holds.
    case same
    case absent
    case failed(ErrorCode)

    /// Whether it tells what a store holds.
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

/// The machine of one read. A class, as one of a write: it is changed in place with each answer.
final class ReadMachine {
    /// How one replica stands.
    enum Standing: Equatable {
        /// It was not asked, and may be.
        case leftOut
        case waiting
        /// It holds an object with this digest; 0 stands for none.
        case holds(UInt64)
        /// It holds an object, of which it has told a projection.
        case projects
        /// It says that it holds none: repaired if others have the object.
        case lacks
        /// It holds a record that cannot be read: a lost replica of this key, not an empty one.
        case corrupt
        case failed
    }

    let owners: [MemberNumber]
    private(set) var standings: [Standing]
    private(set) var quorum: ReadQuorum
    private(set) var merged = CausalObject()
    private(set) var mergedDigest: UInt64 = 0
    private(set) var responders: [Responder] = []
    /// The digest that replicas answer `same` to.
    var ownDigest: UInt64? { if case .holds(let digest) = ownStanding { digest } else { nil } }
    /// How a replica stands that answers `same`. Before the own one has told an object, that is a fault of the peer's.
    private var ownStanding = Standing.failed
    /// What replicas may answer with instead of the whole (QuorumReads.swift).
    let projection: Projection?
    /// Whether one has: then `merged` is a projection too.
    private(set) var isProjected = false
    /// Whether a replica has answered with a delta.
    private(set) var hasDelta = false
    /// Whether `merged` began as what was read last (QuorumReads.swift).
    private(set) var buildsOnLastRead = false
    /// The entries of that state's context which no answer has covered yet.
    private var unconfirmed: [Dot] = []
    /// Whether two answers were unlike, in all that was known of both.
    private var answersDiffer = false
    /// Whether only the whole objects can tell what their merge comes to.
    private var isInconclusive = false
    /// The oldest round in which any of the answers left a store: that of what is merged.
    private(set) var round = UInt64.max
    /// What the clocks of those that answered have handled of the floor.
    private var handled = VersionVector()
    private(set) var isDecided = false
    /// How many were asked and have not answered.
    private(set) var waiting: Int
    /// How many owners were not asked.
    private(set) var leftOut = 0
    /// How many were away, or have gone, until fallbacks are asked for those.
    var missing = 0
    /// The budget had no hedge for it when it was late.
    var isHedgePutOff = false
    /// Owners that were asked later than the others.
    private(set) var askedLate: [MemberNumber] = []
    /// How many lost records this node knew of when it asked the others.
    var lossesBefore: UInt64 = 0
    /// Whether another owner has answered that has never lost a record of the group.
    var hasIntactOwner = false
    private var confirmations = 0
    private var firstError: ErrorCode?
    /// Who may stand in for an owner, in order; empty where only owners may.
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

    /// Before anybody is asked, by a coordinator that is no owner.
    func build(on last: LastReads.State) {
        (merged, mergedDigest, ownStanding) = (last.object, last.digest, .holds(last.digest))
        (buildsOnLastRead, unconfirmed) = (true, Array(last.object.context.lastDots))
    }

    /// Whether the coordinator's own replica has the object, or may have it, if it has one at all: else all others are needed.
    var canLeaveOut: Bool {
        standings.allSatisfy {
            switch $0 {
            case .waiting, .holds, .projects: true
            case .leftOut, .lacks, .corrupt, .failed: false
            }
        }
    }

    /// Does without an owner for now. Returns false where that was so already.
    func leaveOut(_ member: MemberNumber) -> Bool {
        guard let index = owners.firstIndex(of: member), standings[index] == .waiting else { return false }
        standings[index] = .leftOut
        (waiting, leftOut) = (waiting - 1, leftOut + 1)
        return true
    }

    /// Those that were left out are asked now.
    func askLeftOut() -> [MemberNumber] {
        for index in owners.indices where standings[index] == .leftOut {
            standings[index] = .waiting
            askedLate.append(owners[index])
        }
        (waiting, leftOut) = (waiting + leftOut, 0)
        return askedLate
    }

    /// Whether those that were left out are needed: all others have answered, and that does not decide the read, or shows
    /// that some replica is stale.
    var needsLeftOut: Bool {
        guard leftOut > 0, waiting == 0 else { return false }
        return !isDecided || merged.isEmpty || standings.contains { !isSettled($0) }
    }

    /// Whether projections, or what was read last, do not do: they tell no answer, or some replica has nothing of the key.
    var needsWhole: Bool {
        guard isProjected || buildsOnLastRead else { return false }
        return someHaveNothing || !isDecided && (isInconclusive || quorum.verdict == .enough && !unconfirmed.isEmpty)
    }

    /// Whether a large object was read, in which replicas may differ by no more than what is on its way.
    var mayPutOffRepair: Bool { hasDelta && isDecided && !someHaveNothing }

    private var someHaveNothing: Bool { standings.contains { $0 == .lacks || $0 == .corrupt } }

    /// Whether projections have decided the read, and shown that some replica is behind.
    var wantsWholeToRepair: Bool { isProjected && answersDiffer && isDecided }

    /// Whether it holds what was merged, or was not asked.
    private func isSettled(_ standing: Standing) -> Bool {
        switch standing {
        case .holds(let digest): digest == mergedDigest || isProjected
        case .leftOut, .projects: true
        case .waiting, .lacks, .corrupt, .failed: false
        }
    }

    /// Takes the coordinator's own replica's answer before the others are asked.
    @discardableResult
    func own(
        _ answer: ReplicaAnswer, digest: UInt64? = nil, round: UInt64, handled: VersionVector, of member: MemberNumber,
        rule: TypeRule
    ) -> Verdict {
        let verdict = add(answer, digest: digest, round: round, handled: handled, from: member, rule: rule)
        switch owners.firstIndex(of: member).map({ standings[$0] }) {
        case .holds(let digest): ownStanding = .holds(digest)
        case .projects: ownStanding = .projects
        default: break
        }
        return verdict
    }

    /// Whether each entry of a floor is covered by what was merged, or was handled by one that answered: then it was
    /// deleted, and its tombstone is gone.
    func meets(_ floor: VersionVector) -> Bool {
        merged.context.descends(floor)
            || floor.lastDots.allSatisfy { merged.context.covers($0) || handled.covers($0) }
    }

    /// Takes an answer. A second one of the same replica changes nothing, nor does one that comes too late.
    ///
    /// - Parameters:
    ///   - digest: of its object, where that is known.
    ///   - round: in which it left its store.
    ///   - handled: what the store's clock has handled of the floor.
    @discardableResult
    func add(
        _ answer: ReplicaAnswer, digest: UInt64? = nil, round: UInt64 = .max, handled: VersionVector = VersionVector(),
        from member: MemberNumber, rule: TypeRule
    ) -> Verdict {
        guard isWaiting(for: member) else { return quorum.verdict }
        // A fault of the peer's, and it might be stored.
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
        return quorum.add(counted, role: .primary)
    }

    /// Takes a fallback's answer. What it keeps counts; that it keeps nothing says nothing.
    private func add(
        _ answer: ReplicaAnswer, fromFallback member: MemberNumber, rule: TypeRule
    ) -> Verdict {
        if let index = asked.firstIndex(of: member) { asked.remove(at: index) }
        switch answer {
        case .object(var object) where !object.isEmpty:
            // Hints are kept as they came.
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

    /// The next fallback that can be asked; nil where there is none.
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

    /// The coordinator is a fallback itself, and looks at what it keeps.
    private(set) var hasAskedItself = false

    func askItself(_ member: MemberNumber) {
        hasAskedItself = true
        asked.append(member)
        waiting += 1
        quorum.expectFallback()
    }

    /// From here on answers only feed the repair.
    func decide() { isDecided = true }

    /// Gives up on those that have not answered.
    func giveUp() {
        for index in standings.indices where standings[index] == .waiting { standings[index] = .failed }
        asked = []
        (waiting, leftOut) = (0, 0)
    }

    /// Whether this replica has not answered yet.
    func isWaiting(for member: MemberNumber) -> Bool {
        owners.firstIndex(of: member).map { standings[$0] == .waiting } ?? asked.contains(member)
    }

    /// The replicas whose answer lacks something of the merged object. Never one that is ahead: `merged` includes it. Nor
    /// two whose records are lost: each would read all owners to restore its own, fail on the other, and repair that.
    /// None where `merged` is a projection, or builds on the last read.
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

    /// Whether every owner but this one has said what it holds: then `merged` is all that a lost replica can get back, and
    /// whatever it had acknowledged with another owner is in it.
    func isComplete(but member: MemberNumber) -> Bool {
        owners.indices.allSatisfy { index in
            switch standings[index] {
            case .holds, .lacks: true
            case .leftOut, .waiting, .projects, .corrupt, .failed: owners[index] == member
            }
        }
    }

    /// Owners that have not told what they hold, nor that they have lost it.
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

    /// Gives the digest of the replica's object; nil where the peer is at fault.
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

    /// Takes the merge with an answer that has differed.
    private func settle(_ both: consuming CausalObject, rule: TypeRule) {
        rule.settle(&both)
        mergedDigest = both.digest(near: merged, whoseDigestIs: mergedDigest)
        merged = both
        answersDiffer = true
    }

    private func merge(projection part: CausalObject, rule: TypeRule) {
        if !isProjected { (merged, isProjected) = (merged.isEmpty ? part : project(merged, rule), true) }
        if merged.hasSameDots(as: part) {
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
