// A bucket's property `feed`: for how long a cursor of its change feed can be resumed.
//
// The promise is kept in rounds, not in time (INV 15). The node that sets the property turns the duration into rounds, so that all
// members keep tombstones equally long whatever their own settings are.

import CoteriePrimitives

/// How long a bucket's change feed is kept.
public struct FeedRetention: Hashable, Sendable, CustomStringConvertible {
    /// Zero if the feed is switched off.
    public let span: TimeSpan
    /// So many rounds last at least `span`.
    package var rounds: UInt64 = 0
    /// Tombstones may be missing for a cursor from before this round, because the feed was off or shorter.
    package var firstRound: UInt64 = 0

    /// The last round of a feed that a watcher switched on. Watchers move it ahead. 0: an operator set the feed, and it stays.
    package var lastRound: UInt64 = 0

    public init(_ span: TimeSpan) { self.span = span }

    public static let off = FeedRetention(.zero)
    /// What a bucket's first watcher switches on.
    public static let standard = FeedRetention(.seconds(3_600))
    /// The same as a watcher asks for it. `following` sets its last round.
    package static let lapsing = {
        var feed = standard
        feed.lastRound = 1
        return feed
    }()

    /// What may be written, for messages.
    public static let allowed = "a duration from 1s to 7d, such as 1h, or off"

    /// Nil for anything but what is `allowed`.
    public init?(parsing text: String) {
        guard let span = text == "off" ? .zero : try? SettingText.span(text),
            text == "off" || (TimeSpan.seconds(1) ... .seconds(7 * 86_400)).contains(span)
        else { return nil }
        self.init(span)
    }

    public var isOn: Bool { span > .zero }

    /// `init(parsing:)` reads it back.
    public var description: String { isOn ? SettingText.text(of: span) : "off" }

    /// The oldest round whose cursors can be resumed in the round `current`.
    package func oldestRound(in current: UInt64) -> UInt64 { max(firstRound, current - min(current, rounds)) }

    /// Whether it would lapse before a cursor of the round `current` is too old. Members' rounds differ by one.
    package func lapsesTooSoon(in current: UInt64) -> Bool { lastRound != 0 && lastRound <= current + rounds }

    /// This retention as it takes over from `earlier` in the round `current`.
    package func following(_ earlier: FeedRetention?, in current: UInt64, interval: TimeSpan) -> FeedRetention {
        var next = FeedRetention(span)
        guard isOn else { return next }
        next.rounds = UInt64(span.nanoseconds / max(1, interval.nanoseconds)) + 1
        next.firstRound = earlier.flatMap { $0.isOn ? $0.oldestRound(in: current) : nil } ?? current
        // With a margin, so that few polls have to move it.
        if lastRound != 0 { next.lastRound = current + next.rounds + next.rounds / 16 + 1 }
        return next
    }
}
