import ArgumentParser
import CoterieClient
import CoterieLab
import CoterieLoad
import CoteriePrimitives
import CoterieRing
import CoterieWire
import Foundation
import Testing

@testable import CoterieCommandSupport
@testable import CoterieExperimentCommands

@Suite struct BenchPartsTests {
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
        #expect(try plan().target(ofThread: 0).settings.problem == nil)
        let refusal = #expect(throws: CommandFailure.self) { try plan("--workload", "mixt") }
        #expect("\(try #require(refusal))".contains("one of put, get, mixed, ycsb-a"))
    }

    @Test func runsThroughOtherDoorsAreBlindAndPileNoSiblingsUp() throws {
        #expect(try !plan().workload.isBlind)
        for door in ["riak", "http"] {
            let plan = try plan("--door", door)
            #expect(plan.workload.isBlind && plan.type == "lww")
        }
    }

    private func plan(_ arguments: String...) throws -> BenchPlan {
        try BenchPlan(BenchCommand.parse(arguments), KnownCluster(list: "h:1,h:2"))
    }

    @Test func numbersAreGrouped() {
        #expect([0, 999, 1_000, 1_234_567, -45_678].map(grouped) == ["0", "999", "1,000", "1,234,567", "-45,678"])
    }
}
