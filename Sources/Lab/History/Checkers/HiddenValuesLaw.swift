// A value of the type `lww` that has lost to a concurrent one stays hidden, also when the winner is deleted.
//
// The loser may show where a write removed the winner without knowing the loser. So only those pairs are held to this whose values
// a majority had acknowledged before any such write began, and only while all these writes are ranked. O(writes²) for an answer
// that shows a loser, which is rare; else O(lanes) for each.

import CoterieCausality
import CoteriePrimitives
import CoterieRing

enum HiddenValuesLaw {
    static func check(_ history: KeyHistory) -> [Violation] {
        guard history.rule.kind == .lww else { return [] }
        var found = Findings(.resurrection, history)
        for answer in history.answers where !found.isFull {
            guard let shown = answer.siblings?.first, let value = shown.value, let writer = history.writers[value],
                let winner = winner(over: history.writes[writer], shownBy: answer, history)
            else { continue }
            found.add(
                answer.ids + [history.writes[writer].record.id, winner.record.id],
                "\(answer.name) shows \(value)@\(shown.dot), which had lost to \(winner.record.id)")
        }
        return found.violations
    }

    private static func winner(over loser: WriteEvent, shownBy answer: Answer, _ history: KeyHistory) -> WriteEvent? {
        func isAtMajority(_ write: WriteEvent) -> Bool { write.strength * 2 > history.rule.n }
        guard isAtMajority(loser), let dot = loser.dot, history.lanes.times[dot] != nil else { return nil }
        let rank = history.lanes.order(of: dot)
        var isOutranked = false
        history.lanes.reached(by: answer.context) { lane, _ in
            let lane = history.lanes.lanes[lane]
            let end = Lane.end(of: answer.context[lane.replica], in: lane.putCounters)
            if end > 0, rank < lane.latestTime[end - 1] { isOutranked = true }
        }
        guard isOutranked else { return nil }
        return history.writes.first { winner in
            guard isAtMajority(winner), let won = winner.dot, answer.context.covers(won),
                // An ordered put does not rank by its time.
                !won.replica.isOrdered,
                rank < history.lanes.order(of: won),
                // A write that has seen the other one replaces it, also with an earlier time.
                loser.replaces?.covers(won) != true
            else { return false }
            let bothAcknowledged = max(winner.record.returnOrder, loser.record.returnOrder)
            return history.writes.allSatisfy { other in
                other.record.id == winner.record.id || other.record.id == loser.record.id
                    || other.record.outcome == .ok && other.record.returnOrder < winner.record.called.order
                    || other.record.called.order > answer.returned
                    || other.record.value.isRanked && other.record.called.order > bothAcknowledged
            }
        }
    }
}
