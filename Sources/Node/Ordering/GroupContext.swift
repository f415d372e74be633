// What the acceptor and the holder of one group have in common: the inbox, the way to the other owners, and the group's objects.
//
// The tasks of a group run one at a time, in order. A task first pins the records that it needs. If one has to come from the disk,
// the task throws `Stalled`, and is run again from its start when the record is there. So **a task changes nothing before its last
// `pin` that must not be done twice**, and the protocol's code never waits.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieWire
import DequeModule
import NIOCore

/// A record is being read.
struct Stalled: Error {}

/// What a group has to do.
enum GroupTask {
    case step(OrderingStep, from: MemberNumber)
    /// The holder runs the waiting commands.
    case run
    /// The acceptor tries again to apply a batch that it knows to be chosen.
    case apply
}

/// One group's surroundings.
final class GroupContext: NodePart {
    let group: Group
    let view: ClusterView
    let replica: Replica
    let events: EventQueue<OrderingEvent>
    let positions: PositionRule
    private let outbox: StepOutbox
    var inbox: Deque<GroupTask> = []
    private var pinned = KeyList()
    /// Those of them that were on disk.
    private var awaited: [ObjectKey] = []

    /// Behind a stalled disk further steps are dropped. Their senders repeat them.
    private static let mostTasks = 256

    static let lostRecord = Failure(.corrupt, "this owner has lost the key's record")

    init(
        _ group: Group, _ view: ClusterView, _ replica: Replica, _ events: EventQueue<OrderingEvent>,
        _ outbox: StepOutbox, _ positions: PositionRule
    ) {
        self.positions = positions
        (self.group, self.view, self.replica, self.events, self.outbox) = (group, view, replica, events, outbox)
        followLayout()
    }

    // MARK: Owners

    var majority: Int { Int(group.n) / 2 + 1 }

    /// The owners that take part. One that is declared lost does not.
    private(set) var owners: [MemberNumber] = []

    private(set) var isOwner = false

    /// The owners by slot. A slot keeps its number when it moves.
    private(set) var slots: [MemberNumber] = []

    func followLayout() {
        owners = view.owners(of: group).filter { !layout.isLost($0) }
        isOwner = owners.contains(me)
        slots = Array(layout.slots(of: group.partition).prefix(Int(group.n)))
    }

    /// Who takes over this node's slot.
    var successor: MemberNumber? { move.flatMap { $0.owner == me ? $0.successor : nil } }

    /// Whose slot this node takes over, once it takes that slot's writes.
    var predecessor: MemberNumber? {
        move.flatMap { $0.successor == me && replica.state.takesOver(group) ? $0.owner : nil }
    }

    private var move: (owner: MemberNumber, successor: MemberNumber)? {
        layout.handover(in: group).map { (layout.owner(of: group.partition, slot: $0.slot), $0.to) }
    }

    func isReachable(_ member: MemberNumber) -> Bool { member == me || view.isReachable(member) }

    // MARK: Steps

    func receive(_ step: OrderingStep, from member: MemberNumber) {
        if inbox.count < Self.mostTasks { inbox.append(.step(step, from: member)) }
    }

    func send(_ step: OrderingStep, to member: MemberNumber) {
        if member == me {
            inbox.append(.step(step, from: me))
        } else if view.isConnected(member) {
            outbox.add(Ordering.Item(group, step), for: member)
        }
    }

    func end(_ command: OrderedCommand, _ outcome: OrderedOutcome, acceptors: [MemberNumber] = []) {
        events.append(.ended(command: command.id, outcome, acceptors: acceptors))
    }

    // MARK: Objects

    /// Has the records at hand until the task ends. All that are not in memory are read side by side.
    func pin(_ keys: some Sequence<ObjectKey>, _ effects: inout Effects) throws(Stalled) {
        var hasAll = true
        for key in keys {
            pinned.add(key)
            if replica.store.pin(key, in: group, for: .ordering(group, 0), &effects) { continue }
            hasAll = false
            awaited.append(key)
        }
        if !hasAll { throw Stalled() }
    }

    /// Whether the first task would stall again. One that needs thousands of records must not be run anew for each.
    func isStalled() -> Bool {
        while let key = awaited.last {
            if case .pending = replica.store.pinned(key) { return true }
            awaited.removeLast()
        }
        return false
    }

    func unpinAll() {
        guard !pinned.isEmpty else { return }
        awaited = []
        for key in pinned.keys { replica.store.unpin(key) }
        pinned.removeAll()
    }

    func isPinned(_ key: ObjectKey) -> Bool { pinned.place(of: key) != nil }

    /// A pinned key's object; nil if its record is lost.
    func object(_ key: ObjectKey) -> CausalObject? {
        switch replica.store.pinned(key) {
        case .object(let object): object
        case .absent: CausalObject()
        case .corrupt, .pending: nil
        }
    }

    /// The objects as they travel; nil if a record is lost.
    func export(_ keys: [ObjectKey], _ effects: inout Effects) throws(Stalled) -> [KeyedObject]? {
        try pin(keys, &effects)
        let objects = keys.compactMap { key in
            object(key).map {
                KeyedObject(key: key, object: $0.isEmpty ? ByteBuffer() : $0.encoded(), round: view.rounds.current)
            }
        }
        return objects.count == keys.count ? objects : nil
    }

    /// Merges other owners' objects into the store. False if this replica does not hold all of them afterwards.
    func merge(_ objects: [KeyedObject], from member: MemberNumber, _ now: Now, _ effects: inout Effects)
        throws(Stalled) -> Bool
    {
        try pin(objects.lazy.map { $0.key }, &effects)
        for incoming in objects where incoming.object.readableBytes > 0 {
            let store = Store(
                exchange: 0, epoch: layout.epoch, round: incoming.round, group: group, key: incoming.key,
                object: incoming.object, event: nil, durable: false)
            replica.merger.merge(store, over: replica.store.pinned(incoming.key), from: member, now, &effects)
            guard let theirs = incoming.decoded, let own = object(incoming.key) else { return false }
            // A tombstone that was reclaimed here is not stored again.
            guard own.context.descends(theirs.context) || own.isEmpty && theirs.siblings.isEmpty else { return false }
        }
        return replica.service == .serving
    }

    /// Whether this replica has stored a record that covers the dot.
    func hasHandled(_ dot: Dot) -> Bool { replica.store.clocks.hasHandled(dot, in: group) }

    /// Applies a chosen batch. False if some write could not be stored.
    /// - Parameter round: the batch is void if that round is too old.
    func apply(_ batch: OrderedBatch, round: UInt64, _ now: Now, _ effects: inout Effects) throws(Stalled) -> Bool {
        var missing = batch.writes
        if missing.contains(where: { hasHandled($0.lastDot) }) { missing.removeAll { hasHandled($0.lastDot) } }
        try pin(missing.lazy.map { $0.key }, &effects)
        for write in missing {
            if let own = object(write.key), replica.disk.isRoomComing(forChosen: write, over: own) { return false }
            replica.merger.apply(write, round: round, in: group, now, &effects)
        }
        return missing.allSatisfy { hasHandled($0.lastDot) }
    }

    /// Why this replica could not store something.
    var storageTrouble: ErrorCode {
        pinned.keys.contains { object($0) == nil } ? .corrupt : replica.disk.takesMore ? .notInSync : .diskFull
    }
}

extension KeyedObject {
    /// Nil if the bytes are no object.
    var decoded: CausalObject? { object.readableBytes == 0 ? CausalObject() : try? CausalObject(decoding: object) }
}
