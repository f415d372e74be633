// One request of a watcher, or equal ones of several, at the node that it came to. For each group, one owner gives a page of changes, and a majority of the owners
// confirms that it has that page's events durably.
//
// What must hold: **no state is reported, and no position passes an event, that the loss of one owner could take back.** A watcher's
// view could never be corrected for such a state, because no other owner would know the key.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire

/// Decides what to ask whom, and what the watcher gets.
final class Poll: NodePart {
    private enum Stage {
        /// `owners` are asked in their order. `missing`: what each of those that were asked lacks of the position.
        case reading(owners: [MemberNumber], missing: [PartitionClock])
        case confirming(FeedPage, by: [MemberNumber])
        /// The position is current, or has moved. `isWhole`: no further changes are known.
        case ended(isWhole: Bool)
        /// Too few owners can be reached.
        case stalled
    }

    let view: ClusterView
    let scope: ObjectKey
    let began: Instant
    let deadline: Instant
    private let start: FeedStart
    private let n: UInt8
    private var state: FeedState
    /// By partition.
    private var stages: [Stage]
    private var changes: [FeedChange] = []
    private var bytes = 0
    private var hasMoved = false
    private var failure: Failure?

    /// Further pages are left to the next poll.
    private static let mostBytes = 4 << 20

    init(
        _ view: ClusterView, _ scope: ObjectKey, from start: FeedStart, n: Int, _ now: Now, until deadline: Instant
    ) throws(Failure) {
        (self.view, self.scope, self.start, self.n) = (view, scope, start, UInt8(n))
        (began, self.deadline) = (now.monotonic, deadline)
        let partitions = view.layout.partitionCount
        state = FeedState(partitions: partitions)
        if case .cursor(let cursor) = start { state = try FeedState(cursor, of: scope, partitions: partitions) }
        stages = Array(repeating: .stalled, count: partitions)
        restart(now)
    }

    /// A first poll only fixes where the feed begins, in all groups or in none.
    private var isFirst: Bool { start == .now || start == .snapshot }

    private var majority: Int { Int(n) / 2 + 1 }

    private func owners(of place: Int) -> [MemberNumber] {
        view.owners(of: Group(partition: PartitionIndex(UInt16(place)), n: n))
    }

    private func canAnswer(_ owner: MemberNumber) -> Bool { owner == me || view.isReachable(owner) }

    /// This node first, and silent owners last. The order is the same in each poll, so that the same owner remembers the changed keys.
    private func read(_ place: Int, _ now: Now) -> Stage {
        let owners = owners(of: place).filter(canAnswer)
        guard owners.count >= majority else { return .stalled }
        func rank(_ owner: MemberNumber) -> Int { owner == me ? 0 : view.isResponsive(owner, now) ? 1 : 2 }
        return .reading(owners: (0 ... 2).flatMap { wanted in owners.filter { rank($0) == wanted } }, missing: [])
    }

    /// Reads anew all groups that have not ended, because their owners may be others.
    func restart(_ now: Now) {
        for place in stages.indices {
            if case .ended = stages[place] { continue }
            stages[place] = read(place, now)
        }
    }

    // MARK: Asking

