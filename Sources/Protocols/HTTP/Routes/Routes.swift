// The answering of every call: the checks that all must pass, which route it takes, and the headers that every answer has.

import CoterieAccess
import CoterieAPI
import CoterieGateway
import CoteriePrimitives
import CoterieRing
import CoterieWeb
import CoterieWire
import HTTPTypes
import NIOCore

/// Which routes a listener serves.
enum RouteSet: Hashable, Sendable {
    case all
    /// `/admin` is on that other port.
    case data(adminPort: Int)
    /// `/admin`, and what `Resource.isOnEveryPort` names.
    case admin
}

/// The HTTP API without its sockets, under the rights of one session. It answers one call at a time.
final class Routes: @unchecked Sendable {
    let gateway: any AdminGateway
    /// Draws a name of 22 base62 characters: a generated key, a boundary.
    let drawName: @Sendable () -> String
    private var sites: TrustedSites
    private let served: RouteSet
    private let servesCart: Bool
    /// Nil on a node without credentials.
    let users: AccountsKeeper?
    /// Whether the listener is stopping, and waits for the answers in progress.
    let isStopping: @Sendable () -> Bool
    /// Has logged in with the call's `Authorization`, or not at all: see `ConnectionLogins`.
    let session: AccessSession
    /// Keys, listings and properties, as far as the call's user may have them.
    let data: ClientGateway
    /// A client sends the same Accept header with each request.
    private var accepted = (fields: [HTTPField](), parsed: Accept(nil))
    /// And the same Content-Type with each store.
    private var lastType = (header: "", parsed: MediaType?.none)

    init(
        gateway: any AdminGateway, drawName: @escaping @Sendable () -> String, sites: TrustedSites = TrustedSites(),
        served: RouteSet = .all, servesCart: Bool = false, users: AccountsKeeper? = nil,
        isStopping: @escaping @Sendable () -> Bool = { false }, session: AccessSession = AccessSession()
    ) {
        self.gateway = gateway
        self.drawName = drawName
        self.sites = sites
        self.served = served
        self.servesCart = servesCart
        self.users = users
        self.isStopping = isStopping
        self.session = session
        data = ClientGateway(gateway, for: session, on: nil)
    }

    /// The first step of a call.
    func begin(_ call: Call) throws -> Step {
        do {
            try sites.check(host: call.host, in: gateway.layout)
        } catch {
            guard error.status == .forbidden, (try? Resource(Target(parsing: call.target).segments))?.isProbe == true
            else { throw error }
        }
        if call.hasInvalidUTF8, call.target.replacementCharacters > 0 {
            throw Problem.bad("bytes in a path or a query that are not UTF-8 must be percent-encoded, as in %FF")
        }
        let target = try Target(parsing: call.target)
        let resource = try Resource(target.segments)
        try checkServed(resource, isAdmin: target.isAdmin)
        if call.method == .options, call.headers.contains(.accessControlRequestMethod) {
            return .answer(CrossOrigin.preflight(resource))
        }
        guard resource.methods.contains(call.method) else {
            throw Problem.methodNotAllowed(
                call.method.rawValue, printable(call.target),
                allowed: resource.methods.map(\.rawValue).joined(separator: ", "))
        }
        if !call.reads { try checkWrite(call) }
        guard session.isStranger, let authorization = call.headers[.authorization] else {
            return try route(call, to: resource, target)
        }
        return .task { [self] in
            try await session.logIn(by: authorization)
            return try route(call, to: resource, target)
        }
    }

    func accept(of call: Call) -> Accept {
        if !call.headers.lazy.filter({ $0.name == .accept }).elementsEqual(accepted.fields) {
            accepted = (call.headers[fields: .accept], Accept(call.headers[.accept]))
        }
        return accepted.parsed
    }

    func mediaType(in header: String) -> MediaType? {
        if !header.utf8.elementsEqual(lastType.header.utf8) { lastType = (header, MediaType(parsing: header)) }
        return lastType.parsed
    }

    /// The answer to a call whose last step has thrown.
    func answer(_ call: Call, with problem: Problem) -> Answer {
        answer(call, with: problem.answer(asJSON: accept(of: call).prefersJSON, instance: call.target))
    }

    /// Completes what a call's last step gave.
    func answer(_ call: Call, with answer: consuming Answer) -> Answer {
        if let origin = call.headers[.origin], sites.trusts(origin: origin, host: call.host, in: gateway.layout) {
            CrossOrigin.allow(origin, &answer)
        }
        // Otherwise a cache may guess how long the answer stays fresh (RFC 9111, section 4.2.2).
        if call.reads, !answer.headers.contains(.cacheControl) {
            answer.headers.add(.cacheControl, literal: StoredHeaders.defaultCacheControl)
        }
        // A body may hold what a client stored. A browser must not run that as a page of this origin, which may write.
        if answer.headers.contains(.contentType) {
            if !answer.headers.contains(.contentSecurityPolicy) {
                answer.headers.add(.contentSecurityPolicy, literal: "sandbox")
            }
            answer.headers.add(.xContentTypeOptions, literal: "nosniff")
        }
        if !answer.hasReceipt, !answer.headers.contains(.receipt), !session.isStranger {
            answer.add(ReceiptText(local: gateway.info.member, in: gateway.layout))
        }
        return answer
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
        if case .adminFaults = resource, gateway.faults == nil { throw Resource.unknown }
        if case .cart = resource, !servesCart {
            throw Problem(.notFound, "unknown_path", "the cart page is switched off: http.cartPage switches it on")
        }
    }

