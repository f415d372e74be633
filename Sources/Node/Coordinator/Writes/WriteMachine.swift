// One write at the node that minted its dot. The write is applied locally and sent to the owners, and their acknowledgements are counted. A
// fallback keeps the write as a hint for an unreachable owner.
//
// Every acknowledgement, also the local one, follows a completed barrier. This type only counts.

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieWire
import NIOCore

/// The state of one write. A request has one machine, and hands it on to a later request.
final class WriteMachine {
    private(set) var owners: [MemberNumber] = []
    /// The local object after the write. An excerpt gives way to a whole object, perhaps a later one, when that has to be sent.
    private(set) var object = CausalObject()
    /// The event as it was sent, while `object` is an excerpt.
    var eventAlone: ByteBuffer?
    /// The whole object is being read.
    var awaitsWhole = false
    /// The write's event; nil for an update that was already applied.
    private(set) var event: Store.Event?
    /// The round in which the object left the store.
    private(set) var round: UInt64 = 0

    /// The event's dots.
    var run: DotRun? { event?.run }
    /// The context that the client sent.
    private var observed = VersionVector()
    private(set) var quorum = WriteQuorum(asked: AskedQuorum())
    private(set) var responders = SmallList<Responder>()
    /// One bit for each owner that has answered.
    private var answered: UInt32 = 0
    /// Whether the coordinator has lost the record that it wrote.
    private(set) var hasLostOwnCopy = false
    /// Whether an earlier quorum was reached, which did not count (`QuorumWrites`).
    var isAskedAgain = false
    /// See `PreferredReplicas`.
    var countedOn: UInt32 = 0
    private(set) var underWay: SlotInHandover?
    /// The index of the next fallback that may be asked.
    private var nextFallback = 0
    private(set) var standIns: [StandIn] = []
    /// One bit for each owner whose hint is put off (`HintPacing`).
    private var putOff: UInt32 = 0
    /// The members that the write waits for although it has its quorum, and those that it has given up on (`HostSpread`).
    var awaitedForHosts: [MemberNumber] = []
    var late: [MemberNumber] = []

    private var isInUse = false

    /// A fallback that is sent the write for an owner.
    struct StandIn: Equatable {
        let member: MemberNumber
        let target: MemberNumber
        var hasAnswered = false
    }

    /// Forgets the last write, and lets go of its object.
    func clear() {
        guard isInUse else { return }
        (isInUse, object, eventAlone, awaitsWhole, responders) = (false, CausalObject(), nil, false, SmallList())
        (answered, hasLostOwnCopy, isAskedAgain, countedOn, nextFallback, putOff) = (0, false, false, 0, 0, 0)
        if !standIns.isEmpty { standIns = [] }
        if !awaitedForHosts.isEmpty || !late.isEmpty { (awaitedForHosts, late) = ([], []) }
    }

    @inline(__always)
    func begin(_ write: AppliedWrite, _ plan: RequestPlan, round: UInt64, observed: VersionVector) {
        clear()
        (isInUse, owners, underWay, self.round) = (true, plan.owners, plan.underWay, round)
        (object, event, self.observed) = (write.object, write.event, observed)
        quorum = WriteQuorum(
            asked: plan.options.asked, durableOwnersOnly: plan.options.durableOwnersOnly,
            uncounted: plan.options.uncounted)
        if write.object.isExcerpt { eventAlone = write.encoded }
    }

    /// The index of the slot that the member owns or takes over.
    private func place(of member: MemberNumber) -> Int? {
        if let underWay, underWay.successor == member { return underWay.place }
        return owners.firstIndex(of: member)
    }

