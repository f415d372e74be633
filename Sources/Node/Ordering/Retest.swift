// Whether a withdrawn batch's next attempt must be tested again (Rules, section 10, rule 7).
//
// The withdrawal has read the keys of the last attempt at a majority. That is enough for a command of one key. It is not enough for:
//   - a procedure that has now come to further keys, such as the pages behind a root that was stale;
//   - a procedure of several keys of which one has changed. The owners answered at different times, so the merge may show a plain write
//     without one that was acknowledged before it. Pages do not count here: no plain write touches them.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieWire

/// Compares an attempt with the one before it.
struct Retest {
    private let tested: [ObjectKey: VersionVector]
    private let context: GroupContext

    /// A command gives up when plain writes have overtaken it so often.
    static let mostTries = 8
    static let overtaken = Failure(
        .overloaded,
        "nothing was written: plain writes have changed the command's keys during each of \(mostTries) tries")

    init(after base: [OrderedBatch.Base], _ context: GroupContext) {
        (tested, self.context) = (Dictionary(base.map { ($0.key, $0.context) }) { $1 }, context)
    }

    func hasNewKeys(_ used: [ObjectKey]) -> Bool {
        !context.omits(.retestingNewKeys) && used.contains { tested[$0] == nil }
    }

    /// The keys must be pinned.
    func isOvertaken(_ used: [ObjectKey]) -> Bool {
        let heads = used.filter { !$0.isPage }
        return !context.omits(.retestingSeveralKeys) && heads.count > 1
            && heads.contains { key in tested[key].map { $0 != context.object(key)?.context } ?? false }
    }
}
