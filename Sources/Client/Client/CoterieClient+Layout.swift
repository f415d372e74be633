// Waiting for the first layout. The client asks for it as soon as it is connected, and every user may see it, so no key is read for this.

import CoterieClientMachine
import CoteriePrimitives
import CoterieRing

extension CoterieClient {
    /// The layout, learnt first where that has not happened. Fails as a request does if no node can be reached.
    package func knownLayout() async throws(CoterieError) -> Layout {
        let began = ContinuousClock.now
        while true {
            if let layout { return layout }
            let waited = TimeSpan(began.duration(to: .now))
            let obstacle = await withCheckedContinuation { mailbox.post(.wantLayout(waited: waited, $0)) }
            if let obstacle, layout == nil { throw CoterieError(obstacle) }
            guard (try? await Task.sleep(for: .milliseconds(2))) != nil else {
                throw CoterieError(.cancelled, "the task was cancelled before the cluster's layout was known")
            }
        }
    }
}
