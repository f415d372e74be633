// Clients at different nodes race for the same key with conditional puts and deletes, round after round. Each round is checked when
// it ends, and the key's next round begins with the value that the last one left.

import CoterieClient
import CoterieCommandSupport
import CoterieHistory
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore
import Synchronization

/// Runs rounds until it is stopped.
final class ConditionRaces: Sendable {
    struct Tally: Sendable {
        var rounds = 0
        /// Conditional writes that were applied, and those whose condition failed.
        var won = 0
        var lost = 0
        /// The first few.
        var violations: [String] = []
    }

    private typealias Timed = TimedOperation<ConditionRound.Operation>

    private static let (racers, writesPerRacer, keys) = (4, 3, 8)

    /// The same unused bucket, through each node.
    private let buckets: [Bucket]
    private let timeout: TimeSpan
    private let state = Mutex(Tally())
    /// Orders calls and returns, and names values and keys.
    private let ticks = Atomic(0)
    private let isStopping = Atomic(false)

    init(_ buckets: [Bucket], timeout: TimeSpan) { (self.buckets, self.timeout) = (buckets, timeout) }

    var tally: Tally { state.withLock { $0 } }

    func stop() { isStopping.store(true, ordering: .relaxed) }

    private func tick() -> Int { ticks.add(1, ordering: .sequentiallyConsistent).newValue }

    func run() async {
        var keys = (0 ..< Self.keys).map { _ in (name: "k\(tick())", value: Int?.none) }
        var number = 0
        while !isStopping.load(ordering: .relaxed), !Task.isCancelled {
            let key = keys[number % keys.count]
            var round = ConditionRound(initial: key.value, operations: await race(for: key.name, firstNode: number))
            var last: Fetched?
            for node in buckets.indices where last == nil {
                last = await read(key.name, buckets[(number + node) % buckets.count], .all, into: &round.operations)
            }
            let violation = round.violation
            note(round, violation.map { "linearizability: \(buckets[0].name)/\(key.name): \($0)" })
            if let last, !round.isOpen, violation == nil {
                keys[number % keys.count].value = Self.values(last).first
            } else {
                keys[number % keys.count] = ("k\(tick())", nil)
            }
            number += 1
            await pause(.milliseconds(10))
        }
    }

    private func race(for key: String, firstNode: Int) async -> [Timed] {
        await withTaskGroup(of: [Timed].self) { group in
            for racer in 0 ..< Self.racers {
                let bucket = buckets[(firstNode + racer) % buckets.count]
                group.addTask { [self] in
                    var operations: [Timed] = []
                    for _ in 0 ..< Self.writesPerRacer {
                        let mode: OrderedMode = racer.isMultiple(of: 2) ? .default : .all
                        guard let seen = await read(key, bucket, mode, into: &operations) else { break }
                        if let written = await replace(seen, key, bucket) { operations.append(written) }
                    }
                    return operations
                }
            }
            return await group.reduce(into: []) { $0 += $1 }
        }
    }

    /// The mode is explicit, because the bucket type may have another. A plain read asks a majority of the owners.
    private func options(_ mode: OrderedMode) -> RequestOptions {
        var options = RequestOptions(r: .quorum, pr: .quorum, sloppy: false, notfoundOK: true)
        (options.ordered, options.timeout) = (mode, timeout)
        return options
    }

    private func read(_ key: String, _ bucket: Bucket, _ mode: OrderedMode, into log: inout [Timed]) async -> Fetched? {
        let called = tick()
        guard let fetched = try? await bucket.get(key, options: options(mode)) else { return nil }
        log.append(Timed(.read(Self.values(fetched)), called: called, returned: tick()))
        return fetched
    }

    /// Writes on the condition that the key is as it was seen. Nil if that failed without an effect or an answer.
    private func replace(_ seen: Fetched, _ key: String, _ bucket: Bucket) async -> Timed? {
        let (old, called) = (Self.values(seen).first, tick())
        let new = old != nil && Int.random(in: 0 ..< 4) == 0 ? nil : called
        let condition: Condition =
            old == nil ? .absent : Bool.random() ? .anyVtag(seen.vtags) : .unchanged(since: seen.context)
        do throws(CoterieError) {
            if let new {
                try await bucket.put(key, "\(new)", condition: condition, options: options(.default))
            } else {
                try await bucket.delete(key, condition: condition, options: options(.default))
            }
            return Timed(.swap(from: old, to: new), called: called, returned: tick())
        } catch {
            if error.outcome == .unknown { return Timed(.swap(from: old, to: new), called: called, returned: nil) }
            guard error.code == .preconditionFailed else { return nil }
            return Timed(.refused(expecting: old), called: called, returned: tick())
        }
    }

    /// Bytes that no racer wrote count as 0, which none writes.
    private static func values(_ fetched: Fetched) -> [Int] {
        fetched.values.map { Int(String(buffer: $0.value)) ?? 0 }
    }

    private func note(_ round: ConditionRound, _ violation: String?) {
        state.withLock { tally in
            tally.rounds += 1
            for timed in round.operations where timed.returned != nil {
                if case .swap = timed.operation { tally.won += 1 }
                if case .refused = timed.operation { tally.lost += 1 }
            }
            if let violation, tally.violations.count < 3 { tally.violations.append(violation) }
        }
    }
}
