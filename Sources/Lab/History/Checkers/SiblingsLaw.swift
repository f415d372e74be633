// Siblings are bounded: no key has more than is promised, and a key of the type `lww` has one value at most.
//
// The bound holds for plain writes and for ordered ones, each by themselves. A plain write does not wait for an ordered one that is
// under way, so neither can count the other.
//
// O(answers) per key.

import CoterieCausality
import CoteriePrimitives
import CoterieRing

enum SiblingsLaw {
    static func check(_ history: KeyHistory) -> [Violation] {
        var found = Findings(.siblings, history)
        let most = history.rule.kind == .lww ? 1 : history.promise.maximumSiblings
        for answer in history.answers {
            guard let siblings = answer.siblings else { continue }
            let ordered = history.rule.kind == .lww ? 0 : siblings.count { $0.dot.replica.isOrdered }
            let count = max(ordered, siblings.count - ordered)
            guard count > most else { continue }
            found.add(answer.ids, "\(answer.name) shows \(count) siblings; at most \(most) are allowed")
        }
        return found.violations
    }
}
