// Everything that a client can ask for, by what it takes to be allowed. Each protocol says which action a request is; `Rights` decides.

import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// A bucket, or a whole bucket type.
public struct Scope: Hashable, Sendable {
    public let type: ByteBuffer
    /// Nil for the type.
    public let bucket: ByteBuffer?

    public init(type: ByteBuffer, bucket: ByteBuffer?) {
        self.type = type
        self.bucket = bucket
    }

    /// From an `ObjectKey.bucketPrefix`, whose empty bucket name stands for the type; nil if the bytes are no such prefix.
    public init?(prefix: ByteBuffer) {
        guard let key = ObjectKey(encoded: ObjectKey(in: prefix, key: ByteBuffer()).bytes), key.key.readableBytes == 0
        else { return nil }
        self.init(type: key.type, bucket: key.bucket.readableBytes == 0 ? nil : key.bucket)
    }
}

public enum Action: Hashable, Sendable {
    /// Needs no login: logging in, asking for TLS, a health check.
    case greet
    /// Needs any login: the connection's own settings, and the layout by which clients route.
    case connect
    case read(ObjectKey)
    case write(ObjectKey)
    /// Listing, and reading properties. A listing shows only what the user may read.
    case browse(Scope)
    /// Changing properties.
    case configure(Scope)
    case monitor
    case administer
    case changePassword(of: String)
    /// Asking to become the member of this name.
    case join(as: String)
    /// Telling a node a newer layout.
    case announceLayout
    /// A request that no protocol has classified. Nobody may make it.
    case unknown

    /// No client may state the rights of its own procedure.
    public init(_ request: borrowing ClientRequest) {
        let statesRights = request.options.procedure?.rights != nil
        self = statesRights ? .unknown : request.operation.isWrite ? .write(request.key) : .read(request.key)
    }

    /// A page that begins outside of the scope which it names is `unknown`.
    public init(_ page: ListPage) {
        let (scope, prefix): (Scope?, ByteBuffer) =
            switch page.question {
            case .buckets(let type): (Scope(type: type, bucket: nil), ObjectKey.typePrefix(type))
            case .keys(let bucket), .count(let bucket), .terms(let bucket, _): (Scope(prefix: bucket), bucket)
            }
        let beginsWithin = page.start.readableBytesView.starts(with: prefix.readableBytesView)
        self = scope.flatMap { page.start.readableBytes == 0 || beginsWithin ? .browse($0) : nil } ?? .unknown
    }

    /// Of a message that a native client sends after its hello.
    public init(_ message: Message) {
        self =
            switch message {
            case .request(let request): Action(request.request)
            case .listPage(let page): Action(page)
            case .layoutRequest: .connect
            case .layoutReply: .announceLayout
            case .joinRequest(let request): .join(as: request.change.node)
            default: .unknown
            }
    }

    /// Completes "alice may not …". It repeats only what the client has sent.
    var text: String {
        func name(_ bytes: ByteBuffer) -> String { "'\(String(buffer: bytes).prefix(64))'" }
        func name(_ scope: Scope) -> String {
            (scope.bucket.map { "the bucket \(name($0)) of " } ?? "") + "the bucket type \(name(scope.type))"
        }
        func name(_ key: ObjectKey) -> String {
            "the key \(name(key.key)) in \(name(Scope(type: key.type, bucket: key.bucket)))"
        }
        return switch self {
        case .greet, .connect, .unknown: "make this request"
        case .read(let key): "read \(name(key)): that needs the role read"
        case .write(let key): "write \(name(key)): that needs the role write"
        case .browse(let scope): "look into \(name(scope)): that needs the role read"
        case .configure(let scope): "change the properties of \(name(scope)): that needs the role admin"
        case .monitor: "see the status of nodes: that needs the role monitor"
        case .administer: "administer the cluster: that needs the role admin without limits"
        case .changePassword: "change this password: that needs the role admin without limits"
        case .join, .announceLayout: "speak for that node: that needs the node's certificate"
        }
    }
}
