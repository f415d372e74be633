// What Riak's clients expect over HTTP and over protocol buffers alike. The two protocols differ in their bytes; the rules for
// indexes, quorums and properties, and the texts of refusals, are in this module once.

import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// Conventions that both of Riak's protocols keep.
package enum RiakConventions {
    package static let nodeConfirmsIsNotLocal =
        "node_confirms counts nodes of all zones: local_quorum is only for r and w"

    /// The bucket type of counters whose requests name none. Riak kept them among other values, which no type here does.
    package static let typeOfOldCounters = "counters"

    /// The version of Riak as which a node presents itself: clients decide by it what there is.
    package static let version = "2.2.3"

    /// The functions that Riak's buckets name: how keys are hashed, and how links are followed.
    package static let functions: [String: JSONValue] = [
        "chash_keyfun": .object(["mod": .string("riak_core_util"), "fun": .string("chash_std_keyfun")]),
        "linkfun": .object(["mod": .string("riak_kv_wm_link_walker"), "fun": .string("mapreduce_linkfun")]),
    ]

    /// The entries that a value has in indexes: each once, and numbers in one form.
    package static func indexes(_ entries: [NamedValue]) throws(Refusal) -> [NamedValue] {
        var found: [NamedValue] = []
        var seen: Set<NamedValue> = []
        for entry in entries {
            let entry = try index(entry)
            if seen.insert(NamedValue(entry.name.lowercased(), entry.value)).inserted { found.append(entry) }
        }
        return found
    }

    private static func index(_ entry: NamedValue) throws(Refusal) -> NamedValue {
        let isInteger = try isInteger(index: entry.name)
        if !isInteger { return entry }
        guard let number = Int64(entry.value) else {
            throw Refusal(
                text: "Could not parse field '\(printable(entry.name))' with value '\(printable(entry.value))'; "
                    + "an index ending in _int takes a decimal integer of 64 bits")
        }
        return NamedValue(entry.name, String(number))
    }

    /// Whether an index's terms are numbers, by the end of its name, in any case.
    private static func isInteger(index name: String) throws(Refusal) -> Bool {
        let suffix = name.suffix(4).lowercased()
        guard suffix == "_int" || suffix == "_bin", name.utf8.count > 4 else {
            throw Refusal(
                text: "Unknown field type for field: '\(printable(name))'; an index's name ends in _bin or _int")
        }
        return suffix == "_int"
    }

    /// The range that an index query asks for.
    package static func range(index: ByteBuffer, least: ByteBuffer, greatest: ByteBuffer) throws(Refusal) -> IndexRange
    {
        let name = String(buffer: index)
        let builtIn = ByteBuffer(string: name.lowercased())
        if builtIn == IndexRange.keys || builtIn == IndexRange.bucket {
            return IndexRange(index: builtIn, least: least, greatest: greatest)
        }
        if try isInteger(index: name) {
            for term in [least, greatest].map({ String(buffer: $0) }) where Int64(term) == nil {
                throw Refusal(
                    text: "\"\(printable(term))\" is no term of \(printable(name)): its terms are whole numbers")
            }
        }
        return IndexRange(index: index, least: least, greatest: greatest)
    }

    /// Riak takes a quorum of 0, and its Go client sends w=0 and dw=0 where the program chose nothing. Riak then still waits
    /// for a durable copy. So 0 means the bucket's quorum here, and dw=0 beside w=0 does not turn durability off.
    package static func replaceZeroQuorums(in options: inout RequestOptions) {
        if options.r == .count(0) { options.r = nil }
        guard options.w == .count(0) else { return }
        options.w = nil
        if options.dw == .count(0) { options.dw = nil }
    }

    /// The generated key of a write that has an operation id: the same for all its retries.
    package static func key(for id: OperationID) -> String {
        [id.client, id.number, id.round].map { String($0, radix: 36) }.joined(separator: "-")
    }

    /// A text that properties cannot be set to, an entry that no index has, or a value that cannot be shown.
    package struct Refusal: Error {
        package let text: String

        static func bad(_ text: String) -> Refusal { Refusal(text: text) }
    }
}
