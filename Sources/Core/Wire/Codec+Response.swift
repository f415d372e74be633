// Codec of the answer to a client request, with its receipt.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

extension Response {
    func encode(into out: inout ByteBuffer) {
        switch reply.result {
        case .object(let object):
            let size = object.encodedSize
            encode(into: &out, resultBytes: size) { $0.present(3, object: object, size: size) }
        case .stored(let context, let object):
            let size = object?.encodedSize ?? 0
            encode(into: &out, resultBytes: 50 + ByteWriter.mostDotSize * context.count + size) {
                $0.present(4) {
                    $0.present(1) { $0.vector(context) }
                    if let object { $0.present(2, object: object, size: size) }
                }
            }
        case .failed(let failure):
            var fields = ByteBuffer()
            failure.encode(into: &fields)
            encode(into: &out, resultBytes: fields.readableBytes) { $0.present(5, bytes: fields) }
        }
    }

    /// `result` writes one field, whose value has at most `resultBytes`.
    @inline(__always)
    private func encode(into out: inout ByteBuffer, resultBytes: Int, result: (inout ByteWriter) -> Void) {
        out.write(atMost: 100 + resultBytes + reply.receipt.mostBytes + (reply.answer?.readableBytes ?? 0)) {
            $0.field(1, fixed64: id.origin)
            $0.field(2, varint: id.sequence)
            result(&$0)
            $0.present(6) { reply.receipt.encode(into: &$0) }
            if let answer = reply.answer { $0.present(7, bytes: answer) }
        }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var fields = Fields()
        try fields.read(&reader)
        guard let result = fields.result.take() else { throw .missingField(3) }
        guard fields.hasReceipt else { throw .missingField(6) }
        let receipt = exchange(&fields.receipt, with: Fields.noReceipt)
        self.init(id: fields.id, reply: ClientReply(result: result, receipt: receipt, answer: fields.answer.take()))
    }

    /// Filled in place: as local variables these 225 bytes would be copied twice for each field.
    private struct Fields {
        var id = RequestID(origin: 0, sequence: 0)
        var result: ClientResult?
        var receipt = noReceipt
        var hasReceipt = false
        var answer: ByteBuffer?

        static var noReceipt: Receipt { Receipt(coordinator: MemberNumber(0), epoch: Epoch(0)) }

        @inline(never)
        mutating func read(_ reader: inout ProtobufReader) throws(ProtobufError) {
            while try reader.next() {
                switch reader.field {
                case 1: id.origin = try reader.fixed64()
                case 2: id.sequence = try reader.varint()
                case 3: result = .object(try reader.object())
                case 4: result = try reader.message(ClientResult.init(stored:))
                case 5: result = .failed(try Failure(decoding: reader.message()))
                case 6:
                    try reader.message { (reader) throws(ProtobufError) in
                        while try reader.next() { try receipt.readField(&reader) }
                    }
                    hasReceipt = true
                case 7: answer = try reader.slice()
                default: try reader.skip()
                }
            }
        }
    }
}

extension ClientResult {
    fileprivate init(stored reader: inout ProtobufReader) throws(ProtobufError) {
        var context = VersionVector()
        var object: CausalObject?
        while try reader.next() {
            switch reader.field {
            case 1: context = try reader.vector()
            case 2: object = try reader.object()
            default: try reader.skip()
            }
        }
        self = .stored(context: context, object: object)
    }
}

extension Failure {
    fileprivate func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: UInt64(code.rawValue))
        out.writeField(2, string: message)
        out.writeField(3, varint: UInt64(outcome.rawValue))
        out.writeField(4, varint: UInt64(unmet?.rawValue ?? 0))
        out.writeField(14, varint: UInt64(storedBytes))
    }

    /// An outcome that is absent or not known is *unknown*: nothing may be called unapplied without saying so.
    fileprivate init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        self.init(.internalError, "", outcome: .unknown)
        while try reader.next() {
            switch reader.field {
            case 1: code = try reader.errorCode()
            case 2: message = try reader.string()
            case 3: outcome = UInt8(exactly: try reader.varint()).flatMap(Outcome.init(rawValue:)) ?? .unknown
            case 4: unmet = UInt8(exactly: try reader.varint()).flatMap(UnmetCondition.init(rawValue:))
            case 14: storedBytes = try reader.integer()
            default: try reader.skip()
            }
        }
    }
}

