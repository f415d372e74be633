// An export that a signal ends leaves no file behind.

import CoterieTestSupport
import Foundation
import Testing

@Suite struct InterruptedExportTests {
    @Test func noPartialFileStays() async throws {
        try await Scratch.withCluster(nodes: 1, ["--durability", "os"]) { scratch in
            let rows = (0 ..< 3_000).map { #"{"key":"k\#($0)","value":"v"}"# }.joined(separator: "\n")
            try rows.write(toFile: scratch.path + "/in.jsonl", atomically: true, encoding: .utf8)
            try #require(try await Binary.run(["import", "b", "in.jsonl"], in: scratch).status == 0)
            let folder = scratch.path
            let outputs: @Sendable () -> [String] = {
                ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).filter { $0.hasPrefix("rows") }
            }
            let export = try Binary.start(["export", "b", "rows.jsonl"], in: scratch)
            #expect(await eventually(within: 60) { !outputs().isEmpty })
            export.process.interrupt()
            let ran = await export.end()
            // On a fast machine the export can be complete before the signal comes.
            #expect(outputs() == ["rows.jsonl"] || outputs().isEmpty && ran.status == 130, "\(outputs()): \(ran)")
        }
    }
}
