// Writes pay for the removal of what they leave, as they do for compaction. With the budget alone a store would grow for as long as its
// node is busy.
//
// Tombstones, keys that expire and those that are handed back have an account each: the end of a key leaves a tombstone, and must not pay for the next one.

/// What may be read besides the budget for background work.
struct Prepaid {
    /// Below zero behind a large record.
    private var bytes = 0

    /// A shorter one counts as so many bytes.
    private static let smallestRecord = 4 << 10
    private static let most = 1_024 * smallestRecord

    var hasCredit: Bool { bytes > 0 }

    /// Whether another record may be read, on this account or the budget's.
    func hasCredit(or budget: borrowing BackgroundBudget) -> Bool { hasCredit || budget.hasCredit(.reclaim) }

    /// For a record that a write leaves, and for as much of what waits.
    mutating func pay(bytes record: Int) { bytes = min(bytes + 2 * max(record, Self.smallestRecord), Self.most) }

    /// A record was read. Where nothing is left here it is the budget's.
    mutating func spend(bytes record: Int, or budget: inout BackgroundBudget) {
        if hasCredit { bytes -= max(record, Self.smallestRecord) } else { budget.spend(.reclaim, bytes: record) }
    }
}
