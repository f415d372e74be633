// `EXISTS`, `TTL`, `STRLEN` and their like need a key's entries but not its values. A read for them carries a placeholder in the place
// of each long value, so every entry still decodes as usual.
//
//     placeholder := 0xFF, 23 zeros, the value's length in 8 bytes
//
// Every value of that length or more is replaced unless it is a number, so no user's value can be mistaken for a placeholder.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

extension RedisUnion {
    private static let placeholderBytes = 32
    private static let placeholderMark: UInt8 = 0xFF

    /// Numbers stay, since increments are added to them. No payload of the result keeps the record that it was read from alive.
    package static func omittingValues(of object: CausalObject) -> CausalObject {
        object.keeping(
            object.siblings.map { Sibling(dot: $0.dot, payload: withPlaceholder($0) ?? $0.payload.detached) })
    }

    /// The length of a string or field of an object whose values were omitted.
    package static func length(ofOmitted text: ByteBuffer) -> Int {
        guard text.readableBytes == placeholderBytes, text.readableBytesView.first == placeholderMark,
            let length = text.getInteger(at: text.writerIndex - 8, as: Int64.self)
        else { return text.readableBytes }
        return Int(length)
    }

    private static func withPlaceholder(_ sibling: Sibling) -> ByteBuffer? {
        guard sibling.payload.readableBytes > placeholderBytes,
            case .assigned(_, let value, _, _, _) = try? RedisEntry(sibling), value.readableBytes >= placeholderBytes,
            RedisNumber(value) == nil
        else { return nil }
        // The value is the end of the payload.
        var payload = ByteBuffer(bytes: sibling.payload.readableBytesView.dropLast(value.readableBytes))
        payload.writeInteger(placeholderMark)
        payload.writeRepeatingByte(0, count: placeholderBytes - 9)
        payload.writeInteger(Int64(value.readableBytes))
        return payload
    }
}
