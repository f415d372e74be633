// Versions that need no operator: when the moves of a version are done, a member has new addresses, or a dropped bucket type is
// empty, the next version says so. Nearly always all that may propose it would propose the same. Members with lower numbers go first,
// so that usually one member proposes.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing

/// Proposes the versions that follow by themselves.
final class Succession: NodePart {
    let view: ClusterView
    private let store: any ControlStore
    private let voter: LayoutVoter
    private let relocation: Relocation
    private let droppedTypes: DroppedTypes
    /// For how many ticks the next version could have been proposed.
    private var ticksSinceReady = 0

    init(
        _ view: ClusterView, _ store: any ControlStore, _ voter: LayoutVoter, _ relocation: Relocation,
        _ droppedTypes: DroppedTypes
    ) {
        self.relocation = relocation
        self.droppedTypes = droppedTypes
        self.view = view
        self.store = store
        self.voter = voter
    }

    /// Proposes the next version, unless a member with a lower number still has time to.
    func tick(_ now: Now, _ effects: inout Effects) {
        guard let next = readyVersion else { return ticksSinceReady = 0 }
        ticksSinceReady += 1
        if ticksSinceReady > proposersBefore { voter.propose(next, now, &effects) }
    }

    /// If that move was the last one, the first proposer does not wait for the tick.
    func moveCompleted(_ now: Now, _ effects: inout Effects) {
        guard !layout.moves.isEmpty, proposersBefore == 0, let next = readyVersion else { return }
        voter.propose(next, now, &effects)
    }

    private var proposersBefore: Int { view.isDeparting ? 0 : layout.voters.count { $0 < me && view.isWell($0) } }

    private var readyVersion: Layout? {
        guard store.service == .serving, !view.isStopping, !voter.chain.isProposing, let next = nextVersion,
            voter.fence(before: next) == nil
        else { return nil }
        return next
    }

    /// Nil if nothing is left to do, or not by this node.
    private var nextVersion: Layout? { relocation.nextVersion ?? stepOfTransition ?? droppedTypes.nextVersion }

    private var stepOfTransition: Layout? {
        guard layout.moves.isEmpty else {
            // Only the successor knows that it waits for another version.
            if store.awaitsNextLayout { return layout.goingOn() }
            return layout.movesUnderWay.allSatisfy { view.transition.isComplete($0.partition) }
                ? layout.finalising() : nil
        }
        // Only a leaving member knows when it has delivered its hints.
        let gone = layout.departed.filter { $0 == me ? store.hintCount == 0 : layout.isLost($0) }
        return gone.isEmpty ? nil : layout.dismissing(gone)
    }
}
