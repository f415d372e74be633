// The requests under way. A plain write has a number like the others, and no state of its own: whoever asks for that makes it a request
// like any other. So deadlines, broken connections, new layouts and lost records need not know that there are such.

/// Requests by number; see `SlotTable`.
struct RequestTable {
    private enum Entry {
        case request(Coordination)
        case plain(WriteBatch, place: Int32)
    }

    private var slots: SlotTable<Entry>

    init(life: UInt64) { slots = SlotTable(life: life) }

    var count: Int { slots.count }
    var ids: [UInt64] { slots.ids }

    func contains(_ slot: UInt64) -> Bool { slots.contains(slot) }
    mutating func reserve() -> UInt64 { slots.reserve() }
    mutating func release(_ slot: UInt64) { slots.release(slot) }
    mutating func put(_ coordination: Coordination, at slot: UInt64) { slots.put(.request(coordination), at: slot) }

    mutating func take(_ slot: UInt64) -> Coordination? {
        switch slots.take(slot) {
        case .request(let coordination): coordination
        case .plain(let batch, let place): batch.coordination(at: Int(place))
        case nil: nil
        }
    }

    subscript(slot: UInt64) -> Coordination? {
        mutating get {
            guard let coordination = take(slot) else { return nil }
            put(coordination, at: slot)
            return coordination
        }
    }

    /// The request, unless it is a write of a batch.
    func withoutBatch(_ slot: UInt64) -> Coordination? {
        if case .request(let coordination) = slots[slot] { coordination } else { nil }
    }

    mutating func put(_ batch: WriteBatch, _ place: Int, at slot: UInt64) {
        slots.put(.plain(batch, place: Int32(place)), at: slot)
    }

    /// Where the write is, as long as it is a plain one.
    @inline(__always)
    func plainWrite(_ slot: UInt64) -> (batch: WriteBatch, place: Int)? {
        switch slots[slot] {
        case .plain(let batch, let place): (batch, Int(place))
        case .request, nil: nil
        }
    }
}
