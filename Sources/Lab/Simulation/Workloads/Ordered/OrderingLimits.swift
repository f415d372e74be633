// The cases in which ordered commands promise nothing (docs/internals/ordered-commands.md): rot of a log's last write, a doubted batch that
// only a wiped owner could decide, and a majority of owners that has lost its state. Probes record whether they happened. A violation of the
// order in such a run is counted as `exempt`, and is no failure.

import CoterieHistory

enum OrderingLimits {
    /// A node has lost its state.
    static func countForgetfulOwners(in world: World) {
        let isForgotten = world.keys.indices.contains { key in
            let owners = world.keys.owners(of: key)
            return 2 * owners.count { $0.remembers() } <= owners.count && !owners.isEmpty
        }
        if isForgotten { world.probes.reach(.majorityForgot) }
    }

    /// The violations that no limit excuses.
    /// - Parameter isMixed: the keys have also taken plain writes.
    static func excusing(
        _ found: [Violation], in world: World, isMixed: Bool = false,
        restsOnOrder: (Violation) -> Bool = { _ in true }
    ) -> [Violation] {
        let limits: [Probe] =
            [.rottenTailCut, .majorityForgot, .writtenOff, .keyLost] + (isMixed ? [.adoptedBlindly] : [])
        guard limits.contains(where: { world.probes[$0] > 0 }) else { return found }
        let kept = found.filter { !restsOnOrder($0) }
        if kept.count < found.count { world.statistics.exempt = 1 }
        return kept
    }
}
