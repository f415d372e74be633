// The index terms of a value.

import CoteriePrimitives
import NIOCore

extension Content {
    /// The terms in a payload; none if it is malformed. Every write asks, so a payload without terms is not decoded.
    package static func indexes(in payload: ByteBuffer) -> [NamedValue] {
        var fields = payload
        guard fields.readInteger(as: UInt8.self) == formatVersion else { return [] }
        var reader = ProtobufReader(fields)
        while (try? reader.next()) == true {
            if reader.field == 7 { return (try? Content(decoding: payload))?.indexes ?? [] }
            guard (try? reader.skip()) != nil else { break }
        }
        return []
    }

    /// This value with one more term, in an index whose name ends in `_bin`.
    public func indexed(_ index: String, _ term: String) -> Content {
        var content = self
        content.indexes.append(NamedValue(index, term))
        return content
    }

    /// The same for an index of numbers, whose name ends in `_int`.
    public func indexed(_ index: String, _ term: Int64) -> Content { indexed(index, String(term)) }
}
