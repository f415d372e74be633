// Notes of what was taken pile up while the member that discharges them is away, and nearly all are about tallies that are gone. So a note is
// only looked at for a live tally, by that tally's origin.
//
// What must hold: whoever reads a tally has all notes of the same state about it.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

/// Finds the notes among a key's entries (`RedisEntry.taken`) without decoding them.
enum RedisNotes {
    /// Of their labels.
    static let kind: UInt8 = 0b100_0000

    /// Named by the origin, or where it tells of several by their replica. Nil of other payloads.
    static func label(of payload: UnsafeRawBufferPointer) -> Label? {
        guard var origins = EncodedOrigins(payload) else { return nil }
        guard let first = origins.next() else { return Label(kinds: kind) }
        return Label(kinds: kind, name: origins.next() == nil ? name(first) : name(first.replica))
    }

    private static func name(_ origin: Dot) -> Label.Name {
        Label.Name(ByteBuffer(atMost: ByteWriter.mostDotSize) { $0.dot(origin) })
    }

    private static func name(_ replica: ReplicaID) -> Label.Name { name(Dot(replica, Dot.maximumCounter)) }

    static func all(in object: CausalObject) -> [Sibling] {
        var notes: [Sibling] = []
        object.siblings.candidates(kinds: kind, by: RedisUnion.self).visit { if $0.isNote { notes.append($0) } }
        return notes
    }

    /// Those that tell of one of the tallies with these origins. It goes through the notes of several tallies of the same replicas.
    static func about(_ origins: [Dot], in object: CausalObject) -> [Sibling] {
        // One that was never restated has gone with its note.
        let restated = origins.filter { !object.holds($0) }.sorted()
        if restated.isEmpty { return [] }
        func isWanted(_ origin: Dot) -> Bool {
            let place = restated.indices.partitionPoint { restated[$0] < origin }
            return place < restated.count && restated[place] == origin
        }
        return object.siblings.candidates(
            names: restated.flatMap { [name($0), name($0.replica)] }, by: RedisUnion.self
        )
        .filter { $0.payload.withUnsafeReadableBytes { EncodedOrigins($0)?.contains(where: isWanted) ?? false } }
    }

    /// Of each tally what was taken of it last, by its origin.
    static func taken(by notes: [Sibling]) throws(TypeFault) -> [Dot: RedisTaken] {
        var taken: [Dot: RedisTaken] = [:]
        for note in notes {
            for part in try note.takenParts() where part.last > taken[part.origin]?.last ?? 0 {
                taken[part.origin] = part
            }
        }
        return taken
    }
}

extension Sibling {
    @inline(__always)
    package var isNote: Bool { kind == RedisEntry.takenKind }

    /// Of whose tallies it is a note; nil where it is none.
    var notedReplica: ReplicaID? {
        payload.withUnsafeReadableBytes {
            var origins = EncodedOrigins($0)
            return origins?.next()?.replica
        }
    }

    /// None where it is no note.
    package func takenParts() throws(TypeFault) -> [RedisTaken] {
        if case .taken(let parts) = try RedisEntry(self) { parts } else { [] }
    }

    /// Nil where it is no tally.
    package var tallyOrigin: Dot? {
        payload.withUnsafeReadableBytes { RedisEntry.origin(in: $0, under: dot) }
    }
}

/// Those in a note's payload, up to where it is cut off.
private struct EncodedOrigins: Sequence, IteratorProtocol {
    private let payload: UnsafeRawBufferPointer
    private var place = 2

    @inline(__always)
    init?(_ payload: UnsafeRawBufferPointer) {
        self.payload = payload
        guard payload.count > 1, payload[1] == RedisEntry.takenKind else { return nil }
        // How many they are.
        _ = payload.varint(at: &place)
    }

    mutating func next() -> Dot? {
        guard let origin = payload.dot(at: &place) else { return nil }
        // The last counter, and both parts of the number.
        for _ in 0 ..< 3 where payload.varint(at: &place) == nil { return nil }
        return origin
    }
}
