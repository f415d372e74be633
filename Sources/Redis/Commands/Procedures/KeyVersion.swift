// What `WATCH` remembers of a key. It errs only towards "changed": work in the background that writes to the key counts too.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// The state of a key, without its value.
struct KeyVersion: Canonical {
    fileprivate var isThere: Bool
    /// Of the key's object, and of its root page, which every change of an element rewrites. Each is an object without siblings.
    private var contexts: [CausalObject]
    private var round: UInt64

    /// An absent key may have been written and deleted since, and its tombstone collected. That takes five rounds, and members' rounds
    /// differ by one.
    private static let roundsWithoutTrace: UInt64 = 3

    init(of name: ByteBuffer, in keys: Keyspace) throws(RESPError) {
        let (head, records) = (try keys.head(name), keys.records)
        let all = [head.key] + (head.state?.tree.map { [records.key(ofPage: 0, in: $0)] } ?? [])
        contexts = try all.map { (key) throws(RESPError) in try records.object(key).keeping([]) }
        (isThere, round) = (head.state != nil, records.terms.round)
    }

    func differs(fromEarlier earlier: KeyVersion) -> Bool {
        guard isThere == earlier.isThere, contexts.count == earlier.contexts.count else { return true }
        if !isThere, round >= earlier.round.addingReportingOverflow(Self.roundsWithoutTrace).partialValue {
            return true
        }
        return zip(contexts, earlier.contexts).contains { !$1.context.descends($0.context) || isThere && $0 != $1 }
    }

    func append(to out: inout ByteBuffer) {
        isThere.append(to: &out)
        contexts.map { $0.isEmpty ? ByteBuffer() : $0.encoded() }.append(to: &out)
        round.append(to: &out)
    }

    init(from reader: inout TypeReader) throws(TypeFault) {
        (isThere, contexts) = (try Bool(from: &reader), [])
        for bytes in try [ByteBuffer](from: &reader) {
            guard let object = bytes.readableBytes == 0 ? CausalObject() : try? CausalObject(decoding: bytes) else {
                throw reader.fault("a context is malformed")
            }
            contexts.append(object)
        }
        round = try UInt64(from: &reader)
    }
}

extension RedisProcedure {
    /// Whether an answer of `.versions` is that of an absent key.
    package static func isAbsent(inVersion version: ByteBuffer) -> Bool {
        (try? KeyVersion(decoding: version, as: "a version"))?.isThere == false
    }
}
