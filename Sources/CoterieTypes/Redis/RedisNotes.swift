// Notes of what was taken pile up while the member that discharges them is away, and nearly all are about tallies that are gone. So a note is
// only looked at for a live tally, by that tally's origin.
//
// What must hold: whoever reads a tally has all notes of the same state about it.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// Finds the notes among a key's entries (`RedisEntry.taken`) without decoding them.
enum RedisNotes {
    /// Their labels have one of these, by their member: mostly no look is needed to tell that none is one's own.
    static let kinds: UInt8 = 0b1110_0000
    private static func kind(ofMember member: UInt64) -> UInt8 { 0b10_0000 << (member % 3) }

    /// Named by the origin, or where it tells of several by their replica. Nil of other payloads.
    static func label(of payload: UnsafeRawBufferPointer) -> Label? {
        guard var origins = EncodedOrigins(payload) else { return nil }
        guard let first = origins.next() else { return Label(kinds: kinds) }
        return Label(
            kinds: kind(ofMember: first.member), name: Label.Name(origins.next() == nil ? first.bytes : first.replica))
    }

    static func all(in object: CausalObject) -> [Sibling] {
        var notes: [Sibling] = []
        object.siblings.candidates(kinds: kinds, by: RedisUnion.self).visit { if $0.isNote { notes.append($0) } }
        return notes
    }

    /// Whether the member has one to discharge.
    @inline(never)
    static func hasOne(for member: MemberNumber, in object: CausalObject) -> Bool {
        let number = UInt64(member.rawValue)
        return object.siblings.anySatisfy(kinds: kind(ofMember: number), by: RedisUnion.self) {
            $0.payload.withUnsafeReadableBytes {
                var origins = EncodedOrigins($0)
                return origins?.next()?.member == number
            }
        }
    }

    /// Those that tell of one of the tallies with these origins. It goes through the notes of several tallies of the same replicas.
    static func about(_ origins: [Dot], in object: CausalObject) -> [Sibling] {
        // One that was never restated has gone with its note.
        let restated = origins.filter { !object.holds($0) }
        if restated.isEmpty { return [] }
        let wanted = NameTable(restated.map { dot in ByteBuffer(atMost: ByteWriter.mostDotSize) { $0.dot(dot) } })
        let replicas = wanted.indices.compactMap {
            wanted.withName($0) { EncodedDot(beginning: $0).map { Label.Name($0.replica) } }
        }
        return object.siblings.candidates(names: wanted.labelNames + replicas, by: RedisUnion.self).filter {
            $0.payload.withUnsafeReadableBytes {
                EncodedOrigins($0)?.contains { wanted.number(of: $0.bytes) != nil } ?? false
            }
        }
    }
}

extension Sibling {
    @inline(__always)
    var isNote: Bool { kind == RedisEntry.takenKind }

    /// Nil where it is no tally.
    var tallyOrigin: Dot? {
        payload.withUnsafeReadableBytes { RedisEntry.origin(in: $0, under: dot) }
    }
}

/// A dot where it lies. It has one encoding, so its bytes name it.
private struct EncodedDot {
    let member: UInt64
    let replica: UnsafeRawBufferPointer
    let bytes: UnsafeRawBufferPointer

    @inline(__always)
    init?(beginning rest: UnsafeRawBufferPointer) {
        var place = 0
        guard let member = rest.varint(at: &place), rest.count - place > 8 else { return nil }
        // The incarnation: a nonce, and a number.
        place += 8
        guard rest.varint(at: &place) != nil else { return nil }
        replica = .init(rebasing: rest[..<place])
        guard rest.varint(at: &place) != nil else { return nil }
        (self.member, bytes) = (member, .init(rebasing: rest[..<place]))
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

    mutating func next() -> EncodedDot? {
        guard let origin = EncodedDot(beginning: .init(rebasing: payload[place...])) else { return nil }
        place += origin.bytes.count
        // The last counter, and both parts of the number.
        for _ in 0 ..< 3 where payload.varint(at: &place) == nil { return nil }
        return origin
    }
}
