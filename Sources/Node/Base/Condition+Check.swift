// Checks a write's condition against what a majority holds.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import CoterieWire

extension Operation {
    /// The same without its condition, and with the context of what it replaces. Throws if the condition fails.
    /// - Parameter found: the object as clients are shown it.
    /// - Returns: nil for a delete that finds nothing to delete.
    package func resolved(against found: CausalObject) throws(Failure) -> Operation? {
        switch self {
        case .get, .update: return self
        case .put(let content, let context, let condition):
            if let failure = condition?.unmet(by: found) { throw failure }
            return .put(
                content, context: context ?? (condition?.replaces == true ? found.context : nil), condition: nil)
        case .delete(let context, let condition):
            if let failure = condition?.unmet(by: found) { throw failure }
            if context == nil, found.siblings.isEmpty { return nil }
            return .delete(context: context ?? found.context, condition: nil)
        }
    }
}

extension Condition {
    /// Why the condition fails; nil if it holds.
    fileprivate func unmet(by found: CausalObject) -> Failure? {
        let vtags = found.siblings.map { vtag(of: $0.dot) }
        switch self {
        case .absent:
            return found.siblings.isEmpty ? nil : refusal(.present, "match_found: there is a value already")
        case .present:
            return found.siblings.isEmpty ? refusal(.absent, "notfound: there is no value") : nil
        case .unmodified(let context, _):
            if found.siblings.isEmpty { return refusal(.absent, "notfound: there is no value") }
            return found.context.unmarked == context.unmarked
                ? nil : refusal(.modified, "modified: the object's context is another one now")
        case .anyVtag(let wanted):
            // A client that names only some siblings has not seen the others, and would replace them.
            let isMet = !vtags.isEmpty && vtags.allSatisfy(wanted.contains)
            return isMet || (vtags.count > 1 && wanted.contains(vtag(ofContext: found.context)))
                ? nil
                : refusal(
                    .modified,
                    "modified: not all siblings have a vtag that was asked for; there are: \(Self.list(vtags))")
        case .noVtag(let unwanted):
            return vtags.contains { unwanted.contains($0) }
                ? refusal(
                    .present, "match_found: a sibling has a vtag that was excluded; there are: \(Self.list(vtags))")
                : nil
        case .unmodifiedSince(let time):
            return Self.latest(found).map { $0 > time } == true
                ? refusal(.modified, "modified: there is a value written after the time given") : nil
        case .modifiedSince(let time):
            return Self.latest(found).map { $0 <= time } == true
                ? refusal(.notModified, "not modified: no value was written after the time given") : nil
        }
    }

    private func refusal(_ unmet: UnmetCondition, _ message: String) -> Failure {
        Failure(.preconditionFailed, message, unmet: unmet)
    }

    /// Whether a write without a context replaces the value that it was compared with. A condition on an existing value identifies that
    /// value.
    fileprivate var replaces: Bool {
        switch self {
        case .present, .anyVtag, .unmodified: true
        case .absent, .noVtag, .unmodifiedSince, .modifiedSince: false
        }
    }

    private static func latest(_ object: CausalObject) -> WallTime? {
        object.siblings.compactMap { Content.written(in: $0.payload)?.wall }.max()
    }

    private static func list(_ vtags: [String]) -> String { vtags.isEmpty ? "none" : vtags.joined(separator: ", ") }
}
