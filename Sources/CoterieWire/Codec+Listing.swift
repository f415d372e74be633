// Codecs of listings.

import CoteriePrimitives
import NIOCore

extension ListPage {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: exchange)
        out.writeField(2, varint: epoch.rawValue)
        out.writeField(3, varint: UInt64(group.partition.rawValue))
        out.writeField(4, varint: UInt64(group.n))
        if start.readableBytes > 0 { out.writeField(5, bytes: start) }
        out.writeField(6, varint: UInt64(maxItems))
        switch question {
        case .buckets(let type): out.writeField(7, bytes: type)
        case .keys(let bucket): out.writeField(8, bytes: bucket)
        case .terms(let bucket, let range):
            out.writeField(9) {
                $0.writeField(1, bytes: bucket)
                $0.writeField(2, bytes: range.index)
                $0.writeField(3, bytes: range.least)
                $0.writeField(4, bytes: range.greatest)
            }
        }
        if unlessInArrears { out.writeField(10, varint: 1) }
        if listing != 0 { out.writeField(11, varint: listing) }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var partition = PartitionIndex(0)
        var n: UInt8 = 0
        var question: ListingQuestion?
        var (unlessInArrears, listing) = (false, UInt64(0))
        var (exchange, epoch, start, maxItems) = (UInt64(0), Epoch(0), ByteBuffer(), UInt32(0))
        while try reader.next() {
            switch reader.field {
            case 1: exchange = try reader.varint()
            case 2: epoch = try reader.epoch()
            case 3: partition = try reader.partition()
            case 4: n = try reader.integer()
            case 5: start = try reader.slice()
            case 6: maxItems = try reader.integer()
            case 7: question = .buckets(type: try reader.slice())
            case 8: question = .keys(bucket: try reader.slice())
            case 9: question = try ListingQuestion(terms: reader.message())
            case 10: unlessInArrears = try reader.bool()
            case 11: listing = try reader.varint()
            default: try reader.skip()
            }
        }
        guard n > 0 else { throw .missingField(4) }
        guard let question else { throw .missingField(7) }
        self.init(
            exchange: exchange, epoch: epoch, group: Group(partition: partition, n: n), question: question,
            start: start, maxItems: maxItems, unlessInArrears: unlessInArrears)
        self.listing = listing
    }
}

extension ListingQuestion {
    fileprivate init(terms reader: consuming ProtobufReader) throws(ProtobufError) {
        var parts = Array(repeating: ByteBuffer(), count: 4)
        while try reader.next() {
            if (1 ... 4).contains(reader.field) {
                parts[reader.field - 1] = try reader.slice()
            } else {
                try reader.skip()
            }
        }
        self = .terms(bucket: parts[0], IndexRange(index: parts[1], least: parts[2], greatest: parts[3]))
    }
}

extension ListedPage {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: exchange)
        out.writeField(2, varint: epoch.rawValue)
        switch status {
        case .refused(let code): out.writePresent(4, varint: UInt64(code.rawValue))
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