    private func route(_ call: Call, to resource: Resource, _ target: Target) throws -> Step {
        let (reads, query) = (call.reads, target.query)
        let isAudited = !reads && target.isAdmin && !session.isStranger
        let action = resource.action(call.method)
        do {
            try session.require(action)
        } catch {
            if isAudited { audit(call, outcome: error.code) }
            throw error
        }
        try resource.checkParameters(query, reads: reads)
        // Every route under /admin that changes something takes this way, and so is audited.
        func task(_ route: @escaping @Sendable (Routes) async throws -> Answer) -> Step {
            .task { [self] in .answer(try await isAudited ? audited(call, route) : route(self)) }
        }
        switch resource {
        case .object(let path, let key):
            switch action {
            case .read(let key): return try read(call, path, key, query)
            case .write(let key) where call.method != .delete: return try store(call, path, key, query)
            default: return try delete(call, path, key, query)
            }
        case .datatype(let path, let key):
            if reads { return try readTyped(call, path, key, query) }
            return try call.method == .delete ? delete(call, path, key, query) : updateTyped(call, path, key, query)
        case .datatypes(let path): return try updateTyped(call, path, nil, query)
        case .oldCounter(let path, let key):
            return try reads ? readCounter(call, path, key, query) : updateCounter(call, path, key, query)
        case .keys(let path):
            return try reads ? task { try await $0.listKeys(path, query) } : store(call, path, nil, query)
        case .oldestBucket(let path) where call.method == .post: return try store(call, path, nil, query)
        case .preferenceList(let path, let key): return .answer(try preferenceList(path, key))
        case .buckets(let type): return task { try await $0.listBuckets(type, query) }
        case .changes(let path): return task { try await $0.watch(call, path, query) }
        case .index(let path): return task { try await $0.askIndex(path, query) }
        case .bucketProperties(let path), .oldestBucket(let path):
            return task { try await $0.properties(call, type: path.type, bucket: path.bucket) }
        case .typeProperties(let type): return task { try await $0.properties(call, type: type, bucket: nil) }
        case .root: return .answer(ResourceList.answer(accept(of: call), hasCart: servesCart))
        case .ping: return .answer(Answer(.ok, text: "OK", contentType: "text/html"))
        case .live: return .answer(Answer(.ok, text: "live\n"))
        case .cart: return .answer(Answer(page: .cart))
        case .dashboard: return .answer(Answer(page: .dashboard))
        case .stats: return task { Answer(.ok, json: await $0.stats()) }
        case .ready: return task { await $0.readiness() }
        case .metrics: return task { await $0.metrics() }
        case .adminStatus: return task { Answer(.ok, json: await $0.gateway.status()) }
        case .adminLayout:
            let withOwners = try RequestParameters.boolean(query, "owners") ?? false
            return task { Answer(.ok, json: LayoutDescription($0.gateway.layout, withOwners: withOwners)) }
        case .adminFaults:
            guard let injection = gateway.faults else { throw Resource.unknown }
            return task { try await $0.faults(call, injection) }
        case .adminRing: return .answer(Answer(.ok, json: try ringLookup(query)))
        case .adminExplain: return task { Answer(.ok, json: try await $0.explain(query)) }
        case .adminStaged: return task { try await $0.staged(call, query) }
        case .adminPlan: return task { try await $0.plan(query) }
        case .adminCommit: return task { try await $0.commit(query) }
        case .adminAbort: return task { try await $0.abort() }
        case .adminTypes: return task { try await call.method == .delete ? $0.dropType(query) : $0.createType(call) }
        case .adminRecover: return task { try await $0.recover(call) }
        case .adminLost: return task { try await $0.lost(call, query) }
        case .adminLostOrdering: return task { try await $0.lostOrdering(call) }
        case .adminBackground: return task { try await $0.backgroundRate(call) }
        case .adminRequests: return task { Answer(.ok, json: await $0.gateway.requestReport()) }
        case .adminRecords: return task { try await $0.records(query) }
        case .adminCatalog: return task { try await reads ? $0.catalog() : $0.changeCatalog(call) }
        case .adminUsers: return task { try await $0.listUsers() }
        case .adminUser(let name, let part): return task { try await $0.changeUser(call, name, part) }
        }
    }

    private func audited(_ call: Call, _ route: (Routes) async throws -> Answer) async throws -> Answer {
        var outcome = "unknown"
        defer { audit(call, outcome: outcome) }
        do {
            let answer = try await route(self)
            outcome = "done"
            return answer
        } catch let problem as Problem {
            if problem.outcome != .unknown { outcome = problem.code }
            throw problem
        }
    }

    private func audit(_ call: Call, outcome: String) {
        let change = [call.method.rawValue, String(call.target.prefix(1_024)), call.auditNote]
        session.audit(change.filter { !$0.isEmpty }.joined(separator: " "), outcome: outcome)
    }

    private func readiness() async -> Answer {
        guard let reason = await gateway.status().unreadiness else { return Answer(.ok, text: "ready\n") }
        return Answer(.serviceUnavailable, text: "not ready: \(reason)\n")
    }

    private func metrics() async -> Answer {
        let metrics = MetricsText(await gateway.status(), await gateway.measurements())
        return Answer(.ok, text: metrics.text, contentType: MetricsText.contentType)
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
