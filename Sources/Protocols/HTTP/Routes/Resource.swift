// Which resource a path names, and which methods it has.

import CoterieAPI
import CoterieRing
import HTTPTypes
import NIOCore

/// How a path was written: answers link in the same form.
enum PathForm: Hashable, Sendable {
    /// `/types/T/buckets/B/keys/K`
    case typed
    /// `/buckets/B/keys/K`
    case plain
    /// `/riak/B/K`
    case oldest
}

/// A bucket and how its path was written.
struct BucketPath: Hashable, Sendable {
    let type: ByteBuffer
    let bucket: ByteBuffer
    let form: PathForm

    /// The path of a key in this bucket, in the same form. `kind`: `keys` or `datatypes`.
    func path(key: some Sequence<UInt8>, kind: String = "keys") -> String {
        let bucket = PercentCoding.encode(bucket.readableBytesView)
        let key = PercentCoding.encode(key)
        return switch form {
        case .typed: "/types/\(PercentCoding.encode(type.readableBytesView))/buckets/\(bucket)/\(kind)/\(key)"
        case .plain: "/buckets/\(bucket)/\(kind)/\(key)"
        case .oldest: "/riak/\(bucket)/\(key)"
        }
    }
}

/// What a path names.
enum Resource: Hashable, Sendable {
    case root, ping, stats
    case live, ready, metrics
    /// `WebPage.cart`.
    case cart
    case dashboard
    case object(BucketPath, key: ByteBuffer)
    /// `…/keys/K/preflist`: who owns a key.
    case preferenceList(BucketPath, key: ByteBuffer)
    /// `…/keys`: store under a generated key, or a list.
    case keys(BucketPath)
    /// `/types/T/buckets` and `/buckets`: a list.
    case buckets(ByteBuffer)
    case index(IndexPath)
    /// The change feed.
    case changes(BucketPath)
    /// A key of a replicated type.
    case datatype(BucketPath, key: ByteBuffer)
    /// `…/datatypes`: update under a generated key.
    case datatypes(BucketPath)
    /// `/buckets/B/counters/K`: a counter as Riak had it before there were data types.
    case oldCounter(BucketPath, key: ByteBuffer)
    case bucketProperties(BucketPath)
    /// `/riak/B`: both of the above.
    case oldestBucket(BucketPath)
    case typeProperties(ByteBuffer)
    case adminStatus, adminRing, adminLayout, adminExplain
    /// Changes of the cluster: what is staged, what it would do, and doing it.
    case adminStaged, adminPlan, adminCommit, adminAbort, adminTypes, adminRecover
    /// Records that this node has lost.
    case adminLost
    /// This node's groups that refuse ordered commands after a loss.
    case adminLostOrdering
    /// How fast this node's background work may go.
    case adminBackground
    /// Only where faults are allowed.
    case adminFaults
    /// Slow requests and busy keys.
    case adminRequests
    /// For backups.
    case adminRecords, adminCatalog
    case adminUsers
    case adminUser(String, UserPart)

    /// The paths that there are, for an error.
    static let known =
        "/types/T/buckets/B/keys/K, /buckets/B/keys/K, /riak/B/K, /types/T/buckets/B/keys, /types/T/buckets, "
        + "/types/T/buckets/B/keys/K/preflist, "
        + "/types/T/buckets/B/index/NAME/TERM, /types/T/buckets/B/datatypes/K, /types/T/buckets/B/datatypes, /buckets/B/counters/K, "
        + "/types/T/buckets/B/changes, /types/T/buckets/B/props, /types/T/props, /ping, /stats, /cart, /admin/status, /admin/ring, /admin/layout, "
        + "/admin/explain, /admin/staged, /admin/plan, /admin/commit, /admin/abort, /admin/types, "
        + "/admin/recover, /admin/lost, /admin/background, /admin/users, /admin/requests, /admin/records, "
        + "/admin/catalog, /live, /ready, /metrics, /ui"

    private static let defaultType = ByteBuffer(string: BucketType.defaultName)

