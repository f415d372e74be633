// What a session remembers of the answers that it got.

import CoterieCausality
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// The contexts that a session holds, by the place of their keys.
public struct SessionMemory: Sendable {
    /// What its last read of the key showed. Only this may be replaced by its writes.
    public internal(set) var contexts: [VersionVector?]
    /// All that it was told, which its reads may ask for.
    public private(set) var floors: [VersionVector]
    /// What its last read of a set showed.
    private var sets: [CausalObject]
    /// The cluster's round, as it was told last.
    public private(set) var round: UInt64 = 0

    public init(keys: Int) {
        contexts = Array(repeating: nil, count: keys)
        floors = Array(repeating: VersionVector(), count: keys)
        sets = Array(repeating: CausalObject(), count: keys)
    }

    /// An answer about a key of a type; one that failed tells nothing.
    public mutating func learn(_ reply: ClientReply, of key: Int, _ kind: TypeKind) {
        round = max(round, reply.receipt.round)
        switch reply.result {
        case .object(let object):
            contexts[key] = object.context
            if kind == .set { sets[key] = object }
            floors[key].merge(object.context)
        case .stored(let context, let object):
            // Without the object the context covers siblings that the session has not seen: no write may replace those.
            if object != nil { contexts[key] = context }
            if kind == .set, let object { sets[key] = object }
            floors[key].merge(context)
        case .failed: break
        }
    }

    /// The elements that its last read of a set showed, ascending.
    func elements(of key: Int, in embedding: Embedding?) -> [ByteBuffer] {
        (try? embedding?.elements(of: sets[key]) ?? ReplicatedSet.value(of: sets[key])) ?? []
    }

    public mutating func forget() { self = SessionMemory(keys: contexts.count) }
}
