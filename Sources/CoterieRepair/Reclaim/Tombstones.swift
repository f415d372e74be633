// The tombstones of one store that are on their way out, in the order in which they may go.
//
// A tombstone waits until every owner has all events of its key, rests for five rounds, and goes (design, section 4, rule
// 9). Only so many are remembered; those that found no room are met again by a walk over the store, which also finds
// those that an earlier incarnation has left.

import CoteriePrimitives
import CoterieReplica
import CoterieRing
import DequeModule
import NIOCore

/// Where a walk over the store's keys has come to.
struct TombstoneWalk: Equatable {
    /// False: it looks for keys that expire or are handed back alone. It would queue each tombstone once more.
    var findsTombstones = true
    /// Those that are left, the one that it is in first; nil: it has not begun. Groups that come later hold nothing that
    /// was not remembered when it was stored.
    var groups: ArraySlice<Group>?
    /// The key to go on with; empty: the group's first.
    var start = ByteBuffer()
    /// A record is being read from disk; the step goes on behind it, with so many keys.
    var isReading = false
    var left = 0
}

/// The queue of one replica.
struct Tombstones {
    /// So many rounds a tombstone rests. Two are proved unsafe; four are enough where no store goes back.
    static let rest: UInt64 = 5

    /// Some owner may lack an event of theirs.
    private(set) var waiting = TombstoneQueue()
    /// All owners have everything; with the round in which that was seen. Ascending.
    private var resting: Deque<(round: UInt64, tombstones: TombstoneQueue)> = []
    /// So many of those that wait are still to be looked at before the next tick, and so many more of them may be put back.
    private var looks = (left: 0, inVain: 0)
    /// Nil: every tombstone of the store is in the queue, or on its way out.
    var walk: TombstoneWalk? = TombstoneWalk()
    /// Some found no room since the walk began.
    private(set) var isIncomplete = false
    /// A record could not be read: it may be a tombstone's, and the disk may read it another time.
    private var someAreUnread = false
    /// Some are left to the next version of the layout: a walk meets them again then.
    private var someAreLeft = false
    /// Since when the budget for background work has no room for the next step.
    var waitsSince: Instant?
    /// For their removal, and for the walk.
    var prepaid = Prepaid()
    private let limit: Int

    init(limit: Int) { self.limit = limit }

    /// What one takes with a short key. Long ones count as several, once they take a megabyte.
    private static let usualBytes = 64
    /// While an owner is away all wait in vain: so many are looked at in a tick.
    private static let looksInVain = 4_096

    var restingCount: Int { resting.reduce(0) { $0 + $1.tombstones.count } }

    /// How much of the limit is taken. O(rounds in which some rest).
    private var taken: Int {
        var (count, bytes) = (waiting.count, waiting.bytes)
        for place in resting.indices {
            count += resting[place].tombstones.count
            bytes += resting[place].tombstones.bytes
        }
        return max(count, (bytes - (1 << 20)) / Self.usualBytes)
    }

    var hasRoom: Bool { taken < limit }

    /// Whether there is a walk that can go on now.
    var canWalk: Bool { walk.map { !$0.isReading && (!$0.findsTombstones || hasRoom) } ?? false }

    /// The round until which those that rest want all to move; 0: none does.
    var wantedRound: UInt64 { resting.last.map { $0.round + Self.rest } ?? 0 }

    mutating func add(_ tombstone: Tombstone) {
        if hasRoom { waiting.append(tombstone) } else { isIncomplete = true }
    }

    /// The walk has met it. It is old, and need not wait for the next tick.
    mutating func found(_ tombstone: Tombstone) {
        add(tombstone)
        looks.left += 1
    }

    /// Owners may have told more since those that wait were looked at.
    mutating func lookAgain() { looks = (waiting.count, Self.looksInVain) }

    var hasLooksLeft: Bool { looks.left > 0 && looks.inVain > 0 && !waiting.isEmpty }

    /// The next one that is to be looked at.
    mutating func popWaiting() -> Tombstone? {
        guard hasLooksLeft else { return nil }
        looks.left -= 1
        return waiting.popFirst()
    }

    mutating func putBack(_ tombstone: Tombstone) {
        looks.inVain -= 1
        waiting.append(tombstone)
    }

    /// One that nothing can help before the next version of the layout takes no room from others.
    mutating func leaveToNextVersion() { someAreLeft = true }

    mutating func rest(_ tombstone: Tombstone, since round: UInt64) {
        if resting.last?.round != round { resting.append((round, TombstoneQueue())) }
        resting[resting.count - 1].tombstones.append(tombstone)
    }

    /// The next one whose rest is over.
    mutating func popRested(at round: UInt64, rest: UInt64 = Tombstones.rest) -> Tombstone? {
        guard isRested(at: round, rest: rest) else { return nil }
        let tombstone = resting[0].tombstones.popFirst()
        if resting[0].tombstones.isEmpty { resting.removeFirst() }
        return tombstone
    }

    func isRested(at round: UInt64, rest: UInt64 = Tombstones.rest) -> Bool {
        resting.first.map { $0.round + rest <= round } ?? false
    }

    /// How many have rested. O(rounds in which some rest).
    func rested(at round: UInt64, rest: UInt64) -> Int {
        resting.reduce(0) { $0 + ($1.round + rest <= round ? $1.tombstones.count : 0) }
    }

    /// Begins a walk where tombstones had found no room and most of the queue is empty again.
    mutating func walkAgainIfNeeded() {
        guard walk == nil, isIncomplete, taken <= limit / 4 else { return }
        isIncomplete = false
        walk = TombstoneWalk()
    }

    mutating func couldNotRead() { someAreUnread = true }

    /// The scrub has passed: what could not be read then is looked at once more.
    mutating func walkForUnread() {
        guard walk?.findsTombstones != true, someAreUnread else { return }
        someAreUnread = false
        if walk == nil { walk = TombstoneWalk() } else { isIncomplete = true }
    }

    /// In a new epoch others may own what rests: it begins to rest anew.
    mutating func disturb() {
        for (_, tombstones) in resting { waiting.append(contentsOf: tombstones) }
        resting.removeAll()
        if someAreLeft { isIncomplete = true }
        someAreLeft = false
    }

    /// Those of lost groups are of no interest any more.
    mutating func forget(_ isLost: (Group) -> Bool) {
        waiting.removeAll { group, _ in isLost(group) }
        for place in resting.indices { resting[place].tombstones.removeAll { group, _ in isLost(group) } }
        resting.removeAll { $0.tombstones.isEmpty }
    }

    /// The key's record is lost. What only that record had reaches no other owner: its tombstone would wait, and take room, for ever.
    /// O(waiting).
    mutating func forget(_ key: ByteBuffer) { waiting.removeAll { $1 == key } }

    /// What was known of the store is given up: everything is looked at anew.
    mutating func restart() {
        waiting = TombstoneQueue()
        resting.removeAll()
        isIncomplete = false
        someAreLeft = false
        walk = TombstoneWalk()
    }
}
