// Codecs of the replies to stores and fetches.

import CoterieCausality
import CoteriePrimitives
import NIOCore

extension StoreReply {
    func encode(into out: inout ByteBuffer) {
        out.write(atMost: 60) {
            $0.field(1, varint: exchange)
            $0.field(2, varint: epoch.rawValue)
            switch status {
            case .stored(let durable): $0.present(3, varint: durable ? 1 : 0)
            case .refused(let code): $0.present(4, varint: UInt64(code.rawValue))
            case .lacksBase: $0.present(5, varint: 1)
            }
        }
        guard !others.isEmpty else { return }
        out.write(atMost: 20 + 8 * others.count) {
            $0.prefix(6, length: 8 * others.count)
            for other in others { $0.integer(other, .little) }
        }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var exchange: UInt64 = 0
        var epoch = Epoch(0)
        var status: Status?
        var others: [UInt64] = []
        while try reader.next() {
            switch reader.field {
            case 6: others = try reader.packed()
            case 1: exchange = try reader.varint()
            case 2: epoch = try reader.epoch()
            case 3: status = .stored(durable: try reader.bool())
            case 4: status = .refused(try reader.errorCode())
            case 5: if try reader.bool() { status = .lacksBase }
            default: try reader.skip()
            }
        }
        guard let status else { throw .missingField(3) }
        self.init(exchange: exchange, epoch: epoch, status: status, others: others)
    }
}

extension FetchReply {
    func encode(into out: inout ByteBuffer) {
        out.write(atMost: 60) {
            $0.field(1, varint: exchange)
            $0.field(2, varint: epoch.rawValue)
            $0.field(3, varint: round)
        }
        status.encode(into: &out)
        if !handled.isEmpty { out.writeOptional(8, handled) }
        if !others.isEmpty {
            out.write(atMost: 20 + 8 * others.count) {
                $0.prefix(11, length: 8 * others.count)
                for other in others { $0.integer(other, .little) }
            }
        }
        out.writeField(12, bool: hasLosses)
        out.writeField(15, varint: UInt64(storedBytes))
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var exchange: UInt64 = 0
        var epoch = Epoch(0)
        var round: UInt64 = 0
        var status: Status?
        var handled = VersionVector()
        var storedBytes: UInt32 = 0
        var (others, hasLosses) = ([UInt64](), false)
        while try reader.next() {
            switch reader.field {
            case 1: exchange = try reader.varint()
            case 2: epoch = try reader.epoch()
            case 3: round = try reader.varint()
            case 8: handled = try reader.vector()
            case 11: others = try reader.packed()
            case 12: hasLosses = try reader.bool()
            case 15: storedBytes = try reader.integer()
            default: if let read = try Status(of: &reader) { status = read }
            }
        }
        guard let status else { throw .missingField(4) }
        self.init(exchange: exchange, epoch: epoch, round: round, status: status, handled: handled)
        (self.storedBytes, self.others, self.hasLosses) = (storedBytes, others, hasLosses)
    }
}

extension FetchReply.Status {
    /// One of the fields 4 to 7, 9 or 10.
    func encode(into out: inout ByteBuffer) {
        switch self {
        case .same: out.writePresent(4, varint: 1)
        case .object(let object): out.writeField(5, bytes: object)
        case .projection(let object): out.writeField(9, bytes: object)
        case .delta(let delta): out.writeField(10, bytes: delta)
        case .absent: out.writePresent(6, varint: 1)
        case .refused(let code): out.writePresent(7, varint: UInt64(code.rawValue))
        }
    }

    /// The status that the reader's field is; nil where it is none, and the field is passed over.
    init?(of reader: inout ProtobufReader) throws(ProtobufError) {
        switch reader.field {
        case 4 where try reader.bool(): self = .same
        case 5: self = .object(try reader.slice())
        case 6 where try reader.bool(): self = .absent
        case 7: self = .refused(try reader.errorCode())
        case 9: self = .projection(try reader.slice())
        case 10: self = .delta(try reader.slice())
        default:
            try reader.skip()
            return nil
        }
    }
}
