import ArgumentParser
import CoterieClient
import CoterieLab
import CoteriePrimitives
import CoterieRing
import CoterieWire
import Foundation
import Testing

@testable import CoterieCommandSupport
@testable import CoterieExperimentCommands

@Suite struct BenchPartsTests {
    @Test func zipfianRanksComeAsOftenAsTheLawSays() {
        let n = 1_000
        let zipfian = Zipfian(n: n, theta: 0.99)
        var generator = SeededGenerator(seed: 5)
        var counts = [Int](repeating: 0, count: n)
        let draws = 400_000
        for _ in 0 ..< draws { counts[zipfian.rank(generator.unit())] += 1 }
        // 1 / r^0.99, by the sum over all ranks.
        let sum = (1 ... n).reduce(0.0) { $0 + 1 / power(Double($1), 0.99) }
        for rank in [1, 2] {
            let expected = Double(draws) / power(Double(rank), 0.99) / sum
            #expect(abs(Double(counts[rank - 1]) - expected) < expected * 0.05, "rank \(rank): \(counts[rank - 1])")
        }
        // Beyond the first two the method approximates; the mass of the first tenth is what matters.
        let tenth = (1 ... n / 10).reduce(0.0) { $0 + 1 / power(Double($1), 0.99) } / sum
        let drawn = Double(counts.prefix(n / 10).reduce(0, +)) / Double(draws)
        #expect(abs(drawn - tenth) < 0.03, "\(drawn), not \(tenth)")
        #expect(counts.allSatisfy { $0 >= 0 } && counts.reduce(0, +) == draws)
    }

    @Test func oneKeyIsAlwaysDrawn() {
        let zipfian = Zipfian(n: 1, theta: 0.5)
        for step in 0 ..< 100 { #expect(zipfian.rank(Double(step) / 100) == 0) }
    }

    @Test func everyKeyCanBeDrawnAndIsItsOwn() throws {
        for distribution in RequestMix.Popularity.allCases {
            var command = try BenchCommand.parse(["--keys", "50", "--distribution", distribution.rawValue])
            command.seed = 3
            let keys = KeySpace(try BenchPlan(command, KnownCluster(list: "h:1")))
            #expect(Set((0 ..< 50).map { keys[$0] }).count == 50)
            #expect(keys[7] == ObjectKey(type: "default", bucket: "bench", key: "k07"))
            var generator = SeededGenerator(seed: 1)
            let drawn = Set((0 ..< 20_000).map { _ in keys.draw(&generator) })
            #expect(drawn == Set(0 ..< 50), "\(distribution)")
        }
    }

    @Test func theLatestKeyIsDrawnMostOnceItIsStored() throws {
        var keys = KeySpace(try plan("--workload", "ycsb-d", "--keys", "50"))
        var generator = SeededGenerator(seed: 1)
        func favourite() -> Int? {
            let drawn = (0 ..< 2_000).map { _ in keys.draw(&generator) }
            return Dictionary(grouping: drawn) { $0 }.max { $0.value.count < $1.value.count }?.key
        }
        let (first, second) = (keys.add(of: 7), keys.add(of: 7))
        #expect(Set([keys[49], keys[first], keys[second]]).count == 3)
        #expect(favourite() == 49)
        keys.isInserted(second)
        #expect(favourite() == second)
        keys.isInserted(first)
        #expect(favourite() == first)
    }

    @Test func aProcessNameMayHoldAnything() {
        let stat = "42 (a) b (c)) S 1 42 42 0 -1 4194304 100 0 0 0 250 50 0 0 20 0 4 0 999 1 2"
        #expect(NodeProcess.processorMicroseconds(stat: stat, ticks: 100) == 3_000_000)
        #expect(NodeProcess.processorMicroseconds(stat: "nonsense", ticks: 100) == nil)
    }

    @Test func whatTheHostOfAMachineTakesIsNotItsOwnWork() throws {
        let before = try #require(MachineTime(stat: "cpu  100 0 50 800 50 0 0 0 7 0\ncpu0 1 2 3 4 5 6 7 8 9 0"))
        let after = try #require(MachineTime(stat: "cpu  130 5 60 830 60 3 2 10 9 0\ncpu0 1 2 3 4 5 6 7 8 9 0"))
        let share = try #require(after.share(since: before))
        #expect(share.busyPercent.rounded() == 50)
        #expect(share.stolenPercent.rounded() == 10)
        #expect(after.share(since: after) == nil)
        #expect(MachineTime(stat: "nonsense") == nil)
    }

    @Test func whatABenchCannotDoIsRefused() {
        for arguments in [
            ["--reads", "101"], ["--keys", "0"], ["--rate", "0"], ["--theta", "1"], ["--duration", "0s"],
            ["--connections", "2", "--threads", "4"], ["--pids", "x"], ["--count", "0"], ["--door", "cellar"],
            ["--connections", "65"], ["--door", "redis", "--type", "lww"],
            ["--door", "http", "--connections", "1000", "--pipeline", "1001"],
        ] {
            #expect(throws: (any Error).self, "\(arguments)") { try BenchCommand.parse(arguments) }
        }
    }

    @Test func aWorkloadDecidesWhatIsNotSaid() throws {
        for (workload, operation) in [("get", RequestMix.Operation.read), ("put", .update)] {
            let mix = try plan("--workload", workload).mix
            #expect([0, 0.5, 0.999].allSatisfy { mix.operation(for: $0) == operation })
        }
        #expect(try plan("--reads", "95").title.hasPrefix("95 % get, 5 % put, 100-byte values, 100,000 keys (uniform)"))
        #expect(try plan("--workload", "ycsb-b").mix == .b)
        #expect(try plan("--workload", "ycsb-b", "--distribution", "uniform").mix.popularity == .uniform)
        #expect(try plan().clientSettings.problem == nil)
        let refusal = #expect(throws: CommandFailure.self) { try plan("--workload", "mixt") }
        #expect("\(try #require(refusal))".contains("one of put, get, mixed, ycsb-a"))
    }

    @Test func runsThroughOtherDoorsAreBlindAndPileNoSiblingsUp() throws {
        #expect(try !plan().isBlind)
        for door in ["riak", "http"] {
            let plan = try plan("--door", door)
            #expect(plan.isBlind && plan.type == "lww")
        }
    }

    private func plan(_ arguments: String...) throws -> BenchPlan {
        try BenchPlan(BenchCommand.parse(arguments), KnownCluster(list: "h:1,h:2"))
    }

    @Test func numbersAreGrouped() {
        #expect([0, 999, 1_000, 1_234_567, -45_678].map(grouped) == ["0", "999", "1,000", "1,234,567", "-45,678"])
    }

    private func power(_ base: Double, _ exponent: Double) -> Double { pow(base, exponent) }
}
