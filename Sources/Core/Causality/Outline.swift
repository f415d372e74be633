// An encoded object can be searched and edited where it lies. A page of a large set has a hundred entries, of which an update wants one:
// as `Sibling`s, each would count a reference to the bytes.

import CoteriePrimitives
import NIOCore

/// Live dots, ascending, each with the place of its payload. It has no context, and is encoded under the least one that covers its dots.
@usableFromInline package struct Outline: Sendable {
    @usableFromInline struct Head: Sendable {
        let dot: Dot
        /// Within the readable part of `bytes`.
        @usableFromInline let payload: Range<Int>
    }

    /// They may hold more than the payloads.
    @usableFromInline var bytes: ByteBuffer
    @usableFromInline var heads: [Head] = []
    package private(set) var payloadBytes = 0

    /// Takes bytes that are one object and nothing else.
    package init(decoding bytes: ByteBuffer) throws(ObjectCodecError) {
        self.bytes = bytes
        var sum = 0
        heads = try bytes.parse { (cursor) throws(EncodingFault) in
            let context = try cursor.objectContext()
            let count = try CausalObject.headCount(at: &cursor, entries: context.count)
            return try [Head](unsafeUninitializedCapacity: count) { (heads, filled) throws(EncodingFault) in
                try CausalObject.readHeads(count, at: &cursor, context) { (dot, offset, length) in
                    heads.initializeElement(
                        at: filled, to: Head(dot: dot, payload: Range(uncheckedBounds: (offset, offset &+ length))))
                    (filled, sum) = (filled &+ 1, sum &+ length)
                }
            }
        }
        payloadBytes = sum
    }

    /// Copies the payloads.
    package init(_ siblings: SiblingList) {
        bytes = ByteBuffer(capacity: siblings.payloadBytes)
        heads.reserveCapacity(siblings.count)
        siblings.visit { heads.append(append($0)) }
    }

    package var count: Int { heads.count }

    package func payloadBytes(at place: Int) -> Int { heads[place].payload.count }
    package var longestPayload: Int { heads.reduce(0) { max($0, $1.payload.count) } }

    /// Shows the payloads in their order, each with its place.
    @inlinable @inline(__always)
    package func visit(_ body: (_ place: Int, _ payload: UnsafeRawBufferPointer) -> Void) {
        bytes.withUnsafeReadableBytes { raw in
            for (place, head) in heads.enumerated() { body(place, raw[in: head.payload]) }
        }
    }

    /// Its payload shares the memory of all.
    package subscript(place: Int) -> Sibling {
        Sibling(dot: heads[place].dot, payload: bytes.slice(heads[place].payload))
    }

    /// Only the entries at these places, which ascend.
    package func keeping(_ places: [Int]) -> Outline {
        var part = self
        part.heads = places.map { heads[$0] }
        part.payloadBytes = part.heads.reduce(0) { $0 + $1.payload.count }
        return part
    }

    /// Drops some entries, as far as they are there, and takes in others that are not. Both ascend. O(count + changes).
    package mutating func replace(_ dropped: [Dot], with added: [Sibling]) {
        if !dropped.isEmpty {
            var (next, freed) = (0, 0)
            heads.removeAll { head in
                while next < dropped.count, dropped[next] < head.dot { next += 1 }
                guard next < dropped.count, dropped[next] == head.dot else { return false }
                freed += head.payload.count
                return true
            }
            payloadBytes -= freed
        }
        var merged: [Head] = []
        merged.reserveCapacity(heads.count + added.count)
        var start = 0
        for sibling in added {
            let end = (start ..< heads.count).partitionPoint { heads[$0].dot < sibling.dot }
            merged += heads[start ..< end]
            merged.append(append(sibling))
            start = end
        }
        merged += heads[start...]
        heads = merged
    }

    private mutating func append(_ sibling: Sibling) -> Head {
        let start = bytes.readableBytes
        payloadBytes += bytes.writeImmutableBuffer(sibling.payload)
        return Head(dot: sibling.dot, payload: start ..< bytes.readableBytes)
    }

    /// The bytes of the object, behind a number of four bytes.
    package func encoded(behind prefix: UInt32) -> ByteBuffer {
        let context = leastContext
        let farthest = context.lastDots.reduce(0) { max($0, $1.counter) }
        let mostOfHead = varintSize(UInt64(context.count)) + varintSize(farthest) + varintSize(UInt64(payloadBytes))
        return ByteBuffer(atMost: 15 + ByteWriter.size(context) + count * mostOfHead + payloadBytes) { writer in
            writer.integer(prefix)
            var encoder = HeadEncoder(writingStartOf: context, siblings: count, into: &writer)
            for head in heads { encoder.write(head.dot, length: head.payload.count, in: context, into: &writer) }
            bytes.withUnsafeReadableBytes { raw in
                // Neighbours mostly lie side by side, and are copied together.
                var run = 0 ..< 0
                for head in heads {
                    if head.payload.lowerBound == run.upperBound {
                        run = run.lowerBound ..< head.payload.upperBound
                    } else {
                        writer.raw(raw[in: exchange(&run, with: head.payload)])
                    }
                }
                writer.raw(raw[in: run])
            }
        }
    }

    private var leastContext: VersionVector {
        var (context, end) = (VersionVector(), heads.count)
        while end > 0 {
            let last = heads[end - 1].dot
            context.observe(last)
            end = (0 ..< end).partitionPoint { heads[$0].dot.replica < last.replica }
        }
        return context
    }
}
