// What a read of a real cluster missed, known from outside: whoever drives the load knows when each write was acknowledged, and
// each value says which write it is.
//
// A write is newer than another only where it began after the other was acknowledged. Of two at the same time either may win,
// so that a read which shows one of them has missed nothing.

import CoteriePrimitives

/// Judges reads against the writes that were acknowledged before them. Times are nanoseconds of one monotonic clock.
public struct StalenessLedger: Sendable {
    private struct Write {
        let number: UInt64
        let began: Int64
        /// `.max` until then, and for ever where the outcome is not known.
        var acknowledged = Int64.max
    }

    private struct Key {
        /// The last ones, in the order in which they began.
        var writes: [Write] = []
        /// When a read of it last began.
        var lastRead = Int64.min
    }

    /// A read that is under way.
    public struct Read: Sendable {
        let key: Int
        let began: Int64
        /// How long before it the newest write was acknowledged; nil where there was none, or others were under way at the same
        /// time: then it is not clear which one is the newest.
        let afterWrite: Int64?
        /// No other read began since that write did: nothing has repaired a replica.
        let isFirst: Bool
    }

    /// What a read missed.
    public struct Verdict: Hashable, Sendable {
        /// How many acknowledged writes are newer than what it showed: k of k-staleness.
        public var behind: Int
        /// For how long the first of them had been acknowledged, in nanoseconds; 0 where none is.
        public var age: Int64
        /// How long before the read the newest write was acknowledged, in nanoseconds; nil where there was none, or another
        /// read may have repaired what this one saw.
        public var afterWrite: Int64?
        /// The same where another read began in between, which may have repaired it.
        public var afterWriteAndRead: Int64?
    }

    /// So many writes of a key are remembered: more than are ever under way, or a stale read is behind.
    static let remembered = 64

    private var keys: [Key] = []
    private var lastNumber: UInt64 = 0

    public init() {}

    /// A write begins; its value must tell the number that is returned. O(1).
    public mutating func writeBegins(_ key: Int, at now: Int64) -> UInt64 {
        while keys.count <= key { keys.append(Key()) }
        lastNumber += 1
        if keys[key].writes.count >= Self.remembered { keys[key].writes.removeFirst(Self.remembered / 2) }
        keys[key].writes.append(Write(number: lastNumber, began: now))
        return lastNumber
    }

    /// It was acknowledged. One that failed, or whose outcome is unknown, is left as it is.
    public mutating func writeIsAcknowledged(_ key: Int, _ number: UInt64, at now: Int64) {
        guard let place = keys[key].writes.lastIndex(where: { $0.number == number }) else { return }
        keys[key].writes[place].acknowledged = now
    }

    public mutating func readBegins(_ key: Int, at now: Int64) -> Read {
        while keys.count <= key { keys.append(Key()) }
        defer { keys[key].lastRead = now }
        guard let newest = keys[key].writes.last, newest.acknowledged <= now,
            keys[key].writes.dropLast().allSatisfy({ $0.acknowledged < newest.began })
        else { return Read(key: key, began: now, afterWrite: nil, isFirst: false) }
        return Read(
            key: key, began: now, afterWrite: now - newest.acknowledged, isFirst: keys[key].lastRead < newest.began)
    }

    /// Judges it by the numbers of the writes that it showed; none: not found. O(remembered writes).
    public func verdict(on read: Read, showing shown: [UInt64]) -> Verdict {
        let writes = keys[read.key].writes
        // One that is no longer remembered was acknowledged before all that are.
        let seen = shown.map { number in writes.first { $0.number == number }?.acknowledged ?? .min }.max()
        let before = writes.filter { $0.acknowledged <= read.began }
        let missed = before.filter { write in !shown.contains(write.number) && seen.map { write.began > $0 } ?? true }
        return Verdict(
            behind: missed.count, age: missed.map { read.began - $0.acknowledged }.max() ?? 0,
            afterWrite: read.isFirst ? read.afterWrite : nil, afterWriteAndRead: read.isFirst ? nil : read.afterWrite)
    }
}
