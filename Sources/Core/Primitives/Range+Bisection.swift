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

    /// The last place that is not behind what is sought; the first place where all are, or there is none. For comparisons of numbers: it
    /// has no branch that could be mispredicted, so the processor works on several searches at once (Khuong and Morin, "Array layouts for
    /// comparison-based searching", 2017). O(log count).
    @inlinable @inline(__always)
    public func lastPlace(notBehind isBehind: (Int) -> Bool) -> Int {
        var (low, left) = (lowerBound, upperBound &- lowerBound)
        while left > 1 {
            let half = left &>> 1
            low &+= isBehind(low &+ half) ? 0 : half
            left &-= half
        }
        return low
    }
}
