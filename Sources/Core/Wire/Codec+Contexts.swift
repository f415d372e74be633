// Codecs of the query for causal contexts, and of its reply.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import NIOCore

extension ContextQuery {
    func encode(into out: inout ByteBuffer) {
        rows.encode(under: epoch, into: &out)
        out.writeField(3, varint: exchange)
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        let fields = try reader.rows()
        self.init(epoch: fields.epoch, rows: try KeyRows(checking: fields.bytes) { _, _ in }, exchange: fields.exchange)
    }
}

extension ContextReply {
    func encode(into out: inout ByteBuffer) {
        out.write(
            atMost: answers.indices.reduce(40) { $0 + 50 + ByteWriter.mostDotSize * (answers[$1].context?.count ?? 0) }
        ) {
            $0.field(1, varint: epoch.rawValue)
            for answer in answers {
                $0.present(2) {
                    $0.field(1, fixed64: answer.request)
                    if let context = answer.context { $0.present(2) { $0.vector(context) } }
                }
            }
            $0.field(3, varint: exchange)
        }
        guard let leads else { return }
        out.writeField(4, bool: true)
        for lead in leads { out.writeField(5, expecting: 64) { lead.encode(into: &$0) } }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var (isRead, leads) = (false, [Lead]())
        self.init(epoch: Epoch(0), answers: [])
        answers.reserveCapacity(Prefetch.keysAtOnce)
        while try reader.next() {
            switch reader.field {
            case 1: epoch = try reader.epoch()
            case 2: answers.append(try reader.message(Answer.init(decoding:)))
            case 3: exchange = try reader.varint()
            case 4: isRead = try reader.varint() != 0
            case 5: leads.append(try reader.message(Lead.init(decoding:)))
            default: try reader.skip()
            }
        }
        if isRead { self.leads = leads }
    }
}

extension ContextReply.Lead {
    fileprivate func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: group.proto.partition)
        out.writeField(2, varint: group.proto.n)
        if let events { out.writeField(3, expecting: 48) { $0.writeImmutableBuffer(events.encoded()) } }
    }

    fileprivate init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        var group: (UInt64, UInt64) = (0, 0)
        var events: PartitionClock?
        while try reader.next() {
            switch reader.field {
            case 1: group.0 = try reader.varint()
            case 2: group.1 = try reader.varint()
            case 3: events = try reader.clock()
            default: try reader.skip()
            }
        }
        self.init(group: try Group(proto: group), events: events)
    }
}

extension ContextReply.Answer {
    fileprivate init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        self.init(request: 0, context: nil)
        while try reader.next() {
            switch reader.field {
            case 1: request = try reader.fixed64()
            case 2: context = try reader.vector()
            default: try reader.skip()
            }
        }
    }
}
