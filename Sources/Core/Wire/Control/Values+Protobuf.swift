// Values that several control messages share, from the fields of generated messages.

import CoterieCausality
import CoteriePrimitives
import CoterieProtobuf
import NIOCore

extension MemberNumber {
    init(proto number: UInt64) throws(ProtobufError) { self.init(try narrow(number, "a member's number")) }
    var proto: UInt64 { UInt64(rawValue) }
}

extension PartitionIndex {
    init(proto index: UInt64) throws(ProtobufError) { self.init(try narrow(index, "partition")) }
    var proto: UInt64 { UInt64(rawValue) }
}

extension Group {
    init(proto: (partition: UInt64, n: UInt64)) throws(ProtobufError) {
        guard let n = UInt8(exactly: proto.n), n > 0 else { throw .invalid("n is \(proto.n); allowed is 1 to 255") }
        self.init(partition: try PartitionIndex(proto: proto.partition), n: n)
    }
    var proto: (partition: UInt64, n: UInt64) { (partition.proto, UInt64(n)) }
}

extension ObjectKey {
    init(_ bytes: ByteBuffer, field: Int) throws(ProtobufError) {
        guard let key = ObjectKey(encoded: bytes) else { throw .malformedValue(field: field) }
        self = key
    }
}

extension PartitionClock {
    init(_ bytes: ByteBuffer, field: Int) throws(ProtobufError) {
        guard let clock = try? PartitionClock(decoding: bytes) else { throw .malformedValue(field: field) }
        self = clock
    }
}
