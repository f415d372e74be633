// The merge of two replicas' states of one key, and how two states lie to each other.
//
// Merge keeps the live dots that both have, and those that only one has and the other's context does not cover; contexts
// join by maximum. It is commutative, associative and idempotent: a join of the lattice that `compare` orders.

import NIOCore

extension CausalObject {
    /// Joins what another replica holds of the same key. O(siblings + entries of both); where one state dominates,
    /// nothing is copied but references.
    public mutating func merge(_ other: CausalObject) {
        switch context.compare(other.context) {
        case .same:
            if !hasSameDots(as: other) { keepUnlessDropped(by: other) }
        case .after:
            // What only the other has live is covered here: it was overwritten.
            keepUnlessDropped(by: other)
        case .before:
            var result = other
            result.keepUnlessDropped(by: self)
            self = result
        case .concurrent:
            keepUnlessDropped(by: other)
            if let dot = other.siblings.soleDot, !context.covers(dot) {
                siblings.insert(other.siblings[0])
            } else {
                siblings.replace([], with: other.siblings(unseenBy: context))
            }
            context.merge(other.context)
        }
    }

    /// Both states joined.
    public func merged(with other: CausalObject) -> CausalObject {
        if other.replaces(self) { return other }
        var result = self
        result.merge(other)
        return result
    }

    /// Whether this state has seen more than `other`, and is the merge of both.
    package func replaces(_ other: CausalObject) -> Bool {
        context.compare(other.context) == .after && !other.hasDropped(from: self)
    }

    /// How this state lies to `other`, siblings included: `before` means that a merge with `other` gives `other`.
    /// Equal contexts do not make equal states: a rule may have dropped a sibling at one of them.
    public func compare(with other: CausalObject) -> CausalOrder {
        switch context.compare(other.context) {
        case .concurrent: return .concurrent
        case .before: return hasDropped(from: other) ? .concurrent : .before
        case .after: return other.hasDropped(from: self) ? .concurrent : .after
        case .same:
            return CausalOrder(firstHasMore: hasDropped(from: other), secondHasMore: other.hasDropped(from: self))
        }
    }

    func siblings(unseenBy seen: VersionVector) -> [Sibling] {
        guard siblings.anySatisfy({ seen.covers($0.dot) }) else { return siblings.array }
        var unseen: [Sibling] = []
        siblings.visit { if !seen.covers($0.dot) { unseen.append($0) } }
        return unseen
    }

    /// Whether a sibling of `other` was seen here and is no longer live here.
    private func hasDropped(from other: CausalObject) -> Bool {
        var next = SiblingList.Place()
        return other.siblings.anySatisfy { hasDropped($0.dot, near: &next) }
    }

    @inline(__always)
    private func hasDropped(_ dot: Dot, near next: inout SiblingList.Place) -> Bool {
        !siblings.holds(dot, near: &next) && context.covers(dot)
    }

    package func hasSameDots(as other: CausalObject) -> Bool {
        guard siblings.count == other.siblings.count else { return false }
        if let dot = siblings.soleDot { return dot == other.siblings.dot(at: 0) }
        if case .flat(let own) = siblings.storage, case .flat(let others) = other.siblings.storage {
            return own.indices.allSatisfy { own[$0].dot == others[$0].dot }
        }
        return siblings.lacking(in: other.siblings, atMost: 1).isEmpty
    }

    /// Drops the siblings that `other` has seen and holds no longer.
    private mutating func keepUnlessDropped(by other: CausalObject) {
        var next = SiblingList.Place()
        drop(siblings.dots { other.hasDropped($0, near: &next) })
    }
}