    /// Takes an acknowledgement or a refusal. A member's second answer changes nothing.
    @discardableResult
    func add(_ answer: Responder.Answer, from member: MemberNumber) -> Verdict {
        if let index = place(of: member) {
            guard !hasAnswered(index) else { return quorum.verdict }
            var answer = answer
            if underWay?.place == index {
                guard let both = underWay?.add(answer, from: member) else { return quorum.verdict }
                answer = both
            }
            answered |= .bit(index)
            responders.append(Responder(member: owners[index], role: .primary, answer: answer))
            return quorum.add(answer, role: .primary, at: index)
        }
        guard let index = standIns.firstIndex(where: { $0.member == member && !$0.hasAnswered }) else {
            return quorum.verdict
        }
        standIns[index].hasAnswered = true
        responders.append(Responder(member: member, role: .fallback, answer: answer))
        return quorum.add(answer, role: .fallback)
    }

    /// The coordinator has lost the record, so its slot has failed, whatever it acknowledges. The next answer brings the verdict.
    func ownCopyIsLost(by coordinator: MemberNumber) {
        hasLostOwnCopy = true
        guard let place = place(of: coordinator) else { return }
        guard let index = responders.firstIndex(where: { $0.member == owners[place] && $0.role == .primary }) else {
            _ = add(.failed, from: coordinator)
            return
        }
        quorum.withdraw(responders[index].answer, at: place)
        responders[index].answer = .failed
    }

    /// Assigns the next fallback that can be asked to this owner; nil if none is left.
    func standIn(for target: MemberNumber, of fallbacks: [MemberNumber], where canBeAsked: (MemberNumber) -> Bool)
        -> MemberNumber?
    {
        while nextFallback < fallbacks.count {
            let member = fallbacks[nextFallback]
            nextFallback += 1
            guard canBeAsked(member), !isStandIn(member) else { continue }
            standIn(member, for: target)
            return member
        }
        return nil
    }

    /// Records that this member is the owner's fallback.
    func standIn(_ member: MemberNumber, for target: MemberNumber) {
        precondition(!isStandIn(member), "\(member) stands in for an owner already")
        standIns.append(StandIn(member: member, target: target))
        if let place = place(of: target) { putOff &= ~(1 << place) }
        quorum.expectFallback()
    }

    func isStandIn(_ member: MemberNumber) -> Bool { standIns.contains { $0.member == member } }

    /// An owner that has a fallback, or whose hint is put off.
    var missedOwner: MemberNumber? {
        standIns.first?.target ?? (putOff == 0 ? nil : owners[putOff.trailingZeroBitCount])
    }

    /// Replaces the excerpt. False if the object has not seen the write, as after the loss of its record.
    func takeWhole(_ whole: CausalObject) -> Bool {
        guard !whole.isExcerpt, whole.context.descends(object.context) else { return false }
        (object, eventAlone) = (whole, nil)
        return true
    }

    var hasPutOffHints: Bool { putOff != 0 }

    func putOffHint(at place: Int) { putOff |= 1 << place }

    /// Returns the owners whose hint was put off, and clears those marks.
    func takePutOff() -> [MemberNumber] {
        defer { putOff = 0 }
        return owners.indices.filter { putOff & 1 << $0 != 0 }.map { owners[$0] }
    }

    /// The owner of the slot that this member holds, takes over or is a fallback for.
    func target(of member: MemberNumber) -> MemberNumber? {
        place(of: member).map { owners[$0] } ?? standIns.first { $0.member == member }?.target
    }

    /// Owners that have not answered and have no fallback.
    var uncovered: [MemberNumber] {
        owners.indices.compactMap { index in
            let owner = owners[index]
            return hasAnswered(index) || standIns.contains { $0.target == owner } ? nil : owner
        }
    }

    var contextForClient: VersionVector { object.context(forWriterOf: run, whoObserved: observed) }

    func hasAnswered(_ place: Int) -> Bool { answered & .bit(place) != 0 }

    func isWaiting(for member: MemberNumber) -> Bool {
        if let index = place(of: member) {
            return !hasAnswered(index) && !(underWay?.place == index && underWay?.hasAnswered(member) == true)
        }
        return standIns.contains { $0.member == member && !$0.hasAnswered }
    }
}
