// `coterie cart demo`: the same shopping on both sides of a partition, under three rules; and the last ten of something.

import ArgumentParser
import CoterieCommandSupport
import CoterieRing
import CoterieServer

struct CartDemoCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "demo",
        abstract: "Show how three conflict rules merge a cart after a network partition.",
        discussion: """
            Starts five processes in a temporary directory on free ports, shops, partitions the network, shops on \
            both sides, heals it, and shows side by side the result under last-writer-wins, merged siblings and a map \
            of counters. It checks the cart out through two nodes at once, then sells a stock of ten from both sides \
            of another partition without overselling. Every claim is checked: exit code 0 only if all of them held. \
            Everything is removed afterwards, also on Ctrl-C.

            Examples:
              coterie cart demo
            """)

    @Flag(name: .long, help: "Keep the directory with data and logs.")
    var keep = false

    func run() async throws {
        let stage = try DemoStage(
            name: "cart",
            bucketTypes: ["lww": .lww, "siblings": .siblings, "maps": .map, "stocks": .bcounter], allowsFaults: true)
        try await stage.play(keep: keep) { narrator in
            try await CartStory(stage: stage, narrator: narrator).tell()
            try await StockStory(stage: stage, narrator: narrator).tell()
        }
        Output.standard.line("Your own cart: coterie local up --detach && coterie cart")
    }
}
