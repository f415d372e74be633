// A sorted multiset of times, in short runs: adding or removing one moves few others, and each takes eight bytes.

import CoteriePrimitives

/// The deadlines of some keys.
struct Deadlines {
    /// Ascending throughout; none is empty.
    private var runs: [[WallTime]] = []

    private static let longestRun = 256

    var isEmpty: Bool { runs.isEmpty }

    /// O(log count), amortised.
    mutating func insert(_ time: WallTime) {
        guard !runs.isEmpty else { return runs = [[time]] }
        let (run, slot) = place(of: time)
        runs[run].insert(time, at: slot)
        guard runs[run].count > Self.longestRun else { return }
        let (full, half) = (runs[run], Self.longestRun / 2)
        runs.replaceSubrange(run ... run, with: [Array(full[..<half]), Array(full[half...])])
    }

    /// Removes one of that time, if there is one.
    mutating func remove(_ time: WallTime) {
        guard !runs.isEmpty else { return }
        let (run, slot) = place(of: time)
        guard slot < runs[run].count, runs[run][slot] == time else { return }
        runs[run].remove(at: slot)
        if runs[run].isEmpty { runs.remove(at: run) }
    }

    /// How many are not after this time. Takes time with the runs that have passed, which expiry keeps few.
    func count(through time: WallTime) -> Int {
        var count = 0
        for run in runs {
            count += run.indices.partitionPoint { run[$0] <= time }
            if time < run[run.count - 1] { break }
        }
        return count
    }

    /// How many are after this time, and by how much together. O(count).
    func left(after time: WallTime) -> (keys: Int, milliseconds: Double) {
        var (keys, milliseconds) = (0, 0.0)
        for deadline in runs.joined() where time < deadline {
            (keys, milliseconds) = (keys + 1, milliseconds + Double(deadline.milliseconds - time.milliseconds))
        }
        return (keys, milliseconds)
    }

    /// Of the first one that is not before this time, or the end of the last run.
    private func place(of time: WallTime) -> (run: Int, slot: Int) {
        let run = runs.indices.dropLast().partitionPoint { runs[$0][runs[$0].count - 1] < time }
        return (run, runs[run].indices.partitionPoint { runs[run][$0] < time })
    }
}
