// One rate limit for all background work of a node. The rate is cut while clients' requests are slow.
//
// What must hold:
//   - The rate stays between its floor and its setting, so a cluster under endless load converges too. Each kind of work gets a turn within
//     a bounded time (`BudgetShares`).
//   - Each slow window halves the rate, and each calm window adds a step (additive increase, multiplicative decrease).
//   - Under load, an unused rate decays. It then doubles with each calm window until requests are slow (slow start, RFC 5681; RFC 7661).
//     Without requests the rate is full.
//   - No safety property depends on the budget. Work that waits is resumed later, or found by anti-entropy.

import CoterieNodeBase
import CoteriePrimitives

/// How much background work of each kind may run now. It uses only integers and the monotonic clock, so it is deterministic.
struct BackgroundBudget: Equatable {
    /// What one kind has done since the start.
    struct Used: Equatable {
        var operations = 0
        var bytes = 0
        /// How often the kind had to wait.
        var waits = 0
    }

    /// The full rate, in the unit of `rate`.
    static let full: Int64 = 1_000
    /// What each calm tenth of a second adds to the rate.
    private static let growth: Int64 = 25
    /// The level to which an unused rate decays.
    private static let beginning: Int64 = 50

    private(set) var settings: BackgroundSettings
    /// The present rate, in thousandths of the setting.
    private(set) var rate = full
    /// Since when the rate has been reduced for slow requests.
    private(set) var yieldingSince: Instant?
    /// Requests have not been slow since the rate began to grow.
    private var isProbing = true
    /// Some work has had to wait since the last verdict.
    private var isWanted = false
    private(set) var used = [Used](repeating: Used(), count: BackgroundKind.allCases.count)
    private var shares: BudgetShares
    private var earnedUntil: Instant?

    init(_ settings: BackgroundSettings) {
        precondition(settings.problem == nil, settings.problem ?? "")
        self.settings = settings
        shares = BudgetShares(most: settings.burst.nanoseconds)
    }

    /// Sets another rate. Debts are cancelled: counted at a low rate, they could last for minutes.
    mutating func change(to rate: BackgroundRate, at now: Instant) {
        earn(until: now)
        shares.letDebtsGo()
        settings.operationsPerSecond = rate.operationsPerSecond
        settings.bytesPerSecond = rate.bytesPerSecond
    }

    var isYielding: Bool { yieldingSince != nil }

    private var least: Int64 { Int64(settings.leastPercent) * Self.full / 100 }

    /// Follows the verdict on a window of that length. True if the rate was cut.
    @discardableResult
    mutating func follow(_ verdict: ForegroundVerdict, of span: TimeSpan, at now: Instant) -> Bool {
        earn(until: now)
        defer { isWanted = false }
        switch verdict {
        case .slow:
            rate = max(least, rate / 2)
            isProbing = false
            if rate < Self.full, yieldingSince == nil { yieldingSince = now }
            return rate < Self.full
        case .quiet: rate = Self.full
        case .calm where isWanted:
            let steps = min(Self.full, span.nanoseconds / ForegroundVerdict.window.nanoseconds)
            rate = min(Self.full, isProbing ? rate * 2 : rate + Self.growth * steps)
        case .calm:
            rate = max(Self.beginning, least, rate / 2)
            isProbing = true
        }
        if rate == Self.full || isProbing { yieldingSince = nil }
        return false
    }

    /// Whether the kind may begin work now. A refusal counts as a wait.
    mutating func admits(_ kind: BackgroundKind, at now: Instant) -> Bool {
        earn(until: now)
        if shares.hasCredit(kind) { return true }
        used[kind.rawValue].waits += 1
        isWanted = true
        return false
    }

    /// Whether work in progress may continue. No new credit is earned for this check.
    func hasCredit(_ kind: BackgroundKind) -> Bool { shares.hasCredit(kind) }

    /// The least time until the kind may begin work, at the present rate.
    func pause(before kind: BackgroundKind) -> TimeSpan {
        TimeSpan(nanoseconds: min(shares.lacking(kind), Self.longest) * Self.full / rate)
    }

    /// Charges the kind for one record that was read or sent.
    mutating func spend(_ kind: BackgroundKind, bytes: Int) {
        used[kind.rawValue].operations += 1
        used[kind.rawValue].bytes += bytes
        let operation = 1_000_000_000 / Int64(settings.operationsPerSecond)
        // No record has four gigabytes.
        let transfer = Int64(min(bytes, 1 << 32)) * 1_000_000_000 / Int64(settings.bytesPerSecond)
        shares.spend(kind, max(1, operation, transfer))
    }

    /// Very short spans are not credited yet, so that no share is rounded away.
    private mutating func earn(until now: Instant) {
        let since = now - (earnedUntil ?? now)
        if earnedUntil == nil { earnedUntil = now }
        let earned = min(since.nanoseconds, Self.longest) * rate / Self.full
        guard earned >= 1_000 * BackgroundKind.wholeWeight else { return }
        earnedUntil = now
        shares.earn(earned, upTo: max(BackgroundKind.wholeWeight, settings.burst.nanoseconds * rate / Self.full))
    }

    /// An hour: no setting saves up more credit, and the arithmetic does not overflow.
    private static let longest: Int64 = 3_600_000_000_000
}
