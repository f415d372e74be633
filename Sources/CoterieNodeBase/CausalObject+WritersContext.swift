// The context that the answer to a write carries.

import CoterieCausality

extension CausalObject {
    /// The context for the client's next write. It covers all that was replaced. Of the live siblings it covers only this write, and what
    /// the client's own context covered.
    ///
    /// A version vector cannot skip an event below another of the same replica. In that case this write is left out too, so that no unseen
    /// sibling is covered.
    package func context(forWriterOf run: DotRun?, whoObserved observed: VersionVector) -> VersionVector {
        if siblings.count <= 1, !siblings.anySatisfy({ run?.contains($0.dot) != true }) {
            return context.merged(with: observed)
        }
        var seen = observed
        for (replica, last) in context.entries {
            var unseen = liveDot(of: replica, after: observed[replica])
            if let run, let dot = unseen, run.contains(dot) { unseen = liveDot(of: replica, after: run.last.counter) }
            let counter = unseen.map { $0.counter - 1 } ?? last
            if counter > 0 { seen.observe(Dot(replica, counter)) }
        }
        return seen
    }
}
