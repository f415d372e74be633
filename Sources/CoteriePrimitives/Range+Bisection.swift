// Binary search, over places rather than elements: nothing is copied to be looked at.

extension Range<Int> {
    /// The first place that is not before what is sought, or the end. All that are before it must come first. O(log count).
    @inlinable @inline(__always)
    public func partitionPoint(_ isBefore: (Int) -> Bool) -> Int {
        var (low, high) = (lowerBound, upperBound)
        while low < high {
            let middle = low &+ (high &- low) >> 1
            if isBefore(middle) { low = middle &+ 1 } else { high = middle }
        }
        return low
    }
}
