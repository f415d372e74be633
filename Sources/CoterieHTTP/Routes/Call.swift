// A request as the routes see it, and the answering of all of them: which resource, which method, and the headers that
// every answer has.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRiakConventions
import CoterieRing
import CoterieWire
import HTTPTypes
import NIOCore
import Synchronization

/// One HTTP request, whatever server it came through.
struct Call: Sendable {
    var method: HTTPRequest.Method
    /// As in the request line: `/path?query`.
    var target: String
    var headers = HTTPFields()
    /// The Host header.
    var host: String?
    /// Whether a U+FFFD in the target or a header may stand for bytes that were not UTF-8.
    var hasInvalidUTF8 = false
    /// What the server found wrong with the request's head.
    var problem: Problem?
    /// Reads the body, of so many bytes at most. Throws a `Problem` where it is larger, and what the server threw where
    /// the connection ends before the body does.
    var body: @Sendable (BodyLimit) async throws -> ByteBuffer = { _ in ByteBuffer() }

    /// What the log says of an administrative change, beside its method and path.
    let auditNote = AuditNote()

    final class AuditNote: Sendable {
        private let note = Mutex("")

        var text: String { note.withLock { $0 } }
        func set(_ text: String) { note.withLock { $0 = String(text.prefix(1_024)) } }
    }

    /// How large a body may be, and how an error names it.
    struct BodyLimit: Hashable, Sendable {
        let bytes: Int
        let what: String
        let name: String

        /// The problem of a body that is larger.
        var exceeded: Problem { .tooLarge(what, limit: bytes, name: name) }
    }
}

/// Which routes a listener serves.
enum RouteSet: Hashable, Sendable {
    case all
    /// `/admin` is on that other port.
    case data(adminPort: Int)
    /// `/admin`, and what `Resource.isOnEveryPort` names.
    case admin
}

/// The HTTP API without its sockets: takes a call, gives its answer.
struct Routes: Sendable {
    let gateway: any AdminGateway
    /// Draws a name of 22 base62 characters: a generated key, a boundary.
    let drawName: @Sendable () -> String
    var sites = TrustedSites()
    var served = RouteSet.all
    var servesCart = false
    /// Nil on a node without credentials.
    var users: AccountsKeeper?
    /// Whether the listener is stopping, and waits for the answers in progress.
    var isStopping: @Sendable () -> Bool = { false }
    /// Of the one call that this value answers.
    var session = AccessSession()

    /// Keys, listings and properties, as far as the call's user may have them.
    var data: ClientGateway { ClientGateway(gateway, for: session, on: nil) }

    /// Answers a call. Throws only what the reading of its body threw.
    func answer(_ call: Call) async throws -> Answer {
        var answer: Answer
        do {
            answer = try await dispatch(call)
        } catch let problem as Problem {
            answer = problem.answer(asJSON: Accept(call.headers[.accept]).prefersJSON, instance: call.target)
        }
        if let origin = call.headers[.origin], sites.trusts(origin: origin, host: call.host, in: gateway.layout) {
            CrossOrigin.allow(origin, &answer)
        }
        // A body may hold what a client stored. A browser must not run that as a page of this origin, which may write.
        if answer.headers.contains(.contentType) {
            answer.headers[.contentSecurityPolicy] = answer.headers[.contentSecurityPolicy] ?? "sandbox"
            answer.headers[.xContentTypeOptions] = "nosniff"
        }
        if !answer.headers.contains(.receipt), !session.isStranger {
            answer.headers[.receipt] = ReceiptText(layout: gateway.layout).local(gateway.info.member)
        }
        return answer
    }

