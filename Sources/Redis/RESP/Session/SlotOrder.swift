// The order of one connection's commands on different keys (design, section 10, rule 18). `KeyHolds` keeps the order on one key.
//
// What must hold:
//   - **Within a slot, and within each of the databases 1 to 15, a command begins when the earlier ones are answered.** Only a run of
//     reads, or a run of plain `SET`s, goes side by side.
//   - **A write to a list, a set or a sorted set begins when all earlier writes to other types are answered**, in whichever slot. Job
//     queues store a job's data, and then push its name.

import CoterieGateway
import CoteriePrimitives
import CoterieRing
import DequeModule
import NIOCore

/// What a command does, and in which slots.
struct Footprint {
    enum Kind: UInt8 { case read, plainSet, otherWrite }

    let kind: Kind
    /// Nil if the command has several keys.
    let key: KeyMark?
    let slot: Int
    var otherSlots: Set<Int> = []
    /// It may write to a list, a set or a sorted set.
    var isSignal = false
    /// It may write to a key of another type.
    var writesData: Bool

    @inline(__always)
    init(_ kind: Kind, key: KeyMark?, slot: Int) {
        (self.kind, self.key, self.slot, writesData) = (kind, key, slot, kind != .read)
    }
}

extension Database {
    /// All keys of a database other than 0 lie together.
    @inline(__always)
    func slot(of name: @autoclosure () -> ByteBuffer) -> Int { number == 0 ? RedisDatabase.hashSlot(of: name()) : 0 }
}

/// The slots of the commands in progress.
struct SlotOrder: ~Copyable {
    /// One for each slot of a command.
    struct Entry {
        let ticket: Ticket
        let key: KeyMark?
        let slot: Int
        let kind: Footprint.Kind
        let writesData: Bool
        /// Answered entries are removed when they reach the front.
        var isAnswered = false
    }

    /// In the order of their tickets.
    private var entries = UniqueDeque<Entry>()
    /// Of the entries that are not answered.
    private var counts = (all: 0, reads: 0, plainSets: 0, dataWrites: 0)

    /// O(1) within a run of reads or of plain `SET`s, and else O(commands in progress).
    @inline(__always)
    func admits(_ next: borrowing Footprint) -> Bool {
        if next.isSignal, counts.dataWrites > 0 { return false }
        let alike = next.kind == .read ? counts.reads : next.kind == .plainSet ? counts.plainSets : 0
        return counts.all == alike || !hasConflict(with: next)
    }

    private func hasConflict(with next: borrowing Footprint) -> Bool {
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
    mutating func begin(_ command: borrowing Footprint, _ ticket: Ticket) {
        add(command, in: command.slot, ticket)
        guard !command.otherSlots.isEmpty else { return }
        for slot in command.otherSlots { add(command, in: slot, ticket) }
    }

    @inline(__always)
    private mutating func add(_ command: borrowing Footprint, in slot: Int, _ ticket: Ticket) {
        let entry = Entry(
            ticket: ticket, key: command.key, slot: slot, kind: command.kind, writesData: command.writesData)
        entries.append(entry)
        count(entry, times: 1)
    }

    /// The command is answered.
    mutating func end(_ ticket: Ticket) {
        var place = (0 ..< entries.count).partitionPoint { entries[$0].ticket < ticket }
        while place < entries.count, entries[place].ticket == ticket, !entries[place].isAnswered {
            entries[place].isAnswered = true
            count(entries[place], times: -1)
            place += 1
        }
        while !entries.isEmpty, entries[0].isAnswered { _ = entries.removeFirst() }
    }

    @inline(__always)
    private mutating func count(_ entry: Entry, times: Int) {
        counts.all += times
        if entry.kind == .read { counts.reads += times }
        if entry.kind == .plainSet { counts.plainSets += times }
        if entry.writesData { counts.dataWrites += times }
    }
}
