// Writes pay for the removal of what they leave behind, as they do for compaction. With the background budget alone, a store would grow for
// as long as its node is busy.
//
// Tombstones, expiring keys and keys that are handed back each have their own account. An expiry leaves a tombstone, whose credit must not
// pay for the next expiry.

/// Credit for reads beyond the background budget.
struct Prepaid {
    /// Negative after a large record.
    private var bytes = 0

    /// A shorter record counts as this many bytes.
    private static let smallestRecord = 4 << 10
    private static let most = 1_024 * smallestRecord

    var hasCredit: Bool { bytes > 0 }

    /// Whether another record may be read, on this account or the budget's.
    func hasCredit(or budget: borrowing BackgroundBudget) -> Bool { hasCredit || budget.hasCredit(.reclaim) }

    /// Adds credit for the record that a write leaves, and as much again for the backlog.
    mutating func pay(bytes record: Int) { bytes = min(bytes + 2 * max(record, Self.smallestRecord), Self.most) }

    /// Charges a record that was read to this account, or to the budget if this account is empty.
    mutating func spend(bytes record: Int, or budget: inout BackgroundBudget) {
        if hasCredit { bytes -= max(record, Self.smallestRecord) } else { budget.spend(.reclaim, bytes: record) }
    }
}
