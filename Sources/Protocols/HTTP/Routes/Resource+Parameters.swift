// Which query parameters each resource takes. Any other is refused: a mistyped `ttl` or `sloppy` would change what a request does.

import CoteriePrimitives
import CoterieAPI

extension Resource {
    /// Riak ignores the parameters that a request has no use for, and its clients rely on that. So these pass on every path.
    private static let riakParameters: Set<String> = [
        "r", "w", "dw", "pr", "pw", "rw", "node_confirms", "n_val", "basic_quorum", "notfound_ok", "sloppy_quorum",
        "timeout", "vtag", "returnbody", "return_body", "returnvalue", "include_context", "asis", "sync_on_write",
        "deletedvclock", "deleted_vclock", "head", "props", "keys", "buckets", "stream", "chunked", "return_terms",
        "max_results", "continuation", "pagination_sort", "term_regex",
    ]
    private static let repeatableParameters = ["element", "field"]

    /// The parameters beside Riak's. Nil for pages and health checks, to whose URLs browsers and monitors add their own.
    private func ownParameters(reads: Bool) -> [String]? {
        switch self {
        case .ping, .live, .ready, .metrics, .dashboard, .cart: nil
        case .datatype where reads: ["sloppy", "ordered", "freshness", "element", "field", "page", "count"]
        case .keys where reads, .buckets: ["sloppy", "ordered", "prefix"]
        case .index: ["sloppy", "ordered"]
        case .object, .oldCounter, .datatype, .datatypes, .keys, .oldestBucket:
            reads ? ["sloppy", "ordered", "freshness"] : ["sloppy", "ordered", "freshness", "ttl"]
        case .changes: ["prefix", "snapshot", "cursor"]
        case .adminLayout: ["owners"]
        case .adminRing, .adminExplain, .adminLost: ["type", "bucket", "key"]
        case .adminStaged: ["node"]
        case .adminPlan: ["accept_loss"]
        case .adminCommit: ["accept_loss", "plan"]
        case .adminTypes: ["type"]
        case .adminRecords: ["partition", "n", "of", "from"]
        case .root, .stats, .preferenceList, .bucketProperties, .typeProperties, .adminStatus, .adminAbort,
            .adminRecover, .adminLostOrdering, .adminBackground, .adminFaults, .adminRequests, .adminCatalog,
            .adminUsers, .adminUser:
            []
        }
    }

    /// Refuses an unknown parameter, and one that has two different values. Names that begin with `_` are the client's own.
    func checkParameters(_ query: Query, reads: Bool) throws(Problem) {
        guard !query.pairs.isEmpty, let own = ownParameters(reads: reads) else { return }
        var seen: [Query.Pair] = []
        for pair in query.pairs where pair.name.utf8.first != UInt8(ascii: "_") {
            guard Self.riakParameters.contains(pair.name) || own.contains(pair.name) else {
                throw Self.unknownParameter(pair.name, own: own)
            }
            guard query.pairs.count > 1, !Self.repeatableParameters.contains(pair.name) else { continue }
            if let earlier = seen.first(where: { $0.name == pair.name }) {
                guard earlier == pair else { throw .bad("\(pair.name) query parameter is given with two values") }
            } else {
                seen.append(pair)
            }
        }
    }

    private static func unknownParameter(_ name: String, own: [String]) -> Problem {
        // The search takes time in proportion to the name's length.
        let suggestion = NearestName.suggestion(for: String(name.prefix(32)), among: own + riakParameters)
        let allowed = (own + ["Riak's parameters"]).joined(separator: ", ")
        return .bad(
            "this request has no query parameter \"\(printable(name))\"\(suggestion) "
                + "(allowed: \(allowed), and names that begin with _)")
    }
}
