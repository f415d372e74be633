// The context that the answer to a write carries.

import CoterieCausality

extension CausalObject {
    /// The context for the client's next write. Of the live siblings it covers only this write, and what the client's own context covered.
    ///
    /// A version vector cannot skip an event below another of the same replica. In that case this write is left out too, so that no unseen
    /// sibling is covered.
    ///
    /// Each entry ends at an event of this key. The event just below an unseen sibling may be another key's, and a replica that got it in
    /// a context would take it for handled (rule 4).
    package func context(forWriterOf run: DotRun?, whoObserved observed: VersionVector) -> VersionVector {
        // What the write has retired would otherwise come back with each further write of this client.
        let observed = observed.hasMarks ? observed.retiring { context[$0] == 0 } : observed
        if siblings.count <= 1, !siblings.anySatisfy({ run?.contains($0.dot) != true }) {
            return context.merged(with: observed)
        }
        var seen = observed
        for (replica, last) in context.entries {
            var unseen = liveDot(of: replica, after: observed[replica])
            if let run, run.replica == replica, unseen.map({ $0 >= run.first }) ?? true {
                seen.observe(run.last)
                unseen = liveDot(of: replica, after: max(run.last.counter, observed[replica]))
            }
            if unseen == nil { seen.observe(Dot(replica, last)) }
        }
        // A mark comes with its entry, also where a later sibling of that identity is unseen.
        for last in context.marked.lastDots where context.covers(last) {
            if liveDot(of: last.replica, after: 0).map({ $0 > last }) ?? true { seen.observe(last) }
        }
        return seen
    }
}
