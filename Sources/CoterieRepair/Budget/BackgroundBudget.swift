// One budget for all background work of a node: what it may cost a second, cut while the foreground suffers.
//
// What must hold:
//   - The rate is never above what was set, and never below its floor: background work always goes on, so a cluster under
//     endless load converges too. Each kind begins something within a bounded time (`BudgetShares`).
//   - While requests of clients are slow by their own measure the rate is halved with each window, down to the floor; it
//     grows back by steps when they are calm (additive increase, multiplicative decrease).
//   - Beside requests nobody begins at full speed: what was not used is not kept, and from there the rate doubles with each
//     calm window until requests are slow for the first time (slow start, RFC 5681; RFC 7661). Without requests it is full.
//   - Nothing of safety depends on it: whatever waits for it is taken up later, or found by anti-entropy.

import CoterieNodeBase
import CoteriePrimitives

/// Who may do how much background work now. Deterministic: whole numbers and the monotonic clock.
struct BackgroundBudget: Equatable {
    /// What one kind has done since the start.
    struct Used: Equatable {
        var operations = 0
        var bytes = 0
        /// How often it was told to wait.
        var waits = 0
    }

    /// The full rate, in its own unit.
    static let full: Int64 = 1_000
    /// A tenth of a second without complaint gives back so much of it.
    private static let growth: Int64 = 25
    /// What is left of a rate that is not used.
    private static let beginning: Int64 = 50

    private(set) var settings: BackgroundSettings
    /// Thousandths of what was set.
    private(set) var rate = full
    /// Since when it is less than all because requests were slow.
    private(set) var yieldingSince: Instant?
    /// Requests have not been slow since the rate began to grow.
    private var isProbing = true
    /// Something had to wait since the last look.
    private var isWanted = false
    private(set) var used = [Used](repeating: Used(), count: BackgroundKind.allCases.count)
    private var shares: BudgetShares
    private var earnedUntil: Instant?

    init(_ settings: BackgroundSettings) {
        precondition(settings.problem == nil, settings.problem ?? "")
        self.settings = settings
        shares = BudgetShares(most: settings.burst.nanoseconds)
    }

    /// An operator sets another rate. What is owed was counted at the old one, where that was low in minutes: it is let go.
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

    /// Whether the kind may begin something now; one that may not waits, which is counted.
    mutating func admits(_ kind: BackgroundKind, at now: Instant) -> Bool {
        earn(until: now)
        if shares.hasCredit(kind) { return true }
        used[kind.rawValue].waits += 1
        isWanted = true
        return false
    }

    /// Whether what has begun may go on: as of the last time that anything was asked.
    func hasCredit(_ kind: BackgroundKind) -> Bool { shares.hasCredit(kind) }

    /// How long it takes at least until the kind may begin something, at the present rate.
    func pause(before kind: BackgroundKind) -> TimeSpan {
        TimeSpan(nanoseconds: min(shares.lacking(kind), Self.longest) * Self.full / rate)
    }

    /// A record was read, or sent, for this.
    mutating func spend(_ kind: BackgroundKind, bytes: Int) {
        used[kind.rawValue].operations += 1
        used[kind.rawValue].bytes += bytes
        let operation = 1_000_000_000 / Int64(settings.operationsPerSecond)
        // No record has four gigabytes.
        let transfer = Int64(min(bytes, 1 << 32)) * 1_000_000_000 / Int64(settings.bytesPerSecond)
        shares.spend(kind, max(1, operation, transfer))
    }

    /// Of little time nothing is earned yet, so that no share is rounded away.
    private mutating func earn(until now: Instant) {
        let since = now - (earnedUntil ?? now)
        if earnedUntil == nil { earnedUntil = now }
        let earned = min(since.nanoseconds, Self.longest) * rate / Self.full
        guard earned >= 1_000 * BackgroundKind.wholeWeight else { return }
        earnedUntil = now
        shares.earn(earned, upTo: max(BackgroundKind.wholeWeight, settings.burst.nanoseconds * rate / Self.full))
    }

    /// More than this is not saved up by any settings, and does not overflow.
    private static let longest: Int64 = 3_600_000_000_000
}
