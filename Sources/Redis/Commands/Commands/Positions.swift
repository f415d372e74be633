// From a start to an end and with it. Both count from the end where they are negative.

extension Range<Int> {
    /// Of a list or a sorted set. The result lies within `0 ..< count`.
    init(from start: Int, through end: Int, of count: Int) {
        let first = Swift.max(0, start < 0 ? start + count : start)
        let last = Swift.min(count - 1, end < 0 ? end + count : end)
        self = first > last ? 0 ..< 0 : first ..< last + 1
    }

    /// Of a string. There Redis takes an end before the beginning for the first byte or bit.
    init(inStringFrom start: Int, through end: Int, of count: Int) {
        self.init(from: start, through: end < -count ? 0 : end, of: count)
    }

    /// The same elements, counted from the other end.
    func mirrored(in count: Int) -> Self { count - upperBound ..< count - lowerBound }
}
