// What requests take, second by second; and, where a move is held now and then, with it and without it.
//
// A machine is not as fast at one time as at another: others use it too. What a move costs is seen by holding it every other
// ten seconds, and comparing the two halves of the same minutes.

import CoterieExperimentCommands
import Histogram

struct SecondWatch: Sendable {
    struct Seconds: Sendable {
        /// The 99th percentile of each, in milliseconds.
        var p99s: [Double] = []
        /// All requests while the move went on, and while it was held.
        var moving = BenchInterval().latencies
        var held = BenchInterval().latencies
    }

    /// For so many seconds the move goes on, and for as many it is held.
    private static let turn = 10
    /// So many seconds of each turn count for neither: what was under way comes to its end.
    private static let settling = 2

    private let task: Task<Seconds, Never>
    private let hold: (@Sendable (Bool) async -> Void)?

    /// - Parameter hold: holds the move, or lets it go on; nil: it is never held.
    init(_ crew: BenchCrew, hold: (@Sendable (Bool) async -> Void)? = nil) {
        self.hold = hold
        task = Task {
            var (seconds, second) = (Seconds(), 0)
            while (try? await Task.sleep(for: .seconds(1))) != nil,
                let latencies = try? await crew.takeInterval().latencies
            {
                if latencies.totalCount > 0 { seconds.p99s.append(Double(latencies.valueAtPercentile(99)) / 1e6) }
                guard let hold else { continue }
                let (turn, place) = second.quotientAndRemainder(dividingBy: Self.turn)
                let goesOn = turn.isMultiple(of: 2)
                if place >= Self.settling {
                    if goesOn { seconds.moving.add(latencies) } else { seconds.held.add(latencies) }
                }
                if place == Self.turn - 1 { await hold(goesOn) }
                second += 1
            }
            return seconds
        }
    }

    /// Ends the watch, and lets the move go on.
    func end() async -> Seconds {
        task.cancel()
        let seconds = await task.value
        await hold?(false)
        return seconds
    }
}
