// How long a write's value lives: a duration or `never`, as users write it, or the deadline that a copied value keeps.

import CoteriePrimitives

/// The time to live of a write.
public enum TTL: Hashable, Sendable, CustomStringConvertible {
    /// The value stays, whatever the bucket's default is.
    case never
    /// The value expires so long after it was written.
    case after(TimeSpan)
    /// The value expires at this time, but no sooner and no later than the shortest and the longest duration allow. Only a request can
    /// have this TTL, not a bucket.
    case until(WallTime)

    public static func seconds(_ count: Int) -> TTL { of(count, .seconds(1)) }
    public static func minutes(_ count: Int) -> TTL { of(count, .seconds(60)) }
    public static func hours(_ count: Int) -> TTL { of(count, .seconds(3_600)) }
    public static func days(_ count: Int) -> TTL { of(count, .seconds(86_400)) }

    /// An overflow gives a TTL that is not allowed, so that the request fails and the program does not trap.
    private static func of(_ count: Int, _ unit: TimeSpan) -> TTL {
        let (nanoseconds, overflow) = unit.nanoseconds.multipliedReportingOverflow(by: Int64(count))
        return .after(TimeSpan(nanoseconds: overflow ? .max : nanoseconds))
    }

    /// What may be written, for messages.
    public static let allowed = "a duration from 1ms to 36500d, such as 30s, 30m, 12h or 7d, or never"

    package static let longest = TimeSpan.seconds(36_500 * 86_400)
    /// Marks a deadline in `code`. A node that knows no deadlines takes the code for too long a duration, and refuses the write.
    private static let deadlineBit: UInt64 = 1 << 63

    /// Whether the duration lies within `allowed`.
    public var isAllowed: Bool {
        guard case .after(let span) = self else { return true }
        return (TimeSpan.milliseconds(1) ... Self.longest).contains(span)
    }

    /// Nil for anything but what is `allowed`.
    public init?(parsing text: String) {
        guard let ttl = text == "never" ? .never : (try? SettingText.span(text)).map(TTL.after), ttl.isAllowed else {
            return nil
        }
        self = ttl
    }

    /// `init(parsing:)` reads a duration and `never` back.
    public var description: String {
        switch self {
        case .never: "never"
        case .after(let span): SettingText.text(of: span)
        case .until(let deadline): "until \(deadline.milliseconds) ms since 1970"
        }
    }

    /// The TTL in layouts and messages: nanoseconds, 0 for `never`, or `deadlineBit` and milliseconds since 1970. A duration that is too
    /// short stays one.
    package var code: UInt64 {
        switch self {
        case .never: 0
        case .after(let span): UInt64(max(1, span.nanoseconds))
        case .until(let deadline): Self.deadlineBit | UInt64(max(0, deadline.milliseconds))
        }
    }

    package init(code: UInt64) {
        let number = Int64(code & ~Self.deadlineBit)
        if code >= Self.deadlineBit {
            self = .until(WallTime(milliseconds: number))
        } else {
            self = code == 0 ? .never : .after(TimeSpan(nanoseconds: number))
        }
    }
}

extension TTL {
    /// What is left of a deadline. One that has passed gives the shortest TTL.
    package init(until deadline: WallTime, at now: WallTime) {
        let left = deadline.milliseconds.subtractingReportingOverflow(now.milliseconds)
        self = .after(.milliseconds(min(max(1, left.overflow ? 1 : left.partialValue), Self.longest.milliseconds)))
    }

    /// Nil for `never`.
    package func deadline(from now: WallTime) -> WallTime? {
        switch self {
        case .never: nil
        case .after(let span): WallTime(milliseconds: now.milliseconds + span.milliseconds)
        case .until(let deadline): TTL(until: deadline, at: now).deadline(from: now)
        }
    }

    /// Whether a bucket can have it as its default.
    var isAllowedAsDefault: Bool { if case .until = self { false } else { isAllowed } }
}

extension TypeKind {
    /// Why the built-in type takes no `TTL`; nil if it does.
    package var whyNoTTL: String? {
        switch self {
        case .redis: "a key of the type redis takes no ttl: use Redis' commands, such as SET … EX and EXPIRE"
        case .bcounter: "a key of the type bcounter takes no ttl, because it cannot be deleted"
        default: nil
        }
    }
}
