// Bucket properties by Riak's names, as JSON and back.
//
// What concurrent writes become is one setting, fixed with the bucket type; `allow_mult` and `last_write_wins` answer
// it in Riak's words. Names that Riak's clients send back and that have no meaning here are taken with the one value
// that says nothing; any other value is refused rather than passed over.

import CoteriePrimitives
import CoterieRing
import CoterieTypes
import NIOCore

/// A bucket's (or a type's) properties and where they hold.
package struct PropertiesJSON: Sendable {
    package typealias Refusal = RiakConventions.Refusal

    let type: BucketType
    /// nil for the properties of the type itself.
    let bucket: ByteBuffer?

    package init(type: BucketType, bucket: ByteBuffer?) {
        self.type = type
        self.bucket = bucket
    }

    // MARK: Out

    /// The effective properties; `isDurable` tells whether the node fsyncs before it acknowledges, which decides `dw`
    /// where nobody else does.
    package func members(_ effective: BucketProperties, isDurable: Bool) -> [String: JSONValue] {
        let all = BucketProperties.standard.merging(overrides: effective)
        var members: [String: JSONValue] = [
            "n_val": .integer(type.n),
            "type": .string(type.kind.rawValue),
            "allow_mult": .bool(type.kind != .lww),
            "last_write_wins": .bool(type.kind == .lww),
            "rw": .string("quorum"),
            "dw": all.dw.map(Self.json) ?? (isDurable ? .string("quorum") : .integer(0)),
        ]
        if !type.kind.holdsContents { members["datatype"] = .string(type.kind.rawValue) }
        if type.kind == .hll { members["hll_precision"] = .integer(DistinctCount.precision) }
        members["r"] = all.r.map(Self.json)
        members["w"] = all.w.map(Self.json)
        members["pr"] = all.pr.map(Self.json)
        members["pw"] = all.pw.map(Self.json)
        members["node_confirms"] = all.nodeConfirms.map(Self.json)
        members["basic_quorum"] = all.basicQuorum.map { .bool($0) }
        members["notfound_ok"] = all.notfoundOK.map { .bool($0) }
        members["sloppy_quorum"] = all.sloppy.map { .bool($0) }
        members["returnbody"] = all.returnBody.map { .bool($0) }
        members["timeout"] = all.timeout.map { .integer(Int($0.milliseconds)) }
        members["ordered"] = all.ordered.map { .string($0.rawValue) }
        members["ttl"] = all.ttl.map { .string($0.description) }
        members["feed"] = all.feed.map { .string($0.description) }
        if let bucket { members["name"] = JSONValue(bytes: bucket) }
        return members
    }

    private static func json(_ quorum: Quorum) -> JSONValue {
        if case .count(let count) = quorum { return .integer(count) }
        return .string(quorum.description)
    }

    // MARK: In

    private static let settable =
        "r, w, pr, pw, dw, node_confirms, basic_quorum, notfound_ok, sloppy_quorum, returnbody, timeout, ordered, ttl, feed"

    /// The change that `members` asks for; `"default"` or null takes an override away. For `ordered` only null does, since
    /// `"default"` is one of its values.
    package func patch(_ members: [String: JSONValue]) throws(Refusal) -> PropertiesPatch {
        var changed = BucketProperties()
        var names: [PropertiesPatch.Name] = []
        func set<Value>(_ name: PropertiesPatch.Name, _ property: inout Value, to value: Value) {
            property = value
            names.append(name)
        }
        for (name, value) in members.sorted(by: { $0.key < $1.key }) {
            switch name {
            case "r": set(.r, &changed.r, to: try quorum(name, value))
            case "w": set(.w, &changed.w, to: try quorum(name, value))
            case "pr": set(.pr, &changed.pr, to: try quorum(name, value))
            case "pw": set(.pw, &changed.pw, to: try quorum(name, value))
            case "dw": set(.dw, &changed.dw, to: try quorum(name, value))
            case "node_confirms": set(.nodeConfirms, &changed.nodeConfirms, to: try quorum(name, value))
            case "basic_quorum": set(.basicQuorum, &changed.basicQuorum, to: try boolean(name, value))
            case "notfound_ok": set(.notfoundOK, &changed.notfoundOK, to: try boolean(name, value))
            case "sloppy_quorum": set(.sloppy, &changed.sloppy, to: try boolean(name, value))
            case "returnbody": set(.returnBody, &changed.returnBody, to: try boolean(name, value))
            case "timeout": set(.timeout, &changed.timeout, to: try timeout(name, value))
            case "ordered": set(.ordered, &changed.ordered, to: try orderedMode(name, value))
            case "ttl": set(.ttl, &changed.ttl, to: try ttl(name, value))
            case "feed": set(.feed, &changed.feed, to: try feed(name, value))
            default: try checkFixed(name, value)
            }
        }
        if let invalid = changed.firstInvalid(n: type.n) {
            throw .bad(
                "bucket property \(invalid.name) is \(invalid.allowed) in the bucket type \(type.name) with n_val "
                    + "\(type.n), not \(invalid.value)")
        }
        return PropertiesPatch(names, of: changed)
    }

    private func isDefault(_ value: JSONValue) -> Bool { value == .null || value == .string("default") }

    private func quorum(_ name: String, _ value: JSONValue) throws(Refusal) -> Quorum? {
        if isDefault(value) { return nil }
        switch value {
        case .integer(let count) where (0 ... LayoutLimits.replicas.upperBound).contains(count): return .count(count)
        case .string(let text):
            if let quorum = Quorum(parsing: text) { return quorum }
        default: break
        }
        throw wrong(name, value, "an integer from 0 to \(type.n), or \"one\", \"quorum\", \"all\" or \"default\"")
    }

    private func boolean(_ name: String, _ value: JSONValue) throws(Refusal) -> Bool? {
        if isDefault(value) { return nil }
        guard case .bool(let flag) = value else { throw wrong(name, value, "true, false or \"default\"") }
        return flag
    }

    private func timeout(_ name: String, _ value: JSONValue) throws(Refusal) -> TimeSpan? {
        if isDefault(value) { return nil }
        let allowed = LayoutLimits.timeout
        guard case .integer(let count) = value, count >= 1, Int64(count) <= allowed.upperBound.milliseconds else {
            throw wrong(name, value, "milliseconds from 1 to \(allowed.upperBound.milliseconds), or \"default\"")
        }
        return .milliseconds(Int64(count))
    }

    private func orderedMode(_ name: String, _ value: JSONValue) throws(Refusal) -> OrderedMode? {
        if value == .null { return nil }
        guard case .string(let text) = value, let mode = OrderedMode(rawValue: text) else {
            throw wrong(name, value, "\(OrderedMode.allowed) (or null, which removes the override)")
        }
        return mode
    }

    /// A number counts seconds, as in Riak's protocol.
    private func ttl(_ name: String, _ value: JSONValue) throws(Refusal) -> TTL? {
        if isDefault(value) { return nil }
        let ttl: TTL? =
            switch value {
            case .string(let text): TTL(parsing: text)
            case .integer(let seconds): seconds == 0 ? .never : .seconds(seconds)
            default: nil
            }
        guard let ttl, ttl.isAllowed else { throw wrong(name, value, TTL.allowed) }
        if ttl != .never, let why = type.kind.whyNoTTL { throw .bad("bucket property \(name) cannot be set: \(why)") }
        return ttl
    }

    private func feed(_ name: String, _ value: JSONValue) throws(Refusal) -> FeedRetention? {
        if isDefault(value) { return nil }
        guard bucket != nil else { throw .bad("bucket property \(name) is set for one bucket, not for a bucket type") }
        guard case .string(let text) = value, let feed = FeedRetention(parsing: text) else {
            throw wrong(name, value, FeedRetention.allowed)
        }
        return feed
    }

    /// What is fixed with the type, and what says nothing here.
    private func checkFixed(_ name: String, _ value: JSONValue) throws(Refusal) {
        switch name {
        case "n_val": try mustBe(name, value, [.integer(type.n)])
        case "type": try mustBe(name, value, [.string(type.kind.rawValue)])
        case "allow_mult": try mustBe(name, value, [.bool(type.kind != .lww)])
        case "last_write_wins":
            try mustBe(name, value, type.kind == .lww ? [.bool(true), .bool(false)] : [.bool(false)])
        case "datatype":
            guard !type.kind.holdsContents else {
                throw fixed(name, value, "has no data type: it keeps \(type.kind.rawValue) values")
            }
            try mustBe(name, value, [.string(type.kind.rawValue)])
        case "name": try mustBe(name, value, [bucket.map { JSONValue(bytes: $0) } ?? .string(type.name)])
        case "hll_precision": try mustBe(name, value, [.integer(DistinctCount.precision)])
        case "rw": _ = try quorum(name, value)
        case "precommit", "postcommit": try mustSay(nothing: .array([]), name, value)
        case "chash_keyfun", "linkfun":
            guard value != RiakConventions.functions[name] else { break }
            throw .bad("bucket property \(name) cannot be set: there is one function, which all buckets have")
        case "search", "repl", "write_once", "consistent": try mustSay(nothing: .bool(false), name, value)
        case "dvv_enabled", "active": try mustSay(nothing: .bool(true), name, value)
        case "backend", "search_index":
            throw .bad("bucket property \(name) is not supported; those that can be set are \(Self.settable)")
        // When Riak prunes its clocks; nothing is pruned here.
        case "old_vclock", "young_vclock", "small_vclock", "big_vclock": break
        default:
            throw .bad("there is no bucket property \"\(printable(name))\"; those that can be set are \(Self.settable)")
        }
    }

    private func mustBe(_ name: String, _ value: JSONValue, _ allowed: [JSONValue]) throws(Refusal) {
        guard !allowed.contains(value) else { return }
        throw fixed(name, value, "has \(name) \(allowed.map(\.shown).joined(separator: " or "))")
    }

    private func mustSay(nothing: JSONValue, _ name: String, _ value: JSONValue) throws(Refusal) {
        guard value != nothing, value != .null else { return }
        throw .bad(
            "bucket property \(name) has no meaning here: it can be sent as \(nothing.shown), not \(value.shown)")
    }

    private func fixed(_ name: String, _ value: JSONValue, _ fact: String) -> Refusal {
        .bad(
            "bucket property \(name) cannot be set to \(value.shown): the bucket type \(type.name) \(fact), and that "
                + "is fixed when the type is created; use a bucket type that is as you need it (GET /admin/layout)")
    }

    private func wrong(_ name: String, _ value: JSONValue, _ allowed: String) -> Refusal {
        .bad("bucket property \(name) must be \(allowed), not \(value.shown)")
    }
}
