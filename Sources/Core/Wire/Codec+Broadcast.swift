// Codecs of a broadcast and of its reply.

import CoteriePrimitives
import NIOCore

extension BroadcastRequest {
    func encode(into out: inout ByteBuffer) {
        out.write(atMost: 50 + broadcast.name.readableBytes + broadcast.payload.readableBytes) {
            $0.field(1, varint: correlationID)
            $0.field(2, varint: UInt64(broadcast.topic))
            if broadcast.name.readableBytes > 0 { $0.present(3, bytes: broadcast.name) }
            if broadcast.payload.readableBytes > 0 { $0.present(4, bytes: broadcast.payload) }
        }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        self.init(correlationID: 0, broadcast: Broadcast(topic: 0, name: ByteBuffer()))
        while try reader.next() {
            switch reader.field {
            case 1: correlationID = try reader.varint()
            case 2: broadcast.topic = try reader.integer()
            case 3: broadcast.name = try reader.slice()
            case 4: broadcast.payload = try reader.slice()
            default: try reader.skip()
            }
        }
    }
}

extension BroadcastReply {
    func encode(into out: inout ByteBuffer) {
        out.write(atMost: answers.reduce(20) { $0 + 12 + $1.readableBytes }) {
            $0.field(1, varint: correlationID)
            for answer in answers { $0.present(2, bytes: answer) }
        }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        self.init(correlationID: 0, answers: [])
        while try reader.next() {
            switch reader.field {
            case 1: correlationID = try reader.varint()
            case 2: answers.append(try reader.slice())
            default: try reader.skip()
            }
        }
    }
}
