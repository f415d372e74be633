// A removal from a set or a map that comes without a context. It acts on what a read finds at that moment, and is refused,
// as in Riak, where the read does not find what is to be removed. Only that refusal needs a majority of the owners.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// What an update removes, at any depth.
package indirect enum BlindRemoval: Sendable {
    case elements([ByteBuffer])
    case fields([Field], within: [(field: Field, removal: BlindRemoval)])
    /// A flag is disabled, which is never refused.
    case flag

    /// Nil where the operation is not one on a set or a map, or removes nothing. A malformed one is the node's to refuse.
    package init?(_ operation: ByteBuffer, type: String) {
        if type == ReplicatedSet.name, let set = try? SetOperation(decoding: operation, as: "an operation") {
            guard !set.removes.isEmpty else { return nil }
            self = .elements(set.removes)
        } else if type == ReplicatedMap.name, let map = try? MapOperation(decoding: operation, as: "an operation") {
            let within = map.updates.compactMap { update in Self.within(update).map { (update.field, $0) } }
            guard !map.removes.isEmpty || !within.isEmpty else { return nil }
            self = .fields(map.removes, within: within)
        } else {
            return nil
        }
    }

    private static func within(_ update: MapOperation.Update) -> BlindRemoval? {
        guard update.field.type == ReplicatedFlag.name else {
            return BlindRemoval(update.operation, type: update.field.type)
        }
        return update.operation == false.canonicalBytes() ? .flag : nil
    }

    /// The elements, or the names of the outermost fields.
    private var names: [ByteBuffer] {
        switch self {
        case .elements(let elements): elements
        case .fields(let removed, let within): (removed + within.map(\.field)).map(\.name)
        case .flag: []
        }
    }

    /// The read before the update. It needs no more replicas than the client asked of the write.
    package func read(of key: ObjectKey, before write: RequestOptions) -> ClientRequest {
        var options = RequestOptions()
        options.r = write.r ?? write.w
        options.timeout = write.timeout
        options.sloppy = write.sloppy
        options.ordered = write.ordered
        options.projection = Projection(of: .entries(HashRanges(names: names)))
        return ClientRequest(key: key, operation: .get, options: options)
    }

    /// The ordered read that decides instead, where a plain one would refuse the update: that one may be stale.
    package func confirmation(of read: ClientRequest, answeredBy reply: ClientReply) -> ClientRequest? {
        guard !reply.receipt.isOrdered, case .object(let object) = reply.result, refusal(by: object) != nil else {
            return nil
        }
        var ordered = read
        ordered.options.decidesWrite = true
        return ordered
    }

    /// Why the update is refused, given the object that the read found; nil where it is not.
    package func refusal(by object: CausalObject) -> Failure? {
        do throws(TypeFault) {
            return try firstMissing(in: object).map { Failure(.operationRefused, "{precondition,{not_present,\($0)}}") }
        } catch {
            return Failure(.corrupt, "\(error)")
        }
    }

    private func firstMissing(in object: CausalObject) throws(TypeFault) -> String? {
        switch self {
        case .flag: return nil
        case .elements(let elements): return ReplicatedSet.firstMissing(of: elements, in: object).map(Self.quoted)
        case .fields(let removed, let within):
            let fields = try ReplicatedMap.value(of: object, fields: removed + within.map(\.field))
            return try firstMissing(inValue: fields.canonicalBytes())
        }
    }

    /// `value`: that of the set or the map; nil where the enclosing map has no such field.
    private func firstMissing(inValue value: ByteBuffer?) throws(TypeFault) -> String? {
        switch self {
        case .flag: return nil
        case .elements(let elements):
            guard let value else { return elements.first.map(Self.quoted) }
            let present = Set(try [ByteBuffer](decoding: value, as: "a set"))
            return elements.first { !present.contains($0) }.map(Self.quoted)
        case .fields(let removed, let within):
            var present: [Field: ByteBuffer] = [:]
            if let value {
                for entry in try MapValue(decoding: value, as: "a map").entries { present[entry.field] = entry.value }
            }
            if let field = removed.first(where: { present[$0] == nil }) { return "\(field)" }
            for (field, removal) in within {
                if let missing = try removal.firstMissing(inValue: present[field]) { return missing }
            }
            return nil
        }
    }

    private static func quoted(_ element: ByteBuffer) -> String { "\"\(String(buffer: element))\"" }
}
