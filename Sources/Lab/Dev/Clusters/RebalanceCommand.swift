// `coterie-dev rebalance`: a local cluster grows and shrinks with many keys under a steady load: what moves, how long it
// takes, what requests notice of it, and whether anything acknowledged is lost. For `make bench PART=rebalance`.

import ArgumentParser
import CoterieClient
import CoterieCommandSupport
import CoterieOperatingCommands
import CoteriePrimitives
import CoterieRing
import CoterieServer
import CoterieWire
import Foundation
import NIOCore

struct RebalanceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rebalance",
        abstract: "Add nodes to a local cluster under load, then take its oldest ones out.",
        discussion: """
            Half of the requests read, half write, at R=W=2, at three tenths of what the cluster can do. A ledger of \
            other keys shows whether a read is older than an acknowledged write, and whether one is lost.

            Examples:
              coterie-dev rebalance --data /tmp/c
              coterie-dev rebalance --data /tmp/c --keys 1000000 --grow 3 --shrink 4 --kill
            """)

    @Option(help: ArgumentHelp("The local cluster's directory.", valueName: "dir"), completion: .directory)
    var data: String?
    @Option(help: ArgumentHelp("Keys that are there.", valueName: "count")) var keys = 100_000
    @Option(help: ArgumentHelp("Bytes of the largest value; the smallest has 100.", valueName: "bytes"))
    var valueSize = 1_024
    @Option(help: ArgumentHelp("Nodes that join.", valueName: "count")) var grow = 3
    @Option(help: ArgumentHelp("Nodes that leave then, the oldest first.", valueName: "count")) var shrink = 4
    @Option(help: ArgumentHelp("Requests a second (default: three tenths of the most).", valueName: "requests"))
    var rate: Double?
    @Option(help: ArgumentHelp("How long to measure while nothing moves.", valueName: "seconds")) var calm = 10
    @Flag(help: "While slots move, kill and restart the proposer, a source and a target.") var kill = false
    @Flag(help: "Hold the move every other ten seconds, and compare what requests take.") var hold = false

    func validate() throws {
        let ranges: [(String, Int, ClosedRange<Int>)] = [
            ("keys", keys, 1 ... 20_000_000), ("value-size", valueSize, 100 ... 1 << 20), ("grow", grow, 0 ... 50),
            ("shrink", shrink, 0 ... 50), ("calm", calm, 1 ... 3_600),
        ]
        for (name, value, allowed) in ranges where !allowed.contains(value) {
            throw ValidationError("--\(name) \(value): allowed are \(allowed.lowerBound) to \(allowed.upperBound)")
        }
        if grow + shrink == 0 { throw ValidationError("--grow 0 --shrink 0: nothing would move") }
    }

    func run() async throws {
        let directory = LocalDirectory(data)
        let cluster = try LocalCluster(in: directory)
        guard cluster.members.count + grow - shrink >= 3 else {
            throw CommandFailure(.usage, "--shrink \(shrink): at least three nodes must be left")
        }
        let load = SteadyLoad(
            cluster: cluster, keys: keys, valueSizes: 100 ... valueSize, rate: rate, calm: .seconds(Int64(calm)))
        let story = RebalanceStory(
            directory: directory, load: load, grow: grow, shrink: shrink, kills: kill, holds: hold)
        if let failure = await story.play() { throw failure }
    }
}
