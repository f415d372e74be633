// The calls that wait, by sequence number, without hashing: a call is found at its sequence number modulo the capacity.
//
// Numbers are given in rising order and a number whose place is still taken by an older call is passed over, so that
// each place names one call. Doubling the capacity never brings two calls to one place. The calls themselves are large, and lie
// apart: a new one takes the slot that was left last, which the processor still has at hand. Slots are walked in an order
// that depends on nothing but the calls, which keeps runs repeatable.

import CoteriePrimitives
import CoterieWire

/// Calls by sequence number. Find, insert and remove are O(1), amortised.
struct CallTable: Sendable {
    private struct Place {
        /// 0: it is free.
        var sequence: UInt64 = 0
        var slot = 0
        /// The call that was sent to the same node next.
        var follower: UInt64 = 0
    }

    private var places = [Place](repeating: Place(), count: 64)
    private var slots: [Call?] = []
    private var freeSlots: [Int] = []
    private(set) var bytes = 0
    /// How many calls a node may hold.
    private(set) var held = 0
    /// What the next call is to be numbered. Its place is free.
    private(set) var next: UInt64 = 1
    /// The lowest number that waits; `next` where none does.
    private(set) var oldest: UInt64 = 1

    var count: Int { slots.count - freeSlots.count }
    var capacity: Int { max(places.count, slots.count) }

    private func place(_ sequence: UInt64) -> Int { Int(truncatingIfNeeded: sequence) & (places.count - 1) }

    private func slot(_ sequence: UInt64) -> Int? {
        let found = places[place(sequence)]
        return sequence != 0 && found.sequence == sequence ? found.slot : nil
    }

    /// The call of that number, if it still waits.
    subscript(_ sequence: UInt64) -> Call? { slot(sequence).flatMap { slots[$0] } }

    /// Changes a call in place; nil where it waits no longer.
    mutating func update<Result>(_ sequence: UInt64, _ change: (inout Call) -> Result) -> Result? {
        guard let slot = slot(sequence) else { return nil }
        return slots[slot]?.changed(by: change)
    }

    /// Advice: a node was sent one call behind another.
    mutating func note(_ sequence: UInt64, behind former: UInt64) {
        if places[place(former)].sequence == former { places[place(former)].follower = sequence }
    }

    /// Advice: a node mostly answers in the order of its calls, which have left the processor's caches meanwhile. So those that follow
    /// this one are asked for, and of nearer ones, which were asked for before, what they refer to.
    func prefetch(behind sequence: UInt64) {
        var next = places[place(sequence)].follower
        guard let first = slot(next) else { return }
        slots[first]?.request.prefetchKeyAndOperation()
        next = places[place(next)].follower
        guard let second = slot(next) else { return }
        slots[second]?.request.prefetch()
        guard let third = slot(places[place(next)].follower) else { return }
        let size = MemoryLayout<Call?>.stride
        slots.withUnsafeBytes { $0.prefetch(at: third * size, count: size + 63) }
    }

    /// Takes a call numbered `next`.
    mutating func insert(_ call: consuming Call) {
        precondition(call.sequence == next, "call \(call.sequence) is not the next one, \(next)")
        bytes += call.bytes
        if call.mayBeHeld { held += 1 }
        let slot = freeSlots.popLast() ?? slots.count
        if slot == slots.count { slots.append(nil) }
        slots[slot] = consume call
        places[place(next)] = Place(sequence: next, slot: slot)
        if count * 2 > places.count { grow() }
        repeat { next += 1 } while places[place(next)].sequence != 0
    }

    /// Forgets a call and returns it; nil where it waits no longer.
    mutating func remove(_ sequence: UInt64) -> Call? {
        guard let slot = slot(sequence), let call = slots[slot].take() else { return nil }
        places[place(sequence)] = Place()
        freeSlots.append(slot)
        bytes -= call.bytes
        if call.mayBeHeld { held -= 1 }
        while oldest < next, self.slot(oldest) == nil { oldest += 1 }
        return call
    }

    /// The numbers of the calls that satisfy `condition`, in rising order. O(capacity).
    func sequences(where condition: (Call) -> Bool) -> [UInt64] {
        var found: [UInt64] = []
        forEach { if condition($0) { found.append($0.sequence) } }
        return found.sorted()
    }

    /// Looks at every call, in no order that matters. O(capacity).
    func forEach(_ body: (borrowing Call) -> Void) {
        for case let call? in slots { body(call) }
    }

    private mutating func grow() {
        let smaller = exchange(&places, with: [Place](repeating: Place(), count: places.count * 2))
        for taken in smaller where taken.sequence != 0 { places[place(taken.sequence)] = taken }
    }
}

extension Call {
    fileprivate mutating func changed<Result>(by change: (inout Call) -> Result) -> Result { change(&self) }
}
