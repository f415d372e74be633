// Answers of both versions of the Redis serialization protocol (redis.io, "RESP protocol description"). What the second
// version has no sign for it gets in the form that its clients expect.

import CoteriePrimitives
import NIOCore

/// The protocol that a client has chosen with `HELLO`.
enum RESPVersion: Int, Sendable {
    case two = 2
    case three = 3
}

/// What holds several answers.
enum RESPAggregate { case array, set, map }

/// An answer, or a part of one.
enum RESPValue: Sendable {
    case ok
    case simple(String)
    case error(RESPError)
    case integer(Int64)
    case bulk(ByteBuffer)
    case null
    /// No array, where one could be.
    case nullArray
    case array([RESPValue])
    case set([RESPValue])
    /// Keys and values in turn.
    case map([RESPValue])
    indirect case table(TableAnswer)
    case double(Double)
    /// Text for people.
    case text(String)

    static func string(_ text: String) -> Self { .bulk(ByteBuffer(string: text)) }
    static func count(_ count: Int) -> Self { .integer(Int64(count)) }
    static func flag(_ isSo: Bool) -> Self { .integer(isSo ? 1 : 0) }
    static func bulkOrNull(_ value: ByteBuffer?) -> Self { value.map { .bulk($0) } ?? .null }

    /// The bytes that are counted for the sign, number and ends of lines around a value.
    static let framing = 24

    /// Its bytes when it is written, or a few more. O(parts): one string may be in an answer a million times.
    var length: Int {
        switch self {
        case .ok, .integer, .null, .nullArray, .double: Self.framing
        case .bulk(let bytes): bytes.readableBytes + Self.framing
        case .simple(let text), .text(let text): text.utf8.count + 4 + Self.framing
        case .table(let answer): answer.length
        case .error(let error): error.description.utf8.count + 3
        case .array(let parts), .set(let parts), .map(let parts): parts.reduce(Self.framing) { $0 + $1.length }
        }
    }
}

/// A command that is answered with an error; the connection goes on. Its text begins with one of Redis' words for the kind.
struct RESPError: Error, Hashable, Sendable, CustomStringConvertible {
    let description: String

    init(_ text: String) { description = text }

    static func bad(_ text: String) -> Self { Self("ERR " + text) }
    static let syntax = Self("ERR syntax error")
}

extension ByteBuffer {
    mutating func write(_ value: RESPValue, _ version: RESPVersion) {
        switch value {
        case .ok: writeStaticString("+OK\r\n")
        case .simple(let text): writeLine("+", text)
        case .error(let error):
            // A line's end within would end the answer.
            writeLine("-", String(error.description.map { $0.isNewline ? " " : $0 }))
        case .integer(let number): writeHead(":", number)
        case .bulk(let bytes): bytes.withUnsafeReadableBytes { writeBulk($0) }
        case .table(let answer): answer.write(to: &self, version)
        case .null: writeStaticString(version == .two ? "$-1\r\n" : "_\r\n")
        case .nullArray: writeStaticString(version == .two ? "*-1\r\n" : "_\r\n")
        case .array(let parts): write(parts, as: .array, version)
        case .set(let parts): write(parts, as: .set, version)
        case .map(let parts): write(parts, as: .map, version)
        case .double(let number):
            if version == .two { write(.string(number.redisText), version) } else { writeLine(",", number.redisText) }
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
        default: writeHead("*", Int64(parts))
        }
    }

    private mutating func writeLine(_ sign: Unicode.Scalar, _ text: String) {
        writeInteger(UInt8(ascii: sign))
        writeString(text)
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
        if number < 0 { byte(UInt8(ascii: "-")) }
        digits(number.magnitude)
        endLine()
    }

    private mutating func digits(_ number: UInt64) {
        if number >= 10 { digits(number / 10) }
        byte(UInt8(ascii: "0") + UInt8(number % 10))
    }

    package mutating func endLine() { integer(UInt16(0x0d0a)) }
}

extension Double {
    /// As Redis writes numbers: whole ones without a point.
    var redisText: String {
        if isInfinite { return self < 0 ? "-inf" : "inf" }
        if let whole = Int64(exactly: self), abs(self) < 0x1p53 { return "\(whole)" }
        return "\(self)"
    }
}
