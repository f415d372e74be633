// Answers of both versions of the Redis serialization protocol (redis.io, "RESP protocol description"). What the second
// version has no sign for it gets in the form that its clients expect.

import CoteriePrimitives
import CoterieRedisCommands
import NIOCore

/// The protocol that a client has chosen with `HELLO`.
enum RESPVersion: Int, Sendable {
    case two = 2
    case three = 3
}

/// What holds several answers.
enum RESPAggregate { case array, set, map, push }

extension ByteBuffer {
    /// A message to a subscriber, or the confirmation of a subscription.
    init(push parts: [RESPValue], _ version: RESPVersion) {
        self.init()
        reserveCapacity(RESPValue.array(parts).length)
        write(parts, as: .push, version)
    }

    mutating func write(_ value: RESPValue, _ version: RESPVersion) {
        switch value {
        case .ok: writeStaticString("+OK\r\n")
        case .simple(let text): writeLine("+", text)
        case .error(let error): writeLine("-", error.description)
        case .integer(let number): writeHead(":", number)
        case .bulk(let bytes): bytes.withUnsafeReadableBytes { writeBulk($0) }
        case .pairs(let parts):
            guard version == .three else { return write(parts, as: .array, version) }
            writeHead(of: .array, parts: parts.count / 2, version)
            for first in stride(from: 0, to: parts.count - 1, by: 2) {
                write([parts[first], parts[first + 1]], as: .array, version)
            }
        case .null: writeStaticString(version == .two ? "$-1\r\n" : "_\r\n")
        case .nullArray: writeStaticString(version == .two ? "*-1\r\n" : "_\r\n")
        case .array(let parts): write(parts, as: .array, version)
        case .set(let parts): write(parts, as: .set, version)
        case .map(let parts): write(parts, as: .map, version)
        case .double(let number):
            if version == .two { write(.string(number.redisText), version) } else { writeLine(",", number.redisText) }
        case .boolean(let isSo):
            if version == .two { write(.flag(isSo), version) } else { writeLine("#", isSo ? "t" : "f") }
        case .bigNumber(let digits):
            if version == .two { write(.string(digits), version) } else { writeLine("(", digits) }
        case .text(let text):
            if version == .two { return write(.string(text), version) }
            writeHead("=", Int64(text.utf8.count + 4))
            writeStaticString("txt:")
            writeString(text)
            writeStaticString("\r\n")
        }
    }

    private mutating func write(_ parts: [RESPValue], as aggregate: RESPAggregate, _ version: RESPVersion) {
        writeHead(of: aggregate, parts: parts.count, version)
        for part in parts { write(part, version) }
    }

    /// Of a map, keys and values are parts alike.
    mutating func writeHead(of aggregate: RESPAggregate, parts: Int, _ version: RESPVersion) {
        switch (aggregate, version) {
        case (.map, .three): writeHead("%", Int64(parts / 2))
        case (.set, .three): writeHead("~", Int64(parts))
        case (.push, .three): writeHead(">", Int64(parts))
        default: writeHead("*", Int64(parts))
        }
    }

    /// A line's end within the text would end the answer.
    private mutating func writeLine(_ sign: Unicode.Scalar, _ text: String) {
        writeInteger(UInt8(ascii: sign))
        writeBytes(text.utf8.lazy.map { $0 == UInt8(ascii: "\r") || $0 == UInt8(ascii: "\n") ? UInt8(ascii: " ") : $0 })
        writeStaticString("\r\n")
    }

    @inline(__always)
    mutating func writeBulk(_ bytes: UnsafeRawBufferPointer) {
        write(atMost: bytes.count + 25) {
            $0.head("$", Int64(bytes.count))
            $0.raw(bytes)
            $0.endLine()
        }
    }

    mutating func writeHead(_ sign: Unicode.Scalar, _ number: Int64) {
        write(atMost: 23) { $0.head(sign, number) }
    }
}

extension ByteWriter {
    /// A sign, a number and the end of the line: at most 23 bytes.
    package mutating func head(_ sign: Unicode.Scalar, _ number: Int64) {
        byte(UInt8(ascii: sign))
        decimal(number)
        endLine()
    }

    package mutating func endLine() { integer(UInt16(0x0d0a)) }
}
