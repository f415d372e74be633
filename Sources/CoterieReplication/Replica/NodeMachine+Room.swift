// A node whose disk is nearly full. The engine keeps a reserve and says which writes fit (`RoomNeed`); only the node knows what a
// write means.
//
// What must hold:
//   - A write is refused only where compaction cannot make room for it. Otherwise it waits, and so its client slows down.
//   - Deletes and expiry go on where nothing else fits.
//   - A write waits, or goes to another owner, before it has a dot (INV 5). Writes of one key keep their order.
//   - What a full replica has refused is not sent to it again until it fits. Tombstones still come.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import DequeModule
import NIOCore

/// The room that it takes to store one state of a key in the place of another.
struct RoomDemand {
    let bytes: Int
    let need: RoomNeed

    /// A TTL, or the record of a removal, adds no more to an object.
    private static let adjustmentBytes = 128
    /// About what a record has beside its payloads: head, key, context and annotation.
    private static let overheadBytes = 256

    /// O(siblings).
    /// - Parameter isPatched: only the change is written, as a rule.
    init(_ object: CausalObject, over own: CausalObject, _ rule: TypeRule, isPatched: Bool) {
        var isDeleted = object.siblings.isEmpty
        if case .typed(let type) = rule { isDeleted = !type.isThere(object) }
        let payloadBytes = object.payloadBytes
        let growth = payloadBytes - own.payloadBytes
        if own.siblings.isEmpty {
            need = isDeleted ? .adjusting : .growing
        } else if isDeleted || growth <= 0 {
            need = .freeing
        } else {
            need = growth <= Self.adjustmentBytes ? .adjusting : .growing
        }
        bytes = Self.overheadBytes + (isPatched && need != .growing ? max(0, growth) : payloadBytes)
    }
}

/// Writes that wait for room, and what was refused for lack of it.
struct DiskRoom {
    enum Waiter {
        case write(slot: UInt64, ObjectKey)
        case store(Store, from: MemberNumber)
    }

    private var waiting: Deque<(waiter: Waiter, demand: RoomDemand)> = []
    /// How many writes of each key wait.
    private var keys: [ObjectKey: Int] = [:]
    /// Of the stores that wait.
    private(set) var storeBytes = 0
    /// The first waiter is being tried: it is behind nobody, and keeps its place if it has to wait again.
    fileprivate var isResuming = false
    /// The size of the last write that was refused, until it would fit.
    fileprivate var refusedBytes: Int?
    fileprivate var isFullnessLogged = false
    /// The same of an object that other replicas have.
    fileprivate var declinedBytes: Int?
    /// The events that anti-entropy has offered meanwhile: they are not asked for again.
    private var declined: [Group: PartitionClock] = [:]

    var isFull: Bool { refusedBytes != nil }
    /// Whether anti-entropy fetches no large objects, and rebuilds and handovers wait.
    var declinesTransfers: Bool { declinedBytes != nil }
    var hasWaiters: Bool { !waiting.isEmpty }
    fileprivate var first: (waiter: Waiter, demand: RoomDemand)? { waiting.first }
    fileprivate var count: Int { waiting.count }

    fileprivate func isBehindOthers(_ key: ObjectKey) -> Bool { !isResuming && keys[key] != nil }

    fileprivate mutating func add(_ waiter: Waiter, _ demand: RoomDemand) {
        if isResuming { waiting.prepend((waiter, demand)) } else { waiting.append((waiter, demand)) }
        account(waiter, 1)
    }

    fileprivate mutating func removeFirst() { account(waiting.removeFirst().waiter, -1) }

    private mutating func account(_ waiter: Waiter, _ sign: Int) {
        switch waiter {
        case .write(_, let key):
            let count = keys[key, default: 0] + sign
            keys[key] = count > 0 ? count : nil
        case .store(let store, _): storeBytes += sign * store.object.readableBytes
        }
    }

    /// What a pull says that it needs no offer of.
    func notWanted(in group: Group, handled: PartitionClock) -> PartitionClock {
        declined[group].map(handled.merged) ?? handled
    }

    mutating func decline(_ offered: [OfferedObject], in group: Group) {
        for dot in offered.lazy.flatMap(\.dots) { declined[group, default: PartitionClock()].add(dot) }
    }

    fileprivate mutating func acceptTransfers() { (declinedBytes, declined) = (nil, [:]) }
}

extension NodeMachine {
    private static let lackOfRoom = StorageFailure.diskFull("only deletes are taken until there is room")

    /// What a client is told.
    var noRoom: Failure { Failure(.diskFull, "nothing was written: \(Self.lackOfRoom)") }

    /// Whether no write has to be looked at.
    var hasAmpleRoom: Bool { !disk.room.hasWaiters && engine.hasRoom(for: limits.maxObjectBytes, .growing) }

    /// Whether a rebuild or a handover may ask for more.
    var diskTakesTransfers: Bool { diskTakesMore && !disk.room.declinesTransfers }

    private func demand(of object: CausalObject, over own: CausalObject, _ key: ObjectKey) -> RoomDemand {
        RoomDemand(object, over: own, rule(of: key), isPatched: engine.isLarge(object) && engine.isLarge(own))
    }

    // MARK: The coordinator

    /// What a write that is about to be minted has to wait for; nil where it may go on.
    func roomLacking(for object: CausalObject, over own: CausalObject, _ key: ObjectKey) -> RoomDemand? {
        guard !hasAmpleRoom else { return nil }
        let demand = demand(of: object, over: own, key)
        return disk.room.isBehindOthers(key) || !engine.hasRoom(for: demand.bytes, demand.need) ? demand : nil
    }

