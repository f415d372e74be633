// `coterie sim`: whole clusters in virtual time, each decided by a seed, under faults, judged.

import ArgumentParser
import CoterieCommandSupport
import CoterieNodeMachine
import CoterieSimulation

struct SimCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "sim", abstract: "Simulate a cluster under faults and check its consistency.",
        discussion: """
            One seed decides everything: the cluster, its settings, the workload, the network, disks and clocks, and \
            all faults. The simulated nodes run the code that serves in production. Equal seeds are equal runs.

            Examples:
              coterie sim --seed 42                      one run: plan, verdict, figures
              coterie sim --seed 42 --trace | less       every transition
              coterie sim --seed 42 --canary droppedSibling
              coterie sim --seed 42 --scenario Scenarios/TwoAgainstThree.yaml
              coterie sim swarm --seeds 1000             many seeds on all cores
              coterie sim shrink --seed 42               the smallest plan that still fails
              coterie sim laws                           the replicated types by themselves
              coterie sim growth                         traffic between idle nodes

            Exit codes: 0 nothing is wrong, 20 a property was violated (safety), 21 the cluster did not converge \
            (liveness), 22 two runs of one seed differ (determinism), 23 the code trapped (crash), 24 an expectation \
            of the scenario failed.
            """,
        subcommands: [
            SimRunCommand.self, SwarmCommand.self, ShrinkCommand.self, DigestsCommand.self, CanariesCommand.self,
            LawsCommand.self, GrowthCommand.self,
            SwarmWorkerCommand.self,
        ],
        defaultSubcommand: SimRunCommand.self)
}

extension Canary: ExpressibleByArgument {}

extension OmittedRule: ExpressibleByArgument {
    public init?(argument: String) {
        guard let rule = Self.allCases.first(where: { "\($0)" == argument }) else { return nil }
        self = rule
    }
}

/// What changes a run besides its seed.
struct SimFlags: ParsableArguments {
    @Option(help: ArgumentHelp("Requests in all, instead of the drawn number.", valueName: "count"))
    var operations: Int?
    @Option(help: "Plant a bug, to see the checkers find it.") var canary: Canary?
    @Option(help: ArgumentHelp("Leave out a design rule, to see the checkers notice.", valueName: "rule"))
    var omit: OmittedRule?
    @Flag(help: "Slots are handed over all the time, whatever the seed says.") var layouts = false
    @Flag(help: "With --layouts: members join, leave, are lost and change their weight, too.") var members = false
    @Flag(help: "Two members' disks rot, instead of one at most.") var twoBadDisks = false
    @Flag(help: "Disks are so small that the run writes them over several times.") var smallDisks = false
    @Flag(help: "Use only Redis keys or maps, and check a value, a counter or a set inside them.")
    var embedded = false
    @Flag(help: "Make short runs of ordered commands, and check them for linearizability.") var ordered = false
    @Flag(help: "The same with Redis' transactions, lists and collections in pages.") var transactions = false
    /// The process that simulates this seed traps: how a crash is told can be tested so.
    @Option(help: .hidden) var trapAt: UInt64?

    func validate() throws {
        try require("operations", operations, in: 1 ... 10_000_000)
        if members, !layouts { throw ValidationError("--members goes with --layouts") }
        if ordered, embedded { throw ValidationError("--ordered does not go with --embedded: each chooses the keys") }
        if transactions, ordered || embedded {
            throw ValidationError("--transactions goes with neither --ordered nor --embedded: each chooses the keys")
        }
        if members, twoBadDisks {
            throw ValidationError("--two-bad-disks does not go with --members: the two might become most of the voters")
        }
    }

    var options: SimulationRun.Options {
        var options = SimulationRun.Options()
        options.operations = operations
        options.canary = canary
        options.omitted = omit
        options.changesLayouts = layouts
        options.changesMembers = members
        options.hasTwoBadDisks = twoBadDisks
        options.hasSmallDisks = smallDisks
        options.isEmbedded = embedded
        options.isOrdered = ordered
        options.hasTransactions = transactions
        return options
    }

    /// As they are typed again.
    var words: [String] {
        var words: [String] = []
        if let operations { words += ["--operations", "\(operations)"] }
        if let canary { words += ["--canary", canary.rawValue] }
        if let omit { words += ["--omit", "\(omit)"] }
        if layouts { words.append("--layouts") }
        if members { words.append("--members") }
        if twoBadDisks { words.append("--two-bad-disks") }
        if smallDisks { words.append("--small-disks") }
        if embedded { words.append("--embedded") }
        if ordered { words.append("--ordered") }
        if transactions { words.append("--transactions") }
        if let trapAt { words += ["--trap-at", "\(trapAt)"] }
        return words
    }
}

/// `--with "nodes=3 operations=40"`.
enum ChangesHelp {
    static let text = ArgumentHelp(
        "Change the drawn plan.",
        discussion: """
            Words NAME=VALUE: nodes, replicas, partitions, operations, clients, sessions, keys, doors, faults (only \
            the first so many), wake (microseconds until a node begins a tick, which inputs then share), without \
            (numbers of faults that do not happen: 0-2,5), kinds (of fault), mix (kinds \
            of operation), workloads (those beside the main one, or none), types (bucket types), \
            ordered (all, default or off for every request), \
            usual (parts that are as in production: \
            \(PlanChanges.Part.allCases.map(\.rawValue).joined(separator: ","))).
            """,
        valueName: "changes")
}

/// How a person replays a run.
enum Replay {
    static func command(_ verb: [String] = [], seed: UInt64, _ words: [String], _ changes: PlanChanges) -> String {
        var all = [ProgramName.text, "sim"] + verb + ["--seed", "\(seed)"] + words
        if !changes.isEmpty { all += ["--with", "\"\(changes)\""] }
        return all.joined(separator: " ")
    }
}
