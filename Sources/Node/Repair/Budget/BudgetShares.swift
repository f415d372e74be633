// A two-level hierarchical token bucket, like Linux's htb. Each kind of work has its own share, and any kind may use what another leaves.
//
// What must hold:
//   - In the long run no more is spent than was earned. A kind that overspends begins nothing until it has repaid the debt.
//   - Each kind can begin work within a bounded time, because no other kind spends its share.
//   - A kind that runs alone gets the whole rate.

/// What each kind may spend, in nanoseconds of work at the full rate.
struct BudgetShares: Equatable {
    /// Each kind's credit; negative for a debt.
    private(set) var own: [Int64]
    /// Credit that any kind may spend.
    private(set) var common: Int64 = 0

    /// Starts with full shares.
    init(most: Int64) {
        precondition(most >= BackgroundKind.wholeWeight, "\(most) ns cannot be shared")
        own = BackgroundKind.allCases.map { most * $0.weight / BackgroundKind.wholeWeight }
    }

    /// Distributes earned credit. The kinds' own shares together are capped at `most`, and so is the common credit.
    mutating func earn(_ amount: Int64, upTo most: Int64) {
        precondition(amount >= 0, "\(amount) ns are earned")
        var left = amount
        for kind in BackgroundKind.allCases {
            let full = most * kind.weight / BackgroundKind.wholeWeight
            let kept = min(amount * kind.weight / BackgroundKind.wholeWeight, full - own[kind.rawValue])
            own[kind.rawValue] += kept
            left -= kept
        }
        // The surplus repays debts first.
        for kind in own.indices where own[kind] < 0 {
            let paid = min(left, -own[kind])
            own[kind] += paid
            left -= paid
        }
        common = min(most, common + left)
    }

    /// Cancels all debts.
    mutating func letDebtsGo() { own = own.map { max(0, $0) } }

    /// Whether the kind may begin work, whatever that work will cost.
    func hasCredit(_ kind: BackgroundKind) -> Bool { own[kind.rawValue] + common > 0 }

    /// The least credit that must be earned before the kind may begin work; 0 if it may now.
    func lacking(_ kind: BackgroundKind) -> Int64 { max(0, 1 - own[kind.rawValue] - common) }

    /// Pays from the kind's own share, then from the common credit. The rest becomes a debt.
    mutating func spend(_ kind: BackgroundKind, _ cost: Int64) {
        let first = min(max(0, own[kind.rawValue]), cost)
        let second = min(common, cost - first)
        own[kind.rawValue] -= first
        common -= second
        own[kind.rawValue] -= cost - first - second
    }
}
