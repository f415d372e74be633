// Percentiles of request latencies.

import CoterieNodeBase
import CoteriePrimitives
import Testing

@testable import CoterieCoordinator

@Suite struct LatencyHistogramTests {
    @Test func percentilesAreWithinOneSixteenth() {
        var histogram = LatencyHistogram()
        for microseconds in 1 ... 10_000 { histogram.record(.microseconds(Int64(microseconds))) }
        for (percent, exact) in [(50.0, 5_000), (90, 9_000), (99, 9_900), (99.9, 9_990)] {
            let found = histogram.percentile(percent)
            #expect(found >= exact && found <= exact + exact / 16 + 1, "p\(percent): \(found)")
        }
        #expect(histogram.max == 10_000)
        #expect(LatencyHistogram().percentile(50) == 0)
    }
}
