// Codec of the ordering protocol's steps.

import CoteriePrimitives
import NIOCore

extension Ordering {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: epoch.rawValue)
        for item in items {
            out.writeField(2, expecting: item.step.expectedBytes) { item.encode(into: &$0) }
        }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        self.init(epoch: Epoch(0), items: [])
        while try reader.next() {
            switch reader.field {
            case 1: epoch = try reader.epoch()
            case 2: items.append(try reader.message(StepFields.init(decoding:)).item)
            default: try reader.skip()
            }
        }
    }
}

extension OrderingStep {
    /// About its encoded length. Where that takes as many bytes as the true length, the encoded step need not be moved.
    fileprivate var expectedBytes: Int {
        if case .accept(_, let batch, _, _) = self { 32 + batch.encoded.readableBytes } else { payloadBytes }
    }
}

extension Ordering.Item {
    fileprivate func encode(into out: inout ByteBuffer) {
        switch step {
        case .prepare(let ballot, let keys): begin(.prepare, Stamp(ballot, 0), keys: keys, &out)
        case .promise(let ballot, let record, let objects, let abandoned):
            begin(.promise, Stamp(ballot, 0), objects: objects, &out)
            out.writeField(8) { record.encode(into: &$0) }
            for id in abandoned { out.writeOptional(9, id) }
        case .accept(let stamp, let batch, let isRecorded, let objects):
            begin(isRecorded ? .accept : .confirm, stamp, objects: objects, &out)
            out.writeField(7, bytes: batch.encoded)
        case .accepted(let stamp): begin(.accepted, stamp, &out)
        case .lacks(let stamp, let keys): begin(.lacks, stamp, keys: keys, &out)
        case .ahead(let stamp, let objects): begin(.ahead, stamp, objects: objects, &out)
        case .chosen(let stamp, let batch, let predecessor):
            begin(.chosen, stamp, &out)
            out.writeOptional(9, batch)
            out.writeOptional(9, predecessor)
        case .superseded(let ballot): begin(.superseded, Stamp(ballot, 0), &out)
        case .unavailable(let ballot, let code):
            begin(.unavailable, Stamp(ballot, 0), &out)
            out.writeField(10, varint: UInt64(code.rawValue))
        case .read(let stamp, let keys): begin(.read, stamp, keys: keys, &out)
        case .found(let stamp, let objects): begin(.found, stamp, objects: objects, &out)
        }
    }

    /// Writes the fields 1 to 6.
    private func begin(
        _ kind: StepFields.Kind, _ stamp: Stamp, keys: [ObjectKey] = [], objects: [KeyedObject] = [],
        _ out: inout ByteBuffer
    ) {
        out.write(atMost: 20) {
            $0.field(1, varint: UInt64(kind.rawValue))
            $0.field(2, varint: UInt64(group.partition.rawValue))
            $0.field(3, varint: UInt64(group.n))
        }
        out.writeOptional(4, stamp)
        for key in keys { out.writeField(5, bytes: key.bytes) }
        for object in objects {
            out.writeField(6, expecting: object.object.readableBytes) {
                $0.writeField(1, bytes: object.key.bytes)
                $0.writeField(2, bytes: object.object)
                $0.writeField(3, varint: object.round)
            }
        }
    }
}

/// All steps have one protobuf message, of which each kind uses some fields.
private struct StepFields {
    enum Kind: UInt8 {
        case prepare = 1
        case promise, accept, confirm, accepted, lacks, ahead, chosen, superseded, unavailable, read, found
    }

    var kind: Kind?
    var partition = PartitionIndex(0)
    var n: UInt8 = 0
    /// A ballot is a stamp with the number 0.
    var stamp: Stamp?
    var keys: [ObjectKey] = []
    var objects: [KeyedObject] = []
    var batch: OrderedBatch?
    /// One or none. A record is larger than all other fields together, and only a promise has one.
    var records: [AcceptorRecord] = []
    var ids: [Stamp] = []
    var code: ErrorCode?

    var item: Ordering.Item {
        get throws(ProtobufError) {
            guard n > 0 else { throw .missingField(3) }
            return Ordering.Item(Group(partition: partition, n: n), try step)
        }
    }

    private var step: OrderingStep {
        get throws(ProtobufError) {
            guard let kind else { throw .missingField(1) }
            guard let stamp else { throw .missingField(4) }
            switch kind {
            case .prepare: return .prepare(stamp.ballot, keys: keys)
            case .promise:
                guard let record = records.first else { throw .missingField(8) }
                return .promise(stamp.ballot, record, objects: objects, abandoned: ids)
            case .accept, .confirm:
                guard let batch else { throw .missingField(7) }
                return .accept(stamp, batch, isRecorded: kind == .accept, objects: objects)
            case .accepted: return .accepted(stamp)
            case .lacks: return .lacks(stamp, keys: keys)
            case .ahead: return .ahead(stamp, objects: objects)
            case .chosen:
                guard let batch = ids.first else { throw .missingField(9) }
                return .chosen(stamp, batch: batch, predecessor: ids.dropFirst().first)
            case .superseded: return .superseded(by: stamp.ballot)
            case .unavailable: return .unavailable(stamp.ballot, code ?? .internalError)
            case .read: return .read(stamp, keys: keys)
            case .found: return .found(stamp, objects: objects)
            }
        }
    }

    init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        while try reader.next() {
            switch reader.field {
            case 1: kind = try reader.choice()
            case 2: partition = try reader.partition()
            case 3: n = try reader.integer()
            case 4: stamp = try reader.stamp()
            case 5: keys.append(try reader.key())
            case 6: objects.append(try reader.message(KeyedObject.init(decoding:)))
            case 7: batch = try reader.message(OrderedBatch.init(decoding:))
            case 8: records = [try reader.message(AcceptorRecord.init(decoding:))]
            case 9:
                if ids.isEmpty { ids.reserveCapacity(2) }
                ids.append(try reader.stamp())
            case 10: code = try reader.errorCode()
            default: try reader.skip()
            }
        }
    }
}

extension KeyedObject {
    fileprivate init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        var (key, object, round) = (nil as ObjectKey?, ByteBuffer(), 0 as UInt64)
        while try reader.next() {
            switch reader.field {
            case 1: key = try reader.key()
            case 2: object = try reader.slice()
            case 3: round = try reader.varint()
            default: try reader.skip()
            }
        }
        guard let key else { throw .missingField(1) }
        self.init(key: key, object: object, round: round)
    }
}
