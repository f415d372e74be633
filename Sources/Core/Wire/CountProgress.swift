// The count of a bucket's keys: what a listener asks for next, and the sum so far.

import CoteriePrimitives
import NIOCore

/// Adds up the counts of a range of partitions. Mostly one wide page does it.
package struct CountProgress: Sendable {
    private let bucket: ByteBuffer
    private let n: UInt8
    /// The next one last.
    private var uncounted: [Range<Int>]
    private var hasBegun = false
    package private(set) var count = 0

    /// - Parameter bucket: an `ObjectKey.bucketPrefix`.
    package init(of bucket: ByteBuffer, in partitions: Range<Int>, n: UInt8) {
        (self.bucket, self.n, uncounted) = (bucket, n, [partitions])
    }

    /// The next page; nil: the count is complete.
    package var next: ListPage? {
        guard let partitions = uncounted.last else { return nil }
        var page = ListPage(.count(bucket: bucket), in: partitions, n: n, maxItems: 0)
        page.isContinued = hasBegun
        return page
    }

    /// Takes the answer to `next`.
    package mutating func take(_ status: ListedPage.Status) throws(Failure) {
        guard let asked = uncounted.popLast() else { return }
        hasBegun = true
        switch status {
        case .count(let more?): count += more
        case .count(nil): uncounted.append(asked)
        case .tooWide where asked.count > 1: uncounted += asked.narrowed
        case .tooWide, .items, .refused: throw status.failure(in: asked.lowerBound)
        }
    }
}
