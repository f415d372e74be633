// Mistakes that a swarm must find, each within a stated number of seeds: planted between the machines (`Canary`), or made by leaving out a
// rule of the node (`OmittedRule`). `coterie sim canaries` looks for all of them.

import CoterieHistory
import CoterieNodeMachine
import CoterieRing

/// One mistake.
public struct PlantedBug: Sendable {
    enum Mistake {
        case canary(Canary)
        case without(OmittedRule)
        /// The store is not told how much room its disk has.
        case blindDisk
    }

    typealias Plans = @Sendable (UInt64) -> RunPlan

    public let name: String
    /// Whose check must find it.
    public let workload: WorkloadKind
    /// Within so many seeds, from 1 on, it must be found.
    public let seeds: UInt64
    private let mistake: Mistake
    private let sign: Sign
    private let plans: Plans

    /// How a run shows the bug.
    struct Sign: Sendable {
        let isShown: @Sendable (RunReport) -> Bool

        static let anyFailure = Sign { $0.outcome.isFailure }
        static let anyViolation = Sign { if case .safety = $0.verdict { true } else { false } }

        static func stuck(_ stuck: RunOutcome.Stuck) -> Sign { Sign { $0.outcome == .liveness(stuck) } }

        /// A violation that this checker finds, and whose text has this word.
        static func by(_ checker: Checker, saying word: Substring? = nil) -> Sign {
            Sign { report in
                guard case .safety(let violations) = report.verdict else { return false }
                return violations.contains {
                    $0.checker == checker && word.map($0.text.split(separator: " ").contains) ?? true
                }
            }
        }
    }

    init(
        _ name: String, _ workload: WorkloadKind, _ mistake: Mistake, _ sign: Sign, within seeds: UInt64,
        in plans: @escaping Plans
    ) {
        (self.name, self.workload, self.mistake, self.sign, self.seeds, self.plans) = (
            name, workload, mistake, sign, seeds, plans
        )
    }

    /// The first seed that shows it, and does not without it; nil where none does in time.
    public func firstSeed() throws(LayoutError) -> UInt64? {
        for seed in 1 ... seeds {
            var plan = plans(seed)
            switch mistake {
            case .canary(let canary): plan.canary = canary
            case .without(let rule): plan.replication.omitted = rule
            case .blindDisk: plan.disk.tellsFreeSpace = false
            }
            if sign.isShown(try SimulationRun(plan: plan).run()),
                !sign.isShown(try SimulationRun(plan: plans(seed)).run())
            {
                return seed
            }
        }
        return nil
    }
}
