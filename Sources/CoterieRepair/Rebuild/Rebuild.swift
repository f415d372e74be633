// Taking over whole groups from other owners, batch by batch: a replica whose store was lost takes every group from
// every other owner (a write that it acknowledged may be at any one of them only); one that lacks events which every
// index has forgotten takes one group from one owner.
//
// A scan begins with the clock that its source had durably then; every object is read at or after that. When all of a
// group have come, of all its sources, the taker knows what their clocks know, and adopts them (design, section 4, rule
// 16; section 7, rule 2). A scan whose source has begun another incarnation, or does not serve any more, begins anew.
//
// Replicas that are rebuilt at once do not wait for each other: once an owner that serves has told what it has of a group, or
// where none serves, each takes what the others have as well, which vouches for nothing.

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

extension Layout {
    /// The other owners of a group, but for those that are lost for good: nobody waits for them.
    func sources(of group: Group, besides me: MemberNumber) -> [MemberNumber] {
        preferenceList(for: group).primaries.filter { $0 != me && member($0)?.standing != .lost }
    }
}

/// What is left to fetch, and what is asked for now.
struct Rebuild {
    /// One group, from one of its other owners.
    struct Part: Hashable, Comparable {
        let group: Group
        let source: MemberNumber

        static func < (a: Self, b: Self) -> Bool { a.group != b.group ? a.group < b.group : a.source < b.source }
    }

    /// How far a scan has come.
    struct Scanning {
        /// Where to go on; empty: at the beginning.
        var start = ByteBuffer()
        /// The source's incarnation in which it began.
        var life: UInt64 = 0
        /// What the source had handled then.
        var clock: PartitionClock?
        /// The keys that came.
        var seen: Set<ByteBuffer> = []
        /// Those whose record the source could not read: what it has handled of them is not deleted by that.
        var unreadable: Set<ByteBuffer> = []
        /// Whether the source was rebuilt itself, so that its objects may hold deleted values.
        var isUnvouched = false
        /// Whether its clock tells of a record that has not come, and is not to be adopted.
        var isClockWithheld = false
        /// The context of each object that has been merged; kept only by a replica that is rebuilt.
        var contexts: [ByteBuffer: VersionVector] = [:]
        /// Keys whose own object had a live dot that the source had handled, and that its object does not cover.
        var lacking: Set<ByteBuffer> = []

        /// Whether the source has handled the event, and nothing of it is left there: its tombstone is gone.
        func hasLost(_ dot: Dot, of key: ByteBuffer) -> Bool {
            hasHandled(dot) && (!seen.contains(key) || contexts[key]?.covers(dot) == false)
        }

        fileprivate mutating func compare(_ own: CausalObject, with other: CausalObject, of key: ByteBuffer) {
            contexts[key, default: VersionVector()].merge(other.context)
            if own.liveDots.contains(where: { hasHandled($0) && !other.holdsOrCovers($0) }) { lacking.insert(key) }
        }

        func hasHandled(_ dot: Dot) -> Bool { clock?.contains(dot) == true }
    }

    /// Not complete, by source.
    private var open: [Part: Scanning] = [:]
    /// Complete, and not adopted yet.
    private var gathered: [Part: Scanning] = [:]

    struct Asked: Equatable {
        let part: Part
        /// How often things had been tried again before it was asked.
        let retry: UInt64
    }

    /// A question that is not answered until things were so often tried again is asked again: the answer did not leave.
    static let patience: UInt64 = 10

    /// Refused since things were tried again: others come first.
    private var resting: Set<Part> = []
    /// Sources that are rebuilt themselves, as far as they said so last.
    private var rebuilding: Set<MemberNumber> = []
    /// Asked for, by exchange.
    private(set) var asked: [UInt64: Asked] = [:]
    /// Why sources do not serve, as far as they said so last.
    private(set) var refusals: [MemberNumber: ErrorCode] = [:]
    private(set) var total = 0
    private(set) var done = 0

    /// Nothing is to be fetched yet.
    init() {}

    /// Groups that are complete, and whose sources' clocks are adopted.
    private(set) var adopted: Set<Group> = []

    /// Every group that this member owns, from every other owner, but for those that it has.
    init(layout: Layout, me: MemberNumber, without adopted: Set<Group> = []) {
        self.adopted = adopted
        for group in layout.groups where layout.isOwner(me, of: group) && !adopted.contains(group) {
            for source in layout.sources(of: group, besides: me) { add(Part(group: group, source: source)) }
        }
    }

    var isComplete: Bool { open.isEmpty }

    /// The parts that are not complete, in no order.
    var openList: Dictionary<Part, Scanning>.Keys { open.keys }

    mutating func add(_ part: Part) {
        guard open[part] == nil, gathered[part] == nil else { return }
        open[part] = Scanning()
        total += 1
    }

