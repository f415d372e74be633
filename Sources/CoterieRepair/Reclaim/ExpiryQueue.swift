// Which keys expire, and when. The queue is bounded. Keys beyond its limit are only counted, which tells when a walk over the store is
// worth its reads.

import CoterieNodeBase
import CoteriePrimitives
import DequeModule

/// Keys with a TTL, by the second in which to check them.
struct ExpiryQueue {
    private var seconds: [KeptKey: Int64] = [:]
    /// A key may be listed under several seconds. Its entry in `seconds` counts.
    private var due: [Int64: [KeptKey]] = [:]
    private var earliest = Int64.max
    /// Keys that are due.
    private var ready: Deque<KeptKey> = []
    /// How many more keys were due when `ready` was filled.
    private var unready = 0
    /// How many keys have found no room since the last walk began, by a second at which they have expired.
    private var missed: [Int64: Int] = [:]
    /// How many of the missed keys have expired by now. A key counts once for each of its writes.
    private(set) var overdue = 0
    /// The second of the last call to `look`.
    private(set) var present: Int64 = 0
    private let limit: Int

    init(limit: Int) { self.limit = limit }

    var hasWork: Bool { !ready.isEmpty || earliest <= present }

    /// About how many keys are due.
    var backlog: Int { ready.count + unready }

    /// Whether a walk has to wait, because it would only find more keys that are due.
    var isCrowded: Bool { ready.count > Self.portion / 2 }

    /// Advances the queue's time.
    mutating func look(at now: WallTime) {
        guard present != now.milliseconds / 1_000 else { return }
        present = now.milliseconds / 1_000
        for second in missed.keys where second <= present { overdue += missed.removeValue(forKey: second) ?? 0 }
    }

    /// A walk begins, which finds the missed keys again.
    mutating func forgetMissed() { (missed, overdue) = ([:], 0) }

    /// Adds a key that has already expired.
    mutating func add(_ key: KeptKey) {
        if ready.count < max(limit, Self.portion) { ready.append(key) } else { overdue += 1 }
    }

    mutating func note(_ key: KeptKey, at second: Int64) {
        let known = seconds[key]
        guard known != nil || seconds.count < limit else {
            // Rounded up by at most an eighth of the remaining time, so that there are only a few hundred counts.
            let lowBits = Int64.max >> (max(0, second - present) / 8).leadingZeroBitCount
            missed[second | lowBits, default: 0] += 1
            return
        }
        seconds[key] = second
        // A key whose TTL was extended stays under its old second, and is moved when that second comes.
        if known.map({ second < $0 }) ?? true { put(key, at: second) }
    }

    private mutating func put(_ key: KeptKey, at second: Int64) {
        due[second, default: []].append(key)
        earliest = min(earliest, second)
    }

    /// Removes and returns a key that is due.
    mutating func next() -> KeptKey? {
        if ready.isEmpty, earliest <= present { makeReady() }
        return ready.popFirst()
    }

    private static let portion = 1_024

    /// Moves a portion of the due keys to `ready`, the earliest first. O(seconds in `due`).
    private mutating func makeReady() {
        for second in due.keys.filter({ $0 <= present }).sorted() {
            var keys = due.removeValue(forKey: second) ?? []
            while ready.count < Self.portion, let key = keys.popLast() {
                guard let noted = seconds[key] else { continue }
                if noted > second {
                    put(key, at: noted)
                } else {
                    seconds[key] = nil
                    ready.append(key)
                }
            }
            guard keys.isEmpty else {
                due[second] = keys
                break
            }
        }
        earliest = due.keys.min() ?? .max
        unready = due.reduce(0) { $0 + ($1.key <= present ? $1.value.count : 0) }
    }
}
