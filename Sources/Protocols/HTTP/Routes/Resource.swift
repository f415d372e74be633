// Which resource a path names, and which methods it has.

import CoterieAPI
import CoteriePrimitives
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
        let (path, none) = (Segments(all: segments), Self.defaultType)
        switch segments.count {
        case 4... where path.has("types", at: 0) && path.has("buckets", at: 2):
            let bucket = try BucketPath(type: path.name(1, "bucket type"), bucket: path.name(3, "bucket"), form: .typed)
            self = try Self.within(bucket, path, at: 4)
        case 3 where path.has("types", at: 0) && path.has("props", at: 2):
            self = .typeProperties(try path.name(1, "bucket type"))
        case 3 where path.has("types", at: 0) && path.has("buckets", at: 2):
            self = .buckets(try path.name(1, "bucket type"))
        case 4 where path.has("buckets", at: 0) && path.has("counters", at: 2):
            let counters = BucketPath(
                type: ByteBuffer(string: RiakConventions.typeOfOldCounters), bucket: try path.name(1, "bucket"),
                form: .plain)
            self = .oldCounter(counters, key: try path.name(3, "key"))
        case 2... where path.has("buckets", at: 0):
            self = try Self.within(
                BucketPath(type: none, bucket: try path.name(1, "bucket"), form: .plain), path, at: 2)
        case 2 ... 3 where path.has("riak", at: 0):
            let bucket = BucketPath(type: none, bucket: try path.name(1, "bucket"), form: .oldest)
            self = segments.count == 2 ? .oldestBucket(bucket) : .object(bucket, key: try path.name(2, "key"))
        case 3 ... 4 where path.has("admin", at: 0) && path.has("users", at: 1):
            guard let part = UserPart(rawValue: segments.count == 4 ? String(buffer: segments[3]) : "") else {
                throw Self.unknown
            }
            self = .adminUser(String(buffer: segments[2]), part)
        default:
            guard let fixed = Self.fixed[segments.map { String(buffer: $0) }] else { throw Self.unknown }
            self = fixed
        }
    }

    /// The paths without a name in them.
    private static let fixed: [[String]: Resource] = [
        []: .root, ["ping"]: .ping, ["stats"]: .stats, ["live"]: .live, ["ready"]: .ready, ["metrics"]: .metrics,
        ["ui"]: .dashboard, ["cart"]: .cart, ["buckets"]: .buckets(defaultType),
        ["admin", "status"]: .adminStatus, ["admin", "ring"]: .adminRing, ["admin", "layout"]: .adminLayout,
        ["admin", "explain"]: .adminExplain, ["admin", "staged"]: .adminStaged, ["admin", "plan"]: .adminPlan,
        ["admin", "commit"]: .adminCommit, ["admin", "abort"]: .adminAbort, ["admin", "types"]: .adminTypes,
        ["admin", "recover"]: .adminRecover, ["admin", "lost"]: .adminLost,
        ["admin", "lost", "ordering"]: .adminLostOrdering, ["admin", "background"]: .adminBackground,
        ["admin", "faults"]: .adminFaults, ["admin", "requests"]: .adminRequests, ["admin", "records"]: .adminRecords,
        ["admin", "catalog"]: .adminCatalog, ["admin", "users"]: .adminUsers,
    ]

    private struct Segments {
        let all: [ByteBuffer]

        func has(_ word: StaticString, at index: Int) -> Bool {
            all[index].readableBytes == word.utf8CodeUnitCount
                && all[index].withUnsafeReadableBytes {
                    compareBytes($0, UnsafeRawBufferPointer(start: word.utf8Start, count: $0.count)) == 0
                }
        }

        func name(_ index: Int, _ what: StaticString) throws(Problem) -> ByteBuffer {
            guard all[index].readableBytes > 0 else { throw .bad("the \(what) in the path is empty") }
            return all[index]
        }
    }

    /// What follows a bucket: `keys`, `keys/K`, `keys/K/preflist`, `datatypes`, `datatypes/K`, `index/NAME/TERM`, `changes` or `props`.
    private static func within(_ bucket: BucketPath, _ path: Segments, at index: Int) throws(Problem) -> Resource {
        switch path.all.count - index {
        case 1 where path.has("props", at: index): .bucketProperties(bucket)
        case 1 where path.has("keys", at: index): .keys(bucket)
        case 1 where path.has("changes", at: index): .changes(bucket)
        case 1 where path.has("datatypes", at: index): .datatypes(bucket)
        case 2 where path.has("keys", at: index): .object(bucket, key: try path.name(index + 1, "key"))
        case 2 where path.has("datatypes", at: index): .datatype(bucket, key: try path.name(index + 1, "key"))
        case 3 where path.has("keys", at: index) && path.has("preflist", at: index + 2):
            .preferenceList(bucket, key: try path.name(index + 1, "key"))
        case 3 ... 4 where path.has("index", at: index):
            .index(
                IndexPath(
                    path: bucket, index: try path.name(index + 1, "index"), least: try path.name(index + 2, "term"),
                    greatest: path.all.count == index + 4 ? try path.name(index + 3, "term") : nil))
        default: throw unknown
        }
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

    private static let allMethods: [HTTPRequest.Method] = [.get, .head, .put, .post, .delete]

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
        case .object: Self.allMethods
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
