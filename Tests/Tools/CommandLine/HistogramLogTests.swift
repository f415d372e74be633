// HdrHistogram's log format, as its own library reads it.

import CoterieLatency
import Testing

@testable import CoterieExperimentCommands

@Suite struct HistogramLogTests {
    /// The library's own examples: values below 2,048 have a place each, above them 1,024 for each doubling.
    @Test(arguments: [
        (0, 0), (1, 1), (2_047, 2_047), (2_048, 2_048), (2_049, 2_048), (2_050, 2_049), (4_095, 3_071), (4_096, 3_072),
        (4_099, 3_072), (4_100, 3_073),
    ]) func aValueHasItsPlace(_ value: Int64, _ index: Int) {
        #expect(HdrEncoding.index(of: value) == index)
    }

    @Test func aLogHasItsHeadAndALineForEachHistogram() {
        var counts = LatencyCounts()
        for step in 1 ... 1_000 { counts.record(Double(step) / 100) }
        var log = HistogramLog(start: 1_700_000_000)
        log.add(counts, tag: "read", begin: 0, seconds: 10)
        log.add(LatencyCounts(), tag: "write", begin: 0, seconds: 10)
        let lines = log.text.split(separator: "\n")
        #expect(lines.count == 4)
        #expect(lines[0] == "#[Histogram log format version 1.3]")
        #expect(lines[3].hasPrefix("Tag=read,0.000,10.000,10.00"))
        #expect(lines[3].contains(",HISTFAAA"))
    }
}
