// A coordinator that is no owner has no replica on which a delta could build. It uses the result of its last read instead (`QuorumReads`).

import CoterieCausality
import CoteriePrimitives

/// Recently read large objects of keys that this node does not own.
struct LastReads {
    struct State {
        var object: CausalObject
        var digest: UInt64
    }

    private var states: [ObjectKey: (state: State, bytes: Int, isDue: Bool)] = [:]
    private var bytes = 0

    /// An object that arrived whole retains a socket's buffer. The object is not copied, because it may never be read again.
    private static let bytesBeside = 256 << 10

    /// The kept state, which is split into pages if its type has a labelling. Nil for the key's first read after each `tick`.
    mutating func state(of key: ObjectKey, pagedBy labelling: (any Labelling.Type)?) -> State? {
        guard !states.isEmpty, let place = states.index(forKey: key) else { return nil }
        if exchange(&states.values[place].isDue, with: false) { return nil }
        if let labelling { states.values[place].state.object.page(by: labelling) }
        return states.values[place].state
    }

    /// The anti-entropy tick. Drops the objects that were not read since the previous one.
    mutating func tick() {
        states = states.compactMapValues { $0.isDue ? nil : ($0.state, $0.bytes, true) }
        bytes = states.values.reduce(0) { $0 + $1.bytes }
    }

    /// Replaces the key's state, if the total then stays within `limit` bytes. Nil drops the state.
    mutating func keep(_ state: State?, of key: ObjectKey, limit: Int) {
        if !states.isEmpty { bytes -= states.removeValue(forKey: key)?.bytes ?? 0 }
        guard let state else { return }
        let size = state.object.memory + Self.bytesBeside
        guard bytes + size <= limit else { return }
        states[key.detached] = (state, size, false)
        bytes += size
    }

    /// Like `keep`, for a key that has an earlier state. Only the new entries are copied out of their message.
    mutating func advance(to later: State, of key: ObjectKey, limit: Int) {
        guard case (var state, _, isDue: false)? = states[key], state.digest != later.digest,
            let patch = later.object.patch(since: state.object)
        else { return }
        state.object.apply(patch.detached)
        state.digest = later.digest
        keep(state, of: key, limit: limit)
    }
}
