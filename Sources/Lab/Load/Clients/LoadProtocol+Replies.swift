// Where a reply of each protocol ends, and whether it is a failure or has found nothing.
//
// The readers look at no more than that. A generator shares its cores with the server that it measures.

import CoteriePrimitives
import CoterieRiak
import CoterieWire
import Foundation
import NIOCore

/// Bytes that are no reply of the protocol: something else listens there.
struct ForeignReply: Error {}

extension LoadProtocol {
    /// Takes the first reply from the input. Nil while it is incomplete. Throws if the bytes are not of this protocol.
    package func readReply(from input: inout ByteBuffer) throws -> LoadReply? {
        switch self {
        case .riak: return try Self.riakReply(&input)
        case .native: return try Self.nativeReply(&input)
        case .redis, .http:
            var found = TextReader.Findings()
            let length = try input.withUnsafeReadableBytes { bytes in
                var reader = TextReader(bytes: bytes)
                let isWhole = try self == .redis ? reader.resp(&found) : reader.http(&found)
                return isWhole && reader.offset <= bytes.count ? reader.offset : nil
            }
            guard let length else { return nil }
            var reply = LoadReply(failure: found.failure, found: found.count)
            let start = input.readerIndex
            if let range = found.value {
                reply.value = input.getSlice(at: start + range.lowerBound, length: range.count)
            }
            if let range = found.context {
                reply.wireContext = input.getSlice(at: start + range.lowerBound, length: range.count)
            }
            input.moveReaderIndex(forwardBy: length)
            return reply
        }
    }

    private static let maxFrameBytes = Limits().maxFrameBytes

    /// Both binary protocols begin a frame with the length of what follows the header.
    private static func frame(_ input: inout ByteBuffer, headerBytes: Int) throws -> ByteBuffer? {
        guard let length = input.peekInteger(as: UInt32.self) else { return nil }
        guard length <= maxFrameBytes else { throw ForeignReply() }
        return input.readSlice(length: headerBytes + Int(length))
    }

    private static func riakReply(_ input: inout ByteBuffer) throws -> LoadReply? {
        guard var body = try frame(&input, headerBytes: 4) else { return nil }
        body.moveReaderIndex(forwardBy: 4)
        guard let code = body.readInteger(as: UInt8.self) else { throw ForeignReply() }
        var (fields, reply) = (ProtobufReader(body), LoadReply(found: 0))
        switch code {
        case AnswerCode.error:
            let (name, message) = try error(in: body, codeField: 2, messageField: 1)
            let isUnknown = message.hasSuffix("(outcome unknown)")
            return LoadReply(failure: LoadFailure(name, message, outcome: isUnknown ? .unknown : .notApplied))
        case RequestCode.get.answer:
            while try fields.next() {
                switch fields.field {
                case 1:
                    reply.found? += 1
                    reply.value = try field(1, in: fields.slice())
                case 2: reply.wireContext = try fields.slice()
                default: try fields.skip()
                }
            }
        case RequestCode.index.answer: reply.found = min(body.readableBytes, 1)
        case RequestCode.fetchTyped.answer: reply.found = try field(3, in: body) == nil ? 0 : 1
        case RequestCode.ping.answer, RequestCode.put.answer, RequestCode.delete.answer, RequestCode.updateTyped.answer:
            reply.found = nil
        default: throw ForeignReply()
        }
        return reply
    }

    /// Skips the frames that answer nothing.
    private static func nativeReply(_ input: inout ByteBuffer) throws -> LoadReply? {
        while var body = try frame(&input, headerBytes: Frame.headerBytes) {
            let kind = body.getInteger(at: body.readerIndex + 9, as: UInt8.self).flatMap(MessageKind.init)
            body.moveReaderIndex(forwardBy: Frame.headerBytes)
            switch kind {
            case .hello: return LoadReply()
            case .refused: return LoadReply(failure: LoadFailure("refused", String(buffer: body).debugDescription))
            case .response: return try nativeResponse(body)
            default: continue
            }
        }
        return nil
    }

    /// A `Response` of coterie.proto.
    private static func nativeResponse(_ body: ByteBuffer) throws -> LoadReply {
        var fields = ProtobufReader(body)
        while try fields.next() {
            switch fields.field {
            case 3:
                // An object is a version byte, its context and the number of its siblings. A procedure has an answer instead.
                var object = try fields.slice()
                guard object.readInteger(as: UInt8.self) != nil else { throw ForeignReply() }
                var (context, reply) = (object, LoadReply())
                for _ in 0 ..< (object.readVarint() ?? 0) {
                    guard object.readVarint() != nil, object.readInteger(as: UInt64.self) != nil,
                        object.readVarint() != nil, object.readVarint() != nil
                    else { throw ForeignReply() }
                }
                reply.wireContext = context.readSlice(length: context.readableBytes - object.readableBytes)
                let siblings = Int(clamping: object.readVarint() ?? 0)
                reply.found = try siblings > 0 ? siblings : field(7, in: body) == nil ? 0 : 1
                return reply
            case 4: return LoadReply()
            case 5:
                let (name, message) = try error(in: fields.slice(), codeField: 1, messageField: 2)
                return LoadReply(failure: LoadFailure(name, message, outcome: .unknown))
            default: try fields.skip()
            }
        }
        throw ForeignReply()
    }

    private static func field(_ number: Int, in message: ByteBuffer) throws -> ByteBuffer? {
        var fields = ProtobufReader(message)
        while try fields.next() {
            if fields.field == number { return try fields.slice() }
            try fields.skip()
        }
        return nil
    }

