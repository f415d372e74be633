// Codecs of the question about many keys, and of its answer.

import CoteriePrimitives
import CoterieRing
import NIOCore

extension Confirm {
    func encode(into out: inout ByteBuffer) {
        let size = keys.reduce(0) { $0 + $1.bytes }
        out.write(atMost: 80 * (keys.count + 1) + size) {
            $0.field(1, varint: exchange)
            $0.field(2, varint: epoch.rawValue)
            $0.field(3, zigzag: timeLeft.nanoseconds)
            for key in keys {
                $0.present(4) {
                    $0.field(1, varint: UInt64(key.partition.rawValue))
                    $0.present(2, bytes: key.key.bytes)
                    $0.present(3, fixed64: key.digest)
                    key.abridgement?.encode(into: &$0, fields: (projection: 4, seen: 5))
                }
            }
        }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        self.init(exchange: 0, epoch: Epoch(0), keys: [], timeLeft: .zero)
        while try reader.next() {
            switch reader.field {
            case 1: exchange = try reader.varint()
            case 2: epoch = try reader.epoch()
            case 3: timeLeft = try reader.span()
            case 4: keys.append(try reader.message(Key.init(decoding:)))
            default: try reader.skip()
            }
        }
    }
}

extension Confirm.Key {
    fileprivate init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        var partition = PartitionIndex(0)
        var key: ObjectKey?
        var digest: UInt64?
        var abridgement: Abridgement?
        while try reader.next() {
            switch reader.field {
            case 1: partition = try reader.partition()
            case 2: key = try reader.key()
            case 3: digest = try reader.fixed64()
            case 4: abridgement = .projection(try reader.message(Projection.init(decoding:)))
            case 5: abridgement = .delta(beyond: try reader.vector())
            default: try reader.skip()
            }
        }
        guard let key else { throw .missingField(2) }
        guard let digest else { throw .missingField(3) }
        self.init(partition: partition, key: key, digest: digest, abridgement: abridgement)
    }
}

extension Confirmed {
    func encode(into out: inout ByteBuffer) {
        out.write(atMost: 60) {
            $0.field(1, varint: exchange)
            $0.field(2, varint: epoch.rawValue)
            $0.field(3, varint: round)
        }
        for exception in exceptions {
            out.writeField(4, expecting: 16) {
                $0.writeField(1, varint: UInt64(exception.place))
                exception.status?.encode(into: &$0)
            }
        }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        self.init(exchange: 0, epoch: Epoch(0), round: 0)
        while try reader.next() {
            switch reader.field {
            case 1: exchange = try reader.varint()
            case 2: epoch = try reader.epoch()
            case 3: round = try reader.varint()
            case 4: exceptions.append(try Exception(decoding: reader.message()))
            default: try reader.skip()
            }
        }
    }
}

extension Confirmed.Exception {
    fileprivate init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        self.init(place: 0, status: nil)
        while try reader.next() {
            if reader.field == 1 {
                place = try reader.integer()
            } else if let status = try FetchReply.Status(of: &reader) {
                self.status = status
            }
        }
    }
}
