// Writes that wait until compaction has made room on the disk.

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieStorage
import CoterieTypes
import CoterieWire
import DequeModule
import NIOCore

/// The room that it takes to store one state of a key in the place of another.
package struct RoomDemand {
    let bytes: Int
    let need: RoomNeed

    /// A TTL, or a removal entry, adds no more than this to an object.
    private static let adjustmentBytes = 128
    /// About what a record has beside its payloads: head, key, context and annotation.
    private static let overheadBytes = 256

    /// O(siblings).
    /// - Parameters:
    ///   - isPatched: only the change is written, as a rule.
    ///   - entries: the changes of its index entries.
    init(_ object: CausalObject, over own: CausalObject, _ rule: TypeRule, isPatched: Bool, entries: [Change]) {
        var isDeleted = (rule.ranked?.withoutRemoved(object) ?? object).siblings.isEmpty
        if case .typed(let type) = rule { isDeleted = !object.isExcerpt && !type.isThere(object) }
        let (payloadBytes, entryBytes) = (object.payloadBytes, entries.entryBytes)
        let growth = payloadBytes - own.payloadBytes + entryBytes.growth
        if own.entryCount == 0 {
            need = isDeleted ? .adjusting : .growing
        } else if isDeleted || growth <= 0 {
            need = .freeing
        } else {
            need = growth <= Self.adjustmentBytes ? .adjusting : .growing
        }
        bytes =
            Self.overheadBytes + entryBytes.written + (isPatched && need != .growing ? max(0, growth) : payloadBytes)
    }
}

/// The writes that wait for room, in their order.
struct RoomQueue {
    enum Waiter {
        case write(UInt64, ObjectKey)
        case store(Store, from: MemberNumber)
    }

    private var waiting: Deque<(waiter: Waiter, demand: RoomDemand)> = []
    /// How many writes of each key wait.
    private var keys: [ObjectKey: Int] = [:]
    private var cancelled: Set<UInt64> = []
    /// The bytes of the stores that wait.
    private(set) var storeBytes = 0
    /// While the first waiter is tried: how many others wait. It is behind nobody, and keeps its place if it has to wait again.
    private var othersDuringTry: Int?

    var isEmpty: Bool { waiting.isEmpty }

    func isBehindOthers(_ key: ObjectKey) -> Bool { othersDuringTry == nil && keys[key] != nil }

    mutating func add(_ waiter: Waiter, _ demand: RoomDemand) {
        if othersDuringTry != nil { waiting.prepend((waiter, demand)) } else { waiting.append((waiter, demand)) }
        account(waiter, 1)
    }

    mutating func cancel(_ write: UInt64) { cancelled.insert(write) }

    /// Ends the try before. Nil if nobody waits, or the waiter of that try has to wait again.
    mutating func firstDemand() -> RoomDemand? {
        if let others = othersDuringTry.take(), waiting.count > others { return nil }
        while case .write(let id, _)? = waiting.first?.waiter, cancelled.remove(id) != nil {
            account(waiting.removeFirst().waiter, -1)
        }
        return waiting.first?.demand
    }

    mutating func beginTry() -> Waiter {
        let waiter = waiting.removeFirst().waiter
        account(waiter, -1)
        othersDuringTry = waiting.count
        return waiter
    }

    private mutating func account(_ waiter: Waiter, _ sign: Int) {
        switch waiter {
        case .write(_, let key):
            let count = keys[key, default: 0] + sign
            keys[key] = count > 0 ? count : nil
        case .store(let store, _): storeBytes += sign * store.object.readableBytes
        }
    }
}
