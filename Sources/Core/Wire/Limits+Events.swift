// The size of one event. It is no setting: a decoder refuses more.

extension Limits {
    /// Dots of one event. An update writes at most `maxRunDots` entries for its client, and may add one for each incarnation whose
    /// entries it removes. No object that fits into a frame of the default size has this many.
    public static let maxEventDots = 1 << 22
}
