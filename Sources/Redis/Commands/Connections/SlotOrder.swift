// The order of one connection's commands on different keys (design, section 10, rule 18). `KeyHolds` keeps the order on one key.
//
// What must hold:
//   - **Within a slot, and within each of the databases 1 to 15, a command begins when the earlier ones are answered.** Only a run of
//     reads, or a run of plain `SET`s, goes side by side.
//   - **A write to a list, a set or a sorted set begins when all earlier writes to other types are answered**, in whichever slot. Job
//     queues store a job's data, and then push its name.
//
// It is inlinable because each `GET` and `SET` passes through it.

import CoteriePrimitives
import CoterieRedisTypes
import DequeModule

/// What a command does, and in which slots. `Key` tells keys apart.
@usableFromInline package struct Footprint<Key: Equatable> {
    @usableFromInline package enum Kind: UInt8 { case read, plainSet, otherWrite }

    @usableFromInline let kind: Kind
    /// Nil if the command has several keys.
    @usableFromInline let key: Key?
    @usableFromInline let slot: Int
    @usableFromInline package var otherSlots: Set<Int> = []
    /// It may write to a list, a set or a sorted set.
    @usableFromInline package var isSignal = false
    /// It may write to a key of another type.
    @usableFromInline var writesData: Bool

    @inlinable @inline(__always)
    package init(_ kind: Kind, key: Key?, slot: Int) {
        (self.kind, self.key, self.slot, writesData) = (kind, key, slot, kind != .read)
    }

    /// - Parameter route: how a write travels where it is not ordered.
    package init(
        _ group: CommandGroup, _ places: KeyPlaces, isWrite: Bool, route: RedisOperation.Route?, key: Key?, slot: Int
    ) {
        self.init(!isWrite ? .read : route == .assignment ? .plainSet : .otherWrite, key: key, slot: slot)
        guard isWrite else { return }
        let isOfCollection = group == .list || group == .set || group == .sortedSet
        // `RENAME` and `COPY` write a key of any type.
        isSignal = isOfCollection || group == .generic && places == .firstTwo
        writesData = !isOfCollection
    }
}

/// The slots of the commands in progress. Tickets number the commands in their order.
@usableFromInline package struct SlotOrder<Key: Equatable>: ~Copyable {
    /// One for each slot of a command.
    @usableFromInline struct Entry {
        @usableFromInline let ticket: UInt64
        @usableFromInline let key: Key?
        @usableFromInline let slot: Int
        @usableFromInline let kind: Footprint<Key>.Kind
        @usableFromInline let writesData: Bool
        /// Answered entries are removed when they reach the front.
        @usableFromInline var isAnswered = false

        @inlinable init(_ command: Footprint<Key>, in slot: Int, _ ticket: UInt64) {
            (self.ticket, key, self.slot) = (ticket, command.key, slot)
            (kind, writesData) = (command.kind, command.writesData)
        }
    }

    /// In the order of their tickets.
    @usableFromInline var entries = UniqueDeque<Entry>()
    /// Of the entries that are not answered.
    @usableFromInline var counts = (all: 0, reads: 0, plainSets: 0, dataWrites: 0)

    @inlinable package init() {}

    /// O(1) within a run of reads or of plain `SET`s, and else O(commands in progress).
    @inline(__always)
    @inlinable package func admits(_ next: Footprint<Key>) -> Bool {
        if next.isSignal, counts.dataWrites > 0 { return false }
        let alike = next.kind == .read ? counts.reads : next.kind == .plainSet ? counts.plainSets : 0
        return counts.all == alike || !hasConflict(with: next)
    }

    @inlinable func hasConflict(with next: Footprint<Key>) -> Bool {
        let hasOtherSlots = !next.otherSlots.isEmpty
        for place in 0 ..< entries.count {
            let entry = entries[place]
            guard entry.slot == next.slot || hasOtherSlots && next.otherSlots.contains(entry.slot) else { continue }
            if entry.isAnswered || entry.kind == next.kind && entry.kind != .otherWrite { continue }
            if entry.key == nil || entry.key != next.key { return true }
        }
        return false
    }

    @inline(__always)
    @inlinable package mutating func begin(_ command: Footprint<Key>, _ ticket: UInt64) {
        add(command, in: command.slot, ticket)
        guard !command.otherSlots.isEmpty else { return }
        for slot in command.otherSlots { add(command, in: slot, ticket) }
    }

    @inline(__always)
    @inlinable mutating func add(_ command: Footprint<Key>, in slot: Int, _ ticket: UInt64) {
        let entry = Entry(command, in: slot, ticket)
        entries.append(entry)
        count(entry, times: 1)
    }

    /// The command is answered.
    @inlinable package mutating func end(_ ticket: UInt64) {
        var place = (0 ..< entries.count).partitionPoint { entries[$0].ticket < ticket }
        while place < entries.count, entries[place].ticket == ticket, !entries[place].isAnswered {
            entries[place].isAnswered = true
            count(entries[place], times: -1)
            place += 1
        }
        while !entries.isEmpty, entries[0].isAnswered { _ = entries.removeFirst() }
    }

    @inline(__always)
    @inlinable mutating func count(_ entry: Entry, times: Int) {
        counts.all += times
        if entry.kind == .read { counts.reads += times }
        if entry.kind == .plainSet { counts.plainSets += times }
        if entry.writesData { counts.dataWrites += times }
    }
}
