// Keys of the types siblings and lww. `SiblingWrites` says why a row that is written again leaves no extra sibling.

import CoterieCausality
import CoterieClient
import CoterieCommandSupport
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

extension TransferBucket {
    func put(_ row: [Content], at key: ByteBuffer, isFresh: Bool) async throws -> Replacement {
        let contents = row.filter { !$0.expires.hasPassed }
        guard !contents.isEmpty else {
            if !isFresh { try await bucket.delete(key, options: options) }
            return (.gone, false)
        }
        let most = client.configuration.limits.maxValueBytes
        guard contents.allSatisfy({ $0.bytes <= most }) else {
            throw RowFault("the value has more than \(most) bytes, the most that a node can be set up for")
        }
        let puts = try contents.map { ($0, try options(until: $0.expires)) }
        let found = isFresh || kind == .lww ? nil : try await bucket.get(key, options: options)
        if let found, found.values.count == contents.count, Self.tally(found.values) == Self.tally(contents) {
            return (.unchanged, true)
        }
        let seen = try found.map { try CausalContext(text: $0.context.text).vector }
        let vtags = found?.vtags ?? []
        var writes = SiblingWrites(replacing: seen ?? VersionVector(), vtags: isConditional ? vtags : nil)
        for (content, var options) in puts {
            // The bucket's property may be `off`.
            if isConditional { options.ordered = options.ordered ?? .default }
            writes.note(try await perform(writes.put(content), on: key, options))
        }
        return (.written, !vtags.isEmpty)
    }

    /// An ordered command ignores the quorum options, so whoever gives one gets plain puts.
    private var isConditional: Bool {
        kind == .siblings && [options.r, options.w, options.pw, options.dw].allSatisfy { $0 == nil }
            && options.nodeConfirms == nil && options.sloppy == nil
    }

    /// How often each content occurs, by the bytes of its value, metadata and deadline.
    private static func tally(_ contents: [Content]) -> [ByteBuffer: Int] {
        contents.reduce(into: [:]) { counts, content in
            var content = content
            content.written = nil
            counts[content.encoded(), default: 0] += 1
        }
    }
}
