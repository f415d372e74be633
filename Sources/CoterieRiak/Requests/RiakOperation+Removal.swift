// What an operation takes away, and whether it is there. Riak refuses a removal by a client that has not read the key
// where it finds nothing to remove.

import CoterieCausality
import CoterieTypes
import NIOCore

extension RiakOperation {
    /// Whether it removes anything: that acts on what its client has seen.
    var takesAway: Bool {
        switch self {
        case .counter, .hll, .gset: false
        case .set(let operation): !operation.removes.isEmpty
        case .map(let operation): operation.removes
        }
    }

    /// The first element or field that is to be removed and is not there; nil where all are. Of a map only its own fields
    /// are looked at: what is removed within them goes where it is.
    func missing(in object: CausalObject) throws(TypeFault) -> String? {
        switch self {
        case .counter, .hll, .gset: return nil
        case .set(let operation):
            return ReplicatedSet.firstMissing(of: operation.removes, in: object).map { "\"\(String(buffer: $0))\"" }
        case .map(let operation):
            let removes = operation.operation.removes
            let present = Set(try ReplicatedMap.value(of: object, fields: removes).entries.map(\.field))
            return removes.first { !present.contains($0) }.map { "\($0)" }
        }
    }
}
