// Codec of a page of a listing.

import CoteriePrimitives
import NIOCore

extension ListedPage {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: exchange)
        out.writeField(2, varint: epoch.rawValue)
        switch status {
        case .refused(let code): out.writePresent(4, varint: UInt64(code.rawValue))
        case .tooWide: out.writePresent(5, varint: 1)
        case .count(let count?): out.writePresent(6, varint: UInt64(count))
        case .count(nil): out.writePresent(7, varint: 1)
        case .items(let items, let next):
            let size = items.reduce(next?.readableBytes ?? 0) {
                $0 + $1.name.readableBytes + ($1.term?.readableBytes ?? 0) + 8
            }
            out.writeField(3, expecting: size) {
                for item in items {
                    $0.writeField(1, expecting: item.name.readableBytes + 4) {
                        $0.writeField(1, bytes: item.name)
                        if let term = item.term { $0.writeField(2, bytes: term) }
                    }
                }
                if let next { $0.writeField(2, bytes: next) }
            }
        }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var (exchange, epoch) = (UInt64(0), Epoch(0))
        var status: Status?
        while try reader.next() {
            switch reader.field {
            case 1: exchange = try reader.varint()
            case 2: epoch = try reader.epoch()
            case 3: status = try Status(items: reader.message())
            case 4: status = .refused(try reader.errorCode())
            case 5: status = try reader.varint() == 0 ? status : .tooWide
            case 6: status = .count(Int(clamping: try reader.varint()))
            case 7: status = try reader.varint() == 0 ? status : .count(nil)
            default: try reader.skip()
            }
        }
        guard let status else { throw .missingField(3) }
        self.init(exchange: exchange, epoch: epoch, status: status)
    }
}

extension ListedPage.Status {
    fileprivate init(items reader: consuming ProtobufReader) throws(ProtobufError) {
        var items: [ListedPage.Item] = []
        var next: ByteBuffer?
        while try reader.next() {
            switch reader.field {
            case 1: items.append(try ListedPage.Item(decoding: reader.message()))
            case 2: next = try reader.slice()
            default: try reader.skip()
            }
        }
        self = .items(items, next: next)
    }
}

extension ListedPage.Item {
    fileprivate init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        self.init(name: ByteBuffer())
        while try reader.next() {
            switch reader.field {
            case 1: name = try reader.slice()
            case 2: term = try reader.slice()
            default: try reader.skip()
            }
        }
    }
}
