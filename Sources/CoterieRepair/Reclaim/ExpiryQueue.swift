// Which keys end, and when. Only so many are remembered; the others are counted, which tells when a walk over the store is worth its reads.

import CoterieNodeBase
import CoteriePrimitives
import DequeModule

/// Keys whose objects say until when they are there, by the second in which they are to be looked at.
struct ExpiryQueue {
    private var seconds: [KeptKey: Int64] = [:]
    /// A key may stand in several; the last one that was noted counts.
    private var due: [Int64: [KeptKey]] = [:]
    private var earliest = Int64.max
    /// Those whose time has come.
    private var ready: Deque<KeptKey> = []
    /// So many more had come when those were made ready.
    private var unready = 0
    /// How many have found no room since the last walk began, by a second at which they have ended.
    private var missed: [Int64: Int] = [:]
    /// How many of those have ended by now. One that was written often counts as often.
    private(set) var overdue = 0
    /// The second that it was told last.
    private(set) var present: Int64 = 0
    private let limit: Int

    init(limit: Int) { self.limit = limit }

    var hasWork: Bool { !ready.isEmpty || earliest <= present }

    /// About how many wait whose time has come.
    var backlog: Int { ready.count + unready }

    /// Whether a walk has to wait: it would only find more of them.
    var isCrowded: Bool { ready.count > Self.portion / 2 }

    /// Tells the time.
    mutating func look(at now: WallTime) {
        guard present != now.milliseconds / 1_000 else { return }
        present = now.milliseconds / 1_000
        for second in missed.keys where second <= present { overdue += missed.removeValue(forKey: second) ?? 0 }
    }

    /// A walk begins, which meets all again.
    mutating func forgetMissed() { (missed, overdue) = ([:], 0) }

    /// One that has ended.
    mutating func add(_ key: KeptKey) {
        if ready.count < max(limit, Self.portion) { ready.append(key) } else { overdue += 1 }
    }

    mutating func note(_ key: KeptKey, at second: Int64) {
        let known = seconds[key]
        guard known != nil || seconds.count < limit else {
            // Later by up to an eighth of the time that is left: so there are a few hundred counts at most.
            let lowBits = Int64.max >> (max(0, second - present) / 8).leadingZeroBitCount
            missed[second | lowBits, default: 0] += 1
            return
        }
        seconds[key] = second
        // One that ends later than it did stays where it is, and is put further when that second comes.
        if known.map({ second < $0 }) ?? true { put(key, at: second) }
    }

    private mutating func put(_ key: KeptKey, at second: Int64) {
        due[second, default: []].append(key)
        earliest = min(earliest, second)
    }

    /// Takes out one whose time has come.
    mutating func next() -> KeptKey? {
        if ready.isEmpty, earliest <= present { makeReady() }
        return ready.popFirst()
    }

    private static let portion = 1_024

    /// A portion of those whose second has come, the earliest first. O(seconds that are noted).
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
