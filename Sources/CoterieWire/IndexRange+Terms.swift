// Which terms of an index a value has. Two indexes are there by themselves: `$key`, whose terms are the keys, and `$bucket`,
// in which every key has the bucket's one term.

import CoteriePrimitives
import CoterieTypes
import NIOCore

extension IndexRange {
    /// The index whose terms are the keys themselves.
    public static let keys = ByteBuffer(string: "$key")
    /// The index in which all keys are.
    public static let bucket = ByteBuffer(string: "$bucket")

    /// The keys that begin with a prefix, and the first name behind them. Nil if no name is behind them: the prefix has only bytes 0xff.
    init?(keysAround prefix: ByteBuffer) {
        let bytes = Array(prefix.readableBytesView)
        guard let last = bytes.lastIndex(where: { $0 < .max }) else { return nil }
        self.init(index: Self.keys, least: prefix, greatest: ByteBuffer(bytes: bytes[..<last] + [bytes[last] + 1]))
    }

    /// Whether terms are told where they are asked for: those of the indexes that are there by themselves say nothing new.
    public var tellsTerms: Bool { index != Self.keys && index != Self.bucket }

    private var isNumeric: Bool {
        index.readableBytesView.suffix(4).elementsEqual("_int".utf8) {
            $0 == $1 || ($1 != UInt8(ascii: "_") && $0 | 0x20 == $1)
        }
    }

    /// The terms within the range that a stored value has; none where the payload is no value with metadata.
    public func terms(of payload: ByteBuffer, key: ByteBuffer) -> [ByteBuffer] {
        if index == Self.keys { return contains(key) ? [key] : [] }
        if index == Self.bucket { return [least] }
        guard let content = try? Content(decoding: payload), !content.indexes.isEmpty else { return [] }
        // Names have no case, as in Riak, whatever case a value was stored with.
        guard let name = String(validating: index.readableBytesView, as: UTF8.self)?.lowercased() else { return [] }
        return content.indexes.compactMap { entry in
            guard name.utf8.elementsEqual(entry.name.lowercased().utf8) else { return nil }
            let term = ByteBuffer(string: entry.value)
            return contains(term) ? term : nil
        }
    }

    public func contains(_ term: ByteBuffer) -> Bool { !precedes(term, least) && !precedes(greatest, term) }

    /// A term, in the order of its index. What is no number sorts by its bytes, behind all numbers; "07" and "7" are the same term.
    struct Term: Comparable {
        let bytes: ByteBuffer
        fileprivate let number: Int64?

        static func == (a: Self, b: Self) -> Bool { a.number == b.number && (a.number != nil || a.bytes == b.bytes) }

        static func < (a: Self, b: Self) -> Bool {
            switch (a.number, b.number) {
            case (let x?, let y?): x < y
            case (_?, nil): true
            case (nil, _?): false
            case (nil, nil): a.bytes.isOrderedBefore(b.bytes)
            }
        }
    }

    func term(_ bytes: ByteBuffer) -> Term {
        Term(bytes: bytes, number: isNumeric ? Int64(String(buffer: bytes)) : nil)
    }

    private func precedes(_ a: ByteBuffer, _ b: ByteBuffer) -> Bool { term(a) < term(b) }

    /// Sorted, each once.
    public func ordered(_ terms: [ByteBuffer]) -> [ByteBuffer] {
        guard terms.count > 1 else { return terms }
        return terms.sorted(by: precedes).reduce(into: []) { if $0.last != $1 { $0.append($1) } }
    }
}