    init(_ segments: [ByteBuffer]) throws(Problem) {
        let words = segments.map { String(buffer: $0) }
        func name(_ index: Int, _ what: String) throws(Problem) -> ByteBuffer {
            guard segments[index].readableBytes > 0 else { throw .bad("the \(what) in the path is empty") }
            return segments[index]
        }
        let none = Self.defaultType
        switch words.first {
        case "types" where words.count == 3 && words[2] == "props":
            self = .typeProperties(try name(1, "bucket type"))
        case "types" where words.count == 3 && words[2] == "buckets": self = .buckets(try name(1, "bucket type"))
        case "buckets" where words.count == 1: self = .buckets(none)
        case "types" where words.count > 3 && words[2] == "buckets":
            let bucket = BucketPath(type: try name(1, "bucket type"), bucket: try name(3, "bucket"), form: .typed)
            self = try Self.within(bucket, words, at: 4) { index, what throws(Problem) in try name(index, what) }
        case "buckets" where words.count > 1:
            if words.count == 4, words[2] == "counters" {
                let counters = BucketPath(
                    type: ByteBuffer(string: RiakConventions.typeOfOldCounters), bucket: try name(1, "bucket"),
                    form: .plain)
                self = .oldCounter(counters, key: try name(3, "key"))
                return
            }
            let bucket = BucketPath(type: none, bucket: try name(1, "bucket"), form: .plain)
            self = try Self.within(bucket, words, at: 2) { index, what throws(Problem) in try name(index, what) }
        case "riak" where words.count == 2:
            self = .oldestBucket(BucketPath(type: none, bucket: try name(1, "bucket"), form: .oldest))
        case "riak" where words.count == 3:
            self = .object(
                BucketPath(type: none, bucket: try name(1, "bucket"), form: .oldest), key: try name(2, "key"))
        case nil: self = .root
        case "ping" where words.count == 1: self = .ping
        case "stats" where words.count == 1: self = .stats
        case "live" where words.count == 1: self = .live
        case "ready" where words.count == 1: self = .ready
        case "metrics" where words.count == 1: self = .metrics
        case "ui" where words.count == 1: self = .dashboard
        case "cart" where words.count == 1: self = .cart
        case "admin" where words == ["admin", "status"]: self = .adminStatus
        case "admin" where words == ["admin", "ring"]: self = .adminRing
        case "admin" where words == ["admin", "layout"]: self = .adminLayout
        case "admin" where words == ["admin", "explain"]: self = .adminExplain
        case "admin" where words == ["admin", "staged"]: self = .adminStaged
        case "admin" where words == ["admin", "plan"]: self = .adminPlan
        case "admin" where words == ["admin", "commit"]: self = .adminCommit
        case "admin" where words == ["admin", "abort"]: self = .adminAbort
        case "admin" where words == ["admin", "types"]: self = .adminTypes
        case "admin" where words == ["admin", "recover"]: self = .adminRecover
        case "admin" where words == ["admin", "lost"]: self = .adminLost
        case "admin" where words == ["admin", "lost", "ordering"]: self = .adminLostOrdering
        case "admin" where words == ["admin", "background"]: self = .adminBackground
        case "admin" where words == ["admin", "faults"]: self = .adminFaults
        case "admin" where words == ["admin", "requests"]: self = .adminRequests
        case "admin" where words == ["admin", "records"]: self = .adminRecords
        case "admin" where words == ["admin", "catalog"]: self = .adminCatalog
        case "admin" where words == ["admin", "users"]: self = .adminUsers
        case "admin" where words.starts(with: ["admin", "users"]) && words.count <= 4:
            guard let part = UserPart(rawValue: words.dropFirst(3).joined()) else { throw Self.unknown }
            self = .adminUser(words[2], part)
        default: throw Self.unknown
        }
    }

    /// What follows a bucket: `keys`, `keys/K`, `keys/K/preflist`, `datatypes`, `datatypes/K`, `index/NAME/TERM`, `changes` or `props`.
    private static func within(
        _ bucket: BucketPath, _ words: [String], at index: Int, name: (Int, String) throws(Problem) -> ByteBuffer
    ) throws(Problem) -> Resource {
        if words.count == index + 1, words[index] == "props" { return .bucketProperties(bucket) }
        if words.count == index + 1, words[index] == "keys" { return .keys(bucket) }
        if words.count == index + 2, words[index] == "keys" { return .object(bucket, key: try name(index + 1, "key")) }
        if words.count == index + 3, words[index] == "keys", words[index + 2] == "preflist" {
            return .preferenceList(bucket, key: try name(index + 1, "key"))
        }
        if words.count == index + 1, words[index] == "changes" { return .changes(bucket) }
        if words.count == index + 1, words[index] == "datatypes" { return .datatypes(bucket) }
        if words.count == index + 2, words[index] == "datatypes" {
            return .datatype(bucket, key: try name(index + 1, "key"))
        }
        if [index + 3, index + 4].contains(words.count), words[index] == "index" {
            return .index(
                IndexPath(
                    path: bucket, index: try name(index + 1, "index"), least: try name(index + 2, "term"),
                    greatest: words.count == index + 4 ? try name(index + 3, "term") : nil))
        }
        throw unknown
    }

    static var unknown: Problem {
        Problem(
            .notFound, "unknown_path",
            "there is nothing at this path; a slash within a bucket or a key is %2F. Paths are \(known)")
    }

    /// Whether it is a health check or the metrics. These hold no keys, and monitors ask for them under any host name.
    var isProbe: Bool { [.ping, .live, .ready, .metrics].contains(self) }

    /// Whether both ports of a node with `http.adminPort` serve it.
    var isOnEveryPort: Bool { isProbe || self == .dashboard }

    /// Its methods, as an `Allow` header lists them.
    var methods: [HTTPRequest.Method] {
        switch self {
        case .root, .ping, .stats, .cart, .adminStatus, .adminRing, .adminLayout, .adminExplain, .adminPlan,
            .adminUsers, .dashboard, .live, .ready, .metrics, .adminRequests, .adminRecords:
            [.get, .head]
        case .adminStaged: [.get, .head, .post, .delete]
        case .adminCommit, .adminAbort, .adminRecover: [.post]
        case .adminTypes: [.post, .delete]
        case .adminLost, .adminLostOrdering: [.get, .head, .delete]
        case .adminBackground, .adminCatalog: [.get, .head, .put]
        case .adminFaults: [.get, .head, .put, .delete]
        case .adminUser(_, let part): part.methods
        case .object: [.get, .head, .put, .post, .delete]
        case .keys: [.get, .head, .post]
        case .datatypes: [.post]
        case .changes: [.get, .post]
        case .buckets, .index, .preferenceList: [.get, .head]
        case .datatype: [.get, .head, .post, .delete]
        case .oldCounter: [.get, .head, .post]
        case .bucketProperties: [.get, .head, .put, .delete]
        case .oldestBucket: [.get, .head, .put, .post]
        case .typeProperties: [.get, .head, .put]
        }
    }
}
