// The request for a page of a listing.

import CoteriePrimitives
import CoterieProtobuf
import NIOCore

extension ListPage: ProtobufConvertible {
    package init(proto: ProtoListPage) throws(ProtobufError) {
        let question: ListingQuestion =
            switch proto.question {
            case .buckets(let type): .buckets(type: ByteBuffer(proto: type))
            case .keys(let bucket): .keys(bucket: ByteBuffer(proto: bucket))
            case .count(let bucket): .count(bucket: ByteBuffer(proto: bucket))
            case .terms(let terms):
                .terms(
                    bucket: ByteBuffer(proto: terms.bucket),
                    IndexRange(
                        index: ByteBuffer(proto: terms.index), least: ByteBuffer(proto: terms.least),
                        greatest: ByteBuffer(proto: terms.greatest)))
            case nil: throw .missingField(7)
            }
        try self.init(
            exchange: proto.exchange, epoch: Epoch(proto.epoch), group: Group(proto: (proto.partition, proto.n)),
            question: question, start: ByteBuffer(proto: proto.start), maxItems: narrow(proto.maxItems, "max_items"),
            unlessInArrears: proto.unlessInArrears)
        listing = proto.listing
        r = try narrow(proto.r, "r")
        morePartitions = try proto.morePartitions.map { (number) throws(ProtobufError) in
            try PartitionIndex(proto: number)
        }
        guard zip([group.partition] + morePartitions, morePartitions).allSatisfy(<) else {
            throw .invalid("the partitions of a page do not ascend")
        }
    }

    package func fill(_ proto: inout ProtoListPage) {
        (proto.exchange, proto.epoch) = (exchange, epoch.rawValue)
        (proto.partition, proto.n) = group.proto
        (proto.start, proto.maxItems) = (start.proto, UInt64(maxItems))
        (proto.unlessInArrears, proto.listing) = (unlessInArrears, listing)
        proto.r = UInt64(r)
        proto.morePartitions = morePartitions.map(\.proto)
        switch question {
        case .count(let bucket): proto.count = bucket.proto
        case .buckets(let type): proto.buckets = type.proto
        case .keys(let bucket): proto.keys = bucket.proto
        case .terms(let bucket, let range):
            (proto.terms.bucket, proto.terms.index) = (bucket.proto, range.index.proto)
            (proto.terms.least, proto.terms.greatest) = (range.least.proto, range.greatest.proto)
        }
    }
}
