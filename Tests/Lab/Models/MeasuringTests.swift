// Reads judged from outside, sweeps as they are typed, and the page that shows a run.

import CoteriePrimitives
import Foundation
import Testing

@testable import CoterieLab
@testable import CoterieLatency

@Suite struct StalenessLedgerTests {
    private var ledger = StalenessLedger()

    private mutating func verdict(readAt now: Int64, key: Int = 0, showing shown: [UInt64]) -> StalenessLedger.Verdict {
        let read = ledger.readBegins(key, at: now)
        return ledger.verdict(on: read, showing: shown)
    }

    /// A write of key 0 from one time to another; nil: its outcome is unknown.
    private mutating func write(_ begin: Int64, _ end: Int64?) -> UInt64 {
        let number = ledger.writeBegins(0, at: begin)
        if let end { ledger.writeIsAcknowledged(0, number, at: end) }
        return number
    }

    @Test mutating func aReadThatShowsTheLastAcknowledgedWriteMissesNothing() {
        let first = write(0, 10)
        let second = write(20, 30)
        let read = ledger.readBegins(0, at: 40)
        #expect(ledger.verdict(on: read, showing: [second]) == .init(behind: 0, age: 0, afterWrite: 10))
        #expect(ledger.verdict(on: read, showing: [first]) == .init(behind: 1, age: 10, afterWrite: 10))
        #expect(ledger.verdict(on: read, showing: []) == .init(behind: 2, age: 30, afterWrite: 10))
        #expect(ledger.verdict(on: read, showing: [first, second]).behind == 0)
    }

    @Test mutating func ofTwoWritesAtTheSameTimeEitherMayWin() {
        let one = write(0, 30)
        let other = write(10, 20)
        let read = ledger.readBegins(0, at: 40)
        #expect(ledger.verdict(on: read, showing: [one]).behind == 0)
        #expect(ledger.verdict(on: read, showing: [other]).behind == 0)
    }

    @Test mutating func whatIsNotAcknowledgedBeforeTheReadCannotBeMissed() {
        let first = write(0, 10)
        let unknown = write(20, nil)
        let late = write(30, 60)
        let read = ledger.readBegins(0, at: 50)
        #expect(ledger.verdict(on: read, showing: [first]).behind == 0)
        #expect(ledger.verdict(on: read, showing: [unknown]).behind == 0)
        #expect(ledger.verdict(on: read, showing: [late]).behind == 0)
        let never = verdict(readAt: 50, key: 7, showing: [])
        #expect(never == .init(behind: 0, age: 0))
    }

    @Test mutating func onlyTheFirstReadSinceAWriteSaysHowSoonItIsSeen() {
        let first = write(0, 10)
        let read = ledger.readBegins(0, at: 11)
        #expect(ledger.verdict(on: read, showing: [first]).afterWrite == 1)
        let again = verdict(readAt: 12, showing: [first])
        #expect(again.afterWrite == nil && again.afterWriteAndRead == 2)
        let second = write(13, 14)
        let next = verdict(readAt: 20, showing: [second])
        #expect(next.afterWrite == 6)
    }

    @Test mutating func whileWritesOverlapNobodySaysWhichIsTheNewest() {
        let first = write(0, 10)
        let under = ledger.writeBegins(0, at: 12)
        let read = ledger.readBegins(0, at: 14)
        #expect(ledger.verdict(on: read, showing: [first]) == .init(behind: 0, age: 0))
        ledger.writeIsAcknowledged(0, under, at: 20)
        let clear = verdict(readAt: 25, showing: [under])
        #expect(clear.afterWriteAndRead == 5)
    }

    @Test mutating func oldWritesAreForgottenAndStillMissTheNewerOnes() {
        let first = write(0, 1)
        for time in 1 ... 1_000 { _ = write(Int64(time * 10), Int64(time * 10 + 1)) }
        let verdict = verdict(readAt: 20_000, showing: [first])
        #expect((StalenessLedger.remembered / 2 ... StalenessLedger.remembered).contains(verdict.behind))
    }
}

@Suite struct FreshnessCurveTests {
    @Test func theModelsOwnReadsAgreeWithItUpToChance() {
        let delays = trials(.lnkdDisk, n: 3).freshnessDelays(r: 1, w: 1)
        let shares = (0 ..< 30).map { delays.share(upTo: Double($0)).value }
        var draws = SeededGenerator(seed: 4)
        var (model, curve, wrong) = (FreshnessCurve(), FreshnessCurve(), FreshnessCurve())
        for read in 0 ..< 55_000 {
            let time = draws.below(shares.count)
            let isFresh = Double(draws.below(1_000_000)) / 1e6 < shares[time]
            guard read < 5_000 else {
                model.record(after: Double(time), isFresh: isFresh)
                continue
            }
            curve.record(after: Double(time), isFresh: isFresh)
            wrong.record(after: Double(time), isFresh: draws.chance(1, in: 2))
        }
        let points = curve.points(predictedBy: model)
        #expect(abs(points.reduce(0) { $0 + $1.reads } - 5_000) < 10)
        #expect((points.error ?? 1) < 2 * (points.expectedError ?? 0))
        #expect((wrong.points(predictedBy: model).error ?? 0) > 0.3)
        #expect(curve.points().error == nil)
        // Nothing is said of a span that the model knows nothing of.
        curve.record(after: 900, isFresh: true)
        let last = curve.points(predictedBy: model).last
        #expect(last?.upTo == 1_024 && last?.predicted == nil && curve.points(predictedBy: model).error != nil)
    }
}

