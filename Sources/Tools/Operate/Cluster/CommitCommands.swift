// `coterie cluster plan`, `commit`, `abort`: what the staged changes would do, doing it, and giving it up.

import ArgumentParser
import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import NIOCore
import NIOHTTP1

struct ClusterPlanCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "plan", abstract: "Show what the staged changes would do. Nothing is changed.",
        discussion: """
            Examples:
              coterie cluster plan
              coterie cluster plan --json
            """)

    @OptionGroup var cluster: ClusterOptions
    @Flag(help: "Plan even if acknowledged writes may be lost with the lost nodes.") var acceptLoss = false
    @Flag(help: "Print one JSON object.") var json = false

    func run() async throws {
        let path = "/admin/plan" + (acceptLoss ? "?accept_loss=true" : "")
        let known = try cluster.find()
        let plan = try await AdminClient(cluster: known, timeout: .seconds(60))
            .get(path, as: PlanDescription.self).answer
        if json { return Output.standard.line(try JSONText.of(plan)) }
        let output = Output.standard
        for line in Staging.lines(plan.staged) + [""] + PlanText(report: plan.report, output: output).lines {
            output.line(line)
        }
        let flag = acceptLoss ? " --accept-loss" : ""
        output.line("")
        output.line("do it with  \(ProgramName.text) cluster commit --plan \(plan.id)\(flag)\(known.flag)")
    }
}

struct ClusterCommitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "commit", abstract: "Commit the staged changes as the next version of the layout.",
        discussion: """
            Only one transition runs at a time; this command waits for an earlier one and says so. With --plan it \
            commits exactly that plan, or nothing.

            Examples:
              coterie cluster commit
              coterie cluster commit --plan 5d0f3a1c
            """)

    @OptionGroup var cluster: ClusterOptions
    @Option(help: ArgumentHelp("The id of the plan that you reviewed.", valueName: "id")) var plan: String?
    @Flag(help: "Commit even if acknowledged writes may be lost with the lost nodes.") var acceptLoss = false

    func run() async throws {
        let path =
            "/admin/commit?accept_loss=\(acceptLoss)" + (plan.map { "&plan=\(AdminClient.encoded($0))" } ?? "")
        let known = try cluster.find()
        let version = try await Deciding(cluster: known).decide(path)
        Output.standard.line(
            "decided: the layout is version \(version); watch it with  \(ProgramName.text) cluster watch\(known.flag)")
    }
}

struct ClusterAbortCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "abort", abstract: "Cancel the slot moves that have not finished.",
        discussion: """
            What was handed over stays where it is; members that were to leave and still have slots stay. Nodes that are staged \
            as lost are declared lost with it: afterwards "commit" has their slots rebuilt.

            Examples:
              coterie cluster abort
              coterie cluster leave n3 --lost && coterie cluster abort
            """)

    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        let version = try await Deciding(cluster: cluster.find()).decide("/admin/abort")
        Output.standard.line("aborted: the layout is version \(version)")
    }
}

struct ClusterRecoverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover", abstract: "Recover after most voters are permanently lost, or have lost their votes.",
        discussion: """
            The members decide changes of the layout by majority; where that is gone, nobody can decide. This goes on without \
            the nodes that are named, which nobody has agreed to: without --accept-loss it only says what may be lost. \
            Afterwards they are replaced like any that are lost.

            A voter loses its vote with a wiped, damaged or restored data directory. Votes return by themselves while all \
            members answer and one voter has kept its own. Where none has, name no node. "status" says what is needed.

            Examples:
              coterie cluster recover --accept-loss
              coterie cluster recover n2 n3
              coterie cluster recover n2 n3 --accept-loss
            """)

    @OptionGroup var cluster: ClusterOptions
    @Argument(help: "The nodes that are permanently lost.") var lost: [String] = []
    @Flag(help: "Accept the loss of data that only those nodes had.") var acceptLoss = false

    func run() async throws {
        let known = try cluster.find()
        let version = try await Deciding(cluster: known).decide(
            "/admin/recover", RecoveryDescription(lost: lost, acceptLoss: acceptLoss))
        guard !lost.isEmpty else { return Output.standard.line("the layout is version \(version), and all vote again") }
        Output.standard.line("the layout is version \(version), without \(lost.joined(separator: ", "))")
        Output.standard.line("have their slots rebuilt with  \(ProgramName.text) cluster plan\(known.flag)")
    }
}

/// Asks for a decision until it can be taken.
struct Deciding {
    let cluster: KnownCluster
    /// What stands in front of each line.
    var indent = ""

    /// The layout's version after it. Waits where another change must end first, and says so once for each reason.
    func decide(_ path: String, _ body: (any Encodable & Sendable)? = nil, method: HTTPMethod = .POST) async throws
        -> UInt64
    {
        // Longer than a node waits for the decision (`proposalTimeout`).
        let client = AdminClient(cluster: cluster, timeout: .seconds(30))
        var told = ""
        while true {
            do {
                let decided = try await client.send(method, path, body, as: DecidedDescription.self)
                for warning in decided.warnings ?? [] { Output.error.line("\(indent)warning: \(warning)") }
                return decided.version
            } catch let refused as RefusedChange {
                guard refused.mustWait else { throw refused.failure }
                if told != refused.failure.message { Output.error.line("\(indent)waits: \(refused.failure.message)") }
                told = refused.failure.message
                try Task.checkCancellation()
                await pause(.milliseconds(500))
            }
        }
    }
}
