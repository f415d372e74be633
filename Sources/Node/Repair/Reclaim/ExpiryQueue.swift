// Which keys expire, and when. The queue has every key with a TTL, so that no expiry waits for a walk over the store. If an operator
// limits the queue, further keys are only counted, which tells when a walk is worth its reads.
//
// What must hold: **the queue grows with the store, not with the writes.** A key that is deleted, or whose TTL is shortened, leaves an
// entry behind. When most entries are such, the queue is built anew in small steps.

import CoterieNodeBase
import CoteriePrimitives
import DequeModule

/// Keys with a TTL, by the second in which to check them.
struct ExpiryQueue {
    private var seconds = SecondsByKey()
    /// A key may be listed under several seconds. Its entry in `seconds` counts.
    private var due: [Int64: KeyStack] = [:]
    /// The entries of all stacks in `due`.
    private(set) var entries = 0
    /// What `seconds` and `due` held when the compaction began, the earliest stack last.
    private var old = (seconds: SecondsByKey(), stacks: [KeyStack]())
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

    /// Only an operator who lowers the setting accepts late expiries.
    init(_ settings: ReplicationSettings) {
        let isLowered = settings.endingsRemembered < ReplicationSettings().endingsRemembered
        self.init(limit: isLowered ? settings.endingsRemembered : .max)
    }

    var hasWork: Bool { !ready.isEmpty || earliest <= present || !old.stacks.isEmpty }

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
        guard seconds.count < limit || seconds[key] != nil else {
            missed[second | lowBits(of: second), default: 0] += 1
            return
        }
        let known = seconds.update(key, to: second)
        // A key whose TTL was extended stays under its old second, and is moved when that second comes.
        if known.map({ second < $0 }) ?? true { put(key, at: second) }
    }

    /// Rounding by these bits moves a second by at most a quarter of the remaining time, and leaves only a few hundred values.
    private func lowBits(of second: Int64) -> Int64 { Int64.max >> (max(0, second - present) / 8).leadingZeroBitCount }

    /// Keys that are due later than this share stacks, which come up early.
    private static let exactSeconds: Int64 = 4_096

    private mutating func put(_ key: KeptKey, at second: Int64) {
        let slot = second - present > Self.exactSeconds ? second & ~lowBits(of: second) : second
        due[slot, default: KeyStack()].push(key)
        entries += 1
        earliest = min(earliest, slot)
    }

    /// Removes and returns a key that is due.
    mutating func next() -> KeptKey? {
        if ready.isEmpty, earliest <= present { makeReady() }
        return ready.popFirst()
    }

    private static let portion = 1_024
    /// Entries that are looked at for one portion. A shared stack may have millions, none of which is due.
    private static let mostLooks = 4 * portion

    /// Moves a portion of the due keys to `ready`, the earliest first. O(seconds in `due`).
    private mutating func makeReady() {
        var looks = 0
        for second in due.keys.filter({ $0 <= present }).sorted() {
            var keys = due.removeValue(forKey: second) ?? KeyStack()
            while ready.count < Self.portion, looks < Self.mostLooks, let key = keys.pop() {
                (looks, entries) = (looks + 1, entries - 1)
                guard let noted = seconds[key] else { continue }
                if noted > second {
                    put(key, at: noted)
                } else {
                    seconds.remove(key)
                    ready.append(key)
                }
            }
            guard keys.count == 0 else {
                due[second] = keys
                break
            }
        }
        earliest = due.keys.min() ?? .max
        unready = due.reduce(0) { $0 + ($1.key <= present ? $1.value.count : 0) }
    }

    // MARK: Compaction

    /// So many entries are not worth a compaction.
    private static let fewEntries = 32_768

    /// Begins a compaction if the entries are more than twice the store's keys.
    mutating func compactIfStale(storedKeys: () -> Int) {
        guard entries > Self.fewEntries, old.stacks.isEmpty, entries > 2 * storedKeys() else { return }
        old = (seconds, due.sorted { $0.key > $1.key }.map(\.value))
        (seconds, due, entries, earliest) = (SecondsByKey(), [:], 0, .max)
    }

    /// Takes over a portion of the old entries, the earliest first: one for each key that is still stored.
    mutating func compact(keeping isStored: (KeptKey) -> Bool) {
        guard !old.stacks.isEmpty else { return }
        for _ in 0 ..< Self.portion where !old.stacks.isEmpty {
            guard let key = old.stacks[old.stacks.count - 1].pop() else {
                old.stacks.removeLast()
                continue
            }
            // A key that was written meanwhile has its newer second.
            if let second = old.seconds.remove(key), seconds[key] == nil, isStored(key) { note(key, at: second) }
        }
        if old.stacks.isEmpty { old.seconds = SecondsByKey() }
    }
}
