// Durable before sent: whatever must wait for the disk is kept here until its barrier has completed. All that is applied in one tick
// shares one barrier (group commit).

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import DequeModule

/// What waits for a barrier.
enum AwaitingBarrier {
    /// The own acknowledgements of writes that this node coordinates.
    case ownWrites(Exchanges)
    /// An acknowledgement for another coordinator.
    case store(Acknowledgement)
    case token(WaitToken)
    /// The start nonce: dots may be minted behind it.
    case started
    /// Follows `started` at once, when control has taken up its round.
    case serviceResumed
    /// The mark that the replica serves. It is void if another rebuild has begun since.
    case serving(rebuilds: Int)
    /// So many hints have been removed since the start.
    case hintsRemoved(UInt64)
    /// An acknowledgement of a slot whose former owner may not have learnt the layout yet.
    indirect case fenced(PartitionIndex, AwaitingBarrier)
    /// The last barrier before the process ends.
    case stopped
    /// The barrier is wanted for its own sake: only durable events are advertised.
    case nothing
    fileprivate var count: Int { if case .ownWrites(let all) = self { all.count } else { 1 } }
}

/// Takes barriers, and hands back what has waited for them.
package final class Barriers: NodePart {
    /// A wait that is over.
    struct Passed {
        let wait: AwaitingBarrier
        let strength: BarrierStrength
        var failure: StorageFailure?
    }

    private struct Taken {
        let strength: BarrierStrength
        let waiting: [AwaitingBarrier]
        /// Where the journal of handled events ended.
        let journalEnd: UInt64
        let since: Instant
    }

    package let view: ClusterView
    private let store: LocalStore
    /// How long the fsync of a write may wait that does not count on this node.
    private let linger: TimeSpan
    /// For the barriers at the end of this tick.
    private var forWritten: [AwaitingBarrier] = []
    private var forDurable: [AwaitingBarrier] = []
    /// For the next durable barrier, which they do not ask for until the timer `linger` fires.
    private var lingering: [AwaitingBarrier] = []
    private var isLingerTimerSet = false
    private var taken: [BarrierTicket: Taken] = [:]
    private var passed: Deque<Passed> = []
    /// Acknowledgements behind their barriers that wait for the fence of their partition.
    private var fenced: [PartitionIndex: Deque<(passed: Passed, since: Instant)>] = [:]
    /// Whether something was applied that no durable barrier covers (`durability = interval`).
    private var isDirty = false
    private var hasTakenLast = false

    init(_ view: ClusterView, _ store: LocalStore, linger: TimeSpan) {
        self.view = view
        self.store = store
        self.linger = linger
    }

    /// How safe a write is before it is acknowledged.
    func strength(forcedDurable: Bool) -> BarrierStrength {
        forcedDurable || settings.durability == .fsync ? .durable : .written
    }

    // MARK: Waiting

    /// Lets something wait until all that was applied so far is safe.
    func add(_ wait: AwaitingBarrier, _ strength: BarrierStrength, mayLinger: Bool = false) {
        switch strength {
        case .written: Self.append(wait, to: &forWritten)
        case .durable where mayLinger && linger > .zero: lingering.append(wait)
        case .durable: Self.append(wait, to: &forDurable)
        }
        isDirty = true
    }

    /// The own writes of a tick make one entry, and so one event.
    @inline(__always)
    private static func append(_ wait: AwaitingBarrier, to list: inout [AwaitingBarrier]) {
        guard case .ownWrites(let more) = wait, case .ownWrites? = list.last,
            case .ownWrites(var all) = list.removeLast()
        else { return list.append(wait) }
        all.append(more)
        list.append(.ownWrites(all))
    }

    /// Lets the acknowledgement of a write wait for its barrier, and then for the fence of its slot.
    func acknowledge(_ wait: AwaitingBarrier, of group: Group, isDurable: Bool, mayLinger: Bool = false) {
        let isFenced =
            !view.transition.fences.isEmpty
            && view.transition.fences[group.partition].map { $0.slot < Int(group.n) } ?? false
        add(isFenced ? .fenced(group.partition, wait) : wait, strength(forcedDurable: isDurable), mayLinger: mayLinger)
    }

    /// The answer comes as `ReplicaEvent.acknowledged`.
    package func acknowledgeOwnWrite(_ id: UInt64, of group: Group, isDurable: Bool) {
        acknowledge(.ownWrites(Exchanges(id)), of: group, isDurable: isDurable)
    }

    /// The token comes back behind an fsync, whatever the durability policy, and behind the fence of the group's slot if `isFenced`.
    package func awaitVote(_ token: WaitToken, in group: Group, isFenced: Bool) {
        if isFenced { acknowledge(.token(token), of: group, isDurable: true) } else { add(.token(token), .durable) }
    }

    /// Like `request`, but the fsync may wait for that of another write.
    package func requestSoon() { add(.nothing, strength(forcedDurable: false), mayLinger: true) }

    /// Asks for a barrier of the configured durability, for which nobody waits.
    package func request() { add(.nothing, strength(forcedDurable: false)) }

    func takeLast() {
        guard !exchange(&hasTakenLast, with: true) else { return }
        store.engine.prepareToStop()
        add(.stopped, .durable)
    }

    // MARK: Taking barriers

    /// The end of a tick: takes its barriers, and hands out the disk's work.
    func commit(_ now: Now, _ effects: inout Effects) {
        if !forDurable.isEmpty {
            if !lingering.isEmpty { takeLingering() }
            take(.durable, forDurable, now)
            forDurable.removeAll(keepingCapacity: true)
        } else if !lingering.isEmpty, !isLingerTimerSet {
            isLingerTimerSet = true
            effects.append(.setTimer(.linger, at: now.monotonic + linger))
        }
        if !forWritten.isEmpty {
            take(.written, forWritten, now)
            forWritten.removeAll(keepingCapacity: true)
        }
        if !lingering.isEmpty { store.engine.putOffWriting() }
        store.engine.tickEnded()
        while let work = store.engine.nextWork() { effects.append(.disk(work)) }
    }

    private func take(_ strength: BarrierStrength, _ waiting: [AwaitingBarrier], _ now: Now) {
        taken[store.engine.barrier(strength)] = Taken(
            strength: strength, waiting: waiting, journalEnd: store.clocks.journalEnd, since: now.monotonic)
    }

    /// One timer serves all that have begun to linger before it fires.
    func endLinger() {
        isLingerTimerSet = false
        takeLingering()
    }

    private func takeLingering() {
        forDurable += lingering
        lingering.removeAll(keepingCapacity: true)
    }

    /// The periodic fsync of `durability = interval`.
    func flushInterval(_ now: Now, _ effects: inout Effects) {
        guard case .interval(let every) = settings.durability, !view.hasStopped else { return }
        if exchange(&isDirty, with: false) { take(.durable, [], now) }
        effects.append(.setTimer(.flush, at: now.monotonic + every))
    }

    // MARK: Completion

    func completed(_ ticket: BarrierTicket, _ failure: StorageFailure?) {
        guard let barrier = taken.removeValue(forKey: ticket) else { return }
        if failure == nil, barrier.strength == .durable { store.clocks.isDurable(upTo: barrier.journalEnd) }
        for wait in barrier.waiting { passed.append(Passed(wait: wait, strength: barrier.strength, failure: failure)) }
    }

    /// Makes this the next wait that is over.
    func passNext(_ wait: AwaitingBarrier) { passed.prepend(Passed(wait: wait, strength: .durable)) }

    /// The next wait that is over, and that no fence holds.
    func nextPassed(at now: Instant) -> Passed? {
        while let next = passed.popFirst() {
            guard case .fenced(let partition, let wait) = next.wait else { return next }
            let inner = Passed(wait: wait, strength: next.strength, failure: next.failure)
            if next.failure != nil || view.transition.fences[partition] == nil { return inner }
            var held = fenced.removeValue(forKey: partition) ?? []
            // A fence stands for as long as the former owner is away. An acknowledgement that is never sent does no harm.
            while let first = held.first, now - first.since > limits.defaultTimeout { held.removeFirst() }
            held.append((inner, now))
            fenced[partition] = held
        }
        return nil
    }

    /// Lets the acknowledgements pass whose fences have fallen.
    func releaseFenced() {
        for partition in fenced.keys.sorted() where view.transition.fences[partition] == nil {
            passed += (fenced.removeValue(forKey: partition) ?? []).map(\.passed)
        }
    }

    var areUnderWay: Bool { !taken.isEmpty }

    /// How many things wait for barriers that were taken, and since when the first has.
    var underWay: (count: Int, since: Instant)? {
        taken.values.map(\.since).min().map { (taken.values.lazy.flatMap(\.waiting).reduce(0) { $0 + $1.count }, $0) }
    }
}
