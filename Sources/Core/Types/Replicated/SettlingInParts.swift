// After one event there is little to settle in a large object.

import CoterieCausality

/// A type whose parts settle each by itself.
protocol SettlingInParts: Sendable {
    /// Does what `settle` would, where an event has made the object of one that was settled.
    static func settle(_ object: inout CausalObject, since settled: CausalObject) -> Int
}
