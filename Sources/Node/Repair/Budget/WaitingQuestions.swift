// Other members' questions wait here until the budget for background work has room for their answers. Each object is counted once,
// where it is read and sent.

import CoterieNodeBase
import CoteriePrimitives

/// Queues the questions whose answers take reading.
final class WaitingQuestions: RepairPart {
    let context: RepairContext
    private var queue = BackgroundQueue()
    private var isTimerSet = false

    /// Each look wakes the node, and the rate may grow meanwhile.
    private static let pauses = TimeSpan.milliseconds(5) ... TimeSpan.milliseconds(100)

    init(_ context: RepairContext) { self.context = context }

    /// Whether the question may be answered now. Otherwise it waits its turn.
    func mayAnswer(_ question: BackgroundQuestion, of member: MemberNumber, _ now: Now, _ effects: inout Effects)
        -> Bool
    {
        if queue.count(question.kind) == 0, context.mayBegin(question.kind, now) { return true }
        queue.add(question, from: member, at: now.monotonic)
        setTimer(after: pause, now, &effects)
        return false
    }

    func forget(_ member: MemberNumber) { queue.forget(member) }

    /// The timer has fired. One question of each kind goes on, so that requests wait for a few batches at most.
    func takeAdmitted(_ now: Now) -> [(BackgroundQuestion, MemberNumber)] {
        isTimerSet = false
        return BackgroundKind.allCases.filter { queue.count($0) > 0 && context.budget.admits($0, at: now.monotonic) }
            .compactMap { kind in queue.next(kind).map { ($0.question, $0.member) } }
    }

    /// Sets the timer for the questions that are left.
    func goOn(_ now: Now, _ effects: inout Effects) {
        if queue.isEmpty { return }
        let hasCredit = BackgroundKind.allCases.contains { queue.count($0) > 0 && context.budget.hasCredit($0) }
        setTimer(after: hasCredit ? .zero : pause, now, &effects)
    }

    private var pause: TimeSpan {
        let needed = BackgroundKind.allCases.filter { queue.count($0) > 0 }.map(context.budget.pause).min() ?? .zero
        return max(Self.pauses.lowerBound, min(Self.pauses.upperBound, needed))
    }

    private func setTimer(after pause: TimeSpan, _ now: Now, _ effects: inout Effects) {
        if !exchange(&isTimerSet, with: true) { effects.append(.setTimer(.background, at: now.monotonic + pause)) }
    }

    // MARK: Status

    func status(at now: Instant, reads: (now: Int?, calm: Int?), writes: (now: Int?, calm: Int?)) -> BackgroundStatus {
        let budget = context.budget
        let (rate, full) = (budget.rate, BackgroundBudget.full)
        return BackgroundStatus(
            percent: Int(rate * 100 / full),
            operationsPerSecond: Int(Int64(budget.settings.operationsPerSecond) * rate / full),
            bytesPerSecond: Int(Int64(budget.settings.bytesPerSecond) * rate / full),
            yieldingFor: budget.yieldingSince.map { max(.zero, now - $0) }, reads: reads, writes: writes,
            kinds: BackgroundKind.allCases.map { kind in
                let used = budget.used[kind.rawValue]
                return BackgroundStatus.Kind(
                    kind: kind, operations: used.operations, bytes: used.bytes, waits: used.waits,
                    waiting: queue.count(kind),
                    waitingFor: queue.since(kind).map { max(.zero, now - $0) })
            })
    }

    func waiting(at now: Instant) -> [Waiting] {
        BackgroundKind.allCases.compactMap { kind in
            queue.since(kind).map {
                Waiting("\(queue.count(kind)) questions of \(kind)", why: context.budgetReason, since: $0, at: now)
            }
        }
    }
}
