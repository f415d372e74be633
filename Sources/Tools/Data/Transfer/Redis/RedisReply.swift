// The replies of a Redis server, in the second version of its protocol (redis.io, "RESP protocol description").

import NIOCore

package enum RedisReply: Equatable, Sendable {
    /// A simple or a bulk string.
    case bytes(ByteBuffer)
    case integer(Int)
    case null
    case error(String)
    case array([RedisReply])

    var bytes: ByteBuffer? { if case .bytes(let bytes) = self { bytes } else { nil } }
    var integer: Int? { if case .integer(let number) = self { number } else { nil } }
    var error: String? { if case .error(let text) = self { text } else { nil } }

    var elements: [RedisReply]? { if case .array(let items) = self { items } else { nil } }
    var text: String? { bytes.map { String(buffer: $0) } }

    /// Of an array its strings, and of a string itself.
    var strings: [ByteBuffer] {
        if case .array(let items) = self { items.compactMap(\.bytes) } else { bytes.map { [$0] } ?? [] }
    }

    /// The reply of `SCAN` and its kin. The cursor is nil behind the last page.
    var page: (cursor: ByteBuffer?, items: [ByteBuffer])? {
        guard case .array(let parts) = self, parts.count == 2, let cursor = parts[0].bytes,
            case .array(let items) = parts[1]
        else { return nil }
        return (cursor == ByteBuffer(string: "0") ? nil : cursor, items.compactMap(\.bytes))
    }
}

/// It keeps the arrays that have begun, so that a long reply is parsed once, however it arrives.
struct RedisReplyDecoder: NIOSingleStepByteToMessageDecoder {
    struct NotRedis: Error {}

    private static let mostLineBytes = 64 << 10
    /// Redis' own limit of a string.
    private static let mostStringBytes = 512 << 20
    private static let mostLevels = 8

    private var open: [(count: Int, items: [RedisReply])] = []

    mutating func decode(buffer: inout ByteBuffer) throws -> RedisReply? {
        while var reply = try element(from: &buffer) {
            while !open.isEmpty {
                open[open.count - 1].items.append(reply)
                guard open[open.count - 1].items.count == open[open.count - 1].count else { break }
                reply = .array(open.removeLast().items)
            }
            if open.isEmpty { return reply }
        }
        return nil
    }

    mutating func decodeLast(buffer: inout ByteBuffer, seenEOF: Bool) throws -> RedisReply? {
        try decode(buffer: &buffer)
    }

    /// The next thing that has no parts; the arrays that begin before it are opened. Nil where bytes are missing.
    private mutating func element(from buffer: inout ByteBuffer) throws -> RedisReply? {
        while true {
            var rest = buffer
            guard let (sign, line) = try Self.line(from: &rest) else { return nil }
            var reply: RedisReply?
            switch (sign, Int(String(buffer: line))) {
            case ("+", _): reply = .bytes(line)
            case ("-", _): reply = .error(String(buffer: line))
            case (":", let number?): reply = .integer(number)
            case ("$", -1), ("*", -1): reply = .null
            case ("$", let length?) where (0 ... Self.mostStringBytes).contains(length):
                guard let bytes = rest.readSlice(length: length), rest.readSlice(length: 2) != nil else { return nil }
                reply = .bytes(bytes)
            case ("*", 0): reply = .array([])
            case ("*", let count?) where count > 0 && open.count < Self.mostLevels: open.append((count, []))
            default: throw NotRedis()
            }
            buffer = rest
            if let reply { return reply }
        }
    }

    private static func line(from buffer: inout ByteBuffer) throws -> (sign: Unicode.Scalar, text: ByteBuffer)? {
        guard let sign = buffer.readInteger(as: UInt8.self) else { return nil }
        guard "+-:$*".utf8.contains(sign) else { throw NotRedis() }
        guard let length = buffer.withUnsafeReadableBytes({ $0.firstIndex(of: UInt8(ascii: "\r")) }) else {
            guard buffer.readableBytes <= mostLineBytes else { throw NotRedis() }
            return nil
        }
        guard let text = buffer.readSlice(length: length), buffer.readSlice(length: 2) != nil else { return nil }
        return (Unicode.Scalar(sign), text)
    }
}
