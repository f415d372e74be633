// A request that names entries of a large object is sent only those. Where the owners agree on them, that answers a read, whatever else
// is being written; where they do not, it begins anew with whole objects (as Cassandra's does after a digest mismatch).
//
// What must hold: **a projection is never stored**, so no repair is made of one and no write rests on one. The answer tells of its names what
// the whole objects of the same quorum would. A difference among them is repaired; others are left to anti-entropy.

import CoterieCausality
import CoteriePrimitives
import CoterieWire
import NIOCore

extension NodeMachine {
    /// Nil where the whole is to be sent: no projection is asked for, the object is small, or its type has none.
    func project(_ object: CausalObject, of key: ObjectKey, _ projection: Projection?) -> CausalObject? {
        guard let projection, engine.isLarge(object) else { return nil }
        return rule(of: key).project(object, projection)
    }

    /// What a fetch is told instead of a whole object that had to be read, or was made of hints.
    func projected(_ status: FetchReply.Status, for fetch: Fetch) -> FetchReply.Status {
        guard fetch.projection != nil, case .object(let bytes) = status,
            bytes.readableBytes >= settings.largeObjectBytes, let object = try? CausalObject(decoding: bytes),
            let part = project(object, of: fetch.key, fetch.projection)
        else { return status }
        return .projection(part.encoded())
    }

    /// A read begins anew under another number, so that late projections count for nothing; one that is answered, for its repair alone.
    func readWhole(_ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects) {
        counters.projectionMismatches += 1
        coordination.request.options.projection = nil
        if let bytes = coordination.lingeringBytes.take() { lingering.remove(bytes: bytes) }
        let next = renumber(coordination, slot, now)
        startRead(
            coordination, next, coordination.plan.options, coordination.isAnswered ? .nothing : .answer, now, &effects)
    }
}
