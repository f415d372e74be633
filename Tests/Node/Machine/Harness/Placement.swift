// Where a key lives in a test cluster, and what its replicas hold.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

extension TestCluster {
    /// The nodes that own a key, and one that does not (where there is one).
    func owners(_ name: String, type: String = "default") -> [Int] {
        let n = layout.bucketType(named: type)!.n
        let group = layout.group(for: key(name, type: type), n: n)
        return layout.preferenceList(for: group).primaries.map { Int($0.rawValue) }
    }

    func stranger(to name: String) -> Int {
        let owned = owners(name)
        return numbers.map { Int($0.rawValue) }.first { !owned.contains($0) }!
    }

    /// Of the keys that are the prefix and a number below `count`, those in the partition of `name`.
    func neighbours(of name: String, _ prefix: String, among count: Int = 500) -> [String] {
        let partition = layout.partition(for: key(name))
        return (0 ..< count).map { "\(prefix)\($0)" }.filter { layout.partition(for: key($0)) == partition }
    }

    /// What a node says of itself now.
    func status(_ number: Int) -> MachineStatus { self[number].machine.status(at: now.monotonic) }

    /// What one replica holds.
    func held(_ number: Int, _ name: String, type: String = "default") -> CausalObject? {
        let group = layout.group(for: key(name, type: type), n: layout.bucketType(named: type)!.n)
        self[number].engine.readsAreSlow = false
        let result = StoredObject.read(group, key(name, type: type).bytes, in: self[number].engine)
        guard case .found(let bytes) = result else { return nil }
        return try? CausalObject(decoding: bytes)
    }
}
