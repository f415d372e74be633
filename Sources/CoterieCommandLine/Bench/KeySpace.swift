// The keys of a run, encoded once, and how they are drawn.

import CoterieLab
import CoteriePrimitives
import NIOCore

/// All keys, encoded and checked beforehand: drawing one allocates nothing. Each thread has a copy, with the keys that it has inserted.
struct KeySpace: Sendable {
    private let keys: [ObjectKey]
    private let zipfian: Zipfian?
    private let prefersLatest: Bool
    private let bucket: ByteBuffer
    /// Their numbers follow those of the others.
    private var added: [ObjectKey] = []
    /// Those of them that are stored, the newest last.
    private var inserted: [Int] = []

    init(_ plan: BenchPlan) {
        let digits = String(plan.keys - 1).count
        // Slices of one buffer: an allocation for all of them, not for each.
        var buffer = ByteBuffer()
        func write(_ index: Int) -> Int {
            let text = String(index)
            let name = "k" + String(repeating: "0", count: digits - text.count) + text
            return buffer.writeImmutableBuffer(ObjectKey(type: plan.type, bucket: plan.bucket, key: name).bytes)
        }
        let length = write(0)
        buffer.reserveCapacity(length * plan.keys)
        for index in 1 ..< max(plan.keys, 1) { _ = write(index) }
        keys = (0 ..< plan.keys).map { index in
            guard let slice = buffer.getSlice(at: index * length, length: length),
                let key = ObjectKey(encoded: slice)
            else { preconditionFailure("key \(index) is not \(length) bytes long") }
            return key
        }
        zipfian = plan.mix.popularity == .uniform ? nil : Zipfian(n: plan.keys, theta: plan.theta)
        prefersLatest = plan.mix.popularity == .latest
        bucket = ObjectKey.bucketPrefix(type: ByteBuffer(string: plan.type), bucket: ByteBuffer(string: plan.bucket))
    }

    /// At the beginning.
    var count: Int { keys.count }

    subscript(_ index: Int) -> ObjectKey { index < keys.count ? keys[index] : added[index - keys.count] }

    /// The number of a new key, which is not drawn before `isInserted`.
    /// - Parameter origin: tells it from those of other threads and runs.
    mutating func add(of origin: UInt64) -> Int {
        added.append(ObjectKey(in: bucket, key: ByteBuffer(string: "i\(String(origin, radix: 36))-\(added.count)")))
        return keys.count + added.count - 1
    }

    mutating func isInserted(_ index: Int) { inserted.append(index) }

    /// A key's number, drawn as the plan says.
    func draw(_ generator: inout SeededGenerator) -> Int {
        guard let zipfian else { return generator.below(keys.count) }
        let rank = zipfian.rank(generator.unit())
        // The hot ranks are spread over the whole space, one to one.
        guard prefersLatest else { return rank &* 2_654_435_761 % keys.count }
        return rank < inserted.count ? inserted[inserted.count - 1 - rank] : keys.count - 1 - (rank - inserted.count)
    }
}

extension SeededGenerator {
    /// A number `0 ..< 1`, of 53 bits.
    mutating func unit() -> Double { Double(next() >> 11) * 0x1p-53 }
}
