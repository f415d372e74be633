// `coterie cluster join`, `leave`, `replace`, `weight`, `zone`, `clear`: what is to become of the members. Nothing happens before
// `commit`.

import ArgumentParser
import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import CoterieRing
import NIOCore
import NIOHTTP1

/// Stages one change and shows the list.
struct Staging {
    let cluster: KnownCluster

    func stage(_ change: StagedDescription) async throws {
        try await show(.POST, "/admin/staged", change)
    }

    /// Stages a change after which another one shows the list.
    func stageQuietly(_ change: StagedDescription) async throws { _ = try await send(.POST, "/admin/staged", change) }

    func clear(_ node: String?) async throws {
        try await show(.DELETE, "/admin/staged" + (node.map { "?node=\(AdminClient.encoded($0))" } ?? ""), nil)
    }

    private func send(
        _ method: HTTPMethod, _ path: String, _ body: StagedDescription?
    ) async throws -> [StagedDescription] {
        do {
            return try await AdminClient(cluster: cluster).send(method, path, body, as: [StagedDescription].self)
        } catch let refused as RefusedChange {
            throw refused.failure
        }
    }

    private func show(_ method: HTTPMethod, _ path: String, _ body: StagedDescription?) async throws {
        let staged = try await send(method, path, body)
        for line in Self.lines(staged) { Output.standard.line(line) }
        guard !staged.isEmpty else { return }
        Output.standard.line("see what it would do with  \(ProgramName.text) cluster plan\(cluster.flag)")
        Output.standard.line("and do it with             \(ProgramName.text) cluster commit\(cluster.flag)")
    }

    static func lines(_ staged: [StagedDescription]) -> [String] {
        staged.isEmpty ? ["nothing is staged"] : ["staged:"] + staged.map { "  \(text(of: $0))" }
    }

    static func text(of change: StagedDescription) -> String {
        var parts: [String] = []
        if let join = change.join { parts.append("joins at \(join.peer)") }
        if let old = change.replaces { parts.append("takes the place of \(old), which leaves") }
        switch change.standing {
        case "leaving": parts.append("leaves")
        case "lost": parts.append("is lost for ever")
        case "staying": parts.append("stays")
        default: break
        }
        if let weight = change.weight { parts.append("weight \(weight)") }
        if let zone = change.zone { parts.append("zone \(zone)") }
        return "\(change.node) \(parts.joined(separator: ", "))"
    }
}

struct ClusterJoinCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "join", abstract: "Stage a node's join.",
        discussion: """
            A node that was started with `coterie serve --join` has staged itself: then this shows the list. A node that is \
            to be started later is named here.

            Examples:
              coterie cluster join 10.0.0.6:7106
              coterie cluster join 10.0.0.6:7106 --name n6 --http 10.0.0.6:8106
            """)

    @OptionGroup var cluster: ClusterOptions
    @Argument(help: ArgumentHelp("Where the node listens for peers.", valueName: "host:port")) var address: String
    @Option(help: "The node's name.") var name: String?
    @Option(help: ArgumentHelp("Where it listens for HTTP.", valueName: "host:port")) var http: String?
    @Option(help: "The node's zone.") var zone: String?
    @Option(help: "The node's share of the slots, relative to other nodes.") var weight: Int?

    func run() async throws {
        let known = try cluster.find()
        let staged = try await AdminClient(cluster: known).get("/admin/staged", as: [StagedDescription].self).answer
        let offered = staged.first { $0.join?.peer == address }
        guard let name = name ?? offered?.node, let http = http ?? offered?.join?.http else {
            throw CommandFailure(
                .usage,
                "no node at \(address) has asked to join: start one there with coterie serve --join, "
                    + "or give its --name and --http")
        }
        try await Staging(cluster: known).stage(
            StagedDescription(node: name, join: .init(peer: address, http: http), weight: weight, zone: zone))
    }
}

struct ClusterLeaveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "leave", abstract: "Stage a node's departure; it hands its slots over first.",
        discussion: """
            With --lost the node never answers again, or its disk is gone: its slots are rebuilt from the other owners. The \
            plan says what may be lost with it. That can be committed while slots move, too.

            Examples:
              coterie cluster leave n3
              coterie cluster leave n3 --lost
            """)

    @OptionGroup var cluster: ClusterOptions
    @Argument(
        help: "The node's name.", completion: .custom { words, _, _ in KnownCluster.nodeNames(completing: words) })
    var node: String
    @Flag(help: "The node is permanently lost.") var lost = false

    func run() async throws {
        try await Staging(cluster: cluster.find()).stage(
            StagedDescription(node: node, standing: lost ? "lost" : "leaving"))
    }
}

struct ClusterReplaceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "replace", abstract: "Stage the replacement of a node by a new one.",
        discussion: """
            The new node has asked to join (coterie serve --join). It gets the weight and the zone of the old one, \
            and copies its slots from it. With --lost they are rebuilt from the other owners instead.

            Examples:
              coterie cluster replace n3 n6
              coterie cluster replace n3 n6 --lost
            """)

    @OptionGroup var cluster: ClusterOptions
    @Argument(help: "The node that leaves.") var old: String
    @Argument(help: "The node that replaces it.") var new: String
    @Flag(help: "The old node is permanently lost.") var lost = false

    func run() async throws {
        let staging = Staging(cluster: try cluster.find())
        let replacement = StagedDescription(node: new, replaces: old)
        guard lost else { return try await staging.stage(replacement) }
        try await staging.stageQuietly(replacement)
        try await staging.stage(StagedDescription(node: old, standing: "lost"))
    }
}

struct ClusterWeightCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "weight", abstract: "Stage a new weight, which sets a node's share of the slots.",
        discussion: """
            Examples:
              coterie cluster weight n3 2        twice as many slots as a node of weight 1
            """)

    @OptionGroup var cluster: ClusterOptions
    @Argument(help: "The node's name.") var node: String
    @Argument(help: "Its share, relative to the others'.") var weight: Int

    func run() async throws {
        try await Staging(cluster: cluster.find()).stage(StagedDescription(node: node, weight: weight))
    }
}

struct ClusterZoneCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "zone", abstract: "Stage a new zone (failure domain) for a node.",
        discussion: """
            Examples:
              coterie cluster zone n3 rack-2
            """)

    @OptionGroup var cluster: ClusterOptions
    @Argument(help: "The node's name.") var node: String
    @Argument(help: "The zone's name.") var zone: String

    func run() async throws {
        try await Staging(cluster: cluster.find()).stage(StagedDescription(node: node, zone: zone))
    }
}

struct ClusterClearCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "clear", abstract: "Discard the staged changes of one node, or of all.",
        discussion: """
            Examples:
              coterie cluster clear
              coterie cluster clear n6
            """)

    @OptionGroup var cluster: ClusterOptions
    @Argument(help: "The node's name; without it, all.") var node: String?

    func run() async throws { try await Staging(cluster: cluster.find()).clear(node) }
}
