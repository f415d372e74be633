// A page of many groups. Each owner is asked once, for all of its groups, and this node first, so that few owners take part.
//
// Only owners that are responsive and do not lag answer for several groups. If a group has no such owner, the page is too wide, and the
// listener asks for fewer groups. A page of one group can still go to any owner.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// The parts of one wide page, and their answers so far.
struct WidePage {
    let page: ListPage
    private var answers: [ListedPage.Status] = []
    /// How many groups have no answer yet.
    private var open: Int
    /// Members that have refused a part, or have not answered.
    private var failed: [MemberNumber] = []

    init(_ page: ListPage) { (self.page, open) = (page, 1 + page.morePartitions.count) }

    /// Divides some of its groups among their owners; nil if no member is left for one of them.
    /// - Parameter members: those that may be asked, the preferred ones first.
    func parts(of groups: [Group], among members: [MemberNumber], in layout: Layout) -> [(MemberNumber, ListPage)]? {
        var (left, parts) = (groups, [(MemberNumber, ListPage)]())
        for member in members where !left.isEmpty && !failed.contains(member) {
            let owned = left.filter { layout.isOwner(member, of: $0) }
            guard !owned.isEmpty else { continue }
            left.removeAll { layout.isOwner(member, of: $0) }
            var part = page
            (part.groups, part.maxItems) = (owned, items(of: owned.count))
            parts.append((member, part))
        }
        return left.isEmpty ? parts : nil
    }

    /// The page ends where its shortest part does, so each part is asked for a little more than its share and no more.
    private func items(of groups: Int) -> UInt32 {
        let all = min(Int(page.maxItems), ListPage.recordsAtOnce)
        return UInt32(min(all, 5 * all * groups / (4 * (1 + page.morePartitions.count)) + 8))
    }

    mutating func exclude(_ member: MemberNumber) { failed.append(member) }

    /// Takes the answer to a part. Returns the page's own answer once that is known.
    mutating func take(_ status: ListedPage.Status, of part: ListPage) -> ListedPage.Status? {
        answers.append(status)
        open -= 1 + part.morePartitions.count
        return open == 0 ? page.merging(answers) : nil
    }
}