extension Receipt {
    fileprivate var mostBytes: Int {
        17 * 20 + ByteWriter.mostDotSize + 20 * answers.count + (zone.map { 60 + $0.name.utf8.count } ?? 0)
    }

    fileprivate func encode(into out: inout ByteWriter) {
        out.field(1, varint: UInt64(coordinator.rawValue))
        out.field(2, varint: epoch.rawValue)
        out.field(3, count: asked.n)
        out.field(4, count: asked.quorum)
        out.field(5, count: asked.primary)
        out.field(6, count: asked.durable)
        out.field(7, count: asked.nodeConfirms)
        out.field(8, count: met)
        out.field(9, count: metPrimary)
        out.field(10, count: metDurable)
        for place in answers.indices { out.present(11) { answers[place].encode(into: &$0) } }
        out.field(12, zigzag: duration.nanoseconds)
        if let written { out.present(13) { $0.dot(written) } }
        out.field(14, varint: round)
        out.field(15, varint: isRanked ? 1 : 0)
        if let position { out.present(16, varint: position) }
        if let zone { out.present(17) { zone.encode(into: &$0) } }
        if let expires { out.present(18, zigzag: expires.milliseconds) }
    }

    /// Adds the field to those that it has: a message that stands twice is merged, as protobuf has it.
    @inline(__always)
    mutating func readField(_ reader: inout ProtobufReader) throws(ProtobufError) {
        switch reader.field {
        case 1: coordinator = try reader.member()
        case 2: epoch = try reader.epoch()
        case 3: asked.n = try reader.count()
        case 4: asked.quorum = try reader.count()
        case 5: asked.primary = try reader.count()
        case 6: asked.durable = try reader.count()
        case 7: asked.nodeConfirms = try reader.count()
        case 8: met = try reader.count()
        case 9: metPrimary = try reader.count()
        case 10: metDurable = try reader.count()
        case 11:
            guard answers.count < Limits.maxResponders else { throw .valueOutOfRange(field: 11) }
            answers.append(try reader.message(Responder.init(decoding:)))
        case 12: duration = try reader.span()
        case 13:
            written = try reader.withBytes { $0.wholeDot }
            if written == nil { throw .valueOutOfRange(field: 13) }
        case 14: round = try reader.varint()
        case 15: isRanked = try reader.varint() != 0
        case 16: position = try reader.varint()
        case 17: zone = try reader.message(Zone.init(decoding:))
        case 18: expires = try reader.wallTime()
        default: try reader.skip()
        }
    }
}

extension Receipt.Zone {
    fileprivate func encode(into out: inout ByteWriter) {
        if !name.isEmpty { out.present(1, bytes: ByteBuffer(string: name)) }
        out.field(2, count: owners)
        out.field(3, count: met)
    }

    fileprivate init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        self.init(name: "", owners: 0, met: 0)
        while try reader.next() {
            switch reader.field {
            case 1: name = try reader.string()
            case 2: owners = try reader.count()
            case 3: met = try reader.count()
            default: try reader.skip()
            }
        }
    }
}

extension Responder {
    /// At most 10 bytes.
    fileprivate func encode(into out: inout ByteWriter) {
        out.field(1, varint: UInt64(member.rawValue))
        out.field(2, varint: UInt64(role.rawValue))
        out.field(3, varint: UInt64(answer.rawValue))
    }

    fileprivate init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        var member = MemberNumber(0)
        var role: Role?
        var answer: Answer?
        while try reader.next() {
            switch reader.field {
            case 1: member = try reader.member()
            case 2: role = try reader.choice()
            case 3: answer = try reader.choice()
            default: try reader.skip()
            }
        }
        guard let role else { throw .missingField(2) }
        guard let answer else { throw .missingField(3) }
        self.init(member: member, role: role, answer: answer)
    }
}
