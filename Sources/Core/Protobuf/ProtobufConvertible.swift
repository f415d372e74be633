// Connects our value types to the messages that swift-protobuf generates. Generated types stay inside the codecs.

import CoteriePrimitives
import NIOCore
import SwiftProtobuf

/// A value that is sent or stored as a generated message.
package protocol ProtobufConvertible {
    associatedtype Proto: SwiftProtobuf.Message

    /// Checks what the schema cannot state: required fields, ranges and nested encodings.
    init(proto: Proto) throws(ProtobufError)

    /// Sets the fields of an empty message.
    func fill(_ proto: inout Proto)
}

extension ProtobufConvertible {
    package var proto: Proto {
        var proto = Proto()
        fill(&proto)
        return proto
    }

    package func encode(into out: inout ByteBuffer) { out.writeMessage(proto) }

    package init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        try self.init(proto: reader.unread.decoded())
    }
}

extension ByteBuffer {
    /// Appends the fields of a message in the order of their numbers.
    package mutating func writeMessage(_ message: some SwiftProtobuf.Message) {
        do {
            writeBytes(try message.serializedBytes(partial: true) as [UInt8])
        } catch {
            preconditionFailure("a \(type(of: message)) has 2 GiB or more: \(error)")
        }
    }

    /// The readable bytes as a message.
    package func decoded<M: SwiftProtobuf.Message>(as _: M.Type = M.self) throws(ProtobufError) -> M {
        try M { message in try withUnsafeReadableBytes { try message.merge(serializedBytes: $0.bytes, partial: true) } }
    }
}

extension SwiftProtobuf.Message {
    /// Decodes a message that is nested in a `bytes` field.
    package init(nestedIn bytes: some SwiftProtobufContiguousBytes) throws(ProtobufError) {
        try self.init { try $0.merge(serializedBytes: bytes, partial: true) }
    }

    /// Unknown fields are skipped. A missing `required` field is the caller's to report.
    fileprivate init(checking decode: (inout Self) throws -> Void) throws(ProtobufError) {
        self.init()
        do {
            try decode(&self)
            try WireTypeCheck.run(on: self)
        } catch let error as ProtobufError {
            throw error
        } catch BinaryDecodingError.truncated {
            throw .invalid("the message is cut off")
        } catch BinaryDecodingError.invalidUTF8 {
            throw .invalid("a string is not UTF-8")
        } catch {
            throw .invalid("not a protocol buffers message (\(error))")
        }
    }
}

/// Refuses a message that lacks a field.
package func require(_ isPresent: Bool, field: Int) throws(ProtobufError) {
    guard isPresent else { throw .missingField(field) }
}

/// A number of a message as a narrower type; refuses one that does not fit.
@inlinable package func narrow<T: FixedWidthInteger>(
    _ number: UInt64, _ name: String, to _: T.Type = T.self
) throws(ProtobufError) -> T {
    guard let value = T(exactly: number) else { throw .invalid("\(name) is \(number); allowed is 0 to \(T.max)") }
    return value
}

extension Array {
    /// The values of a repeated field.
    package init(protos: [Element.Proto]) throws(ProtobufError) where Element: ProtobufConvertible {
        self = try protos.map(Element.init(proto:))
    }
}
