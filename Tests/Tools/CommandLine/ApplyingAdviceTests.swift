// A bucket type's default quorums are set by hand and by advice, and requests follow them.

import CoterieTestSupport
import Foundation
import Testing

@Suite(.serialized) struct ApplyingAdviceTests {
    private func run(_ words: String, in scratch: Scratch) async throws -> Ran {
        try await Binary.run(words.split(separator: " ").map(String.init), in: scratch)
    }

    @Test func adviceShowsTheClustersDefaultAndReplacesIt() async throws {
        try await Scratch.withCluster { scratch in
            let refused = try await run("type set default r=most", in: scratch)
            #expect(refused.status == 64 && refused.errors.contains("bucket property r"), "\(refused)")
            #expect(try await run("type set default r=local_quorum w=1", in: scratch).status == 0)
            #expect(try await run("put b k v --w all", in: scratch).status == 0)
            let read = try await run("get b k --node n1 --receipt", in: scratch)
            #expect((read.output + read.errors).contains("default has 3 of the owners"), "\(read)")

            let advice = try await run("lab advise --apply --p99-read 1ms --trials 500", in: scratch)
            #expect(advice.status == 0, "\(advice)")
            #expect(advice.output.contains("current default of the bucket type default: n=3 r=local_quorum w=1"))
            #expect(advice.output.contains("applied:   coterie type set default r=1 w=3 sloppy_quorum=false"))
            let shown = try await run("type show default", in: scratch).output
            #expect(["  r 1\n", "  w 3\n", "  sloppy_quorum false\n"].allSatisfy(shown.contains), "\(shown)")

            let other = try await run("lab advise --apply --n 1 --trials 500", in: scratch)
            #expect(other.status == 1 && other.errors.contains("default has n=3, which cannot change"), "\(other)")
            try await statesTheTrueSettings(in: scratch)
            try await printsOnlyAcceptedCommands(in: scratch)
        }
    }

    /// Nodes only sample their latencies, so the cluster is used until they have enough.
    private func adviseLive(_ options: String, in scratch: Scratch) async throws -> Ran {
        var advice: Ran?
        _ = await eventually {
            advice = try? await run("lab advise --live --trials 500 \(options)", in: scratch)
            guard advice?.errors.contains("use the cluster for a while") == true else { return true }
            for words in ["put b k v --type lww_n3 --w all", "get b k --type lww_n3 --r all"] {
                _ = try? await run(words, in: scratch)
            }
            return false
        }
        return try #require(advice)
    }

    private func statesTheTrueSettings(in scratch: Scratch) async throws {
        #expect(try await run("type set lww w=1 pw=3", in: scratch).status == 0)
        let floored = try await adviseLive("--type lww", in: scratch)
        #expect(floored.output.contains("bucket type lww: n=3 r=2 w=1 pw=3 sloppy=true\n"), "\(floored)")

        #expect(try await run("type set lww ordered=all", in: scratch).status == 0)
        let ordered = try await adviseLive("--apply --type lww", in: scratch)
        #expect(ordered.output.hasPrefix("recommended: n=3 ordered=all, the current default\n"), "\(ordered)")
    }

    private func printsOnlyAcceptedCommands(in scratch: Scratch) async throws {
        #expect(try await run("type create sets-n2 type=counter", in: scratch).status == 0)
        let advice = try await adviseLive("--type sets --n 2", in: scratch)
        let line = try #require(advice.output.split(separator: "\n").first { $0.hasPrefix("to apply:") }, "\(advice)")
        for command in line.split(separator: "coterie ").dropFirst() {
            let ran = try await run(command.replacing(" && ", with: "").description, in: scratch)
            #expect(ran.status == 0, "\(command): \(ran)")
        }
        let beyond = try await run("lab advise --apply --n 4 --trials 500", in: scratch)
        #expect(
            beyond.errors.contains("this needs another cluster") && !beyond.errors.contains("type create"), "\(beyond)")
    }
}
