// The values that several messages share: keys, vectors, objects, dots, error codes, quorums.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import NIOCore

extension ProtobufReader {
    mutating func epoch() throws(ProtobufError) -> Epoch { Epoch(try varint()) }

    mutating func member() throws(ProtobufError) -> MemberNumber { MemberNumber(try integer(UInt32.self)) }

    mutating func partition() throws(ProtobufError) -> PartitionIndex { PartitionIndex(try integer(UInt16.self)) }

    mutating func span() throws(ProtobufError) -> TimeSpan { TimeSpan(nanoseconds: try zigzag()) }

    mutating func wallTime() throws(ProtobufError) -> WallTime { WallTime(milliseconds: try zigzag()) }

    mutating func key() throws(ProtobufError) -> ObjectKey {
        guard let key = ObjectKey(encoded: try slice()) else { throw .malformedValue(field: field) }
        return key
    }

    mutating func vector() throws(ProtobufError) -> VersionVector {
        guard let vector = try withBytes({ $0.wholeVector }) else { throw .malformedValue(field: field) }
        return vector
    }

    mutating func dot() throws(ProtobufError) -> Dot {
        guard let dot = try withBytes({ $0.wholeDot }) else { throw .malformedValue(field: field) }
        return dot
    }

    mutating func clock() throws(ProtobufError) -> PartitionClock { try PartitionClock(slice(), field: field) }

    mutating func object() throws(ProtobufError) -> CausalObject {
        let bytes = try slice()
        do {
            return try CausalObject(decoding: bytes)
        } catch {
            throw .malformedValue(field: field)
        }
    }

    /// A code that this build does not know is some fault of a newer node.
    mutating func errorCode() throws(ProtobufError) -> ErrorCode {
        let number = try varint()
        return UInt16(exactly: number).flatMap(ErrorCode.init(rawValue:)) ?? .internalError
    }

    /// A count; one beyond what an Int holds is as good as the largest.
    mutating func count() throws(ProtobufError) -> Int { Int(clamping: try varint()) }

    mutating func quorum() throws(ProtobufError) -> Quorum { try Quorum(code: varint(), field: field) }
}

extension ByteWriter {
    mutating func field(_ field: Int, count: Int) { self.field(field, varint: UInt64(clamping: count)) }

    mutating func optional(_ field: Int, _ count: Int?) {
        if let count { present(field, varint: UInt64(clamping: count)) }
    }

    mutating func optional(_ field: Int, _ quorum: Quorum?) {
        if let quorum { present(field, varint: quorum.code) }
    }

    mutating func optional(_ field: Int, _ value: Bool?) {
        if let value { present(field, varint: value ? 1 : 0) }
    }

    mutating func present(_ field: Int, vector: VersionVector) {
        prefix(field, length: Self.size(vector))
        self.vector(vector)
    }

    /// `size`: its `encodedSize`.
    mutating func present(_ field: Int, object: CausalObject, size: Int) {
        prefix(field, length: size)
        let start = count
        object.encode(into: &self)
        precondition(count - start == size, "sized \(size) bytes, wrote \(count - start)")
    }
}

extension ByteBuffer {
    mutating func writeOptional(_ field: Int, _ vector: VersionVector?) {
        if let vector { writeField(field, vector: vector) }
    }

    mutating func writeField(_ field: Int, vector: VersionVector) {
        write(atMost: 20 + ByteWriter.size(vector)) { $0.present(field, vector: vector) }
    }
}
