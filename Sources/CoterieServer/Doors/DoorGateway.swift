// The node as the binary doors see it on the machine's event loop: a request goes there and back without leaving its thread.

import CoteriePrimitives
import CoterieRESP
import CoterieReplication
import CoterieRiak
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore

/// Confined to the node's event loop.
final class DoorGateway: RiakNode, RESPNode, @unchecked Sendable {
    let name: String
    let limits: Limits
    let isDurable: Bool
    private let core: NodeCore

    init(_ core: NodeCore, settings: NodeSettings) {
        self.core = core
        name = settings.node
        limits = settings.limits
        isDurable = settings.replication.durability == .fsync
    }

    var layout: Layout { core.machineLayout }
    var version: String { CoterieVersion.current }
    var now: WallTime { core.wallTime }
    var isClockAgreed: Bool { core.isClockAgreed }

    func ask(
        _ request: consuming ClientRequest, from client: ClientFlow, _ done: @escaping @Sendable (ClientReply) -> Void
    ) {
        core.ask(request, from: client, done)
    }

    func perform(
        _ request: consuming ClientRequest, from client: ClientFlow, _ done: @escaping @Sendable (ClientReply) -> Void
    ) -> Bool {
        core.ask(request, from: client, done)
    }

    func expect(_ key: UnsafeRawBufferPointer, isWrite: Bool) { core.expect(key, isWrite: isWrite) }
    func prefetch() { core.prefetch() }

    func properties(bucket: ByteBuffer, of type: BucketType, _ done: @escaping @Sendable (KnownProperties) -> Void) {
        done((core.effectiveProperties(bucket: bucket, of: type), core.overriddenProperties(bucket: bucket)))
    }

    func setProperties(
        _ properties: BucketProperties?, bucket: ByteBuffer, _ done: @escaping @Sendable (ClientReply) -> Void
    ) {
        core.setProperties(PropertiesChange(bucket: bucket, properties: properties), done)
    }

    func list(
        _ page: ListPage, until deadline: NIODeadline, _ done: @escaping @Sendable (ListedPage.Status) -> Void
    ) {
        core.list(page, until: deadline, done)
    }
}
