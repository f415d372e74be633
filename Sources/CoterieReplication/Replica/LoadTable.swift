// Reads of the own store that go through the disk, and who waits for them.
//
// While a read is under way the key may be stored over. What was read is then out of date: a write that went over it
// would lose what came meanwhile. The table knows which of its reads are, so that those are done again (rule 2).

import CoterieCausality
import CoteriePrimitives
import CoterieStorage
import CoterieWire
import NIOCore

/// Who waits for a read of the own store that goes through the disk.
enum AwaitedLoad {
    /// The coordinator's own part of a read.
    case read(UInt64)
    /// A write that needs the object it goes over.
    case write(UInt64)
    case store(Store, from: MemberNumber)
    case fetch(Fetch, from: MemberNumber)
    case scan(ScanInProgress)
    case offer(OfferInProgress)
    case offered(Offered)
    /// An object of a scan, with the events that its source's index has of it: its source, whose clock the scan has told.
    case scanned(Store, dots: [Dot], from: MemberNumber)
    case sweep(Sweep)
    case range(RangeInProgress)
    case reclaim(Marker)
    case handedBack
    /// The walk that looks for markers.
    case walk
    case listing(ListingWalk)
    /// Somebody looks at the own replica.
    case inspect(ReplyToken)

    fileprivate var isReclaim: Bool {
        switch self {
        case .reclaim, .handedBack: true
        default: false
        }
    }

    /// About what it takes in memory while it waits, here and in the engine.
    fileprivate var bytes: Int {
        let own = LoadTable.bytesOfEach
        return switch self {
        case .store(let store, _), .scanned(let store, _, _): own + store.object.readableBytes
        case .offered(let offered): own + (offered.object.object?.readableBytes ?? 0)
        default: own
        }
    }
}

/// One key of an offer, on its way into the store.
struct Offered {
    let object: OfferedObject
    let round: UInt64
    let source: MemberNumber
}

/// The reads under way.
struct LoadTable {
    struct Entry {
        let awaited: AwaitedLoad
        let group: Group
        let key: ObjectKey
        /// Under which the read began.
        let epoch: Epoch
        /// Nothing was stored over the key since the read began.
        var isCurrent = true
    }

    /// About what a read takes in memory while it waits, without an object that waits with it.
    static let bytesOfEach = 1_024

    /// The layout's.
    var epoch = Epoch(0)

    private var entries: [LoadTicket: Entry] = [:]
    private var tickets: [ObjectKey: [LoadTicket]] = [:]
    /// About how much memory waits for them.
    private(set) var bytes = 0
    /// How many are of markers or notes that are to go.
    private(set) var reclaims = 0

    var isEmpty: Bool { entries.isEmpty }

    mutating func insert(_ awaited: AwaitedLoad, _ group: Group, _ key: ObjectKey, _ ticket: LoadTicket) {
        entries[ticket] = Entry(awaited: awaited, group: group, key: key, epoch: epoch)
        tickets[key, default: []].append(ticket)
        bytes += awaited.bytes
        if awaited.isReclaim { reclaims += 1 }
    }

    /// Whether an object that nobody waits for, of a scan or a repair, is still to be merged into this group.
    func isMerging(into group: Group) -> Bool {
        entries.values.contains { entry in
            switch entry.awaited {
            case .store(let store, _): entry.group == group && store.exchange == 0
            case .scanned: entry.group == group
            default: false
            }
        }
    }

    /// Whether an object of a scan is still to be merged into this group.
    func isScanning(into group: Group) -> Bool {
        entries.values.contains { entry in
            if case .scanned = entry.awaited { entry.group == group } else { false }
        }
    }

    /// The key was stored over. O(1) where nothing is under way.
    mutating func changed(_ key: ObjectKey) {
        guard !entries.isEmpty, let tickets = tickets[key] else { return }
        for ticket in tickets { entries[ticket]?.isCurrent = false }
    }

    mutating func remove(_ ticket: LoadTicket) -> Entry? {
        guard let entry = entries.removeValue(forKey: ticket) else { return nil }
        bytes -= entry.awaited.bytes
        if entry.awaited.isReclaim { reclaims -= 1 }
        if var others = tickets.removeValue(forKey: entry.key), others.count > 1 {
            others.removeAll { $0 == ticket }
            tickets[entry.key] = others
        }
        return entry
    }
}
