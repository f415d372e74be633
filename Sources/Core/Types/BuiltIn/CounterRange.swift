// Counters are read as 64-bit integers. A sum beyond that is an error, never another number.

/// The range checks that all counters share.
enum CounterRange {
    private static var range: String { "a counter holds \(Int64.min) to \(Int64.max)" }

    /// Refuses an addition that leaves the range, or that moves a sum further away from it.
    static func check(adding amount: Int64, to sum: Int128) throws(TypeFault) {
        let next = sum + Int128(amount)
        guard Int64(exactly: next) == nil, next.magnitude > sum.magnitude else { return }
        throw .refused("adding \(amount) to \(sum) would overflow: \(range)")
    }

    static func value(of sum: Int128) throws(TypeFault) -> Int64 {
        guard let value = Int64(exactly: sum) else {
            throw .refused("the counter has overflowed to \(sum), and \(range): update it back into that range")
        }
        return value
    }
}
