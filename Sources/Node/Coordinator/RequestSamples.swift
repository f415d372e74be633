// What a node remembers of single requests, for an operator who asks which were slow and which keys are busy.

import CoterieNodeBase
import CoteriePrimitives
import CoterieWire
import DequeModule

/// The latest requests that took long.
public struct SlowLog: Sendable {
    public struct Entry: Sendable {
        public let key: ObjectKey
        /// `Operation.name`.
        public let operation: String
        public let began: Instant
        public let duration: TimeSpan
        public let failure: ErrorCode?
        /// The replicas that had answered by then.
        public let responders: [MemberNumber]
    }

    /// The newest first.
    public private(set) var entries: Deque<Entry> = []
    /// Since the start, also those that are forgotten.
    public private(set) var count = 0

    static let capacity = 128

    mutating func add(_ request: ClientRequest, began: Instant, _ failure: ErrorCode?, _ receipt: Receipt) {
        if entries.count == Self.capacity { entries.removeLast() }
        entries.prepend(
            Entry(
                key: request.key.detached, operation: request.operation.name, began: began, duration: receipt.duration,
                failure: failure, responders: receipt.responders.map(\.member)))
        count += 1
    }
}

/// The most requested keys, by the counting of Misra and Gries (1982) over a sample of the requests. A key with more than a
/// `capacity`th of the sample is always among them, and no key's count exceeds its samples.
public struct HotKeys: Sendable {
    private var counts: [ObjectKey: Int] = [:]
    /// Of the window before, so that there is an answer just after a window has begun.
    private var earlier: [ObjectKey: Int] = [:]
    private var began: (earlier: Instant, current: Instant)?
    private var untilSample = 0
    /// Gaps vary, so that no client's pattern hides from the sample.
    private var gaps = SeededGenerator(seed: 1)

    static let capacity = 128
    /// One of so many requests is looked at.
    static let meanGap = 32
    static let window = TimeSpan.seconds(30)

    @inline(__always)
    mutating func count(_ key: @autoclosure () -> ObjectKey, at now: Instant) {
        untilSample -= 1
        if untilSample <= 0 { sample(key(), at: now) }
    }

    private mutating func sample(_ key: ObjectKey, at now: Instant) {
        untilSample = 1 + gaps.below(2 * Self.meanGap - 1)
        advance(to: now)
        if let index = counts.index(forKey: key) {
            counts.values[index] += 1
        } else if counts.count < Self.capacity {
            counts[key.detached] = 1
        } else {
            counts = counts.compactMapValues { $0 > 1 ? $0 - 1 : nil }
        }
    }

    private mutating func advance(to now: Instant) {
        if let current = began?.current, now - current < Self.window * 2 {
            if now - current >= Self.window { (earlier, counts, began) = (counts, [:], (current, now)) }
        } else {
            (earlier, counts, began) = ([:], [:], (now, now))
        }
    }

    /// Requests a second in the last 30 to 90 seconds, the most first. Keys that were sampled once are left out.
    public func rates(at now: Instant) -> [(key: ObjectKey, perSecond: Double)] {
        var current = self
        current.advance(to: now)
        let seconds = max(1, Double((now - (current.began?.earlier ?? now)).milliseconds) / 1_000)
        return current.counts.merging(current.earlier, uniquingKeysWith: +).filter { $0.value > 1 }
            .sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map {
                ($0.key, Double($0.value * Self.meanGap) / seconds)
            }
    }
}
