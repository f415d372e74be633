// What one replica knows of one group: the events that it has handled, those that another owner may still lack, and the other owners'
// adverts (Rules, section 4).

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// Another owner's last advert: what it has durably handled.
package struct HeardClock: Equatable {
    /// The owner's incarnation.
    package var life: UInt64
    /// The advert's sequence number within that incarnation. An older advert changes nothing.
    package var number: UInt64
    /// The round in which the advert was sent.
    package var round: UInt64
    package var clock: PartitionClock
    /// See `Adverts.Advert.pending`.
    package var pending: PartitionClock

    package init(life: UInt64, number: UInt64, round: UInt64, clock: PartitionClock, pending: PartitionClock) {
        (self.life, self.number, self.round, self.clock, self.pending) = (life, number, round, clock, pending)
    }
}

/// Clock and index of one group.
package struct GroupClocks {
    /// The events that are handled.
    package private(set) var clock = PartitionClock()
    /// The handled events that another owner may lack.
    package private(set) var index = DotIndex()
    /// The durable part of the clock. Only this is advertised, so that no owner forgets what a crash here could take back.
    package private(set) var durable = PartitionClock()
    package var heard: [MemberNumber: HeardClock] = [:]
    /// Changed since the last checkpoint's summary.
    var isUnsummarised = false
    /// The durable clock has grown since it was last advertised.
    package var isUnadvertised = false

    /// How often the clock has taken events without their keys being named.
    private(set) var adoptions = 0

    /// Nothing is handled yet.
    init(heard: [MemberNumber: HeardClock] = [:]) { self.heard = heard }

    /// The given dots that are not handled yet, without duplicates; at most `ClockAnnotation.maxDots`.
    package func unhandled(_ dots: some Sequence<Dot>) -> [Dot] {
        var found: [Dot] = []
        for dot in dots where !clock.contains(dot) && !found.contains(dot) {
            found.append(dot)
            if found.count == ClockAnnotation.maxDots { break }
        }
        return found
    }

    /// Whether every event up to this one is handled. The last one alone is not enough. A client's context may end at another key's event,
    /// just below a sibling that it has not seen, and an event that it has seen may have been lost with a log tail.
    func lacksNothing(upTo last: Dot) -> Bool { clock.base(of: last.replica) >= last.counter || last.replica.isMark }

    /// Adds an event of this key to the clock and the index.
    mutating func handle(_ dot: Dot, of key: ByteBuffer) {
        if handleUnindexed(dot) { index.insert(dot, key) }
    }

    /// Adds an event to the clock only. Returns false if it was already handled, and so must not be indexed.
    mutating func handleUnindexed(_ dot: Dot) -> Bool {
        guard clock.add(dot) else { return false }
        isUnsummarised = true
        return true
    }

    package mutating func index(_ dot: Dot, of key: UnsafeRawBufferPointer) { index.insert(dot, key) }

    /// Adds events to the clock of which nothing is left to offer.
    mutating func handleAbsent(_ dots: [Dot]) {
        for dot in dots where clock.add(dot) { isUnsummarised = true }
    }

    /// The key is gone: no event of it that the context covers can be offered any more.
    package mutating func forget(_ key: ByteBuffer, coveredBy context: VersionVector) {
        let before = index.count
        index.forget(key, coveredBy: context)
        if index.count != before { isUnsummarised = true }
    }

    /// Removes the key's lost events from the clock. The other owners learn that from the next advert, because the newest advert counts.
    /// O(index).
    package mutating func takeBack(_ key: ByteBuffer, where isLost: (Dot) -> Bool) -> DotSet {
        let dots = DotSet(index.all.filter { $0.key == key && isLost($0.dot) }.map(\.dot))
        takeBack(dots)
        return dots
    }

    package mutating func takeBack(_ dots: DotSet) {
        guard !dots.isEmpty else { return }
        clock.subtract(dots)
        durable.subtract(dots)
        index.forget(dots.ranges)
        isUnsummarised = true
        isUnadvertised = true
    }

    /// See `ReplicaClocks.isEverywhere`.
    func isEverywhere(_ context: VersionVector, others: [MemberNumber]) -> Bool {
        clock.hasLastDots(of: context)
            && context.entries.allSatisfy { entry in
                index.first(of: entry.replica).map { $0 > entry.counter } ?? true
            }
            && others.allSatisfy { hasTold($0, of: context) }
    }

    /// What these owners have advertised last, and the oldest round of those adverts, at most `round`. Nil unless each has sent one,
    /// and all that it names is here.
    package func caughtUpAdverts(of owners: [MemberNumber], in round: UInt64) -> (
        clocks: [PartitionClock], round: UInt64
    )? {
        let adverts = owners.compactMap { heard[$0] }.filter {
            $0.clock.isSubset(of: clock) && $0.pending.isSubset(of: clock)
        }
        return adverts.count == owners.count ? (adverts.map(\.clock), adverts.map(\.round).reduce(round, min)) : nil
    }

    /// Whether that owner has advertised the last event of each entry.
    package func hasTold(_ owner: MemberNumber, of context: VersionVector) -> Bool {
        heard[owner]?.clock.hasLastDots(of: context) == true
    }

    /// Whether one of these owners may lack a dot of the key that `last`'s identity has minted. False only where each of its dots
    /// is advertised by all of them, or is indexed under another key. O(dots that are not advertised).
    func mayLack(_ owners: [MemberNumber], aDotOf key: ByteBuffer, upTo last: Dot) -> Bool {
        func mayBeOfKey(_ counters: ClosedRange<UInt64>) -> Bool {
            let ofOtherKeys = index.entries(of: last.replica, in: counters).count { $0.key != key }
            return UInt64(ofOtherKeys) <= counters.upperBound - counters.lowerBound
        }
        let clocks = owners.map { heard[$0]?.clock ?? PartitionClock() }
        var next: UInt64 = 1
        for told in PartitionClock.ranges(of: last.replica, inAll: clocks) where told.lowerBound <= last.counter {
            if next < told.lowerBound, mayBeOfKey(next ... told.lowerBound - 1) { return true }
            next = told.upperBound + 1
        }
        return next <= last.counter && mayBeOfKey(next ... last.counter)
    }

    /// Records that the event is durable here.
    mutating func isDurable(_ dot: Dot) {
        guard clock.contains(dot) else { return }  // The clock was discarded meanwhile, with this replica's identity.
        if durable.add(dot) { isUnadvertised = true }
    }

    /// Adopts the durable clock that a complete scan's source had when the scan began (rule 16).
    package mutating func adopt(_ other: PartitionClock) {
        clock.merge(other)
        adoptions += 1
        isUnsummarised = true
    }

    package mutating func adoptedIsDurable(_ other: PartitionClock) {
        guard other.isSubset(of: clock) else { return }  // Discarded meanwhile, as in `isDurable`.
        durable.merge(other)
        isUnadvertised = true
    }

    /// Forgets what every owner has durably; `others` are the owners besides this one.
    package mutating func forget(heldBy others: [MemberNumber]) {
        guard !index.isEmpty else { return }
        var clocks: [PartitionClock] = []
        clocks.reserveCapacity(others.count + 1)
        clocks.append(durable)
        for member in others {
            guard let heard = heard[member] else { return }
            clocks.append(heard.clock)
        }
        forget(inAll: clocks)
    }

    /// Forgets what this owner and one other have durably. An event that no other owner has stays: if its record is lost, only the index
    /// tells which events went with it (`takeBack`).
    package mutating func forgetEarly(heldByAnyOf others: [MemberNumber]) {
        for member in others { if let heard = heard[member] { forget(inAll: [durable, heard.clock]) } }
    }

    private mutating func forget(inAll clocks: [PartitionClock]) {
        let before = index.count
        index.forget { PartitionClock.ranges(of: $0, inAll: clocks) }
        if index.count != before { isUnsummarised = true }
    }

    package func checkInvariants() {
        clock.checkInvariants()
        durable.checkInvariants()
        index.checkInvariants()
        precondition(durable.isSubset(of: clock), "durable \(durable) is not within \(clock)")
        for (dot, key) in index.all {
            precondition(clock.contains(dot), "\(dot) of \(key) is indexed and not handled")
        }
    }
}

