// A request that names entries of a large object is sent only those, and their merge answers a read. Where it cannot, the read begins anew
// with whole objects (as Cassandra's does after a digest mismatch); so it does behind its answer, to repair.
//
// What must hold: **a projection is never stored**, so no repair is made of one and no write rests on one. The answer tells of its names what
// the whole objects of the same quorum would. A difference among them is repaired, once in a tick of anti-entropy; others are left to that.

import CoterieCausality
import CoteriePrimitives
import CoterieWire
import NIOCore

extension NodeMachine {
    /// Nil where the whole is to be sent: no projection is asked for, or by an older version, the object is small, or its type has none.
    func project(_ object: CausalObject, of key: ObjectKey, _ projection: Projection?) -> CausalObject? {
        guard let projection, projection.isSparse,
            engine.isLarge(object) || projection.omitsValues && object.payloadBytes >= settings.largeObjectBytes
        else { return nil }
        return rule(of: key).project(object, projection)
    }

    /// Has the owners leave the values out of a read whose answer does without them.
    func omitValues(of request: inout ClientRequest, _ rule: TypeRule) {
        guard !request.operation.isWrite,
            var projection = request.options.projection ?? (rule.isTyped ? nil : Projection(onto: []))
        else { return }
        projection.omitsValues = true
        request.options.projection = projection
    }

    /// The answer to a read that has found a whole object: without values if it asked for none, however small they are.
    func wanted(of object: CausalObject, by request: ClientRequest, _ rule: TypeRule) -> CausalObject {
        guard request.options.head, !object.siblings.isEmpty else { return object }
        return request.options.projection.flatMap { rule.project(object, $0) } ?? rule.omittingValues(of: object)
    }

    /// What another coordinator is told instead of a whole object that had to be read, or was made of hints.
    func projected(_ status: FetchReply.Status, of key: ObjectKey, _ projection: Projection?) -> FetchReply.Status {
        guard projection != nil, case .object(let bytes) = status, bytes.readableBytes >= settings.largeObjectBytes,
            let object = try? CausalObject(decoding: bytes), let part = project(object, of: key, projection)
        else { return status }
        return .projection(part.encoded())
    }

    /// Once in a tick of anti-entropy: in an entry that is written all the time, owners always differ by what is on its way.
    func mayRepairWhole(_ key: ObjectKey) -> Bool { repairedWhole.insert(key.detached).inserted }

    /// A read begins anew under another number, so that late answers count for nothing; one that is answered, for its repair alone.
    func readWhole(_ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects) {
        if coordination.request.options.projection.take() != nil { counters.projectionMismatches += 1 }
        if let bytes = coordination.lingeringBytes.take() { lingering.remove(bytes: bytes) }
        let next = renumber(coordination, slot, from: now.monotonic)
        startRead(
            coordination, next, coordination.plan.options, coordination.isAnswered ? .nothing : .answer, afresh: true,
            now, &effects)
    }
}