    /// The next part that can be asked for now, of those sources, in order, under this number. `life` gives the incarnation of a source that can be
    /// reached.
    mutating func ask(
        _ exchange: UInt64, atOnce: Int, retry: UInt64, life: (MemberNumber) -> UInt64?
    ) -> (Part, start: ByteBuffer)? {
        guard asked.count < atOnce else { return nil }
        let busy = resting.union(asked.values.map(\.part))
        guard let part = open.keys.filter({ !busy.contains($0) && life($0.source) != nil }).min(),
            let current = life(part.source), var scanning = open[part]
        else { return nil }
        if scanning.life != current { scanning = Scanning(life: current) }
        open[part] = scanning
        asked[exchange] = Asked(part: part, retry: retry)
        return (part, scanning.start)
    }

    /// Whether what vouches for nothing is wanted, too: an owner that serves has told all of the group, or none serves.
    func takesUnvouched(_ group: Group) -> Bool {
        gathered.keys.contains { $0.group == group }
            || open.keys.allSatisfy { $0.group != group || rebuilding.contains($0.source) }
    }

    /// A batch begins to come: what the source has told is known before its objects are merged.
    mutating func receiving(
        _ exchange: UInt64, _ items: [ScannedObject], clock: PartitionClock?, isRebuilding: Bool
    ) {
        guard let part = asked[exchange]?.part else { return }
        refusals[part.source] = nil
        if isRebuilding {
            open[part]?.isUnvouched = true
        } else {
            rebuilding.remove(part.source)
        }
        if let clock { open[part]?.clock = clock }
        for item in items {
            let key = item.key.bytes.detached
            if item.object == nil { open[part]?.unreadable.insert(key) }
            open[part]?.seen.insert(key)
        }
    }

    /// An object of a scan is about to be merged into the own one.
    mutating func compare(
        _ own: CausalObject, with other: CausalObject, of key: ObjectKey, _ group: Group, _ source: MemberNumber
    ) {
        let part = Part(group: group, source: source)
        let key = key.bytes.detached
        open[part]?.compare(own, with: other, of: key)
        gathered[part]?.compare(own, with: other, of: key)
    }

    /// The scan goes on to its end, and is then abandoned.
    mutating func withholdClock(of part: Part) { open[part]?.isClockWithheld = true }

    /// The batch is merged, as far as nothing waits for the disk. Returns the part where its group is complete with it.
    mutating func received(_ exchange: UInt64, next: ByteBuffer?) -> Part? {
        guard let part = asked.removeValue(forKey: exchange)?.part, let scanning = open[part] else { return nil }
        if let next {
            open[part]?.start = next
            return nil
        }
        guard !scanning.isClockWithheld else {
            abandon(part.group)
            return nil
        }
        guard scanning.clock != nil else {
            open[part] = Scanning()  // A source that told no clock: from the beginning.
            return nil
        }
        open[part] = nil
        gathered[part] = scanning
        done += 1
        return open.keys.contains { $0.group == part.group } ? nil : part
    }

    /// What all sources of a group have told; empty where it was given up meanwhile.
    mutating func take(_ group: Group) -> [Scanning] {
        let parts = gathered.keys.filter { $0.group == group }.sorted()
        return parts.compactMap { gathered.removeValue(forKey: $0) }
    }

    mutating func isAdopted(_ group: Group) { adopted.insert(group) }

    /// The source is gone: its parts are asked for again later, from where they stood if it comes back in the same incarnation.
    mutating func interrupt(_ source: MemberNumber) {
        asked = asked.filter { $0.value.part.source != source }
        rebuilding.remove(source)
    }

    /// Asks again for what was asked so long ago that the answer must be lost.
    mutating func giveUp(at retry: UInt64) {
        asked = asked.filter { retry < $0.value.retry + Self.patience }
        resting = []
    }

    /// Something of this group could not be stored here: whatever was told of it is told again, from the beginning.
    mutating func restart(_ group: Group, from sources: [MemberNumber]) {
        for source in sources {
            let part = Part(group: group, source: source)
            asked = asked.filter { $0.value.part != part }
            gathered[part] = nil
            if open.updateValue(Scanning(), forKey: part) == nil { done -= 1 }
        }
    }

    /// As `restart`, where the replica serves: it lacks something still, and will ask again.
    mutating func abandon(_ group: Group) {
        asked = asked.filter { $0.value.part.group != group }
        for part in open.keys.filter({ $0.group == group }) {
            open[part] = nil
            done += 1
        }
        for part in gathered.keys.filter({ $0.group == group }) { gathered[part] = nil }
    }

    /// The question did not leave: it is asked again.
    mutating func unsent(_ exchange: UInt64) { asked[exchange] = nil }

    /// The source does not serve: what it told before is void.
    mutating func refused(_ exchange: UInt64, _ code: ErrorCode, isRebuilding: Bool) {
        guard let part = asked.removeValue(forKey: exchange)?.part else { return }
        if isRebuilding { rebuilding.insert(part.source) } else { rebuilding.remove(part.source) }
        refusals[part.source] = code
        resting.insert(part)
        open[part] = Scanning()
    }
}
