// The codec of many writes in one message.

import CoteriePrimitives
import NIOCore

extension StoreBatch {
    func encode(into out: inout ByteBuffer) {
        out.write(atMost: 140 + writes.bytes.readableBytes) {
            $0.field(1, varint: epoch.rawValue)
            $0.field(2, varint: round)
            $0.field(3, varint: UInt64(n))
            $0.present(4, bytes: writes.bytes)
            $0.field(5, varint: durable ? 1 : 0)
            $0.field(6, varint: isPatient ? 1 : 0)
            $0.field(7, varint: mayPutOffFsync ? 1 : 0)
        }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var (epoch, round, n) = (Epoch(0), 0 as UInt64, 0 as UInt8)
        var (durable, isPatient, mayPutOffFsync) = (false, false, false)
        var bytes: ByteBuffer?
        while try reader.next() {
            switch reader.field {
            case 1: epoch = try reader.epoch()
            case 2: round = try reader.varint()
            case 3: n = try reader.integer()
            case 4: bytes = try reader.slice()
            case 5: durable = try reader.bool()
            case 6: isPatient = try reader.bool()
            case 7: mayPutOffFsync = try reader.bool()
            default: try reader.skip()
            }
        }
        guard n > 0 else { throw .missingField(3) }
        guard let bytes else { throw .missingField(4) }
        guard let writes = PackedWrites(decoding: bytes) else { throw .malformedValue(field: 4) }
        self.init(
            epoch: epoch, round: round, n: n, writes: writes, durable: durable, isPatient: isPatient,
            mayPutOffFsync: mayPutOffFsync)
    }
}
