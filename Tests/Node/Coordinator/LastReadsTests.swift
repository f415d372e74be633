// How long a node keeps what it has read of others.

import CoterieCausality
import CoterieNodeTestSupport
import CoteriePrimitives
import Testing

@testable import CoterieCoordinator

@Suite struct LastReadsTests {
    /// There is room for one.
    @Test(arguments: [(0, [true, true]), (1, [false, true]), (2, [false, false])])
    func oneReadInATickDoesWithoutAndWhatIsNotReadMakesRoom(ticks: Int, found: [Bool]) {
        var reads = LastReads()
        let state = LastReads.State(object: CausalObject(), digest: 0)
        reads.keep(state, of: key("a"), limit: 300_000)
        for _ in 0 ..< ticks { reads.tick() }
        reads.keep(state, of: key("b"), limit: 300_000)
        let kept = ["a", "a", "b"].map { reads.state(of: key($0), pagedBy: nil) != nil }
        #expect(kept == found + [ticks == 2])
    }
}