extension GroupClocks {
    /// The newest version of the summary's format, and the one that is written.
    private static let formatVersion: UInt8 = 1

    /// Clock and index, for a checkpoint: version, clock, count of entries as a varint, then dot, key length, key.
    func encoded() -> ByteBuffer {
        // The index's bytes include those of its keys.
        let mostOfIndex = index.bytes + (ByteWriter.mostDotSize + 10) * index.count
        var out = ByteBuffer(capacity: 16 + clock.encodedSize + mostOfIndex)
        out.writeInteger(Self.formatVersion)
        clock.encode(into: &out)
        out.writeVarint(UInt64(index.count))
        out.write(atMost: mostOfIndex) { writer in
            index.visit { dot, key in
                writer.dot(dot)
                writer.varint(UInt64(key.count))
                writer.raw(key)
            }
        }
        return out
    }

    /// Merges a summary; false if the bytes are malformed. Merging one twice, or on top of annotations, is harmless.
    mutating func restore(_ bytes: ByteBuffer) -> Bool {
        var bytes = bytes
        guard bytes.readInteger() == Self.formatVersion, let handled = try? PartitionClock(decoding: &bytes),
            let count = bytes.readVarint()
        else { return false }
        clock.merge(handled)
        for _ in 0 ..< count {
            guard let dot = bytes.readDot(), let length = bytes.readVarint(),
                let key = bytes.readSlice(length: Int(clamping: length)), clock.contains(dot)
            else { return false }
            index.insert(dot, key)
        }
        durable = clock
        return bytes.readableBytes == 0
    }

    /// All that was replayed is durable. A non-empty index is marked as unadvertised, so that it is checked once for events to forget: a
    /// group with one owner gets no adverts.
    mutating func restoreIsOver() {
        durable = clock
        isUnadvertised = !index.isEmpty
    }
}
