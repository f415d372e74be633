// How long a write's value lives, as users write it: a duration or `never`.

import CoteriePrimitives

/// The time to live of a write.
public enum TTL: Hashable, Sendable, CustomStringConvertible {
    /// The value stays, whatever the bucket's default is.
    case never
    /// The value expires so long after it was written.
    case after(TimeSpan)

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

    private static let longest = TimeSpan.seconds(36_500 * 86_400)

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

    /// `init(parsing:)` reads it back.
    public var description: String {
        guard case .after(let span) = self else { return "never" }
        return SettingText.text(of: span)
    }

    /// The TTL in layouts and messages: nanoseconds, and 0 for `never`. A duration that is too short stays one.
    package var code: UInt64 {
        guard case .after(let span) = self else { return 0 }
        return UInt64(max(1, span.nanoseconds))
    }

    package init(code: UInt64) { self = code == 0 ? .never : .after(TimeSpan(nanoseconds: Int64(clamping: code))) }
}

extension TTL {
    /// What is left of a deadline. One that has passed gives the shortest TTL.
    package init(until deadline: WallTime, at now: WallTime) {
        let left = deadline.milliseconds.subtractingReportingOverflow(now.milliseconds)
        self = .after(.milliseconds(min(max(1, left.overflow ? 1 : left.partialValue), Self.longest.milliseconds)))
    }

    /// Nil for `never`.
    package func deadline(from now: WallTime) -> WallTime? {
        guard case .after(let span) = self else { return nil }
        return WallTime(milliseconds: now.milliseconds + span.milliseconds)
    }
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
