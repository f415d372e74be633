// Codec of the objects that a scan returns.

import CoterieCausality
import CoteriePrimitives
import NIOCore

extension ScanReply {
    func encode(into out: inout ByteBuffer, packing: Bool) {
        out.writeField(1, varint: exchange)
        out.writeField(2, varint: epoch.rawValue)
        out.writeField(3, varint: round)
        switch status {
        case .batch(let objects, let next, let clock):
            let size = objects.reduce((next?.readableBytes ?? 0) + (clock?.encodedSize ?? 0)) {
                $0 + $1.expectedBytes + 6
            }
            out.writeBatch(4, packed: packing ? 6 : nil, expecting: size) {
                for object in objects {
                    $0.writeField(1, expecting: object.expectedBytes) { object.encode(into: &$0) }
                }
                if let next { $0.writeField(2, bytes: next) }
                if let clock { $0.writeField(3, bytes: clock.encoded()) }
            }
        case .refused(let code): out.writePresent(5, varint: UInt64(code.rawValue))
        }
        out.writeField(7, fixed64: vouching)
        out.writeField(8, varint: keys)
        out.writeField(9, bool: hasLosses)
        out.writeField(10, bool: isRefilled)
        if let acceptor { out.writeField(11) { acceptor.encode(into: &$0) } }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var exchange: UInt64 = 0
        var epoch = Epoch(0)
        var round: UInt64 = 0
        var status: Status?
        var vouching: UInt64 = 0
        var keys: UInt64 = 0
        var (hasLosses, isRefilled) = (false, false)
        var acceptor: AcceptorRecord?
        while try reader.next() {
            switch reader.field {
            case 1: exchange = try reader.varint()
            case 2: epoch = try reader.epoch()
            case 3: round = try reader.varint()
            case 4: status = try Status(batch: reader.message())
            case 5: status = .refused(try reader.errorCode())
            case 6: status = try Status(batch: reader.packedMessage())
            case 7: vouching = try reader.fixed64()
            case 8: keys = try reader.varint()
            case 9: hasLosses = try reader.bool()
            case 10: isRefilled = try reader.bool()
            case 11: acceptor = try reader.message(AcceptorRecord.init(decoding:))
            default: try reader.skip()
            }
        }
        guard let status else { throw .missingField(4) }
        self.init(
            exchange: exchange, epoch: epoch, round: round, status: status, vouching: vouching, keys: keys,
            hasLosses: hasLosses, isRefilled: isRefilled)
        self.acceptor = acceptor
    }
}

extension ScanReply.Status {
    fileprivate init(batch reader: consuming ProtobufReader) throws(ProtobufError) {
        var objects: [ScannedObject] = []
        var next: ByteBuffer?
        var clock: PartitionClock?
        while try reader.next() {
            switch reader.field {
            case 1: objects.append(try ScannedObject(decoding: reader.message()))
            case 2: next = try reader.slice()
            case 3: clock = try reader.clock()
            default: try reader.skip()
            }
        }
        self = .batch(objects, next: next, clock: clock)
    }
}

extension ScannedObject {
    fileprivate var expectedBytes: Int {
        key.bytes.readableBytes + (object?.readableBytes ?? 0) + 20 * dots.count + 6
    }

    fileprivate func encode(into out: inout ByteBuffer) {
        out.writeField(1, bytes: key.bytes)
        if let object { out.writeField(2, bytes: object) }
        for dot in dots { out.writeField(3) { $0.writeDot(dot) } }
    }

    fileprivate init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var key: ObjectKey?
        var object: ByteBuffer?
        var dots: [Dot] = []
        while try reader.next() {
            switch reader.field {
            case 1: key = try reader.key()
            case 2: object = try reader.slice()
            case 3: dots.append(try reader.dot())
            default: try reader.skip()
            }
        }
        guard let key else { throw .missingField(1) }
        self.init(key: key, object: object, dots: dots)
    }
}
