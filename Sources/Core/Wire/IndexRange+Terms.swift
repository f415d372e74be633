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

    /// Whether the index has entries of its own. The two others are the order of the keys, and their terms say nothing new.
    public var isStored: Bool { index != Self.keys && index != Self.bucket }

    /// The terms within the range that a stored value has; none where the payload is no value with metadata.
    public func terms(of payload: ByteBuffer, key: ByteBuffer) -> [ByteBuffer] {
        if index == Self.keys { return contains(key) ? [key] : [] }
        if index == Self.bucket { return [least] }
        return Content.indexes(in: payload).compactMap { entry in
            guard isIndex(named: entry.name) else { return nil }
            let term = ByteBuffer(string: entry.value)
            return contains(term) ? term : nil
        }
    }

    /// Names have no case, as in Riak, whatever case a value was stored with.
    private func isIndex(named name: String) -> Bool {
        index.withUnsafeReadableBytes { index in
            index.elementsEqual(name.utf8)
                || String(validating: index, as: UTF8.self)?.lowercased().utf8.elementsEqual(name.lowercased().utf8)
                    == true
        }
    }

    public func contains(_ term: ByteBuffer) -> Bool {
        let order = order
        let key = order.sortKey(of: term)
        return !key.isOrderedBefore(order.sortKey(of: least)) && !order.sortKey(of: greatest).isOrderedBefore(key)
    }

    package var order: TermOrder { TermOrder(ofIndex: index) }

    private func precedes(_ a: ByteBuffer, _ b: ByteBuffer) -> Bool {
        let order = order
        return order.sortKey(of: a).isOrderedBefore(order.sortKey(of: b))
    }

    /// Sorted, each once.
    public func ordered(_ terms: [ByteBuffer]) -> [ByteBuffer] {
        guard terms.count > 1 else { return terms }
        return terms.sorted(by: precedes).reduce(into: []) { if $0.last != $1 { $0.append($1) } }
    }
}