    /// The same for what a write's read has found, which is stored first.
    func roomLacking(toTakeIn found: CausalObject, over own: CausalObject, _ key: ObjectKey) -> RoomDemand? {
        guard !hasAmpleRoom, let merged = change(of: own, by: found, key) else { return nil }
        return roomLacking(for: merged, over: own, key)
    }

    /// Lets a write wait for room, passes it to another owner, or refuses it.
    func awaitRoom(
        _ demand: RoomDemand, _ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        if disk.room.isBehindOthers(coordination.key) || engine.willHaveRoom(for: demand.bytes, demand.need) {
            coordination.phase = .loading
            requests.put(coordination, at: slot)
            return disk.room.add(.write(slot: slot, coordination.key), demand)
        }
        disk.room.refusedBytes = demand.bytes
        // A delete that another owner mints counts here too: this one may only lack the value that is to be deleted.
        let others = coordination.found == nil ? coordination.plan.options.asked.most : 1
        switch coordination.target {
        case .door where coordination.owners(where: isWell) >= others,
            .connection where coordination.owners(where: isWell) >= others:
            startForward(coordination, slot, now, &effects)
        default: reject(coordination, slot, noRoom, now, &effects)
        }
    }

    // MARK: The replica

    /// Lets a store wait for room, or refuses it. False where the object fits.
    func lacksRoom(
        for object: CausalObject, over own: CausalObject, _ store: Store, _ member: MemberNumber,
        _ effects: inout Effects
    ) -> Bool {
        guard !hasAmpleRoom else { return false }
        let demand = demand(of: object, over: own, store.key)
        guard !engine.hasRoom(for: demand.bytes, demand.need) else { return false }
        let isComing = engine.willHaveRoom(for: demand.bytes, demand.need)
        // Nobody waits for a repair: it comes again.
        if isComing, store.exchange != 0, disk.room.storeBytes < settings.maxDiskBacklogBytes {
            disk.room.add(.store(store, from: member), demand)
            return true
        }
        if !isComing { disk.room.refusedBytes = demand.bytes }
        if store.hintFor == nil { disk.room.declinedBytes = demand.bytes }
        if store.exchange == 0 { refillFailed(store.group) }
        refuse(store, isComing ? .overloaded : .diskFull, member, &effects)
        return true
    }

    /// The same before the merge.
    func lacksRoom(
        toMerge incoming: CausalObject, into own: CausalObject, _ store: Store, _ member: MemberNumber,
        _ effects: inout Effects
    ) -> Bool {
        guard !hasAmpleRoom, let merged = change(of: own, by: incoming, store.key) else { return false }
        return lacksRoom(for: merged, over: own, store, member, &effects)
    }

    /// What a merge would store; nil where it brings nothing new.
    private func change(of own: CausalObject, by incoming: CausalObject, _ key: ObjectKey) -> CausalObject? {
        var merged = own.merged(with: incoming)
        rule(of: key).settle(&merged)
        return merged.isInTheState(of: own) ? nil : merged
    }

    // MARK: Going on

    /// At the end of a tick, before its barrier is taken.
    func tendRoom(_ now: Now, _ effects: inout Effects) {
        if let bytes = disk.room.declinedBytes, engine.hasRoom(for: bytes, .growing) { disk.room.acceptTransfers() }
        if let bytes = disk.room.refusedBytes, engine.hasRoom(for: bytes, .growing) { disk.room.refusedBytes = nil }
        if disk.room.hasWaiters { resumeWaiters(now, &effects) }
        guard disk.room.isFull != disk.room.isFullnessLogged else { return }
        disk.room.isFullnessLogged = disk.room.isFull
        effects.append(.note(disk.room.isFull ? .writesRefused(Self.lackOfRoom) : .writesAccepted))
    }

    /// In their order, those that fit now and those that never will.
    private func resumeWaiters(_ now: Now, _ effects: inout Effects) {
        disk.room.isResuming = true
        defer { disk.room.isResuming = false }
        while let (waiter, demand) = disk.room.first {
            // Its time was up, or it has begun anew under another layout.
            if case .write(let slot, _) = waiter, !requests.contains(slot) {
                disk.room.removeFirst()
                continue
            }
            guard engine.hasRoom(for: demand.bytes, demand.need) || !engine.willHaveRoom(for: demand.bytes, demand.need)
            else { return }
            disk.room.removeFirst()
            let left = disk.room.count
            switch waiter {
            case .write(let slot, let key):
                guard let group = requests[slot]?.plan.group else { continue }
                writeLoaded(slot, load(group, key, &effects), now, &effects)
            case .store(let store, let member): receive(store, from: member, now, &effects)
            }
            if disk.room.count > left { return }
        }
    }

    /// The record of this start does not fit on the disk. It stays first in the log's queue, and nothing is stored or minted until it is
    /// written; so a store that was whole may answer reads meanwhile.
    func startIsUnrecorded(_ failure: StorageFailure, _ now: Now, _ effects: inout Effects) {
        let wasServing = engine.metadata(MetadataName.service).map { String(buffer: $0) } == "serving"
        guard case .diskFull = failure, service == .starting, wasServing else {
            markFailed = true  // Tried again.
            return
        }
        passed(.started, .written, now, &effects)
    }
}