@Suite struct SweepTests {
    @Test func aSweepIsEveryCombination() throws {
        #expect(try Sweep("n=3,r=1..3,w=1..3", nodes: 5).settings.count == 9)
        #expect(try Sweep("n=3", nodes: 5).settings.count == 9)
        #expect(try Sweep("n=3..4,ordered=true", nodes: 5).settings == [.ordered(n: 3), .ordered(n: 4)])
        #expect(try Sweep("n=3,local=true", nodes: 5).settings == [.local(n: 3)])
        #expect(
            try Sweep("n=3,r=2,w=2,local=both,sloppy=false", nodes: 5).settings.map(\.description)
                == ["n=3 r=2 w=2 strict", "n=3 local_quorum strict"])
        let beside = try Sweep("n=3,r=2,w=2,ordered=both", nodes: 5).settings
        #expect(beside.map(\.description) == ["n=3 r=2 w=2", "n=3 ordered"])
        #expect(
            try Sweep("n=1..2,r=1", nodes: 5).settings.map(\.description) == [
                "n=1 r=1 w=1", "n=2 r=1 w=1", "n=2 r=1 w=2",
            ])
        #expect(
            try Sweep("n=3,r=2,w=2,sloppy=both", nodes: 5).settings.map(\.description) == [
                "n=3 r=2 w=2 sloppy", "n=3 r=2 w=2 strict",
            ])
    }

    @Test(arguments: [
        ("n=3,r=4", "asks for r=4 with n=3: allowed are 1 to 3"),
        ("n=6", "asks for n=6: allowed are 1 to 5, the number of nodes"),
        ("r=1", "does not say n: give n=3, or n=1..3"),
        ("n=3,r=3..1", "has r=3..1, which is empty: give the smaller number first"),
        ("n=3,r=", "has r=, which is neither a number nor a range such as 1..3"),
        ("n=3,x=1", "has \"x=1\", which is not n=…, r=…, w=…, sloppy=…, local=… or ordered=…: give n=3,r=1..3,w=1..3"),
        (
            "n=3,w=1,ordered=true",
            "has r, w or sloppy, which ordered commands ignore: give ordered=both to measure quorums too"
        ),
        ("n=3,r=1,local=true", "has r or w, which local_quorum replaces: give local=both to measure those too"),
        ("n=3,ordered=all", "has ordered=all: allowed are true, false and both"),
        ("n=3,n=2", "names n twice"), ("n=3,sloppy=maybe", "has sloppy=maybe: allowed are true, false and both"),
    ]) func whatIsNoneIsRefusedWithWhatIsAllowed(_ text: String, _ reason: String) {
        #expect(throws: RejectedText(reason)) { try Sweep(text, nodes: 5) }
    }
}

@Suite struct RequestMixTests {
    @Test func aFileOfYCSBsIsRead() throws {
        let text = """
            # Yahoo! Cloud System Benchmark
            recordcount=1000
            operationcount=1000
            workload=site.ycsb.workloads.CoreWorkload
            readproportion=0.7
            updateproportion = 0.2
            scanproportion=0
            insertproportion=0.1
            requestdistribution=latest
            fieldlength=10
            """
        let mix = try RequestMix(properties: text, name: "mine")
        #expect((mix.keys, mix.valueSize, mix.popularity) == (1_000, 100, .latest))
        let drawn = [0, 0.69, 0.71, 0.89, 0.91, 0.999].map(mix.operation)
        #expect(drawn == [.read, .read, .update, .update, .insert, .insert])
        #expect(RequestMix.f.operation(for: 0.6) == .readModifyWrite)
    }

    @Test(arguments: [
        ("readproportion=2", "line 1: readproportion=2: allowed are 0 to 1"),
        ("\nrecordcount=1", "line 2: recordcount=1: allowed are 2 to 1000000"),
        ("requestdistribution=hotspot", "line 1: requestdistribution=hotspot: allowed are uniform, zipfian, latest"),
        ("recordcount", "line 1: \"recordcount\" is not NAME=VALUE"),
        ("recordcount=10", "asks for nothing: give readproportion, updateproportion, or another one"),
    ]) func whatIsNoneIsRefused(_ text: String, _ reason: String) {
        #expect(throws: RejectedText(reason)) { try RequestMix(properties: text, name: "mine") }
    }

    @Test func scansAreRefusedWithTheReason() {
        #expect { try RequestMix(named: "ycsb-e") } throws: {
            ($0 as? RejectedText)?.reason.contains("by their hashes") == true
        }
        #expect { try RequestMix(properties: "scanproportion=0.95", name: "e") } throws: {
            ($0 as? RejectedText)?.reason.contains("by their hashes") == true
        }
    }
}