    private static func error(in body: ByteBuffer, codeField: Int, messageField: Int) throws -> (String, String) {
        var (fields, code, message) = (ProtobufReader(body), "error", "")
        while try fields.next() {
            switch fields.field {
            case messageField: message = try fields.string()
            case codeField: code = UInt16(exactly: try fields.varint()).flatMap(ErrorCode.init)?.description ?? code
            default: try fields.skip()
            }
        }
        return (code, message)
    }
}

/// Reads the two protocols that are made of lines. Its functions return false while more bytes have to come, or leave `offset`
/// behind the end of the bytes.
private struct TextReader {
    struct Findings {
        var failure: LoadFailure?
        var count: Int?
        var value: Range<Int>?
        var context: Range<Int>?
    }

    let bytes: UnsafeRawBufferPointer
    var offset = 0

    /// An error, a nil or an empty array at any depth decides for the whole reply.
    mutating func resp(_ found: inout Findings) throws -> Bool {
        var missing = 1
        while missing > 0 {
            guard offset < bytes.count else { return false }
            let sign = Unicode.Scalar(bytes[offset])
            guard sign == "$" || sign == "+" || sign == ":" || sign == "*" || sign == "-" else { throw ForeignReply() }
            guard let rest = line()?.dropFirst() else { return false }
            missing -= 1
            switch sign {
            case "+": break
            case ":": found.value = rest
            case "-":
                let text = text(rest)
                let code = text.prefix { $0 != " " }
                found.failure = LoadFailure(
                    String(code), String(text.dropFirst(code.count + 1)),
                    outcome: text.hasSuffix("(the write may have been applied)") ? .unknown : .notApplied)
            case _ where behind("-1", in: rest) != nil: found.count = 0
            case "$":
                found.count = found.count ?? 1
                found.value = take(try number(rest))
                offset += 2
            default:
                let elements = try number(rest)
                found.count = elements == 0 ? 0 : found.count ?? 1
                missing += elements
            }
        }
        return true
    }

    mutating func http(_ found: inout Findings) throws -> Bool {
        guard bytes.first.map({ $0 == UInt8(ascii: "H") }) ?? true else { throw ForeignReply() }
        guard let first = line() else { return false }
        guard let rest = behind("http/1.", in: first) else { throw ForeignReply() }
        let status = try number(rest.dropFirst(2).prefix(3))
        var (length, isChunked, code, isUnknown) = (0, false, Range<Int>?.none, false)
        while true {
            guard let header = line() else { return false }
            if header.isEmpty { break }
            if let value = behind("content-length: ", in: header) { length = try number(value) }
            if behind("transfer-encoding: ", in: header) != nil { isChunked = true }
            if let value = behind("x-riak-vclock: ", in: header) { found.context = value }
            guard status >= 300 else { continue }
            if let value = behind("x-coterie-error: ", in: header) { code = value }
            if behind("x-coterie-outcome: unknown", in: header) != nil { isUnknown = true }
        }
        // Of a body in chunks, the first one is looked at.
        var body = take(length)
        while isChunked {
            guard let size = try line().map({ try number($0, radix: 16) }) else { return false }
            let chunk = take(size)
            if body.isEmpty { body = chunk }
            offset += 2
            isChunked = size > 0
        }
        guard offset <= bytes.count else { return false }
        switch status {
        case 200: (found.count, found.value) = (behind(#"{"keys":[]"#, in: body) == nil ? 1 : 0, body)
        case 201 ... 299: break
        // A heading, and a line for each sibling.
        case 300: found.count = max(2, bytes[body].count { $0 == UInt8(ascii: "\n") } - 1)
        case _ where code.map(text) == "not_found": found.count = 0
        default:
            found.failure = LoadFailure(
                code.map(text) ?? "status \(status)", String(text(body).prefix { !$0.isNewline }),
                outcome: isUnknown ? .unknown : .notApplied)
        }
        return true
    }

    private mutating func take(_ count: Int) -> Range<Int> {
        offset += count
        return offset - count ..< offset
    }

    /// Without its CR LF.
    private mutating func line() -> Range<Int>? {
        guard offset < bytes.count, let start = bytes.baseAddress,
            let end = memchr(start + offset, 0x0a, bytes.count - offset).map({ start.distance(to: $0) })
        else { return nil }
        defer { offset = end + 1 }
        return offset ..< max(offset, end - 1)
    }

    private func text(_ range: Range<Int>) -> String { String(decoding: bytes[range], as: UTF8.self) }

    private func number(_ range: Range<Int>, radix: Int = 10) throws(ForeignReply) -> Int {
        guard (1 ... 9).contains(range.count) else { throw ForeignReply() }
        var sum = 0
        for index in range {
            let byte = Int(bytes[index])
            let digit = byte <= 0x39 ? byte - 0x30 : (byte | 0x20) - 0x57
            guard digit >= 0, digit < radix else { throw ForeignReply() }
            sum = sum * radix + digit
        }
        return sum
    }

    /// What follows the prefix, whose letters may have either case.
    private func behind(_ prefix: StaticString, in range: Range<Int>) -> Range<Int>? {
        let count = prefix.utf8CodeUnitCount
        guard range.count >= count else { return nil }
        for index in 0 ..< count where bytes[range.lowerBound + index] | 0x20 != prefix.utf8Start[index] | 0x20 {
            return nil
        }
        return range.dropFirst(count)
    }
}
