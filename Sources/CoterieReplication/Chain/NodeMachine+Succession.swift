// Versions that follow by themselves: when what a version began is done, the next one says so. Whoever sees it may propose
// it, and nearly always all would propose the same; those with lower numbers go first, so that usually one does.

import CoteriePrimitives
import CoterieRing

extension NodeMachine {
    /// Why `next` may not follow the present version yet, for people; nil: it may. (Design, section 7, rule 6: its fences, but for
    /// those that `next` takes over.)
    func obstacle(to next: Layout) -> String? {
        let fenced = layout.dropped.first {
            !transition.stands($0, in: layout, at: me) && !next.dropped.contains($0)
        }
        guard let dropped = fenced else { return nil }
        let name = layout.member(dropped.member)?.name ?? "\(dropped.member)"
        return "\(name), or somebody else, has yet to learn layout \(layout.epoch.rawValue), which took slots from it"
    }

    /// The version that follows by itself as soon as there is no obstacle; nil: nothing is left to do, or not by this node.
    var nextByItself: Layout? {
        guard layout.moves.isEmpty else {
            // Only the successor can tell that it waits for this one.
            if transition.takeovers.values.contains(where: \.awaitsVersion) { return layout.goingOn() }
            return layout.movesUnderWay.allSatisfy { transition.isComplete($0.partition) } ? layout.finalising() : nil
        }
        // Who leaves may still keep writes for others: it alone can tell when it has delivered them, and then takes no more.
        let gone = layout.departed.filter { member in
            member == me ? hints.count == 0 : layout.member(member)?.standing == .lost
        }
        return gone.isEmpty ? nil : layout.dismissing(gone)
    }

    /// At each tick of anti-entropy: proposes what follows, if nobody with a lower number has done so in time.
    func tendSuccession(_ now: Now, _ effects: inout Effects) {
        guard let next = readyVersion else {
            ticksSinceReady = 0
            return
        }
        ticksSinceReady += 1
        if ticksSinceReady > proposersBefore { propose(next, now, &effects) }
    }

    /// A slot was handed over: if it was the last one, nobody has to wait for the tick.
    func succeedAtOnce(_ now: Now, _ effects: inout Effects) {
        guard !layout.moves.isEmpty, proposersBefore == 0, let next = readyVersion else { return }
        propose(next, now, &effects)
    }

    private var readyVersion: Layout? {
        guard service == .serving, !isStopping, !chain.isProposing, let next = nextByItself, obstacle(to: next) == nil
        else { return nil }
        return next
    }

    private var proposersBefore: Int {
        isDeparting ? 0 : layout.voters.count { $0 < me && isWell($0) }
    }
}
