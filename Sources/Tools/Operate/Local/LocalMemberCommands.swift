// `coterie local add-node`, `remove-node`.

import ArgumentParser
import CoterieCommandSupport
import CoterieRing

struct LocalAddNodeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add-node", abstract: "Start new nodes and join them to the cluster.",
        discussion: """
            The node asks to join, which is committed with all else that is staged; then it takes over its share of the slots \
            while everything is served. Several at once move fewer slots than one after the other.

            Examples:
              coterie local add-node
              coterie local add-node --count 3
              coterie local add-node --zone rack-2 --weight 2
            """)

    @OptionGroup var local: LocalOptions
    @Option(help: "How many nodes.") var count = 1
    @Option(help: "The node's zone.") var zone = Member.defaultZone
    @Option(help: "The node's share of the slots, relative to other nodes.") var weight = 1

    func validate() throws {
        try require("count", count, in: 1 ... 100)
    }

    func run() async throws {
        let growth = LocalGrowth(directory: local.directory, output: .standard)
        let (count, zone, weight) = (count, zone, weight)
        let members = try await SignalWatch().interrupting { try await growth.add(count, zone: zone, weight: weight) }
        let names = members.map(\.name).joined(separator: ", ")
        Output.standard.line(
            "\(names) \(members.count == 1 ? "is" : "are") in; see the slots come with  \(ProgramName.text) cluster watch"
                + local.directory.flag)
    }
}

struct LocalRemoveNodeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove-node", abstract: "Remove nodes after they hand over their slots, and delete their data.",
        discussion: """
            After Ctrl-C a handover that has begun goes on; the same command then deletes the data.

            Examples:
              coterie local remove-node n6
              coterie local remove-node n6 n7
            """)

    @OptionGroup var local: LocalOptions

    @Argument(
        help: ArgumentHelp("The nodes' names.", valueName: "node"),
        completion: .custom { words, _, _ in KnownCluster.nodeNames(completing: words) })
    var nodes: [String]

    func run() async throws {
        let growth = LocalGrowth(directory: local.directory, output: .standard)
        let nodes = nodes
        try await SignalWatch().interrupting { try await growth.remove(nodes) }
        Output.standard.line("\(nodes.joined(separator: ", ")) \(nodes.count == 1 ? "has" : "have") left")
    }
}
