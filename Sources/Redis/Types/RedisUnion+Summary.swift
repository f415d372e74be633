// What `coterie explain` and `COTERIE.EXPLAIN` say about the entries of a Redis key.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

extension RedisUnion: Summarizing {
    package static func summary(of sibling: Sibling) -> PayloadSummary {
        let (text, written) = (try? RedisEntry(sibling)).map(describe) ?? (nil, nil)
        // An ordered assignment's rank is no time of writing.
        return PayloadSummary(text: text, written: sibling.dot.replica.isOrdered ? nil : written)
    }

    private static func describe(_ entry: RedisEntry) -> (String?, HybridTime?) {
        func place(_ cell: RedisCell) -> String { cell == .string ? "" : "\"\(String(buffer: cell.name))\": " }
        switch entry {
        case .assigned(let cell, let value, let time, let until, _):
            let end = until.map { " until \($0.milliseconds)" } ?? ""
            if cell.family == .sortedSet {
                let bits: UInt64 = value.getInteger(at: value.readerIndex) ?? 0
                return ("\(place(cell))\(Double(bitPattern: bits))", time)
            }
            return ("\(place(cell))\(value.readableBytes) bytes assigned\(end)", time)
        case .tally(let cell, let number, _): return ("\(place(cell))\(number) added in all", nil)
        case .member(let member, _): return ("\"\(String(buffer: member))\"", nil)
        case .sketch(let sketch, _): return (PayloadSummary.text(ofSketch: sketch), nil)
        case .sketchFolding(let entry): return (entry.text(of: PayloadSummary.text(ofSketch:)), nil)
        case .taken(let parts): return ("\(parts.count) sums of one owner were removed", nil)
        case .lifetime(let until, _, _): return (until.map { "until \($0.milliseconds)" } ?? "for ever", nil)
        case .mark(let until, _): return ("this owner's additions expire at \(until.milliseconds)", nil)
        case .continuation(let origin, _, _): return ("keeps the TTL of \(origin)", nil)
        case .list(let node): return ("a list of \(node.readableBytes) bytes", nil)
        case .tree(_, let id): return ("the elements are in the pages of tree \(String(id, radix: 16))", nil)
        case .leftover(let id): return ("the pages of tree \(String(id, radix: 16)) are being removed", nil)
        }
    }
}
