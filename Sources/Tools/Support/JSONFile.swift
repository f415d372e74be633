// JSON files that users write or edit, with errors that say where the file is wrong.

import CoterieAPI
import CoterieConfig
import CoteriePrimitives
import Foundation
import NIOCore

/// A file of well-formed JSON.
package struct JSONFile {
    private let path: String
    private let bytes: [UInt8]
    package let root: JSONValue

    private static let maxBytes = 64 << 20

    /// `JSONDecoder` gives no position for a syntax error and accepts a name twice, so the file is parsed first.
    package init(_ path: String) throws(CommandFailure) {
        self.path = path
        let bytes: [UInt8]
        do { bytes = try UserFile.bytes(at: path, limit: Self.maxBytes) } catch { throw CommandFailure(error) }
        self.bytes = bytes
        do {
            root = try JSONValue(parsing: ByteBuffer(bytes: bytes))
        } catch {
            let (line, column) = UserFile.position(of: error.offset, in: bytes)

            throw CommandFailure(.badData, "\(path):\(line):\(column): \(error.reason.printable)")
        }
    }

    package func decode<Value: Decodable>(_ type: Value.Type) throws(CommandFailure) -> Value {
        do {
            return try JSONDecoder().decode(type, from: Data(bytes))
        } catch {
            throw CommandFailure(.badData, "\(path): \(Self.text(of: error))")
        }
    }

    /// What is wrong, after the names that lead to it.
    private static func text(of error: any Error) -> String {
        func place(_ path: [any CodingKey]) -> String {
            path.isEmpty
                ? "" : path.map { $0.intValue.map { "[\($0)]" } ?? $0.stringValue }.joined(separator: ".") + ": "
        }
        switch error as? DecodingError {
        case .keyNotFound(let key, let context): return "\(place(context.codingPath))\"\(key.stringValue)\" is missing"
        case .typeMismatch(_, let context), .valueNotFound(_, let context), .dataCorrupted(let context):
            return place(context.codingPath) + context.debugDescription
        default: return "\(error)"
        }
    }
}
