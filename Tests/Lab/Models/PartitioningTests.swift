// The shape of Dynamo's figure 8.

import Testing

@testable import CoterieLab

@Suite struct PartitioningTests {
    private func efficiency(_ strategy: PartitioningStrategy, tokens: Int, rings: Int = 20) throws -> Double {
        let sum = try (1 ... rings).reduce(0.0) {
            try $0 + strategy.efficiency(nodes: 30, replicas: 3, tokens: tokens, seed: UInt64($1))
        }
        return sum / Double(rings)
    }

    @Test func equalSharesAreBestAndOnlyComputedOwnersAreEven() throws {
        for tokens in [4, 16] {
            let random = try efficiency(.randomTokens, tokens: tokens)
            let equal = try efficiency(.equalPartitions, tokens: tokens)
            let shares = try efficiency(.equalShares, tokens: tokens)
            #expect(shares > random + 0.1 && shares > equal + 0.1, "\(random) \(equal) \(shares)")
            #expect(abs(equal - random) < 0.02)
            #expect(try efficiency(.coterie, tokens: tokens, rings: 1) == 1)
        }
        #expect(try efficiency(.randomTokens, tokens: 4) < efficiency(.randomTokens, tokens: 64))
    }
}

@Suite struct LoadImbalanceTests {
    @Test func itFallsAsLoadGrowsAndComputedOwnersHaveLess() throws {
        let rows = try LoadImbalance(nodes: 30, rings: 10, seed: 1).rows
        #expect(rows[0].randomTokens > 1.5 * rows[rows.count - 1].randomTokens)
        #expect(rows.allSatisfy { $0.coterie <= $0.randomTokens })
        #expect(rows[rows.count - 1].coterie < 0.02)
    }
}

@Suite struct TextPlotTests {
    @Test func aLineGoesFromCornerToCorner() {
        let plot = TextPlot([TextPlot.Series("up", [(1, 0), (100, 1)])], title: "x")
        let lines = plot.lines
        #expect(lines[0].hasSuffix("●") && lines[0].hasPrefix("100 % │"))
        #expect(lines[11].contains("0 % │●"))
        #expect(Set(lines.dropLast(3).map(\.count)).count == 1)
        #expect(lines.last?.contains("● up") == true)
        #expect(TextPlot([], title: "x").lines.isEmpty)
    }
}

@Suite struct FiguresTests {
    @Test func figuresAreShort() {
        #expect(Figures.decimal(-1.005, 2) == "-1.00" || Figures.decimal(-1.005, 2) == "-1.01")
        #expect(Figures.decimal(0.05, 1) == "0.1")
        #expect(Figures.decimal(-0.001, 1) == "0.0")
        #expect(Figures.decimal(.infinity, 1) == "∞")
        #expect(["0.012", "1.85", "45.5", "1364"] == [0.012, 1.85, 45.5, 1_364].map(Figures.milliseconds))
        #expect(["0", "< 0.01", "97.40", "> 99.99", "100"] == [0, 1e-6, 0.974, 0.999_999, 1].map(Figures.percent))
        #expect(["at once", "0.5 ms", "10 ms", "100 ms"] == [0, 0.5, 10, 100].map(Figures.time))
        #expect(Figures.count(1, "node") + ", " + Figures.count(2, "zone") == "1 node, 2 zones")
    }
}
