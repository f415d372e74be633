// The keys of a run, and how they are drawn.

import CoterieLab
import CoteriePrimitives
import NIOCore

/// A key is made of its number when it is needed: that takes less than to fetch it from a table, which is in no cache. Each thread has a
/// copy, with the keys that it has inserted.
package struct KeySpace: Sendable {
    /// At the beginning.
    package let count: Int
    private let digits: Int
    private let zipfian: Zipfian?
    private let prefersLatest: Bool
    private let bucket: ByteBuffer
    /// Their numbers follow those of the others.
    private var added: [ObjectKey] = []
    /// Those of them that are stored, the newest last.
    private var inserted: [Int] = []

    package init(_ plan: BenchPlan) {
        count = plan.keys
        digits = String(plan.keys - 1).count
        zipfian = plan.mix.popularity == .uniform ? nil : Zipfian(n: plan.keys, theta: plan.theta)
        prefersLatest = plan.mix.popularity == .latest
        bucket = ObjectKey.bucketPrefix(type: ByteBuffer(string: plan.type), bucket: ByteBuffer(string: plan.bucket))
    }

    /// `k` and the number, with zeros in front.
    subscript(_ index: Int) -> ObjectKey {
        guard index < count else { return added[index - count] }
        return withUnsafeTemporaryAllocation(byteCount: 32, alignment: 1) { name in
            name[0] = UInt8(ascii: "k")
            var rest = index
            for place in (1 ... digits).reversed() {
                name[place] = UInt8(ascii: "0") + UInt8(rest % 10)
                rest /= 10
            }
            return ObjectKey(in: bucket, key: UnsafeRawBufferPointer(rebasing: name[...digits]))
        }
    }

    /// The number of a new key, which is not drawn before `isInserted`.
    /// - Parameter origin: tells it from those of other threads and runs.
    package mutating func add(of origin: UInt64) -> Int {
        added.append(ObjectKey(in: bucket, key: ByteBuffer(string: "i\(String(origin, radix: 36))-\(added.count)")))
        return count + added.count - 1
    }

    mutating func isInserted(_ index: Int) { inserted.append(index) }

    /// A key's number, drawn as the plan says.
    func draw(_ generator: inout SeededGenerator) -> Int {
        guard let zipfian else { return generator.below(count) }
        let rank = zipfian.rank(generator.unit())
        // The hot ranks are spread over the whole space, one to one.
        guard prefersLatest else { return rank &* 2_654_435_761 % count }
        return rank < inserted.count ? inserted[inserted.count - 1 - rank] : count - 1 - (rank - inserted.count)
    }
}

extension SeededGenerator {
    /// A number `0 ..< 1`, of 53 bits.
    mutating func unit() -> Double { Double(next() >> 11) * 0x1p-53 }
}
