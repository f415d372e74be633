// Clients compute a counter's value from its entries. A large counter is shown to them as one entry, so that neither they nor the
// protocols decode an entry for each addition. Each read still asks its quorum.

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieTypes

/// The sums of the large counters that were read lately.
package struct CounterSums {
    private var sums: [ObjectKey: CounterSum] = [:]
    private var bytes = 0

    /// Fewer entries are summed in less time than their read takes anyway.
    private static let leastEntries = 128
    /// Beyond it all is forgotten. Most of it is shared with the cache of large objects.
    private static let mostBytes = 64 << 20

    /// As `TypeRule.show`.
    @inline(__always)
    package mutating func show(
        _ object: inout CausalObject, of key: @autoclosure () -> ObjectKey, _ rule: TypeRule, at now: WallTime
    ) {
        guard object.siblings.count >= Self.leastEntries, rule.name == ReplicatedCounter.name,
            let sum = summed(rule.unexpired(object, at: now), of: key())
        else { return rule.show(&object, at: now) }
        object = sum
    }

    private mutating func summed(_ object: CausalObject, of key: ObjectKey) -> CausalObject? {
        let earlier = sums.removeValue(forKey: key)
        bytes -= earlier?.memory ?? 0
        guard var sum = earlier ?? (try? CounterSum(object)), earlier == nil || (try? sum.follow(object)) != nil else {
            return nil
        }
        if bytes + sum.memory > Self.mostBytes { (sums, bytes) = ([:], 0) }
        sums[key.detached] = sum
        bytes += sum.memory
        return sum.asOneEntry
    }
}