    private func dispatch(_ call: Call) async throws -> Answer {
        if let problem = call.problem { throw problem }
        try sites.check(host: call.host, in: gateway.layout)
        if call.hasInvalidUTF8, call.target.replacementCharacters > 0 {
            throw Problem.bad("bytes in a path or a query that are not UTF-8 must be percent-encoded, as in %FF")
        }
        let target = try Target(parsing: call.target)
        let resource = try Resource(target.segments)
        let isAdmin = target.segments.first == Array("admin".utf8)
        try checkServed(resource, isAdmin: isAdmin)
        if call.method == .options, call.headers.contains(.accessControlRequestMethod) {
            return CrossOrigin.preflight(resource)
        }
        guard resource.methods.contains(call.method) else {
            throw Problem.methodNotAllowed(
                call.method.rawValue, printable(call.target),
                allowed: resource.methods.map(\.rawValue).joined(separator: ", "))
        }
        let reads = call.method == .get || call.method == .head
        if !reads { try checkWrite(call) }
        try await session.logIn(by: call.headers)
        guard isAdmin, !reads, !session.isStranger else { return try await route(call, to: resource, target) }
        var outcome = "unknown"
        defer {
            let change = [call.method.rawValue, String(call.target.prefix(1_024)), call.auditNote.text]
            session.audit(change.filter { !$0.isEmpty }.joined(separator: " "), outcome: outcome)
        }
        do {
            let answer = try await route(call, to: resource, target)
            outcome = "done"
            return answer
        } catch let problem as Problem {
            if problem.outcome != .unknown { outcome = problem.code }
            throw problem
        }
    }

    private func checkServed(_ resource: Resource, isAdmin: Bool) throws(Problem) {
        switch served {
        case .data(let port) where isAdmin:
            throw Problem(
                .misdirectedRequest, "admin_port", "this node serves /admin on port \(port) (http.adminPort)",
                headers: [.adminPort: "\(port)"])
        case .admin where !isAdmin && !resource.isOnEveryPort:
            throw Problem(
                .notFound, "unknown_path",
                "this port serves only /admin, /ui, /ping, /live, /ready and /metrics (http.adminPort)")
        default: break
        }
        if resource == .adminFaults, gateway.faults == nil { throw Resource.unknown }
        if resource == .cart, !servesCart {
            throw Problem(.notFound, "unknown_path", "the cart page is switched off: http.cartPage switches it on")
        }
    }

    private func route(_ call: Call, to resource: Resource, _ target: Target) async throws -> Answer {
        try session.require(resource.action(call.method))
        let reads = call.method == .get || call.method == .head
        switch resource {
        case .root: return ResourceList.answer(Accept(call.headers[.accept]), hasCart: servesCart)
        case .ping: return Answer(.ok, text: "OK", contentType: "text/html")
        case .stats: return Answer(.ok, json: await stats())
        case .live: return Answer(.ok, text: "live\n")
        case .ready:
            guard let reason = await gateway.status().unreadiness else { return Answer(.ok, text: "ready\n") }
            return Answer(.serviceUnavailable, text: "not ready: \(reason)\n")
        case .metrics:
            let metrics = MetricsText(await gateway.status(), await gateway.measurements())
            return Answer(.ok, text: metrics.text, contentType: MetricsText.contentType)
        case .cart: return CartPage.answer
        case .dashboard: return Dashboard.answer
        case .adminStatus: return Answer(.ok, json: await gateway.status())
        case .adminLayout:
            return Answer(.ok, json: LayoutDescription(gateway.layout, withOwners: target.query["owners"] == "true"))
        case .adminFaults:
            guard let injection = gateway.faults else { throw Resource.unknown }
            return try await faults(call, injection)
        case .adminRing: return Answer(.ok, json: try ringLookup(target.query))
        case .adminExplain: return Answer(.ok, json: try await explain(target.query))
        case .adminStaged: return try await staged(call, target.query)
        case .adminPlan: return try await plan(target.query)
        case .adminCommit: return try await commit(target.query)
        case .adminAbort: return try await abort()
        case .adminTypes: return try await call.method == .delete ? dropType(target.query) : createType(call)
        case .adminRecover: return try await recover(call)
        case .adminLost: return try await lost(call, target.query)
        case .adminBackground: return try await backgroundRate(call)
        case .adminRequests: return Answer(.ok, json: await gateway.requestReport())
        case .adminRecords: return try await records(target.query)
        case .adminCatalog: return reads ? await catalog() : try await changeCatalog(call)
        case .adminUsers: return try await listUsers()
        case .adminUser(let name, let part): return try await changeUser(call, name, part)
        case .object(let path, let key):
            if reads { return try await read(call, path, key, target.query) }
            return call.method == .delete
                ? try await delete(call, path, key, target.query) : try await store(call, path, key, target.query)
        case .preferenceList(let path, let key): return try preferenceList(path, key)
        case .datatype(let path, let key):
            if reads { return try await readTyped(call, path, key, target.query) }
            return call.method == .delete
                ? try await delete(call, path, key, target.query)
                : try await updateTyped(call, path, key, target.query)
        case .datatypes(let path): return try await updateTyped(call, path, nil, target.query)
        case .oldCounter(let path, let key):
            return reads
                ? try await readCounter(call, path, key, target.query)
                : try await updateCounter(call, path, key, target.query)
        case .keys(let path):
            return reads ? try await listKeys(path, target.query) : try await store(call, path, nil, target.query)
        case .buckets(let type): return try await listBuckets(type, target.query)
        case .changes(let path): return try await watch(call, path, target.query)
        case .index(let path): return try await askIndex(path, target.query)
        case .oldestBucket(let path) where call.method == .post:
            return try await store(call, path, nil, target.query)
        case .bucketProperties(let path), .oldestBucket(let path):
            return try await properties(call, type: path.type, bucket: path.bucket)
        case .typeProperties(let type): return try await properties(call, type: type, bucket: nil)
        }
    }

