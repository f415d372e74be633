// One slot that a node takes over: how far it has come, and how that survives a crash of either side.
//
// The successor begins with nothing of the partition: what an earlier time has left is removed first. From then on it takes
// every write, and scans what its sources hold, in the order of the keys. A scan is worth what its source's clock vouched
// for, durably, when it began; what it has brought is durable before its place is, since both lie in one log. So an incarnation of
// either side goes on where the one before had come to. When all scans are complete the clocks are adopted, in one batch
// (section 4, rule 16).

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// A slot on its way here.
package struct Takeover: Equatable {
    /// One group, from one source.
    package struct Scan: Equatable {
        package let group: Group
        package let source: MemberNumber
        /// Names the state of the source's store that its clock vouches for.
        package var vouching: UInt64 = 0
        /// What the source had handled durably when the scan began.
        package var clock: PartitionClock?
        /// Where to go on; empty: at the beginning.
        package var start = ByteBuffer()
        package var isComplete = false
        package var keys = 0
        package var bytes = 0
        /// How many keys the source had at the last batch.
        package var of = 0
        /// A batch that is being merged: some of it may wait for the disk.
        package var batch: Batch?
        /// Why the source gives nothing, as it said last.
        package var refusal: ErrorCode?
        /// It was asked in vain, and is asked again at the next tick of the timer.
        package var isHeld = false

        package var mayBeAsked: Bool { !isComplete && !isHeld && batch == nil }

        /// What a batch has brought is here.
        package mutating func advance(behind batch: Batch) {
            keys += batch.keys
            bytes += batch.bytes
            if let next = batch.next { start = next.detached } else { isComplete = true }
        }

        /// Forgets all that was told.
        package mutating func restart() { self = Scan(group: group, source: source) }
    }

    package struct Batch: Equatable {
        package let next: ByteBuffer?
        package let keys: Int
        package let bytes: Int
        /// Something of it could not be stored: it is asked for again.
        package var hasFailed = false

        package init(next: ByteBuffer?, keys: Int, bytes: Int) {
            (self.next, self.keys, self.bytes) = (next, keys, bytes)
        }
    }

    package let move: SlotMove
    /// Names this try; another one after each loss.
    package var attempt: UInt64 = 0
    package var scans: [Scan]
    /// Nothing is left of what was here before: the node takes what is the slot's.
    package var isCleared: Bool
    /// The clocks are adopted; durable or not yet.
    package var isAdopted = false
    /// All of it is durable.
    package var isDone = false
    /// So is a record of that which names the present epoch. Only then is it told: under any other record the next incarnation begins anew.
    package var mayBeTold = false
    /// An earlier attempt may have been told in this epoch, and the next version may make this node the owner for that. Until it
    /// is known what that version is, nothing is removed: what is here may be all that is left of the slot then.
    package var awaitsVersion = false
    /// Keys of which no owner has the record any more.
    package var lost: Set<ObjectKey> = []
    /// When it began in this incarnation; for people.
    package var since: Instant?

    package init(_ move: SlotMove, isCleared: Bool) {
        self.move = move
        self.isCleared = isCleared
        scans = []
    }

    package mutating func add(_ group: Group, from sources: [MemberNumber]) {
        for source in sources { scans.append(Scan(group: group, source: source)) }
    }

    /// A new epoch begins: what was under way in the old one is done again.
    package mutating func interrupt() {
        for place in scans.indices { scans[place].batch = nil }
        if !isDone { isAdopted = false }
        mayBeTold = false
        awaitsVersion = false
    }

    /// Time has passed: sources that were asked in vain may be asked again.
    package mutating func release() { for place in scans.indices { scans[place].isHeld = false } }

    /// What the sources of a group had handled, all together.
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

    /// Nil where the bytes are no such record. `epoch`: nil where one of any epoch is wanted.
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
