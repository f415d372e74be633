// Mistakes that a swarm must find, each within a stated number of seeds: planted between the machines (`Canary`), or made by
// leaving out a rule of replicated types. `coterie sim canaries` looks for all of them.

import CoterieHistory
import CoterieNodeMachine
import CoterieRing

/// One mistake.
public struct PlantedBug: Sendable {
    public let name: String
    /// Within so many seeds, from 1 on, it must be found.
    public let seeds: UInt64
    private let plan: @Sendable (UInt64) -> RunPlan
    private let shows: @Sendable (RunReport) -> Bool
    /// Where it is set, this run is made with each seed instead of the plan. It tells whether it has found the bug.
    private var ownRun: (@Sendable (UInt64) throws -> Bool)?

    /// The first seed that finds it; nil where none does in time.
    public func firstSeed() throws -> UInt64? {
        for seed in 1 ... seeds {
            if let ownRun {
                if try ownRun(seed) { return seed }
                continue
            }
            var plan = plan(seed)
            // The bugs in plain requests would hide behind ordered ones. Runs of ordered commands choose for each request.
            plan.workload.ordered = .off
            let report = try SimulationRun(plan: plan).run()
            if shows(report) { return seed }
        }
        return nil
    }

    /// - Parameter checker: what must tell; nil: anything.
    init(
        _ canary: Canary, _ checker: Checker? = nil, changesLayouts: Bool = false, isEmbedded: Bool = false,
        within seeds: UInt64
    ) {
        name = canary.rawValue
        self.seeds = seeds
        plan = { seed in
            var options = SimulationRun.Options()
            options.canary = canary
            options.changesLayouts = changesLayouts
            options.isEmbedded = isEmbedded
            return RunPlan(seed: seed, options: options)
        }
        shows = { report in
            guard case .safety(let violations) = report.verdict, report.statistics.canaries > 0 else { return false }
            return checker.map { checker in violations.contains { $0.checker == checker } } ?? true
        }
    }

    /// Keys of a type without one of its rules; `checker` must be what tells.
    init(_ name: String, _ omitted: OmittedRule, of kind: TypeKind, _ checker: Checker, within seeds: UInt64) {
        self.init(name, omitted, checker, within: seeds) { seed in
            var plan = RunPlan(seed: seed, options: SimulationRun.Options())
            plan.use(kind)
            return plan
        }
    }

    /// The runs of these plans without a rule; `checker` must be what tells.
    init(
        _ name: String, _ omitted: OmittedRule?, _ checker: Checker, within seeds: UInt64,
        in plans: @escaping @Sendable (UInt64) -> RunPlan
    ) {
        self.name = name
        self.seeds = seeds
        plan = { seed in
            var plan = plans(seed)
            plan.replication.omitted = omitted
            return plan
        }
        shows = { report in
            guard case .safety(let violations) = report.verdict else { return false }
            return violations.contains { $0.checker == checker }
        }
    }

    /// Runs that tell by themselves whether they have found the bug.
    init(_ name: String, within seeds: UInt64, foundBy run: @escaping @Sendable (UInt64) throws -> Bool) {
        self.init(name, nil, .lostWrites, within: seeds) { RunPlan(seed: $0) }
        ownRun = run
    }

    /// Runs in which data directories meet this fault, without a rule.
    init(_ name: String, _ omitted: OmittedRule, under fault: DirectoryRun.Fault, within seeds: UInt64) {
        self.init(name, within: seeds) { try !DirectoryRun(fault, seed: $0, without: omitted).run().isEmpty }
    }

    /// Runs in which keys expire, without a rule.
    init(_ name: String, expiringWithout omitted: OmittedRule, within seeds: UInt64) {
        self.init(name, within: seeds) {
            try !ExpiryRun(seed: $0, ordered: .off, without: omitted).run().violations.isEmpty
        }
    }

    public static let all: [PlantedBug] = [
        ofReplication, ofRanks, ofZones, ofDirectories, ofExpiry, ofOrdering, ofIndexes, ofFeeds, ofSettings,
    ].flatMap { $0 }

    private static let ofReplication: [PlantedBug] = [
        PlantedBug(.skippedFsync, within: 80), PlantedBug(.droppedSibling, within: 10),
        PlantedBug(.inventedAcknowledgement, within: 30), PlantedBug(.forgottenRead, within: 60),
        PlantedBug(.doubledWrite, within: 10), PlantedBug(.forgottenHints, within: 300),
        PlantedBug(.swallowedHint, within: 300),
        PlantedBug(.heedlessVoter, .layouts, changesLayouts: true, within: 60),
        PlantedBug(.shortListing, .listings, within: 20),
        PlantedBug(.shortProjection, .counters, isEmbedded: true, within: 60),
        PlantedBug(.shortDelta, within: 60), .ignoredFreeSpace,
        PlantedBug(.droppedNote, .resurrection, isEmbedded: true, within: 300),
        PlantedBug("unrecognisedRepeat", .recognising, of: .counter, .counters, within: 60),
        PlantedBug("unseenRemove", .takingIn, .sets, within: 60) { seed in
            var plan = RunPlan(seed: seed, options: SimulationRun.Options())
            plan.use(.set)
            // An update that returns its object takes in what a majority holds anyway.
            plan.workload.returnBody = 0
            return plan
        },
        PlantedBug("earlyRetirement", within: 60) {
            try RetirementRun(seed: $0, without: .restOfMarks).run().report.outcome == .safety(.retirement)
        },
    ]
}

extension RunPlan {
    /// All keys are of this type.
    mutating func use(_ kind: TypeKind) {
        bucketTypes.removeAll { $0.name == "\(kind)s" }
        bucketTypes.append(BucketType(name: "\(kind)s", n: replicas, kind: kind))
        workload.bucketTypes = ["\(kind)s"]
    }
}
