// What the door asks of the node it stands before.

import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore

/// The node behind the door, for one event loop: everything is called there, and answers there, never before the call returns.
public protocol RESPNode: AnyObject, Sendable {
    /// The member that this node is.
    var name: String { get }
    var version: String { get }
    var layout: Layout { get }
    var limits: Limits { get }
    /// By which keys end.
    var now: WallTime { get }
    /// Whether a majority of the members confirms `now`. Ask this first: `now` may be corrected as it becomes true.
    var isClockAgreed: Bool { get }

    /// - Returns: whether it is known to be a write that this node has made itself, so that whatever it is asked from now on comes after it.
    func perform(
        _ request: consuming ClientRequest, from client: ClientFlow, _ done: @escaping @Sendable (ClientReply) -> Void
    ) -> Bool

    /// Advice: a request for the key with these bytes is likely to come soon. It changes no answer.
    func expect(_ key: UnsafeRawBufferPointer, isWrite: Bool)

    /// Advice: those that are expected come next.
    func prefetch()

    /// A part of a listing. Exchange and epoch are the node's to fill in.
    func list(
        _ page: ListPage, until deadline: NIODeadline, _ done: @escaping @Sendable (ListedPage.Status) -> Void)
}

extension RESPNode {
    public func expect(_ key: UnsafeRawBufferPointer, isWrite: Bool) {}
    public func prefetch() {}
}
