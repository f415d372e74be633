// What each replica holds of each key, remembered between the looks of the end of a run: there are hundreds of looks, and
// between two of them hardly anything changes.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import NIOCore

/// The objects that were read, by node and key, each with the state of the store that it was read from.
struct HeldObjects {
    /// A class, as `Place` is: a look at it copies nothing.
    final class Held {
        let life: UInt32
        let appliedBytes: UInt64
        /// How many its node knew of. A record that memory has answered for is lost once it falls out, though nothing is written.
        let lostRecords: Int?
        let bytes: ByteBuffer?
        lazy var object = bytes.flatMap { try? CausalObject(decoding: $0) } ?? CausalObject()

        init(_ bytes: ByteBuffer?, at node: SimulatedNode, _ engine: LogEngine) {
            (life, appliedBytes, self.bytes) = (node.life, engine.appliedBytes, bytes)
            lostRecords = node.machine?.lostRecords.count
        }
    }

    /// Where a key belongs.
    final class Place {
        let group: Group
        let kind: TypeKind
        let owners: [SimulatedNode]

        init(group: Group, kind: TypeKind, owners: [SimulatedNode]) {
            (self.group, self.kind, self.owners) = (group, kind, owners)
        }
    }

    private var byNode: [[Held?]]
    private var places: [Place?] = []

    init(nodes: Int) { byNode = Array(repeating: [], count: nodes) }

    /// What was read of a key, if the store has taken and lost nothing since.
    func known(_ key: Int, at node: SimulatedNode, _ engine: LogEngine) -> Held? {
        guard key < byNode[node.index].count, let held = byNode[node.index][key], held.life == node.life,
            held.appliedBytes == engine.appliedBytes, held.lostRecords == node.machine?.lostRecords.count
        else { return nil }
        return held
    }

    mutating func note(_ held: Held, _ key: Int, at node: SimulatedNode) {
        let missing = key + 1 - byNode[node.index].count
        if missing > 0 { byNode[node.index].append(contentsOf: repeatElement(nil, count: missing)) }
        byNode[node.index][key] = held
    }

    /// Under a new layout keys may belong elsewhere.
    mutating func forgetPlaces() { places = [] }

    /// Where a key belongs, worked out once.
    mutating func place(of key: Int, _ make: () -> Place?) -> Place? {
        if key < places.count, let place = places[key] { return place }
        let missing = key + 1 - places.count
        if missing > 0 { places.append(contentsOf: repeatElement(nil, count: missing)) }
        places[key] = make()
        return places[key]
    }
}

extension World {
    /// Where the key belongs; nil where the layout has no such bucket type.
    func place(of key: Int) -> HeldObjects.Place? {
        held.place(of: key) {
            guard let type = newest.bucketType(named: keys[key].type) else { return nil }
            let group = newest.group(for: keys[key], n: type.n)
            return HeldObjects.Place(
                group: group, kind: type.kind,
                owners: newest.preferenceList(for: group).primaries.compactMap { node($0) })
        }
    }

    func owners(of key: Int) -> [SimulatedNode] { place(of: key)?.owners ?? [] }

    /// A replica's bytes for a key; `.some(nil)`: none; nil: they cannot be read now.
    func stored(_ key: Int, at node: SimulatedNode) -> ByteBuffer?? { look(up: key, at: node).map(\.bytes) }

    /// A replica's object; the empty one where it has none, or none that can be read now.
    func object(_ key: Int, at node: SimulatedNode) -> CausalObject {
        look(up: key, at: node)?.object ?? CausalObject()
    }

    private func look(up key: Int, at node: SimulatedNode) -> HeldObjects.Held? {
        guard let engine = node.engine, let place = place(of: key) else { return nil }
        if let known = held.known(key, at: node, engine) { return known }
        let bytes: ByteBuffer?
        switch StoredObject.read(place.group, keys[key].bytes, in: engine) {
        case .found(let found):
            // The record of a key that was lost before its slot moved is no object.
            guard (try? CausalObject.peekContextAndDots(found)) != nil else { return nil }
            bytes = found
        case .absent: bytes = nil
        case .corrupt, .pending: return nil
        }
        let found = HeldObjects.Held(bytes, at: node, engine)
        // Before the faults are over a record may still rot.
        if stage == .converging { held.note(found, key, at: node) }
        return found
    }
}
