// A key's own object, as a command finds it: what has expired is not there.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// What a key is, and until when.
struct Head {
    let key: ObjectKey
    /// Empty where the key is absent.
    let object: CausalObject
    /// The outline; nil where the key is absent.
    let state: RedisState?

    init(_ key: ObjectKey, _ records: Records) throws(RESPError) {
        let (stored, now) = (try records.object(key), records.terms.occasion.now)
        guard records.terms.isClockAgreed || RedisUnion.end(of: stored) == nil else { throw records.stop(.needsClock) }
        let object = RedisUnion.withoutExpiredAdditions(RedisUnion.withoutRemoved(stored), at: now)
        let state = try records.decoding { () throws(TypeFault) in try RedisState(object, .outline) }
        self.key = key
        (self.object, self.state) = state.isThere(at: now) ? (object, state) : (CausalObject(), nil)
    }

    /// Nil unless the key's elements lie in pages.
    func pages(_ records: Records) throws(RESPError) -> TreePages? {
        guard let id = state?.tree else { return nil }
        guard let pages = try TreePages(id, of: key, records) else { throw TreePages.torn }
        return pages
    }

    func expect(_ family: RedisFamily) throws(RESPError) {
        guard state == nil || state?.family == family else { throw .wrongType }
    }
}

extension RESPError {
    package static let wrongType = Self(RedisUnion.Refusal.wrongType)
}
