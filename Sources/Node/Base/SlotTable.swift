// Operations in progress, by an id that is never reused. An id is an array index with a generation, which tells a late answer for a
// finished entry from an answer for the next entry at that index.
//
// Answers can outlive the incarnation that asked: a peer that was paused answers an old question on the new incarnation's connection. So
// each incarnation starts its generations at a random number.

/// A table that assigns ids to its entries. All operations are O(1), except `ids`.
public struct SlotTable<Value> {
    @usableFromInline package struct Slot {
        /// 40 bits.
        @usableFromInline package var generation: UInt64
        @usableFromInline package var value: Value?

        @inlinable package init(generation: UInt64) { self.generation = generation }
    }

    @usableFromInline package var slots: [Slot] = []
    @usableFromInline package var free: [UInt32] = []
    @usableFromInline let firstGeneration: UInt64

    /// How many ids are reserved.
    @inlinable public var count: Int { slots.count - free.count }

    /// - Parameter life: the node's start nonce, which differs for each incarnation.
    @inlinable public init(life: UInt64) { firstGeneration = Self.generation(life) }

    /// Reserves an id without a value; `put` adds the value.
    @inlinable public mutating func reserve() -> UInt64 {
        if let index = free.popLast() {
            slots[Int(index)].generation = Self.generation(slots[Int(index)].generation + 1)
            return Self.id(index, slots[Int(index)].generation)
        }
        precondition(slots.count < Self.indexMask, "\(slots.count) slots are in use: no more fit into a number")
        slots.append(Slot(generation: firstGeneration))
        return Self.id(UInt32(slots.count - 1), firstGeneration)
    }

    /// Moves an entry out, and leaves its id reserved; nil if the id names no entry.
    @inlinable public mutating func take(_ id: UInt64) -> Value? {
        guard let index = index(of: id) else { return nil }
        return slots[index].value.take()
    }

    /// Moves an entry in, under a reserved id.
    @inlinable public mutating func put(_ value: consuming Value, at id: UInt64) {
        guard let index = index(of: id) else { preconditionFailure("slot \(id) is not reserved") }
        slots[index].value = consume value
    }

    /// Releases an id, and drops its entry if it has one.
    @inlinable public mutating func release(_ id: UInt64) {
        guard let index = index(of: id) else { preconditionFailure("slot \(id) is not reserved") }
        slots[index].value = nil
        slots[index].generation = Self.generation(slots[index].generation + 1)
        free.append(UInt32(index))
    }

    /// Adds an entry under a new id.
    @inlinable public mutating func insert(_ value: consuming Value) -> UInt64 {
        let id = reserve()
        put(value, at: id)
        return id
    }

    /// Moves an entry out and releases its id; nil if the id names no entry.
    @inlinable public mutating func remove(_ id: UInt64) -> Value? {
        guard let value = take(id) else { return nil }
        release(id)
        return value
    }

    /// The ids of all entries, by index. O(slots).
    package var ids: [UInt64] {
        slots.indices.compactMap { i in
            slots[i].value == nil ? nil : Self.id(UInt32(i), slots[i].generation)
        }
    }

    @inlinable package func contains(_ id: UInt64) -> Bool { index(of: id).map { slots[$0].value != nil } ?? false }

    /// Looks at an entry in place.
    @inlinable package subscript(id: UInt64) -> Value? { index(of: id).flatMap { slots[$0].value } }

    @inlinable package func index(of id: UInt64) -> Int? {
        let index = Int(id & UInt64(Self.indexMask)) - 1
        guard slots.indices.contains(index), slots[index].generation == id >> Self.indexBits else { return nil }
        return index
    }

    @inlinable static var indexBits: UInt64 { 24 }
    @inlinable static var indexMask: Int { 1 << Int(indexBits) - 1 }

    @inlinable package static func generation(_ number: UInt64) -> UInt64 { number & (1 << (64 - indexBits) - 1) }

    @inlinable package static func id(_ index: UInt32, _ generation: UInt64) -> UInt64 {
        generation << indexBits | UInt64(index) + 1
    }
}
