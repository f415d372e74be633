// The progress of copying whole groups from other owners, batch by batch. A replica whose store was lost copies every group from every
// other owner, because a write that it acknowledged may be at only one of them. A replica that lacks events which every index has forgotten
// copies one group from one owner.
//
// A scan begins with the source's durable clock, and every object is read after that. When all scans of a group are complete, the receiver
// has all that those clocks name, and adopts them (Rules, section 4, rule 16; section 7, rule 2). A scan starts again if its source
// changes incarnation or stops serving.
//
// Replicas that rebuild at the same time do not wait for each other. Once a serving owner has sent the group, or if none serves, each also
// copies what the others have. That content is *unvouched*.

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

extension Layout {
    /// The other owners of a group, without those that are declared lost.
    func sources(of group: Group, besides me: MemberNumber) -> [MemberNumber] {
        preferenceList(for: group).primaries.filter { $0 != me && member($0)?.standing != .lost }
    }
}

/// The scans that remain, and the requests in flight.
struct Rebuild {
    /// One group, from one of its other owners.
    struct Part: Hashable, Comparable {
        let group: Group
        let source: MemberNumber

        static func < (a: Self, b: Self) -> Bool { a.group != b.group ? a.group < b.group : a.source < b.source }
    }

    /// How far a scan has come.
    struct Scanning {
        /// The key at which to continue; empty: at the beginning.
        var start = ByteBuffer()
        /// The source's incarnation when the scan began.
        var life: UInt64 = 0
        /// The source's clock when the scan began.
        var clock: PartitionClock?
        /// The round in which the first batch left the source.
        var round = UInt64.max
        /// The keys that have arrived.
        var seen: Set<ByteBuffer> = []
        /// Keys whose record the source could not read. Their absence does not prove a delete.
        var unreadable: Set<ByteBuffer> = []
        /// Whether the source was itself rebuilding, or the scan is too old, so that its objects may hold deleted values.
        var isUnvouched = false
        /// Whether the source's clock names a record that has not arrived, so that the clock must not be adopted.
        var isClockWithheld = false
        /// The context of each merged object. Only a rebuilding replica keeps them.
        var contexts: [ByteBuffer: VersionVector] = [:]
        /// Keys whose local object had a live dot that the source has handled, but whose object at the source does not cover that dot.
        var lacking: Set<ByteBuffer> = []

        /// Whether the source has handled the event and has no trace of it: the event was deleted, and the tombstone is gone.
        func hasLost(_ dot: Dot, of key: ByteBuffer) -> Bool {
            hasHandled(dot) && (!seen.contains(key) || contexts[key]?.covers(dot) == false)
        }

        fileprivate mutating func compare(_ own: CausalObject, with other: CausalObject, of key: ByteBuffer) {
            contexts[key, default: VersionVector()].merge(other.context)
            if own.liveDots.contains(where: { hasHandled($0) && !other.holdsOrCovers($0) }) { lacking.insert(key) }
        }

        func hasHandled(_ dot: Dot) -> Bool { clock?.contains(dot) == true }
    }

    /// Scans that are not complete.
    private var open: [Part: Scanning] = [:]
    /// Scans that are complete, and not adopted yet.
    private var gathered: [Part: Scanning] = [:]

    struct Asked: Equatable {
        let part: Part
        /// The count of retry ticks when the request was sent.
        let retry: UInt64
    }

    /// A request that is unanswered after this many retry ticks is sent again, because its answer was not sent.
    static let patience: UInt64 = 10

    /// Parts that were refused since the last retry tick. Other parts go first.
    private var resting: Set<Part> = []
    /// Sources whose last answer said that they are rebuilding.
    private var rebuilding: Set<MemberNumber> = []
    /// Requests in flight, by correlation id.
    private(set) var asked: [UInt64: Asked] = [:]
    /// The last refusal of each source that does not serve.
    private(set) var refusals: [MemberNumber: ErrorCode] = [:]
    private(set) var total = 0
    private(set) var done = 0

    /// A rebuild with nothing to fetch yet.
    init() {}

    /// Groups that are complete, and whose sources' clocks are adopted.
    private(set) var adopted: Set<Group> = []

    /// Fetches every group that this member owns from every other owner, except the groups that are already adopted.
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

