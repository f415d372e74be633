// The entries that hold the TTL of a replicated type's key (`KeyTTL`). They lie among the type's own entries, so that they are merged,
// stored and repaired like those. No type may see them, so they must be found quickly in an object of any size.

import CoteriePrimitives
import NIOCore

extension Sibling {
    /// The first eight bytes of a mark. No built-in type has a payload that begins with 0xfe.
    @inlinable package static var ttlMarkTag: UInt64 { 0xfe54_544c_9c1d_7301 }

    @inlinable @inline(__always)
    package static func isTTLMark(_ payload: UnsafeRawBufferPointer) -> Bool {
        payload.count >= 8 && payload.loadUnaligned(as: UInt64.self) == ttlMarkTag.bigEndian
    }

    @inlinable @inline(__always)
    package var isTTLMark: Bool { payload.withUnsafeReadableBytes(Self.isTTLMark) }
}

extension Label {
    /// Another payload may have this label by chance.
    static let ttlMark = Label(kinds: 0, name: Name(ByteBuffer(integer: Sibling.ttlMarkTag)))
}

extension CausalObject {
    /// O(siblings), and O(√siblings) of an object in pages.
    package var ttlMarks: [Sibling] {
        var marks: [Sibling] = []
        switch siblings.storage {
        case .sole, .flat: siblings.visit { if $0.isTTLMark { marks.append($0) } }
        case .paged(let pages):
            guard pages.mayHaveTTLMarks else { break }
            for page in pages.pages where page.mayHaveTTLMarks {
                for slot in page.labels.indices where page.labels[slot] == .ttlMark && page.siblings[slot].isTTLMark {
                    marks.append(page.siblings[slot])
                }
            }
        }
        return marks
    }

    /// Whether `ttlMarks` has any.
    package var hasTTLMarks: Bool {
        siblings.isPaged ? !ttlMarks.isEmpty : siblings.anySatisfy { $0.isTTLMark }
    }

    /// The object as its type sees it. **It must never be stored.**
    package var withoutTTLMarks: CausalObject {
        let marks = ttlMarks
        if marks.isEmpty { return self }
        var rest = self
        rest.drop(marks.map(\.dot))
        return rest
    }

    /// Lets `change` drop any entry but the marks, which it does not see.
    package mutating func hidingTTLMarks<Result>(_ change: (inout CausalObject) -> Result) -> Result {
        guard hasTTLMarks else { return change(&self) }
        let marks = ttlMarks
        var rest = withoutTTLMarks
        let (count, result) = (rest.siblings.count, change(&rest))
        if rest.siblings.count != count {
            rest.siblings.replace([], with: marks)
            self = rest
        }
        return result
    }
}
