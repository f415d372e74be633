// The node as one client may use it. The protocols reach keys, listings and properties through this type alone, so a new command is
// checked without anybody having to think of it.

import CoterieAccess
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieTypes
import CoterieWire
import NIOCore

/// A `NodeGateway` under one session's rights. Confined as the session is.
public final class ClientGateway: Sendable {
    public let session: AccessSession
    public let info: NodeInfo
    private let node: any NodeGateway
    private let eventLoop: (any EventLoop)?

    /// - Parameter eventLoop: of callers that must not be called back before a call returns; nil for a task.
    public init(_ node: any NodeGateway, for session: AccessSession = AccessSession(), on eventLoop: (any EventLoop)?) {
        self.node = node
        self.session = session
        self.eventLoop = eventLoop
        info = node.info
    }

    public var limits: Limits { info.limits }
    public var layout: Layout { node.layout }
    public var now: WallTime { node.now }
    public var isClockAgreed: Bool { node.isClockAgreed }

    /// See `NodeGateway.perform`.
    @discardableResult
    public func perform(
        _ request: consuming ClientRequest, from client: ClientFlow?, _ done: @escaping @Sendable (ClientReply) -> Void
    ) -> Bool { perform(request, from: client, .closure(done)) }

    @discardableResult
    public func perform(_ request: consuming ClientRequest, from client: ClientFlow?, _ done: consuming ReplyHandler)
        -> Bool
    {
        if request.options.procedure != nil { return run(request, from: client, done) }
        guard let denial = session.denial(of: Action(request)) else { return node.perform(request, from: client, done) }
        deny(reply(denial)) { [done = consume done] in done($0) }
        return false
    }

    /// A procedure decides as it runs which keys it uses. So it takes the user's rights along, and is checked there.
    private func run(_ request: consuming ClientRequest, from client: ClientFlow?, _ done: ReplyHandler) -> Bool {
        let (type, bucket) = (request.key.type, request.key.bucket)
        if let denial = session.denial(of: .browse(Scope(type: type, bucket: bucket))) {
            deny(reply(denial)) { done($0) }
            return false
        }
        request.options.procedure?.rights = session.rights.prefixes(type: type, bucket: bucket)
        return node.perform(request, from: client, done)
    }

    /// A page with only those items that the user may read.
    public func list(
        _ page: ListPage, until deadline: NIODeadline, _ done: @escaping @Sendable (ListedPage.Status) -> Void
    ) {
        let action = Action(page)
        if let denial = session.denial(of: action) { return deny(.refused(denial.code), done) }
        guard case .browse(let scope) = action else { preconditionFailure("\(action) is no listing") }
        if case .count = page.question, !session.rights.readsAll(of: scope) { return deny(.refused(.forbidden), done) }
        ListingFilter(page, of: scope, for: session.rights).list(at: node, until: deadline, done)
    }

    /// Reads or writes a key of `RedisRights.scripts`. Any user of a Redis database may, whatever its grants are limited to.
    package func perform(onScript request: ClientRequest, _ done: @escaping @Sendable (ClientReply) -> Void) {
        precondition(request.key.prefixes.bucket == RedisRights.scripts && request.options.procedure?.rights == nil)
        let rights = RedisRights(session.rights)
        guard request.operation.isWrite ? rights.writesSome : rights.readsSome else {
            let role = request.operation.isWrite ? "write" : "read"
            return deny(
                reply(Failure(.forbidden, "this needs the role \(role) for some keys of a Redis database")), done)
        }
        node.perform(request, from: nil, done)
    }

    /// A page that hides no key, for a caller that only counts them.
    package func list(
        toCount page: ListPage, until deadline: NIODeadline, _ done: @escaping @Sendable (ListedPage.Status) -> Void
    ) {
        guard RedisRights(session.rights).seesKeyCounts else { return deny(.refused(.forbidden), done) }
        node.list(page, until: deadline, done)
    }

    /// See `NodeGateway.properties`.
    public func properties(
        bucket: ByteBuffer, of type: BucketType, _ done: @escaping @Sendable (Result<BucketProperties, Failure>) -> Void
    ) {
        if let denial = session.denial(of: Scope(prefix: bucket).map(Action.browse) ?? .unknown) {
            return deny(.failure(denial), done)
        }
        node.properties(bucket: bucket, of: type) { done(.success($0)) }
    }

    /// See `NodeGateway.setProperties`.
    public func setProperties(
        _ patch: PropertiesPatch, bucket: ByteBuffer, _ done: @escaping @Sendable (ClientReply) -> Void
    ) {
        let scope = Scope(prefix: bucket)
        if let denial = session.denial(of: scope.map(Action.configure) ?? .unknown) { return deny(reply(denial), done) }
        let names = [scope?.type, scope?.bucket].compactMap { $0.map { String(buffer: $0) } }.joined(separator: "/")
        node.setProperties(patch, bucket: bucket) { [session] reply in
            session.audit(
                "\(patch == .reset ? "reset" : "set") the properties of \(names)",
                outcome: reply.result.failure?.code.description ?? "done")
            done(reply)
        }
    }

    /// See `NodeGateway.broadcast`. The caller checks the rights.
    public func broadcast(_ broadcast: Broadcast, answers: (@Sendable ([ByteBuffer]) -> Void)?) {
        node.broadcast(broadcast, answers: answers)
    }

    /// The answer to a request that was denied.
    public func reply(_ denial: Failure) -> ClientReply {
        ClientReply(result: .failed(denial), receipt: Receipt(coordinator: info.member, epoch: layout.epoch))
    }

    private func deny<Answer: Sendable>(_ answer: Answer, _ done: @escaping @Sendable (Answer) -> Void) {
        if let eventLoop { eventLoop.execute { done(answer) } } else { done(answer) }
    }
}