    /// What is to be asked now of the members that `isFree` admits.
    func questions(_ now: Now, isFree: (MemberNumber) -> Bool) -> [(member: MemberNumber, question: FeedQuestion)] {
        var questions: [MemberNumber: FeedQuestion] = [:]
        let first = Int(state.turn % UInt64(stages.count))
        for place in Array(first ..< stages.count) + Array(0 ..< first) {
            func ask(_ member: MemberNumber, _ ask: FeedQuestion.Ask) {
                guard isFree(member) else { return }
                questions[member, default: FeedQuestion(scope: scope)].asks.append((PartitionIndex(UInt16(place)), ask))
            }
            switch stages[place] {
            case .reading(let owners, _): ask(owners[0], isFirst ? .start : .page(state.positions[place]))
            case .confirming(let page, let confirmed):
                let others = owners(of: place).filter { canAnswer($0) && !confirmed.contains($0) }
                if confirmed.count + others.count < majority { stages[place] = .stalled }
                for owner in others { ask(owner, .confirm(page.position.required)) }
            case .ended, .stalled: break
            }
        }
        return questions.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    /// - Parameter answer: empty if the member will not answer.
    /// - Returns: whether the member had something to say to all that it was asked.
    func take(_ answer: FeedAnswer, to question: FeedQuestion, from member: MemberNumber, _ now: Now) -> Bool {
        let findings = Dictionary(answer.findings.map { ($0.partition, $0.finding) }) { first, _ in first }
        var isSatisfying = true
        for (partition, ask) in question.asks {
            let (place, finding) = (Int(partition.rawValue), findings[partition])
            switch (stages[place], ask) {
            case (.confirming(let page, let confirmed), .confirm):
                if case .confirmed? = finding {
                    confirm(page, at: place, by: confirmed + [member])
                } else {
                    isSatisfying = false
                }
            case (.reading(let owners, let missing), .start), (.reading(let owners, let missing), .page):
                if !take(finding, at: place, others: Array(owners.dropFirst()), missing: missing, now) {
                    isSatisfying = false
                }
            default: break
            }
        }
        return isSatisfying
    }

    /// False if the next owner has to be asked.
    private func take(
        _ finding: FeedAnswer.Finding?, at place: Int, others: [MemberNumber], missing: [PartitionClock], _ now: Now
    ) -> Bool {
        var missing = missing
        switch finding {
        case .unchanged?: stages[place] = .ended(isWhole: true)
        case .postponed?: stages[place] = .ended(isWhole: false)
        case .page(let page)?: confirm(page, at: place, by: [])
        case .tooOld?: failure = .cursorIsTooOld
        case .behind(let lacking)?:
            missing.append(lacking)
            if missing.count == Int(n), !missing.reduce(lacking, { $0.intersection($1) }).isEmpty {
                failure = .cursorOfLostWrites
            }
            fallthrough
        case .confirmed?, nil:
            stages[place] = others.isEmpty ? read(place, now) : .reading(owners: others, missing: missing)
            return false
        }
        return true
    }

    private func confirm(_ page: FeedPage, at place: Int, by confirmed: [MemberNumber]) {
        // The position's own events were confirmed by an earlier poll.
        let isKnown = !isFirst && page.position.required == state.positions[place].required
        guard confirmed.count >= majority || isKnown || omits(.confirmingPages) else {
            return stages[place] = .confirming(page, by: confirmed)
        }
        guard bytes < Self.mostBytes || page.changes.isEmpty else { return stages[place] = .ended(isWhole: false) }
        changes += page.changes
        bytes += page.bytes
        (state.positions[place], hasMoved) = (start == .snapshot ? page.position.asSnapshot : page.position, true)
        stages[place] = .ended(isWhole: state.positions[place].walk == nil)
    }

    // MARK: Answering

    /// Nil while groups are worth waiting for. Changes that are confirmed wait for slower groups only until `hintAfter`.
    func outcome(_ now: Now) -> Result<FeedBatch, Failure>? {
        if let failure { return .failure(failure) }
        var (open, stalled, firstPartial) = (0, 0, Int?.none)
        let first = Int(state.turn % UInt64(stages.count))
        for place in Array(first ..< stages.count) + Array(0 ..< first) {
            switch stages[place] {
            case .reading, .confirming: open += 1
            case .stalled: stalled += 1
            case .ended(let isWhole): if !isWhole { firstPartial = firstPartial ?? place }
            }
        }
        let hasNews = !changes.isEmpty || hasMoved && firstPartial != nil && !isFirst
        if open > 0, now.monotonic < deadline, !hasNews || now.monotonic - began < settings.hintAfter { return nil }
        guard open + stalled == 0 || hasNews else {
            let (code, count) = stalled > 0 ? (ErrorCode.insufficientReplicas, stalled) : (.timeout, open)
            return .failure(
                Failure(
                    code, "the feed waits for a majority of the owners of \(count) partitions; the cursor stays valid"))
        }
        var next = state
        if let firstPartial { next.turn = UInt64(firstPartial + 1) }
        let cursor = if case .cursor(let cursor) = start, !hasMoved { cursor } else { next.cursor(of: scope) }
        return .success(
            FeedBatch(changes: changes, cursor: cursor, isCaughtUp: open + stalled == 0 && firstPartial == nil))
    }
}
