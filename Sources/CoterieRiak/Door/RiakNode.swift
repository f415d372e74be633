// What the door asks of the node it stands before.

import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore

/// A bucket's properties as a node knows them: all that hold, and those of them that were set for this very bucket.
public typealias KnownProperties = (effective: BucketProperties, overridden: BucketProperties)

/// The node behind a door, for one event loop: everything is called there, and answers there.
public protocol RiakNode: AnyObject, Sendable {
    /// The member that this node is.
    var name: String { get }
    var layout: Layout { get }
    var limits: Limits { get }
    /// Whether a write is fsynced before it is acknowledged.
    var isDurable: Bool { get }

    func ask(_ request: ClientRequest, from client: ClientFlow, _ done: @escaping @Sendable (ClientReply) -> Void)

    /// A part of a listing. Exchange and epoch are the node's to fill in.
    func list(
        _ page: ListPage, until deadline: NIODeadline, _ done: @escaping @Sendable (ListedPage.Status) -> Void)

    /// Those of a bucket (`ObjectKey.bucketPrefix`), or of the type itself where that has no bucket.
    func properties(bucket: ByteBuffer, of type: BucketType, _ done: @escaping @Sendable (KnownProperties) -> Void)
    /// Replaces what was set; nil takes it away. Durable on this node before it answers.
    func setProperties(
        _ properties: BucketProperties?, bucket: ByteBuffer, _ done: @escaping @Sendable (ClientReply) -> Void)
}
