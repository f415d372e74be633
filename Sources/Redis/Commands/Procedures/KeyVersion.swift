// What `WATCH` remembers of a key. It errs towards "changed": work in the background that writes to a key which is there counts too.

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
    private var hasRemovedRank: Bool

    /// An absent key may have been written and deleted since, and its tombstone collected. That takes five rounds, and members' rounds
    /// differ by one.
    private static let roundsWithoutTrace: UInt64 = 3

    init(of name: ByteBuffer, in keys: Keyspace) throws(RESPError) {
        let (head, records) = (try keys.head(name), keys.records)
        let all = [head.key] + (head.state?.tree.map { [records.key(ofPage: 0, in: $0)] } ?? [])
        contexts = try all.map { (key) throws(RESPError) in try records.object(key).keeping([]) }
        (isThere, round) = (head.state != nil, records.terms.round)
        hasRemovedRank = RedisUnion.hasRemovedRank(try records.object(head.key))
    }

    func differs(fromEarlier earlier: KeyVersion) -> Bool {
        guard isThere == earlier.isThere, contexts.count == earlier.contexts.count else { return true }
        if !isThere, round >= earlier.round.addingReportingOverflow(Self.roundsWithoutTrace).partialValue {
            return true
        }
        if isDischarge(of: earlier) { return false }
        return zip(contexts, earlier.contexts).contains { !$1.context.descends($0.context) || isThere && $0 != $1 }
    }

    /// Whether the only event since is the plain one that drops a removed rank. A client's removal is ordered, or leaves that entry.
    private func isDischarge(of earlier: KeyVersion) -> Bool {
        guard earlier.hasRemovedRank, !hasRemovedRank, let now = contexts.first?.context,
            let then = earlier.contexts.first?.context
        else { return false }
        let events = now.lastDots.filter { !then.covers($0) }
        return !isThere && events.count == 1 && !events[0].replica.isOrdered
    }

    func append(to out: inout ByteBuffer) {
        isThere.append(to: &out)
        contexts.map { $0.isEmpty ? ByteBuffer() : $0.encoded() }.append(to: &out)
        round.append(to: &out)
        hasRemovedRank.append(to: &out)
    }

    init(from reader: inout TypeReader) throws(TypeFault) {
        (isThere, contexts) = (try Bool(from: &reader), [])
        for bytes in try [ByteBuffer](from: &reader) {
            guard let object = bytes.readableBytes == 0 ? CausalObject() : try? CausalObject(decoding: bytes) else {
                throw reader.fault("a context is malformed")
            }
            contexts.append(object)
        }
        (round, hasRemovedRank) = (try UInt64(from: &reader), try Bool(from: &reader))
    }
}

extension RedisProcedure {
    /// Whether an answer of `.versions` is that of an absent key.
    package static func isAbsent(inVersion version: ByteBuffer) -> Bool {
        (try? KeyVersion(decoding: version, as: "a version"))?.isThere == false
    }
}
