// A node that is no owner has no replica for a delta to build on. What it has read last does instead (QuorumReads.swift).

import CoterieCausality
import CoteriePrimitives

/// Large objects of other nodes, as they were read here lately.
struct LastReads {
    struct State {
        var object: CausalObject
        var digest: UInt64
    }

    private var states: [ObjectKey: (state: State, bytes: Int, isDue: Bool)] = [:]
    private var bytes = 0

    /// An object that came whole holds on to the buffer of a socket; it is not copied, since it may never be read again.
    private static let bytesBeside = 256 << 10

    /// In pages, where it has a labelling, and so it is kept from now on. Nil for the first read in a tick.
    mutating func state(of key: ObjectKey, pagedBy labelling: (any Labelling.Type)?) -> State? {
        guard !states.isEmpty, let place = states.index(forKey: key) else { return nil }
        if exchange(&states.values[place].isDue, with: false) { return nil }
        if let labelling { states.values[place].state.object.page(by: labelling) }
        return states.values[place].state
    }

    /// Of anti-entropy. What nobody has asked for since the last one is forgotten.
    mutating func tick() {
        states = states.compactMapValues { $0.isDue ? nil : ($0.state, $0.bytes, true) }
        bytes = states.values.reduce(0) { $0 + $1.bytes }
    }

    /// In the place of what was kept, as far as all have no more than `limit` bytes; nil forgets it.
    mutating func keep(_ state: State?, of key: ObjectKey, limit: Int) {
        if !states.isEmpty { bytes -= states.removeValue(forKey: key)?.bytes ?? 0 }
        guard let state else { return }
        let size = state.object.memory + Self.bytesBeside
        guard bytes + size <= limit else { return }
        states[key.detached] = (state, size, false)
        bytes += size
    }

    /// The same where an earlier state is kept. What is new is copied out of its message.
    mutating func advance(to later: State, of key: ObjectKey, limit: Int) {
        guard case (var state, _, isDue: false)? = states[key], state.digest != later.digest,
            let patch = later.object.patch(since: state.object)
        else { return }
        state.object.apply(patch.detached)
        state.digest = later.digest
        keep(state, of: key, limit: limit)
    }
}
