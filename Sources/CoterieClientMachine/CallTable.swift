// The calls that wait, by sequence number, without hashing: a call sits at its sequence number modulo the capacity.
//
// Numbers are given in rising order and a number whose place is still taken by an older call is passed over, so that
// each place holds one call. Doubling the capacity never brings two calls to one place. Slots are walked in an order
// that depends on nothing but the calls, which keeps runs repeatable.

/// Calls by sequence number. Find, insert and remove are O(1), amortised.
struct CallTable: Sendable {
    private var slots: [Call?]
    /// The number of the call in each slot, or 0: to look at a slot itself copies it.
    private var numbers = [UInt64](repeating: 0, count: 64)
    private(set) var count = 0
    private(set) var bytes = 0
    /// What the next call is to be numbered. Its place is free.
    private(set) var next: UInt64 = 1

    init() { slots = Array(repeating: nil, count: numbers.count) }

    var capacity: Int { slots.count }

    private func place(_ sequence: UInt64) -> Int { Int(truncatingIfNeeded: sequence) & (slots.count - 1) }

    /// The call of that number, if it still waits.
    subscript(_ sequence: UInt64) -> Call? {
        numbers[place(sequence)] == sequence ? slots[place(sequence)] : nil
    }

    /// Changes a call in place; nil where it waits no longer.
    mutating func update<Result>(_ sequence: UInt64, _ change: (inout Call) -> Result) -> Result? {
        let place = place(sequence)
        guard numbers[place] == sequence else { return nil }
        return slots[place]?.changed(by: change)
    }

    /// Takes a call numbered `next`.
    mutating func insert(_ call: Call) {
        precondition(call.sequence == next, "call \(call.sequence) is not the next one, \(next)")
        slots[place(next)] = call
        numbers[place(next)] = next
        count += 1
        bytes += call.bytes
        if count * 2 > slots.count { grow() }
        repeat { next += 1 } while numbers[place(next)] != 0
    }

    /// Forgets a call and returns it; nil where it waits no longer.
    mutating func remove(_ sequence: UInt64) -> Call? {
        let place = place(sequence)
        guard numbers[place] == sequence, let call = slots[place].take() else { return nil }
        numbers[place] = 0
        count -= 1
        bytes -= call.bytes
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
        for place in numbers.indices where numbers[place] != 0 {
            if let call = slots[place] { body(call) }
        }
    }

    private mutating func grow() {
        var larger = [Call?](repeating: nil, count: slots.count * 2)
        for slot in slots {
            guard let slot else { continue }
            larger[Int(truncatingIfNeeded: slot.sequence) & (larger.count - 1)] = slot
        }
        slots = larger
        numbers = larger.map { $0?.sequence ?? 0 }
    }
}

extension Call {
    fileprivate mutating func changed<Result>(by change: (inout Call) -> Result) -> Result { change(&self) }
}
