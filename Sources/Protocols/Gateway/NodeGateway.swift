// What the client protocols ask of their node. A protocol knows nothing of replication, and its tests need no cluster.

import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieTypes
import CoterieWire
import NIOCore

/// The node, as HTTP, RESP and Riak's protocol see it.
///
/// A gateway is made for its callers. One that serves an event loop is called there and calls back there. `perform` and `list` never
/// call back before they return.
public protocol NodeGateway: AnyObject, Sendable {
    var info: NodeInfo { get }
    /// The layout that the node acts on now.
    var layout: Layout { get }
    /// The time by which keys expire.
    var now: WallTime { get }
    /// Whether a majority of the members confirms `now`. Ask this first: `now` may be corrected as it becomes true.
    var isClockAgreed: Bool { get }

    /// Carries one request to its reply. A failure is a reply; the request's timeout bounds the wait.
    /// - Parameter client: nil for a client that has a single request at a time.
    /// - Returns: whether it is known to be a write that this node has made itself, so that every later plain request comes after
    ///   it. An ordered command does not, and is itself never such a write.
    @discardableResult
    func perform(_ request: consuming ClientRequest, from client: ClientFlow?, _ done: consuming ReplyHandler) -> Bool

    /// Advice: a write of the key with these bytes is likely to come soon. It changes no answer. Reads need none, because the node
    /// gathers those itself.
    func expect(write key: UnsafeRawBufferPointer)

    /// Advice: the expected requests come next.
    func prefetch()

    /// A page of a listing. The node fills in the correlation id and the epoch.
    func list(_ page: ListPage, until deadline: NIODeadline, _ done: @escaping @Sendable (ListedPage.Status) -> Void)

    /// The properties of a bucket (`ObjectKey.bucketPrefix`); with an empty bucket name, those of the type itself.
    func properties(bucket: ByteBuffer, of type: BucketType, _ done: @escaping @Sendable (BucketProperties) -> Void)

    /// Changes a bucket's overrides. It succeeds once the change is durable at a majority of the voters.
    func setProperties(
        _ patch: PropertiesPatch, bucket: ByteBuffer, _ done: @escaping @Sendable (ClientReply) -> Void)

    /// Tells the receivers of this node and of every connected member: in the order of the calls, and at most once.
    /// - Parameter answers: gets one answer from each receiver that gave one in time, in no order; nil asks for none. It is never
    ///   called before this returns.
    func broadcast(_ broadcast: Broadcast, answers: (@Sendable ([ByteBuffer]) -> Void)?)

    /// Adds a receiver of all broadcasts, this node's too, for the node's life. It is called where the gateway calls back.
    /// Safe from any thread.
    func receiveBroadcasts(_ receiver: @escaping BroadcastReceiver)
}

extension NodeGateway {
    public var limits: Limits { info.limits }

    @discardableResult
    public func perform(
        _ request: consuming ClientRequest, from client: ClientFlow?, _ done: @escaping @Sendable (ClientReply) -> Void
    ) -> Bool { perform(request, from: client, .closure(done)) }

    public func expect(write key: UnsafeRawBufferPointer) {}
    public func prefetch() {}
}

/// What does not change while a node runs.
public final class NodeInfo: Sendable {
    public let member: MemberNumber
    public let name: String
    public let version: String
    public let limits: Limits
    public let types: TypeRegistry
    /// Whether a write is fsynced before it is acknowledged.
    public let isDurable: Bool

    public init(
        member: MemberNumber, name: String, version: String, limits: Limits, types: TypeRegistry, isDurable: Bool
    ) {
        self.member = member
        self.name = name
        self.version = version
        self.limits = limits
        self.types = types
        self.isDurable = isDurable
    }
}