    /// Picks the first part that can be requested now, and records the request under `exchange`. `life` returns the incarnation of a
    /// reachable source.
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

    /// Whether unvouched content is wanted too: a serving owner has sent the whole group, or none serves.
    func takesUnvouched(_ group: Group) -> Bool {
        gathered.keys.contains { $0.group == group }
            || open.keys.allSatisfy { $0.group != group || rebuilding.contains($0.source) }
    }

    /// Records what a batch says, before its objects are merged.
    mutating func receiving(
        _ exchange: UInt64, _ items: [ScannedObject], clock: PartitionClock?, round: UInt64, isRebuilding: Bool
    ) {
        guard let part = asked[exchange]?.part else { return }
        refusals[part.source] = nil
        if isRebuilding {
            open[part]?.isUnvouched = true
        } else {
            rebuilding.remove(part.source)
        }
        if let clock {
            open[part]?.clock = clock
            open[part]?.round = round
        }
        for item in items {
            let key = item.key.bytes.detached
            if item.object == nil { open[part]?.unreadable.insert(key) }
            open[part]?.seen.insert(key)
        }
    }

    /// Called before an object of a scan is merged into the local one.
    mutating func compare(
        _ own: CausalObject, with other: CausalObject, of key: ObjectKey, _ group: Group, _ source: MemberNumber
    ) {
        let part = Part(group: group, source: source)
        let key = key.bytes.detached
        open[part]?.compare(own, with: other, of: key)
        gathered[part]?.compare(own, with: other, of: key)
    }

    /// The scan runs to its end, and is then abandoned.
    mutating func withholdClock(of part: Part) { open[part]?.isClockWithheld = true }

    /// The batch is merged, except for objects that wait for the disk. Returns the part if it completes its group.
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
            open[part] = Scanning()  // The source sent no clock, so the scan starts again.
            return nil
        }
        open[part] = nil
        gathered[part] = scanning
        done += 1
        return open.keys.contains { $0.group == part.group } ? nil : part
    }

    /// Removes and returns the group's complete scans; empty if the group was abandoned meanwhile.
    mutating func take(_ group: Group) -> [Scanning] {
        let parts = gathered.keys.filter { $0.group == group }.sorted()
        return parts.compactMap { gathered.removeValue(forKey: $0) }
    }

    mutating func isAdopted(_ group: Group) { adopted.insert(group) }

    /// The source has disconnected. Its scans resume if it returns in the same incarnation, and start again otherwise.
    mutating func interrupt(_ source: MemberNumber) {
        asked = asked.filter { $0.value.part.source != source }
        rebuilding.remove(source)
    }

    /// Gives up requests whose answers must be lost, so that they are sent again.
    mutating func giveUp(at retry: UInt64) {
        asked = asked.filter { retry < $0.value.retry + Self.patience }
        resting = []
    }

    /// Starts the group's scans again, because something of the group could not be stored.
    mutating func restart(_ group: Group, from sources: [MemberNumber]) {
        for source in sources {
            let part = Part(group: group, source: source)
            asked = asked.filter { $0.value.part != part }
            gathered[part] = nil
            if open.updateValue(Scanning(), forKey: part) == nil { done -= 1 }
        }
    }

    /// Like `restart`, for a replica that serves. The scans are dropped: the replica still lacks events, and will ask again.
    mutating func abandon(_ group: Group) {
        asked = asked.filter { $0.value.part.group != group }
        for part in open.keys.filter({ $0.group == group }) {
            open[part] = nil
            done += 1
        }
        for part in gathered.keys.filter({ $0.group == group }) { gathered[part] = nil }
    }

    /// The request was not sent, and will be repeated.
    mutating func unsent(_ exchange: UInt64) { asked[exchange] = nil }

    /// The source does not serve, so what it has sent so far is void.
    mutating func refused(_ exchange: UInt64, _ code: ErrorCode, isRebuilding: Bool) {
        guard let part = asked.removeValue(forKey: exchange)?.part else { return }
        if isRebuilding { rebuilding.insert(part.source) } else { rebuilding.remove(part.source) }
        refusals[part.source] = code
        resting.insert(part)
        open[part] = Scanning()
    }
}
