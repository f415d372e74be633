// What a command answers, in neither version of the protocol yet. It travels from the owner that ran the command to the listener.

import CoteriePrimitives
import CoterieTypes
import NIOCore

/// An answer, or a part of one.
package enum RESPValue: Hashable, Sendable {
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
    /// Members and values in turn: one flat array in RESP2, an array of pairs in RESP3.
    case pairs([RESPValue])
    case double(Double)
    /// Text for people.
    case text(String)
    /// Only scripts answer with these two. RESP2 has an integer and a string for them.
    case boolean(Bool)
    case bigNumber(String)

    package static func string(_ text: String) -> Self { .bulk(ByteBuffer(string: text)) }
    package static func count(_ count: Int) -> Self { .integer(Int64(count)) }
    package static func flag(_ isSo: Bool) -> Self { .integer(isSo ? 1 : 0) }
    package static func bulkOrNull(_ value: ByteBuffer?) -> Self { value.map { .bulk($0) } ?? .null }

    /// The bytes that are counted for the sign, number and ends of lines around a value.
    package static let framing = 24
    /// How deeply aggregates may lie within one another.
    package static let deepest = 128

    /// Its bytes when it is written, or a few more. O(parts): one string may be in an answer a million times.
    package var length: Int {
        switch self {
        case .ok, .integer, .null, .nullArray, .double, .boolean: Self.framing
        case .bulk(let bytes): bytes.readableBytes + Self.framing
        case .simple(let text), .text(let text), .bigNumber(let text): text.utf8.count + 4 + Self.framing
        case .error(let error): error.description.utf8.count + 3
        case .array(let parts), .set(let parts), .map(let parts), .pairs(let parts):
            parts.reduce(Self.framing) { $0 + $1.length }
        }
    }
}

/// A command that is answered with an error; the connection goes on. Its text begins with one of Redis' words for the kind.
package struct RESPError: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String
    /// The whole transaction or script ends here, and nothing of it is applied. No script can catch such an error.
    package let isFatal: Bool

    package init(_ text: String, isFatal: Bool = false) { (description, self.isFatal) = (text, isFatal) }

    package static func bad(_ text: String) -> Self { Self("ERR " + text) }
    package static let syntax = Self("ERR syntax error")

    package static func wrongCount(for name: String) -> Self {
        .bad("wrong number of arguments for '\(name.lowercased())' command")
    }
}

extension RESPValue: Canonical {
    package func append(to out: inout ByteBuffer) {
        func write(_ kind: UInt8, _ rest: (some Canonical)?) {
            out.writeInteger(kind)
            rest?.append(to: &out)
        }
        switch self {
        case .ok: write(0, nil as Bool?)
        case .null: write(1, nil as Bool?)
        case .nullArray: write(2, nil as Bool?)
        case .simple(let text): write(3, ByteBuffer(string: text))
        case .error(let error): write(4, ByteBuffer(string: error.description))
        case .text(let text): write(5, ByteBuffer(string: text))
        case .integer(let number): write(6, number)
        case .double(let number): write(7, number.bitPattern)
        case .bulk(let bytes): write(8, bytes)
        case .array(let parts): write(9, parts)
        case .set(let parts): write(10, parts)
        case .map(let parts): write(11, parts)
        case .pairs(let parts): write(12, parts)
        case .boolean(let isSo): write(13, isSo)
        case .bigNumber(let digits): write(14, ByteBuffer(string: digits))
        }
    }

    package init(from reader: inout TypeReader) throws(TypeFault) { try self.init(from: &reader, depth: 0) }

    private init(from reader: inout TypeReader, depth: Int) throws(TypeFault) {
        func text() throws(TypeFault) -> String { String(buffer: try reader.lengthPrefixed("text")) }
        func parts() throws(TypeFault) -> [Self] {
            guard depth <= Self.deepest else {
                throw reader.fault("more than \(Self.deepest) aggregates in one another")
            }
            return try (0 ..< reader.count("parts")).map { (_) throws(TypeFault) in
                try Self(from: &reader, depth: depth + 1)
            }
        }
        switch try reader.byte("kind") {
        case 0: self = .ok
        case 1: self = .null
        case 2: self = .nullArray
        case 3: self = .simple(try text())
        case 4: self = .error(RESPError(try text()))
        case 5: self = .text(try text())
        case 6: self = .integer(try reader.signed("number"))
        case 7: self = .double(Double(bitPattern: try reader.varint("number")))
        case 8: self = .bulk(try reader.lengthPrefixed("string"))
        case 9: self = .array(try parts())
        case 10: self = .set(try parts())
        case 11: self = .map(try parts())
        case 12: self = .pairs(try parts())
        case 13: self = .boolean(try Bool(from: &reader))
        case 14: self = .bigNumber(try text())
        case let other: throw reader.fault("there is no answer \(other)")
        }
    }
}
