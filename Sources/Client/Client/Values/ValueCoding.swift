// How a program's own values become bytes, and back.

import NIOCore

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// Encodes and decodes values of one kind.
public struct ValueCoding<Value: Sendable>: Sendable {
    /// What the values are stored as: other clients see it.
    public let contentType: String
    /// The same bytes for the same value, always: clients that resolve siblings at the same time then write the same.
    public let encode: @Sendable (Value) throws -> ByteBuffer
    public let decode: @Sendable (ByteBuffer) throws -> Value

    public init(
        contentType: String, encode: @escaping @Sendable (Value) throws -> ByteBuffer,
        decode: @escaping @Sendable (ByteBuffer) throws -> Value
    ) {
        self.contentType = contentType
        self.encode = encode
        self.decode = decode
    }
}

extension ValueCoding where Value: Codable {
    /// JSON, its keys sorted; dates as ISO 8601, with the digits that they need to come back equal.
    public static var json: ValueCoding {
        ValueCoding(contentType: "application/json") { value in
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
            encoder.dateEncodingStrategy = .custom(ExactDate.encode)
            return ByteBuffer(bytes: try encoder.encode(value))
        } decode: { bytes in
            let decoder = JSONDecoder()
            decoder.dateDecodingStrategy = .custom(ExactDate.decode)
            return try decoder.decode(Value.self, from: Data(bytes.readableBytesView))
        }
    }
}
