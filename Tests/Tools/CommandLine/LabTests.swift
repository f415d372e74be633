// The laboratory's commands as a shell runs them.

import CoterieTestSupport
import CoterieLab
import Foundation
import Testing

@Suite struct LabTests {
    private func lab(_ words: String, in scratch: Scratch) async throws -> Ran {
        try await Binary.run(["lab"] + words.split(separator: " ").map(String.init), in: scratch)
    }

    @Test func theModelShowsEveryQuorumInColumns() async throws {
        let scratch = try Scratch()
        let all = try await lab("model --all --trials 10000", in: scratch)
        #expect(all.status == 0, "\(all.errors)")
        let lines = all.output.split(separator: "\n").dropFirst()
        #expect(lines.count == 10)
        #expect(Set(lines.map(\.count)).count == 1, "\(all.output)")
        let again = try await lab("model --all --trials 10000 --threads 1", in: scratch)
        #expect(again.output == all.output)
        let json = try await lab("model --r 2 --w 2 --trials 10000 --json", in: scratch)
        let read = try JSONSerialization.jsonObject(with: Data(json.output.utf8)) as? [String: Any]
        #expect((read?["choices"] as? [[String: Any]])?.first?["r"] as? Int == 2)
    }

    @Test func latenciesMayBeGivenAsAFile() async throws {
        let scratch = try Scratch()
        try scratch.write(#"{"w": {"constant": 5}, "a": {"constant": 1}}"#, to: "mine.json")
        let found = try await lab("model --latency mine.json --trials 10000", in: scratch)
        #expect(found.output.contains("mine.json, n=3"))
        #expect(found.output.contains("6.00"), "\(found.output)")
        try scratch.write(#"{"w": {"constant": 5}, "a": {"exponential": {}}}"#, to: "mine.json")
        let refused = try await lab("model --latency mine.json", in: scratch)
        #expect(refused.status == 65)
        #expect(refused.errors.contains("mine.json: a.exponential.mean: is missing"))
    }

    @Test func orderedCommandsArePredictedBesideTheQuorums() async throws {
        let scratch = try Scratch()
        try scratch.write(#"{"w": {"constant": 5}, "a": {"constant": 1}}"#, to: "mine.json")
        func times(_ ran: Ran, _ route: String) -> [Double] {
            let row = ran.output.split(separator: "\n").first { $0.contains(route) } ?? ""
            return row.split(separator: " ").compactMap { Double($0)?.rounded() }
        }
        let model = try await lab("model --ordered --latency mine.json --trials 10000", in: scratch)
        #expect(times(model, "the holder") == [3, 6, 6, 2, 2], "\(model.output)")
        #expect(times(model, "another node") == [3, 8, 8, 4, 4], "\(model.output)")
        let advice = try await lab("advise --latency mine.json --p99-write 15ms --trials 500", in: scratch)
        #expect(advice.status == 0 && advice.output.contains("n=3: 99 % of ordered writes take up to"), "\(advice)")
    }

    @Test func adviceSaysWhatIsMissed() async throws {
        let scratch = try Scratch()
        let none = try await lab("advise --stale 0 --survive zone --zones 2 --trials 500", in: scratch)
        #expect(none.status == 24)
        #expect(none.output.contains("some keys cannot be read after the loss of any one zone"))
        let strict = try await lab("advise --stale 0 --survive zone --trials 500", in: scratch)
        #expect(strict.status == 0)
        #expect(strict.output.contains("n=3 r=2 w=2 sloppy=false"))
    }

    @Test func adviceBeginsWithOneRecommendationAndShowsTheDefault() async throws {
        let ran = try await lab("advise --p99-read 1ms --trials 500", in: try Scratch())
        let lines = ran.output.split(separator: "\n")
        #expect(ran.status == 0 && lines.first == "recommended: n=3 r=1 w=3 sloppy=false", "\(ran)")
        #expect(
            lines.dropFirst().first?.hasPrefix("  because it is the quickest setting that never reads stale") == true)
        #expect(lines.contains("to apply:   coterie type set default r=1 w=3 sloppy_quorum=false"))
        #expect(lines.contains { $0.hasSuffix("current default, misses a limit") })
    }

    /// Every message takes the profile's `w`, as on the links of `lab run`.
    @Test func adviceReadsAProfileAsARunDoes() async throws {
        let scratch = try Scratch()
        try scratch.write(#"{"w": {"constant": 5}, "a": {"constant": 1}}"#, to: "mine.json")
        let ran = try await lab("advise --latency mine.json --trials 500 --json", in: scratch)
        let report = try #require(try JSONSerialization.jsonObject(with: Data(ran.output.utf8)) as? [String: Any])
        let read = ((report["recommendation"] as? [String: Any])?["p99Read"] as? [String: Double])?["value"]
        #expect(abs((read ?? 0) - 10.4) < 0.1, "\(ran)")
        #expect((report["feasible"] as? [[String: Any]])?.compactMap { $0["r"] as? Int }.count == 9)
        #expect((report["local"] as? [[String: Any]])?.map { $0["r"] as? String } == ["local_quorum"])
    }

    @Test(arguments: [
        ("advise --client-zone west", "--client-zone west: the zones are z1, z2, z3"),
        ("run --zones 1 --zone-delay 5ms", "--zone-delay 5ms: there is only one zone"),
        ("model --n 40", "--n 40: allowed are 1 to 32"), ("model --r 4", "--r 4: allowed are 1 to --n, 3"),
        ("model --latency lnkd-dsk", "did you mean \"lnkd-disk\"?"),
        ("advise --n 3..9", "--n 3..9: allowed are 1 to 6"),
        ("advise --zones 9", "--zones 9: allowed are 1 to --nodes, 6"),
    ]) func whatCannotBeIsRefusedWithWhatCan(_ words: String, _ answer: String) async throws {
        let refused = try await lab(words, in: try Scratch())
        #expect(refused.status == 64)
        #expect(refused.errors.contains(answer), "\(refused.errors)")
    }
}

/// Measurements on real processes.
@Suite(.serialized) struct LabRunTests {
    private static let quick = ["--nodes", "3", "--rate", "100", "--duration", "1s", "--latency", "none"]

    private func written(in scratch: Scratch) -> LabResults? {
        try? JSONDecoder().decode(LabResults.self, from: Data(scratch.read("lab-results/results.json").utf8))
    }

    @Test func aSweepIsMeasuredAndItsPageStandsAlone() async throws {
        let scratch = try Scratch()
        let ran = try await Binary.run(["lab", "run", "--sweep", "n=3,r=2,w=1..2"] + Self.quick, in: scratch)
        #expect(ran.status == 0, "\(ran.errors)")
        let results = try #require(written(in: scratch))
        #expect(results.settings.map(\.setting) == [.init(n: 3, r: 2, w: 1), .init(n: 3, r: 2, w: 2)])
        for result in results.settings {
            #expect(result.reads.count > 10 && result.writes.count > 10 && result.failures == 0)
        }
        // Quorums that meet miss nothing, on real processes too.
        #expect(results.settings.last?.staleReads == 0)
        let drawn = try await Binary.run(["lab", "report", "lab-results", "--output", "again.html"], in: scratch)
        #expect(drawn.status == 0)
        #expect(scratch.read("again.html") == scratch.read("lab-results/report.html"))
        try await Browser.with(scratch) { browser in
            try await browser.open("file://\(scratch.path)/again.html")
            let charts = try await browser.evaluate("return document.querySelectorAll('svg').length") as? Int
            #expect((charts ?? 0) >= 3)
            let fetched = try await browser.evaluate("return performance.getEntriesByType('resource').length") as? Int
            #expect(fetched == 0)
            let isWide =
                try await browser.evaluate(
                    "return document.documentElement.scrollWidth > document.documentElement.clientWidth") as? Bool
            #expect(isWide == false, "the page is wider than its window")
            // Near a point its figures are shown.
            let shown =
                try await browser.evaluate(
                    """
                    const hit = document.querySelector('svg circle.hit'), box = hit.getBoundingClientRect();
                    hit.closest('svg').dispatchEvent(new PointerEvent('pointermove',
                      {clientX: box.x + box.width / 2, clientY: box.y + box.height / 2}));
                    return document.getElementById('tip').hidden ? '' : document.getElementById('tip').textContent
                    """) as? String
            #expect(shown?.contains("n=3 r=2") == true, "\(shown ?? "nothing")")
        }
    }

    /// Messages that take so long leave the machine's own noise no say: until they arrive the node that took the write has it, and the
    /// other two owners have not.
    @Test func theModelFindsWhatIsMeasured() async throws {
        let scratch = try Scratch()
        try scratch.write(#"{"w": {"constant": 200}, "a": {"constant": 200}}"#, to: "far.json")
        let words = "lab run --sweep n=3,r=1,w=1 --nodes 3 --rate 200 --keys 300 --duration 6s --latency far.json"
        let ran = try await Binary.run(words.split(separator: " ").map(String.init), in: scratch)
        #expect(ran.status == 0, "\(ran.errors)")
        let agreement = try #require(written(in: scratch)?.agreement)
        #expect(agreement.reads > 250 && agreement.excess < 0.15, "\(agreement)")
        let curve = try #require(written(in: scratch)?.settings.first?.curve)
        let (reads, fresh) = curve.reduce((0, 0)) { ($0.0 + $1.reads, $0.1 + $1.fresh) }
        #expect((0.15 ... 0.55).contains(Double(fresh) / Double(reads)), "\(fresh) of \(reads)")
    }

    @Test func orderedCommandsAreMeasuredBesideTheQuorums() async throws {
        let scratch = try Scratch()
        let ran = try await Binary.run(
            ["lab", "run", "--sweep", "n=3,r=2,w=2,ordered=both", "--history"] + Self.quick, in: scratch)
        #expect(ran.status == 0 && ran.output.contains("ordered"), "\(ran)")
        let results = try #require(written(in: scratch)?.settings)
        #expect(results.map(\.setting) == [.init(n: 3, r: 2, w: 2), .ordered(n: 3)])
        let ordered = try #require(results.last)
        #expect(ordered.reads.count > 10 && ordered.writes.count > 10)
        #expect(ordered.failures == 0 && ordered.staleReads == 0 && ordered.lost == 0)
        #expect(scratch.read("lab-results/report.html").contains("With ordered=all, 99 % of reads take"))
        // Only the receipt of an ordered command has a position.
        #expect(scratch.read("lab-results/history-n3-ordered.jsonl").contains("position"))
        #expect(!scratch.read("lab-results/history-n3-r2-w2.jsonl").contains("position"))
    }

    @Test func localQuorumsMissNothingWhileAllClientsShareAZone() async throws {
        let scratch = try Scratch()
        let words = "lab run --sweep n=3,local=true,sloppy=false --zones 2 --client-zone z1 --history"
        let ran = try await Binary.run(words.split(separator: " ").map(String.init) + Self.quick, in: scratch)
        #expect(ran.status == 0, "\(ran)")
        let result = try #require(written(in: scratch)?.settings.first)
        #expect(result.judgedReads > 10 && result.staleReads == 0 && result.failures == 0)
        let history = scratch.read("lab-results/history-n3-local_quorum-strict.jsonl")
        #expect(history.contains(#""zone":{"name":"z1","owners":2"#) && !history.contains(#""name":"z2""#))
    }

    @Test func interruptedItLeavesWhatItHasFound() async throws {
        let scratch = try Scratch()
        let running = try Binary.start(["lab", "run", "--sweep", "n=2"] + Self.quick, in: scratch)
        #expect(await eventually { (written(in: scratch)?.settings.count ?? 0) >= 1 })
        running.process.interrupt()
        let ran = await running.end()
        #expect(ran.status == 130, "\(ran.errors)")
        let results = try #require(written(in: scratch))
        #expect((1 ... 3).contains(results.settings.count) && results.planned == 4)
        #expect(ran.output.contains("ended after \(results.settings.count) of 4 settings"))
    }

    @Test func aHistoryIsJudgedAndLatenciesAreLogged() async throws {
        let scratch = try Scratch()
        let ran = try await Binary.run(
            ["lab", "run", "--sweep", "n=3,r=2,w=2", "--history"] + Self.quick, in: scratch)
        #expect(ran.status == 0, "\(ran.errors)")
        let judged = try await Binary.run(["history", "judge", "lab-results/history-n3-r2-w2.jsonl"], in: scratch)
        #expect(judged.status == 0 && judged.output.contains("All properties hold"), "\(judged.output)\(judged.errors)")
        let log = scratch.read("lab-results/latencies.hlog").split(separator: "\n")
        #expect(log.filter { $0.hasPrefix("Tag=") && $0.contains(",HISTFAA") }.count == 2)
    }

    @Test func aKilledNodeIsNotedAndHealed() async throws {
        let scratch = try Scratch()
        try scratch.write(
            """
            title: A node dies
            story: It comes back.
            timeline:
              - {put: k, value: v, as: anna, on: n1, expect: ok}
              - {kill: n3, at: 500ms}
              - {start: n3, after: 500ms}
            """, to: "dies.yaml")
        let ran = try await Binary.run(
            ["lab", "run", "--sweep", "n=3,r=1,w=1", "--faults", "dies.yaml", "--duration", "2s", "--latency", "none"],
            in: scratch)
        #expect(ran.status == 0, "\(ran.errors)")
        let result = try #require(written(in: scratch)?.settings.first)
        #expect(result.faults.map(\.text) == ["n3 is killed", "n3 is started"])
        #expect(result.slices.count >= 3 && result.lost == 0)
        let short = try await Binary.run(
            ["lab", "run", "--faults", "dies.yaml", "--duration", "1s", "--latency", "none"], in: scratch)
        #expect(short.status == 64 && short.errors.contains("begins after 1s; measure for longer"), "\(short.errors)")
    }

    @Test(arguments: [
        ("ycsb-e", "Here they lie by their hashes"), ("ycsb-g", "is neither a file nor one of ycsb-a"),
    ]) func aWorkloadThatIsNoneIsRefused(_ name: String, _ why: String) async throws {
        let refused = try await Binary.run(["lab", "run", "--workload", name], in: try Scratch())
        #expect(refused.status == 64 && refused.errors.contains(why), "\(refused.errors)")
    }

    @Test func aSweepThatCannotBeIsRefusedBeforeAnythingStarts() async throws {
        let scratch = try Scratch()
        let refused = try await Binary.run(["lab", "run", "--sweep", "n=3,r=4"] + Self.quick, in: scratch)
        #expect(refused.status == 64)
        #expect(refused.errors.contains("--sweep n=3,r=4 asks for r=4 with n=3: allowed are 1 to 3"))
        #expect(written(in: scratch) == nil)
    }
}
