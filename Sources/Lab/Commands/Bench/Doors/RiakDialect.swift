// RpbGetReq and RpbPutReq of Riak's protocol buffers (riak.proto, beside the door).

import CoteriePrimitives
import CoterieRiak
import CoterieRing
import CoterieWire
import NIOCore

struct RiakDialect: Dialect {
    /// The fields that all gets have alike, and all puts.
    private var ofGets = ByteBuffer()
    private var ofPuts = ByteBuffer()
    private var output = ByteBuffer()
    private var frames = FrameReader(maxBytes: Limits().maxFrameBytes)

    init(_ plan: BenchPlan, at endpoint: Endpoint) {
        ofGets.writePresent(1, string: plan.bucket)
        ofPuts = ofGets
        ofGets.writePresent(13, string: plan.type)
        ofPuts.writePresent(16, string: plan.type)
        if let r = plan.options.r { ofGets.writePresent(3, varint: UInt64(SymbolicQuorum.code(of: r))) }
        if let w = plan.options.w { ofPuts.writePresent(5, varint: UInt64(SymbolicQuorum.code(of: w))) }
        if let dw = plan.options.dw { ofPuts.writePresent(6, varint: UInt64(SymbolicQuorum.code(of: dw))) }
    }

    mutating func ask(_ request: BenchRequest) {
        let (code, common) = request.value == nil ? (RequestCode.get, ofGets) : (.put, ofPuts)
        output.writeFrame(code.rawValue) { body in
            body.writeImmutableBuffer(common)
            body.writeField(2, bytes: request.key.key)
            guard let value = request.value else { return }
            body.writeField(4, expecting: value.readableBytes + 2) { $0.writeField(1, bytes: value) }
        }
    }

    mutating func takeOutput() -> [ByteBuffer] {
        defer { output.clear() }
        return [output]
    }

    mutating func receive(_ bytes: ByteBuffer) { frames.receive(bytes) }

    mutating func nextAnswer() throws(ForeignAnswer) -> BenchAnswer? {
        do {
            guard let frame = try frames.next() else { return nil }
            switch frame.code {
            case RequestCode.put.answer: return .stored()
            case RequestCode.get.answer: return .found(values: try Self.values(in: frame.body))
            case AnswerCode.error: return .failed(try Self.failure(in: frame.body))
            default: throw ForeignAnswer()
            }
        } catch {
            throw ForeignAnswer()
        }
    }

    /// Of an RpbGetResp.
    private static func values(in body: ByteBuffer) throws(ProtobufError) -> Int {
        var (reader, count) = (ProtobufReader(body), 0)
        while try reader.next() {
            if reader.field == 1 { count += 1 }
            try reader.skip()
        }
        return count
    }

    /// Of an RpbErrorResp.
    private static func failure(in body: ByteBuffer) throws(ProtobufError) -> BenchFailure {
        var (reader, message, code) = (ProtobufReader(body), "", "error")
        while try reader.next() {
            switch reader.field {
            case 1: message = try reader.string()
            case 2: code = UInt16(exactly: try reader.varint()).flatMap(ErrorCode.init)?.description ?? code
            default: try reader.skip()
            }
        }
        return BenchFailure(
            code: code, message: message, outcome: message.hasSuffix("(outcome unknown)") ? .unknown : .notApplied)
    }
}
