// What the fuzzers have found stays mended, and their seeds still run.

import CoterieFuzzing
import Foundation
import NIOCore
import Testing

@Suite struct FindingsTests {
    /// A trap must fail this test and not the whole run, so the inputs run in a process of their own.
    @Test func noSeedAndNoFindingTraps() async {
        await #expect(processExitsWith: .success) {
            for target in FuzzTarget.allCases { for seed in target.seeds { target.run(seed) } }
            let file = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "findings.txt")
            for line in try String(contentsOf: file, encoding: .utf8).split(separator: "\n") where !line.hasPrefix("#")
            {
                let words = line.split(separator: " ").map(String.init)
                try #require(FuzzTarget(rawValue: words[0])).run(
                    Array(try ByteBuffer(plainHexEncodedBytes: words[1]).readableBytesView))
            }
        }
    }
}