    private func checkWrite(_ call: Call) throws(Problem) {
        if let origin = call.headers[.origin], !sites.trusts(origin: origin, host: call.host, in: gateway.layout) {
            throw TrustedSites.refusal(ofOrigin: origin)
        }
        // RFC 9110, section 14.5: the part would be taken for the whole.
        if call.method != .delete, call.headers.contains(.contentRange) {
            throw .bad("Content-Range is not allowed: a write sends its whole body")
        }
    }

    func bucketType(_ name: ByteBuffer) throws(Problem) -> BucketType {
        guard let type = gateway.layout.bucketType(named: name) else { throw .unknownBucketType(name) }
        return type
    }

    /// `{"preflist":[{"partition":17,"node":"n1","primary":true}]}`: the owners, as Riak names them.
    private func preferenceList(_ path: BucketPath, _ key: ByteBuffer) throws(Problem) -> Answer {
        let lookup = RingLookup(
            ObjectKey(type: path.type, bucket: path.bucket, key: key), type: try bucketType(path.type),
            in: gateway.layout)
        let owners: [JSONValue] = lookup.primaries.map {
            .object(["partition": .integer(lookup.partition), "node": .string($0.name), "primary": .bool(true)])
        }
        return Answer(.ok, json: ["preflist": owners])
    }

    private func ringLookup(_ query: Query) throws(Problem) -> RingLookup {
        let (key, type) = try namedKey(query, of: "/admin/ring")
        return RingLookup(key, type: type, in: gateway.layout)
    }

    /// The key that a query names, and its bucket type.
    func namedKey(_ query: Query, of path: String) throws(Problem) -> (ObjectKey, BucketType) {
        func parameter(_ name: String) throws(Problem) -> ByteBuffer {
            guard let value = query.bytes(name), value.readableBytes > 0 else {
                throw .bad(
                    "\(name) query parameter is missing: \(path)?type=TYPE&bucket=BUCKET&key=KEY, "
                        + "type is default where it is not given")
            }
            return value
        }
        let name = query.bytes("type") ?? ByteBuffer(string: BucketType.defaultName)
        let type = try bucketType(name)
        return (ObjectKey(type: name, bucket: try parameter("bucket"), key: try parameter("key")), type)
    }
}
