// What one payload says, for people: `coterie explain` shows the events of a key by it. Nothing decides anything by it.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// A type of another module that describes its own payloads.
package protocol Summarizing: Sendable {
    static func summary(of sibling: Sibling) -> PayloadSummary
}

/// What can be told of the payload behind one live dot.
public struct PayloadSummary: Hashable, Sendable {
    /// In short, where the value that this dot alone would make says less than the payload: additions of counters.
    public let text: String?
    /// When it was written, by its minter's hybrid clock; nil of types whose payloads have no time.
    public let written: HybridTime?

    package init(text: String?, written: HybridTime?) { (self.text, self.written) = (text, written) }

    /// Of a live dot of this type. Bytes that the type does not understand say nothing.
    public init(of sibling: Sibling, type: AnyReplicatedType) {
        switch type.name {
        case ReplicatedSiblings.name, LastWriterWins.name:
            text = nil
            written = Content.written(in: sibling.payload)
        case ReplicatedRegister.name:
            text = nil
            // An ordered assignment has only the rank of what it replaced.
            written = sibling.dot.replica.isOrdered ? nil : ReplicatedRegister.rank(ofValue: sibling.payload)
        case ReplicatedCounter.name:
            text = (try? CounterEntry(sibling)).map(Self.text)
            written = nil
        case ReplicatedMaximum.name, ReplicatedMinimum.name:
            (text, written) = ((try? SummaryEntry<ReplicatedMaximum.Part>(sibling))?.text { "\($0.number)" }, nil)
        case DistinctCount.name: (text, written) = ((try? SummaryEntry(sibling))?.text(of: Self.text(ofSketch:)), nil)
        default:
            let summary = type.summarizing?.summary(of: sibling)
            (text, written) = (summary?.text, summary?.written)
        }
    }

    private static func text(of entry: CounterEntry) -> String {
        switch entry {
        case .addition(let amount, let id): signed(amount) + (id.map { " as \($0)" } ?? "")
        case .fold(let sum, let anchor): "\(signed(sum)) folded, while #\(anchor.counter) is live"
        case .closing(let last, _): "up to #\(last.counter) about to be folded"
        case .taken(let names): "a reset took \(names.count) with names"
        case .exclusion(let exclusion): exclusion.text
        case .stamp(let last, let time): "up to #\(last.counter) there at \(time.milliseconds)"
        case .expiry(let last, let round): "ids up to #\(last.counter) expired in round \(round)"
        }
    }

    package static func text(ofSketch sketch: DistinctSketch) -> String { "about \(sketch.estimate) elements" }

    private static func signed(_ amount: Int64) -> String { amount < 0 ? "\(amount)" : "+\(amount)" }
}

extension SummaryEntry {
    /// Nil of an offer, whose value says it all.
    package func text(of describe: (Part) -> String) -> String? {
        switch self {
        case .offer: nil
        case .closing: "earlier offers about to be folded"
        case .fold(_, let part): "\(describe(part)) folded"
        case .exclusion(let exclusion): exclusion.text
        }
    }
}

extension Exclusion {
    fileprivate var text: String { "folds without \(members.map { "\($0)" }.joined(separator: ", "))" }
}
