// The progress of one slot that this node takes over, which survives a crash of either side.
//
// The successor starts empty: leftovers of an earlier tenure are removed first. It then accepts every write, and scans its sources in key
// order. A scan is worth the clock that its source had durably when the scan began. A batch is durable before the scan's position is,
// because both are in one log, so a new incarnation of either side resumes from that position. When all scans are complete, the clocks are
// adopted in one batch (section 4, rule 16).

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// A slot that is moving to this node.
package struct Takeover: Equatable {
    /// One group, from one source.
    package struct Scan: Equatable {
        package let group: Group
        package let source: MemberNumber
        /// Names the state of the source's store that its clock vouches for.
        package var vouching: UInt64 = 0
        /// What the source had handled durably when the scan began.
        package var clock: PartitionClock?
        /// The key at which to continue; empty: at the beginning.
        package var start = ByteBuffer()
        package var isComplete = false
        package var keys = 0
        package var bytes = 0
        /// How many keys the source had at the last batch.
        package var of = 0
        /// A batch that is being merged. Some of its objects may wait for the disk.
        package var batch: Batch?
        /// The source's last refusal.
        package var refusal: ErrorCode?
        /// The last request failed, and is repeated at the timer's next tick.
        package var isHeld = false

        package var mayBeAsked: Bool { !isComplete && !isHeld && batch == nil }

        /// Moves the scan's position behind a batch that is merged.
        package mutating func advance(behind batch: Batch) {
            keys += batch.keys
            bytes += batch.bytes
            if let next = batch.next { start = next.detached } else { isComplete = true }
        }

        /// Discards the scan's progress.
        package mutating func restart() { self = Scan(group: group, source: source) }
    }

    package struct Batch: Equatable {
        package let next: ByteBuffer?
        package let keys: Int
        package let bytes: Int
        /// Part of the batch could not be stored, so it is requested again.
        package var hasFailed = false

        package init(next: ByteBuffer?, keys: Int, bytes: Int) {
            (self.next, self.keys, self.bytes) = (next, keys, bytes)
        }
    }

    package let move: SlotMove
    /// Identifies this attempt. Each loss begins another.
    package var attempt: UInt64 = 0
    package var scans: [Scan]
    /// The leftovers are removed, so the node accepts the slot's writes.
    package var isCleared: Bool
    /// The clocks are adopted, though perhaps not durably yet.
    package var isAdopted = false
    /// The content and the adopted clocks are durable.
    package var isDone = false
    /// The record of completion is durable and names the present epoch. Only then is completion reported: with any other record, the next
    /// incarnation starts again.
    package var mayBeTold = false
    /// An earlier attempt may have been reported in this epoch, so the next version may make this node the owner. Nothing is removed until
    /// that version is known, because this copy may then be all that is left of the slot.
    package var awaitsVersion = false
    /// Keys of which no owner has the record any more.
    package var lost: Set<ObjectKey> = []
    /// When the takeover began in this incarnation; only for the status.
    package var since: Instant?

    package init(_ move: SlotMove, isCleared: Bool) {
        self.move = move
        self.isCleared = isCleared
        scans = []
    }

    package mutating func add(_ group: Group, from sources: [MemberNumber]) {
        for source in sources { scans.append(Scan(group: group, source: source)) }
    }

    /// A new epoch begins, so the steps in progress are repeated.
    package mutating func interrupt() {
        for place in scans.indices { scans[place].batch = nil }
        if !isDone { isAdopted = false }
        mayBeTold = false
        awaitsVersion = false
    }

    /// The timer's tick: sources whose last request failed may be asked again.
    package mutating func release() { for place in scans.indices { scans[place].isHeld = false } }

    /// The union of the sources' clocks for a group.
    package func clock(of group: Group) -> PartitionClock {
        scans.reduce(into: PartitionClock()) { clock, scan in
            if scan.group == group, let own = scan.clock { clock.merge(own) }
        }
    }

    package var groups: [Group] { Set(scans.map(\.group)).sorted() }
    package var keys: Int { scans.reduce(0) { $0 + $1.keys } }
    package var bytes: Int { scans.reduce(0) { $0 + $1.bytes } }
}

extension Takeover {
    private static let formatVersion: UInt8 = 1

    /// The metadata record: version, epoch, slot, successor, attempt, flags, then each scan.
    package func encoded(at epoch: Epoch) -> ByteBuffer {
        var out = ByteBuffer()
        out.writeInteger(Self.formatVersion)
        out.writeInteger(epoch.rawValue)
        out.writeInteger(UInt8(move.slot))
        out.writeInteger(move.to.rawValue)
        out.writeInteger(attempt)
        out.writeInteger(UInt8((isCleared ? 1 : 0) | (isAdopted ? 2 : 0)))
        for scan in scans {
            out.writeInteger(scan.group.n)
            out.writeInteger(scan.source.rawValue)
            out.writeInteger(scan.vouching)
            out.writeInteger(UInt8(scan.isComplete ? 1 : 0))
            out.writeVarint(UInt64(scan.keys))
            out.writeVarint(UInt64(scan.bytes))
            out.writeVarint(UInt64(scan.start.readableBytes))
            out.writeImmutableBuffer(scan.start)
            let clock = scan.clock?.encoded() ?? ByteBuffer()
            out.writeVarint(UInt64(clock.readableBytes))
            out.writeImmutableBuffer(clock)
        }
        return out
    }

    /// Nil if the bytes are no such record. `epoch`: nil accepts a record of any epoch.
    package init?(decoding bytes: ByteBuffer, of partition: PartitionIndex, at epoch: Epoch? = nil) {
        var bytes = bytes
        guard bytes.readInteger() == Self.formatVersion, let written: UInt64 = bytes.readInteger(),
            written == epoch?.rawValue ?? written, let slot: UInt8 = bytes.readInteger(),
            let to: UInt32 = bytes.readInteger(),
            let attempt: UInt64 = bytes.readInteger(), let flags: UInt8 = bytes.readInteger()
        else { return nil }
        self.attempt = attempt
        move = SlotMove(partition: partition, slot: Int(slot), to: MemberNumber(to))
        isCleared = flags & 1 != 0
        isAdopted = flags & 2 != 0
        isDone = isAdopted
        scans = []
        while bytes.readableBytes > 0 {
            guard let scan = Scan(decoding: &bytes, of: partition) else { return nil }
            scans.append(scan)
        }
    }
}

extension Takeover.Scan {
    fileprivate init?(decoding bytes: inout ByteBuffer, of partition: PartitionIndex) {
        guard let n: UInt8 = bytes.readInteger(), let source: UInt32 = bytes.readInteger(),
            let vouching: UInt64 = bytes.readInteger(), let isComplete: UInt8 = bytes.readInteger(),
            let keys = bytes.readVarint(), let size = bytes.readVarint(),
            let start = bytes.readVarint().flatMap({ bytes.readSlice(length: Int(clamping: $0)) }),
            var clock = bytes.readVarint().flatMap({ bytes.readSlice(length: Int(clamping: $0)) })
        else { return nil }
        group = Group(partition: partition, n: n)
        self.source = MemberNumber(source)
        self.vouching = vouching
        self.isComplete = isComplete != 0
        self.keys = Int(clamping: keys)
        self.bytes = Int(clamping: size)
        self.start = start.detached
        if clock.readableBytes > 0 {
            guard let handled = try? PartitionClock(decoding: &clock) else { return nil }
            self.clock = handled
        }
    }
}
