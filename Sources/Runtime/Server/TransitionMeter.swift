// A layout tells which slots have yet to move. How many there were, and how fast it goes, takes the memory of those before it.

import CoterieHTTP
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing

/// Follows the layouts that a process learns.
struct TransitionMeter {
    private struct Count {
        var slots = 0
        var left = 0

        mutating func see(left: Int) {
            // What a later plan adds is added to the whole.
            slots += max(0, left - self.left)
            self.left = left
        }

        func progress(after span: TimeSpan) -> NodeStatus.Transition.Progress {
            let time = left == 0 ? 0 : left < slots ? span.milliseconds * Int64(left) / Int64(slots - left) : nil
            return NodeStatus.Transition.Progress(slots: slots, left: left, millisecondsLeft: time)
        }
    }

    private var cluster = Count()
    private var arriving = Count()
    /// Nil while nothing moves.
    private var began: (at: Instant, bytes: Int)?

    /// - Parameter bytes: all that the process has taken over so far.
    mutating func see(_ moves: [SlotMove], of me: MemberNumber, bytes: Int, at now: Instant) {
        guard !moves.isEmpty else { return self = TransitionMeter() }
        began = began ?? (now, bytes)
        cluster.see(left: moves.count)
        arriving.see(left: moves.count { $0.to == me })
    }

    /// Nil while nothing moves.
    func describe(
        _ takeovers: [TakeoverStatus], bytes: Int, at now: Instant, names: (MemberNumber) -> String
    ) -> NodeStatus.Transition? {
        guard let began else { return nil }
        let (span, came) = (now - began.at, bytes - began.bytes)
        return NodeStatus.Transition(
            cluster: cluster.progress(after: span), arriving: arriving.progress(after: span), bytes: came,
            bytesPerSecond: came * 1_000 / max(1, Int(span.milliseconds)),
            takeovers: takeovers.map {
                NodeStatus.Transition.Takeover(
                    partition: Int($0.move.partition.rawValue), slot: $0.move.slot, sources: $0.sources.map(names),
                    keys: $0.keys, of: $0.of, bytes: $0.bytes, waitsFor: $0.waitsFor.isEmpty ? nil : $0.waitsFor)
            })
    }
}
