// The tombstones of one store that wait for their removal, in order.
//
// A tombstone waits until every owner has all events of its key, rests for five rounds, and is removed (Rules, section 4, rule 9). The
// queue is bounded. A walk over the store finds the tombstones that had no room, and those of earlier incarnations.

import CoterieControl
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import DequeModule
import NIOCore

/// The position of a walk over the store's keys.
struct TombstoneWalk: Equatable {
    /// False: the walk looks only for keys that expire or are handed back. Otherwise it would queue each tombstone a second time.
    var findsTombstones = true
    /// The remaining groups, the current one first; nil before the walk begins. Groups that appear later need no walk, because their
    /// tombstones were queued when they were stored.
    var groups: ArraySlice<Group>?
    /// The key at which to continue; empty: the group's first key.
    var start = ByteBuffer()
    /// A record is being read from disk. The step then continues for `left` more keys.
    var isReading = false
    var left = 0
}

/// The queue of one replica.
struct Tombstones {
    /// How many rounds a tombstone rests.
    static let rest = Rounds.rest

    /// Tombstones of which some owner may lack an event.
    private(set) var waiting = TombstoneQueue()
    /// Tombstones whose events all owners have, by the round from which their rest counts, ascending.
    private var resting: Deque<(round: UInt64, tombstones: TombstoneQueue)> = []
    /// How many waiting tombstones are left to check in this tick, and how many more may be put back.
    private var looks = (left: 0, inVain: 0)
    /// Nil: every tombstone of the store is in the queue, or on its way out.
    var walk: TombstoneWalk? = TombstoneWalk()
    /// Some tombstones have found no room since the walk began.
    private(set) var isIncomplete = false
    /// A record could not be read. It may be a tombstone, and a later read may succeed.
    private var someAreUnread = false
    /// Some tombstones were left for the next layout version, when a walk finds them again.
    private var someAreLeft = false
    /// Since when the next step has waited for the background budget.
    var waitsSince: Instant?
    /// Pays for removals and for the walk.
    var prepaid = Prepaid()
    private let limit: Int

    init(limit: Int) { self.limit = limit }

    /// The size of a tombstone with a short key. Beyond the first megabyte, long tombstones count as several.
    private static let usualBytes = 64
    /// The most fruitless checks in a tick. While an owner is away, all checks are fruitless.
    private static let looksInVain = 4_096

    var restingCount: Int { resting.reduce(0) { $0 + $1.tombstones.count } }

    /// How much of the limit is used. O(rounds in `resting`).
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

    /// The round that the resting tombstones need all members to reach; 0 if none rests.
    var wantedRound: UInt64 { resting.last.map { $0.round + Self.rest } ?? 0 }

    mutating func add(_ tombstone: Tombstone) {
        if hasRoom { waiting.append(tombstone) } else { isIncomplete = true }
    }

    /// Adds a tombstone that the walk has found. It is old, and need not wait for the next tick.
    mutating func found(_ tombstone: Tombstone) {
        add(tombstone)
        looks.left += 1
    }

    /// Checks the waiting tombstones again, because owners may have advertised more.
    mutating func lookAgain() { looks = (waiting.count, Self.looksInVain) }

    var hasLooksLeft: Bool { looks.left > 0 && looks.inVain > 0 && !waiting.isEmpty }

    /// The next tombstone to check.
    mutating func popWaiting() -> Tombstone? {
        guard hasLooksLeft else { return nil }
        looks.left -= 1
        return waiting.popFirst()
    }

    mutating func putBack(_ tombstone: Tombstone) {
        looks.inVain -= 1
        waiting.append(tombstone)
    }

    /// Puts back an entry that waits for another owner's queue, unless that would hold up the walk here. Full queues would otherwise
    /// wait for each other in a circle. The next walk finds the entry again.
    mutating func putBackUnlessCrowded(_ tombstone: Tombstone) {
        let isCrowded = isIncomplete || walk?.findsTombstones == true && taken + 1 >= limit
        if isCrowded { isIncomplete = true } else { putBack(tombstone) }
    }

    /// Records that a tombstone was dropped from the queue because it cannot progress before the next layout version.
    mutating func leaveToNextVersion() { someAreLeft = true }

    mutating func rest(_ tombstone: Tombstone, since round: UInt64) {
        let place = resting.indices.partitionPoint { resting[$0].round < round }
        if place == resting.count || resting[place].round != round {
            resting.insert((round, TombstoneQueue()), at: place)
        }
        resting[place].tombstones.append(tombstone)
    }

    /// The next tombstone whose rest is over.
    mutating func popRested(at round: UInt64, rest: UInt64 = Tombstones.rest) -> Tombstone? {
        guard isRested(at: round, rest: rest) else { return nil }
        let tombstone = resting[0].tombstones.popFirst()
        if resting[0].tombstones.isEmpty { resting.removeFirst() }
        return tombstone
    }

    func isRested(at round: UInt64, rest: UInt64 = Tombstones.rest) -> Bool {
        resting.first.map { $0.round + rest <= round } ?? false
    }

    /// How many tombstones have rested. O(rounds in `resting`).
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

    /// After a pass of the scrub, walks again if a record was unreadable.
    mutating func walkForUnread() {
        guard walk?.findsTombstones != true, someAreUnread else { return }
        someAreUnread = false
        if walk == nil { walk = TombstoneWalk() } else { isIncomplete = true }
    }

    /// Starts the rest again for a new epoch, in which keys may have other owners, or for a feed of another length.
    mutating func disturb() {
        for (_, tombstones) in resting { waiting.append(contentsOf: tombstones) }
        resting.removeAll()
        if someAreLeft { isIncomplete = true }
        someAreLeft = false
    }

    /// Drops the tombstones of groups that this node has lost.
    mutating func forget(_ isLost: (Group) -> Bool) {
        waiting.removeAll { group, _ in isLost(group) }
        for place in resting.indices { resting[place].tombstones.removeAll { group, _ in isLost(group) } }
        resting.removeAll { $0.tombstones.isEmpty }
    }

    /// Drops the tombstones of a key whose record is lost. Events that only this record had reach no other owner, so its tombstone would
    /// wait for ever. O(waiting).
    mutating func forget(_ key: ByteBuffer) { waiting.removeAll { $1 == key } }

    /// Empties the queue, and walks the whole store again.
    mutating func restart() {
        waiting = TombstoneQueue()
        resting.removeAll()
        isIncomplete = false
        someAreLeft = false
        walk = TombstoneWalk()
    }
}
