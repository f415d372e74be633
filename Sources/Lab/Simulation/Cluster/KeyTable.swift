// Every key of a run: where it belongs, what each replica holds of it, and whether the planned faults excuse its loss.

import CoterieCausality
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import NIOCore

/// The keys of all workloads, and the pages that belong to them. A key is named by its place.
final class KeyTable: RandomAccessCollection {
    /// Where a key belongs.
    final class Place {
        let group: Group
        let kind: TypeKind
        let owners: [SimulatedNode]

        init(group: Group, kind: TypeKind, owners: [SimulatedNode]) {
            (self.group, self.kind, self.owners) = (group, kind, owners)
        }
    }

    /// What was read of a store. The end of a run has hundreds of looks, and between two of them hardly anything changes.
    private final class Held {
        /// A record that memory has answered for is lost once it falls out, though nothing is written.
        typealias State = (life: UInt32, appliedBytes: UInt64, lostRecords: Int?)

        let state: State
        let bytes: ByteBuffer?
        lazy var object = bytes.flatMap { try? CausalObject(decoding: $0) } ?? CausalObject()

        init(_ bytes: ByteBuffer?, _ state: State) { (self.bytes, self.state) = (bytes, state) }
    }

    private unowned(unsafe) let world: World
    private var keys: [ObjectKey] = []
    private var numbers: [ObjectKey: Int] = [:]
    private var places: [Place?] = []
    /// By key and node.
    private var held: [[Held?]] = []
    /// The keys that may have pages.
    private(set) var paged: [Int] = []
    /// How far each member's store had come when the pages were last listed.
    private var listedAt: [UInt64?] = []

    init(in world: World) { self.world = world }

    var startIndex: Int { 0 }
    var endIndex: Int { keys.count }
    subscript(key: Int) -> ObjectKey { keys[key] }

    func number(of key: ObjectKey) -> Int? { numbers[key] }

    /// From now on the key's owners must come to hold the same.
    @discardableResult
    func add(_ key: ObjectKey, mayHavePages: Bool = false) -> Int {
        if let known = numbers[key] { return known }
        if mayHavePages { paged.append(keys.count) }
        numbers[key] = keys.count
        keys.append(key)
        places.append(nil)
        held.append([])
        return keys.count - 1
    }

    /// Adds the pages that some member holds or has lost.
    func findPages() {
        guard !paged.isEmpty else { return }
        let progress = world.members.map { $0.engine?.appliedBytes }
        var found = Set(world.members.flatMap { $0.machine?.lostRecords ?? [] })
        if progress != exchange(&listedAt, with: progress) {
            for group in Set(paged.compactMap { place(of: $0)?.group }) {
                for engine in world.members.compactMap(\.engine) {
                    let stored = engine.keys(in: group, from: .init(), limit: engine.count(in: group) + 1)
                    found.formUnion(stored.compactMap { ObjectKey(encoded: $0)?.detached })
                }
            }
        }
        for page in found.filter({ $0.isPage && numbers[$0] == nil }).sorted() { add(page) }
    }

    // MARK: Places

    /// Under a new layout keys may belong elsewhere.
    func forgetPlaces() { places = places.map { _ in nil } }

    /// Nil where the layout has no such bucket type.
    func place(of key: Int) -> Place? {
        if let known = places[key] { return known }
        let layout = world.layouts.newest
        guard let type = layout.bucketType(named: keys[key].type) else { return nil }
        let group = layout.group(for: keys[key], n: type.n)
        places[key] = Place(
            group: group, kind: keys[key].isPage ? .siblings : type.kind,
            owners: layout.preferenceList(for: group).primaries.compactMap { world.node($0) })
        return places[key]
    }

    func owners(of key: Int) -> [SimulatedNode] { place(of: key)?.owners ?? [] }

    func kind(of key: Int) -> TypeKind { place(of: key)?.kind ?? .siblings }

    // MARK: What replicas hold

    /// A replica's bytes for a key; `.some(nil)`: none; nil: they cannot be read.
    func stored(_ key: Int, at node: SimulatedNode) -> ByteBuffer?? { look(up: key, at: node).map(\.bytes) }

    /// A replica's object; the empty one where it has none, or none that can be read.
    func object(_ key: Int, at node: SimulatedNode) -> CausalObject {
        look(up: key, at: node)?.object ?? CausalObject()
    }

    /// Whether all owners hold the same, whatever it is.
    func isTheSameEverywhere(_ key: Int) -> Bool {
        // All are looked at: a look may find what is corrupt.
        let all = owners(of: key).map { stored(key, at: $0) }
        return all.allSatisfy { $0 != nil && $0 == all[0] }
    }

    private func look(up key: Int, at node: SimulatedNode) -> Held? {
        guard let engine = node.engine, let place = place(of: key) else { return nil }
        // Before the faults are over a record may still rot.
        let isKept = world.stage >= .converging
        let state: Held.State = (node.life, engine.appliedBytes, isKept ? node.machine?.lostRecords.count : nil)
        if isKept, held[key].isEmpty { held[key] = Array(repeating: nil, count: world.nodes.count) }
        if isKept, let known = held[key][node.index], known.state == state { return known }
        let bytes: ByteBuffer?
        switch node.drive.withoutFaults({ StoredObject.read(place.group, keys[key].bytes, in: engine) }) {
        case .found(let found):
            // The record of a key that was lost before its slot moved is no object.
            guard (try? CausalObject.peekContextAndDots(found)) != nil else { return nil }
            bytes = found
        case .absent: bytes = nil
        case .corrupt, .pending: return nil
        }
        let found = Held(bytes, state)
        if isKept { held[key][node.index] = found }
        return found
    }

    // MARK: Lost records

    private var badDisks: [MemberNumber] { world.plan.faults.badDisks }

    private func losers(of key: Int) -> [MemberNumber] {
        owners(of: key).filter { stored(key, at: $0) == nil }.map(\.number)
    }

    /// Whether the bad disks, which the plan allows, had the only copies, or a tombstone that the others have reclaimed. Who has taken
    /// the slot over since has lost the key too.
    func isLostForGood(_ key: Int) -> Bool {
        let (bad, owners) = (badDisks, owners(of: key))
        guard !bad.isEmpty, owners.allSatisfy({ stored(key, at: $0) ?? nil == nil }) else { return false }
        let (losers, badOwners) = (losers(of: key), owners.map(\.number).filter(bad.contains))
        return (badOwners.isEmpty || badOwners.contains(where: losers.contains) || wasAtABadDisk(key))
            && (world.plan.transitions.isOn || losers.allSatisfy(bad.contains))
    }

    /// Whether only an operator can end the loss of a record. A loss may have come with a slot.
    func cannotComeBack(_ record: ObjectKey) -> Bool {
        guard let key = numbers[record] else {
            let losers = world.members.count { $0.machine?.lostRecords.contains(record) == true }
            return record.isReserved && (losers > 1 || world.layouts.newest.group(of: record)?.n == 1)
        }
        let losers = losers(of: key)
        return losers.count(where: badDisks.contains) > 1 || losers.count > 1 && wasAtABadDisk(key)
            || isLostForGood(key)
    }

    /// Whether a slot of the key was taken over from a member whose disk is bad.
    private func wasAtABadDisk(_ key: Int) -> Bool {
        let partition = world.layouts.newest.partition(for: keys[key])
        return world.layouts.versions.contains { version in
            version.dropped.contains { $0.partition == partition && badDisks.contains($0.member) }
        }
    }
}
