// What the parts of repair share: the replica, the budget for background work, and the tables of their waits for the disk.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// What goes on when a record has come from the disk.
enum RepairLoad {
    case scan(ScanInProgress)
    /// An object of a scan is merged, with the events that its source's index has of it.
    case scanned(ScannedStore)
    case sweep(Sweep)
    case offer(OfferInProgress)
    case offered(Offered)
    case range(RangeInProgress)
    case tombstone(Tombstone)
    case handedBack
    case leftovers
    case ledger
    case walk
    case purge
    case listing(ListingWalk)
    case indexing(IndexBuilder.Step)
    /// The scrub reads these records of index entries, the first one now.
    case entries(ArraySlice<ByteBuffer>)
}

/// An object of a scan, on its way into the store.
struct ScannedStore {
    let store: Store
    let dots: [Dot]
    let source: MemberNumber
    let isOfTakeover: Bool
}

/// What goes on when a barrier has completed.
enum RepairWait {
    /// A clock was adopted with a complete scan.
    case adopted(Group, PartitionClock)
    /// This node has a slot's content, as of that epoch.
    case takenOver(PartitionIndex, Epoch, attempt: UInt64)
    /// An operator has written a record off.
    case change(ReplyToken)
}

/// The surroundings of every part of repair.
final class RepairContext {
    let view: ClusterView
    let replica: Replica
    let events: EventQueue<RepairEvent>
    var budget: BackgroundBudget
    private var loads = SlotTable<RepairLoad>(life: 0)
    private var waits = SlotTable<RepairWait>(life: 0)
    /// By group, how many objects of scans wait for the own record.
    private var scannedLoads: [Group: Int] = [:]
    /// How many records are being read in order to remove them.
    private(set) var reclaimLoads = 0

    init(_ view: ClusterView, _ replica: Replica, _ events: EventQueue<RepairEvent>) {
        self.view = view
        self.replica = replica
        self.events = events
        budget = BackgroundBudget(view.node.settings.background)
    }

    /// Whether work of this kind may begin now. Work that may not is counted as waiting.
    func mayBegin(_ kind: BackgroundKind, _ now: Now) -> Bool {
        let may = budget.admits(kind, at: now.monotonic)
        if !may { view.node.counters.backgroundWaits += 1 }
        return may
    }

    /// For the status: why work waits that the budget has no room for.
    var budgetReason: String {
        "the budget for background work is used up" + (budget.isYielding ? ", which yields to the foreground" : "")
    }

    func awaitLoad(_ ticket: LoadTicket, _ group: Group, _ key: ObjectKey, then load: RepairLoad) {
        count(load, in: group, by: 1)
        let bytes =
            switch load {
            case .scanned(let scanned): scanned.store.object.readableBytes
            case .offered(let offered): offered.object.object?.readableBytes ?? 0
            default: 0
            }
        replica.store.awaitLoad(ticket, group, key, for: .repair(loads.insert(load)), holding: bytes)
    }

    func takeLoad(_ id: UInt64, in group: Group) -> RepairLoad? {
        guard let load = loads.remove(id) else { return nil }
        count(load, in: group, by: -1)
        return load
    }

    private func count(_ load: RepairLoad, in group: Group, by step: Int) {
        switch load {
        case .scanned:
            let count = scannedLoads[group, default: 0] + step
            scannedLoads[group] = count > 0 ? count : nil
        case .tombstone, .handedBack, .leftovers, .ledger: reclaimLoads += step
        default: break
        }
    }

    /// Whether an object of a scan is still to be merged into this group.
    func isMergingScan(into group: Group) -> Bool { scannedLoads[group] != nil }
    func whenDurable(_ wait: RepairWait) { replica.whenDurable(.repair(waits.insert(wait))) }
    func takeWait(_ id: UInt64) -> RepairWait? { waits.remove(id) }
}

/// A part of `RepairMachine`.
protocol RepairPart: NodePart {
    var context: RepairContext { get }
}

extension RepairPart {
    var view: ClusterView { context.view }
    var replica: Replica { context.replica }
    var store: LocalStore { context.replica.store }
    var clocks: ReplicaClocks { context.replica.store.clocks }
    var service: Service { context.replica.service }
    var events: EventQueue<RepairEvent> { context.events }

    /// Whether this node and the member both have the group, as owners or as an owner's successor.
    func shares(_ group: Group, with member: MemberNumber) -> Bool {
        layout.has(group) && (view.owns(group) || replica.state.takesOver(group))
            && (layout.isOwner(member, of: group) || layout.handover(in: group)?.to == member)
    }

    /// An object that nobody waits for.
    func repair(of key: ObjectKey, in group: Group, _ object: ByteBuffer, round: UInt64) -> Store {
        Store(
            exchange: 0, epoch: layout.epoch, round: round, group: group, key: key, object: object, event: nil,
            durable: false)
    }
}

extension ObjectKey {
    /// A key as the store has returned it.
    init(stored bytes: ByteBuffer) {
        guard let key = ObjectKey(encoded: bytes) else { preconditionFailure("a stored key is encoded") }
        self = key
    }
}
