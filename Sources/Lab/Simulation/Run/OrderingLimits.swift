// The cases in which ordered commands promise nothing (design, section 10): rot of a log's last write, a doubted batch that only a wiped
// owner could decide, and a majority of owners that has lost its state. The world records whether they happened. A violation of the
// order in such a run is counted as `exempt`, and is no failure.

import CoterieHistory
import CoterieNodeMachine
import CoterieRing
import CoterieStorage

extension World {
    /// The node's disk is gone, or it has found that it lacks something.
    func losesState(_ node: SimulatedNode) {
        node.isIncomplete = true
        guard node.hasServed else { return }
        node.mayLackAcceptors = true
        countForgetfulOwners()
    }

    /// Rot of the last write looks like a torn tail, which is cut off without any doubt.
    func opened(_ node: SimulatedNode, _ report: OpeningReport) {
        if node.hasRotted, report.cutBytes > 0, !report.hasUnknownLosses { probes.reach(.rottenTailCut) }
        node.hasRotted = false
    }

    /// Whether the node has all its promises and acceptances, or has been restored since it lost them.
    func remembers(_ node: SimulatedNode) -> Bool {
        if node.mayLackAcceptors, node.isServing, node.machine?.isRestoringAcceptors == false {
            node.mayLackAcceptors = false
        }
        return !node.mayLackAcceptors && !node.isGivenUp
    }

    func countForgetfulOwners() {
        for key in keys.indices {
            let owners = owners(of: key)
            if 2 * owners.count(where: remembers) <= owners.count, !owners.isEmpty {
                return probes.reach(.majorityForgot)
            }
        }
    }

    /// The violations that no limit excuses. Only they are failures.
    func withoutExempt(_ found: [(violation: Violation, isMixed: Bool)]) -> [Violation] {
        let limits: [Probe] = [.rottenTailCut, .majorityForgot, .writtenOff, .keyLost]
        let isAnyKeyExempt = limits.contains { probes[$0] > 0 }
        let kept = found.filter { violation, isMixed in
            !restsOnOrder(violation) || !isAnyKeyExempt && !(isMixed && probes[.adoptedBlindly] > 0)
        }
        if kept.count < found.count { statistics.exempt = 1 }
        return kept.map(\.violation)
    }

    /// An ordered `INCRBY` is an assignment and a retried `take` is recognised by the order, so these counts rest on it too.
    private func restsOnOrder(_ violation: Violation) -> Bool {
        let hasOrderedCounts =
            commands != nil || plan.workload.embedding?.stored == .redis && plan.workload.ordered != .off
        return [.linearizability, .pages].contains(violation.checker)
            || violation.checker == .counters && hasOrderedCounts
    }
}
