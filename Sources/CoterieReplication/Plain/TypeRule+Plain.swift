// Which writes of each type are plain, and what they write. It is what NodeMachine+Mint.swift would.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import CoterieWire
import NIOCore

extension TypeRule {
    /// Whether it is plain, as far as can be told without the key's object.
    @inline(__always)
    func mayBePlain(_ operation: Operation) -> Bool {
        switch operation {
        case .put(let content, _, let condition):
            !isTyped && condition == nil && content.value.readableBytes <= PlainWrites.longestValue
        case .update(let bytes, nil, nil):
            bytes.readableBytes <= PlainWrites.longestValue
                && bytes.withUnsafeReadableBytes { assigning?.isAssignment($0) == true }
        case .get, .delete, .update: false
        }
    }

    /// Makes the payload of such an operation over the own object.
    /// - Returns: whether it discards a value that its client has not seen; nil where it is not plain after all.
    @inline(__always)
    func assign(
        _ operation: Operation, over own: borrowing SoleObject, at now: WallTime, into payload: inout ByteBuffer
    ) -> Bool? {
        switch operation {
        case .put(let content, let observed, _):
            let isUnseen = own.dot.map { observed?.covers($0) != true } ?? false
            if isUnseen, case .siblings = self { return nil }
            let latest = own.dot == nil ? nil : Content.written(inUsual: own.payload)
            guard own.dot == nil || latest != nil else { return nil }
            payload.clear()
            content.encode(into: &payload, written: .next(at: now, after: latest))
            return isUnseen
        case .update(let bytes, _, _):
            return bytes.withUnsafeReadableBytes { assigning?.assign($0, over: own, at: now, into: &payload) }
        case .get, .delete: return nil
        }
    }

    /// Nil where an object of this payload alone is not plain.
    @inline(__always)
    func entry(plain payload: UnsafeRawBufferPointer) -> PlainEntry? {
        isTyped ? assigning?.entry(plain: payload) : PlainEntry(end: nil)
    }

    var assigning: (any Assigning.Type)? {
        switch self {
        case .siblings, .lastWriterWins: nil
        case .typed(let type): type.assigning
        }
    }
}

extension Assigning {
    /// See `TypeRule.assign`.
    @inline(__always)
    static func assign(
        _ operation: UnsafeRawBufferPointer, over own: borrowing SoleObject, at now: WallTime,
        into payload: inout ByteBuffer
    ) -> Bool? {
        let replaced = own.dot == nil ? nil : own.payload
        var isPlain = false
        payload.clear()
        payload.write(atMost: operation.count + PlainEntry.growth) {
            isPlain = assign(operation, over: replaced, at: now, into: &$0)
        }
        return isPlain ? false : nil
    }
}