@Suite struct ReportTests {
    private func results() -> LabResults {
        var results = LabResults(
            command: "coterie lab run --sweep \"n=3\" <&>", seed: 1, workload: .a, nodes: 5, rate: 100, latency: "x",
            planned: 3)
        for (r, w, stale, time) in [(1, 1, 10, 1.0), (2, 2, 0, 5.0), (3, 3, 1, 9.0)] {
            var counts = LatencyCounts()
            for step in 1 ... 100 { counts.record(time * Double(step) / 100) }
            var curve = FreshnessCurve()
            for read in 0 ..< 100 { curve.record(after: 3, isFresh: read >= stale) }
            results.settings.append(
                SettingResult(
                    setting: QuorumSetting(n: 3, r: r, w: w), seconds: 2, reads: MeasuredLatencies(counts),
                    writes: MeasuredLatencies(counts), behind: [100 - stale, stale], oldestMissed: 4,
                    errors: ["timeout": 1], curve: curve.points(predictedBy: curve)))
        }
        return results
    }

    @Test func aSettingThatAnotherBeatsInBothIsMarked() {
        #expect(results().dominated == [QuorumSetting(n: 3, r: 3, w: 3)])
    }

    @Test func thePageNeedsNothingFromOutsideAndEscapesWhatItShows() throws {
        let page = ReportPage(results()).html
        #expect(page.contains("coterie lab run --sweep &quot;n=3&quot; &lt;&amp;&gt;"))
        #expect(page.contains("n=3 r=2 w=2") && page.contains("10.00 %"))
        for outside in ["http:", "https:", "src=", "href=", "@import", "url(", "fetch("] {
            #expect(!page.contains(outside), "\(outside)")
        }
        let both = ReportPage(comparing: ("before", results()), with: ("after", results())).html
        #expect(both.contains(">before</h2>") && both.contains(">after</h2>"))
    }

    @Test func theVerdictNamesTheQuickestThatMeetAndWhatIsQuicker() throws {
        let sentences = Verdict(results: results()).sentences
        #expect(sentences[0].hasPrefix("R = 2, W = 2 is the quickest choice with R + W > N"))
        #expect(sentences[0].contains("not counting 1 request that failed") && sentences[0].contains("are sloppy"))
        #expect(sentences[1].hasPrefix("R = 1, W = 1 is quicker"))
    }

    @Test func quorumsAlwaysOverlapOnlyWithoutFallbacksAndWithoutStaleReads() {
        func claims(sloppy: Bool?, nodes: Int, stale: Int = 0) -> Bool {
            var run = results()
            (run.nodes, run.settings[1].setting.sloppy, run.settings[1].behind) = (nodes, sloppy, [100, stale])
            return ReportPage(run).html.contains("always overlap")
        }
        #expect(!claims(sloppy: nil, nodes: 5) && !claims(sloppy: true, nodes: 5))
        #expect(claims(sloppy: false, nodes: 5) && claims(sloppy: nil, nodes: 3))
        #expect(!claims(sloppy: false, nodes: 5, stale: 1))
    }

    @Test func eachShareOfStaleReadsHasItsIntervalAndSaysWhichReadsItCounts() {
        var run = results()
        run.settings[0].behind = [990, 10]
        let sentence = Verdict(results: run).sentences[1]
        #expect(sentence.contains("1.00 % (0.54 to 1.83) of all reads of the workload"), "\(sentence)")
        #expect(sentence.contains("10.00 % (5.52 to 17.44) of the first reads of a key that began up to 8 ms after"))
        let page = ReportPage(run).html
        #expect(page.contains("<td>1.00 % (0.54 to 1.83)</td><td>–</td><td>10.00 % (5.52 to 17.44)</td>"))
        #expect(page.contains("Stale, all reads") && page.contains("Stale, first reads ≤ 8 ms"))
    }

    @Test func whatWasAnsweredIsToldFromEachFaultToTheNext() throws {
        var result = results().settings[0]
        result.slices = [(4, 0), (2, 2), (0, 4), (4, 0)].map { answered, failed in
            var slice = TimeSlice()
            (slice.answered, slice.failed) = (answered, failed)
            return slice
        }
        result.faults = [
            NotedFault(seconds: 0.5, text: "n1 is killed"), NotedFault(seconds: 1.4, text: "n1 is started"),
        ]
        #expect(result.phases.map(\.slice.availability) == [1, 1 / 4, 1])
        var run = results()
        run.faults = "A node dies"
        run.settings = [result]
        let page = ReportPage(run).html
        #expect(page.contains("n1 is killed") && page.contains("25.00 %"))
    }

    @Test func resultsAreReadBackAsTheyWereWritten() throws {
        let read = try JSONDecoder().decode(LabResults.self, from: JSONEncoder().encode(results()))
        #expect(read == results())
        let rows = read.csv.split(separator: "\n").map { $0.split(separator: ",", omittingEmptySubsequences: false) }
        #expect(rows.count == 4 && Set(rows.map(\.count)).count == 1)
    }
}
