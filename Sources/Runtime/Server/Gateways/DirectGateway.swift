// The node as a listener sees it on the machine's event loop: a request goes there and back without leaving its thread.

import CoterieGateway
import CoterieHTTP
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore

/// Confined to the node's event loop, but for `info`.
final class DirectGateway: NodeGateway {
    let info: NodeInfo
    private let core: NodeCore
    let speaking: ClientProtocol

    init(_ core: NodeCore, settings: NodeSettings, speaking: ClientProtocol = .native) {
        self.speaking = speaking
        self.core = core
        info = NodeInfo(
            member: core.member.number, name: settings.node, version: CoterieVersion.current, limits: settings.limits,
            types: settings.types, isDurable: settings.replication.durability == .fsync)
    }

    var layout: Layout { core.machineLayout }
    var now: WallTime { core.wallTime }
    var isClockAgreed: Bool { core.isClockAgreed }

    func perform(
        _ request: consuming ClientRequest, from client: ClientFlow?, _ done: consuming ReplyHandler
    ) -> Bool {
        core.ask(request, from: client, speaking: speaking, done)
    }

    func expect(write key: UnsafeRawBufferPointer) { core.machine.expect(key, isWrite: true) }
    func prefetch() { core.machine.prefetch() }

    func properties(bucket: ByteBuffer, of type: BucketType, _ done: @escaping @Sendable (BucketProperties) -> Void) {
        done(core.effectiveProperties(bucket: bucket, of: type))
    }

    func setProperties(
        _ patch: PropertiesPatch, bucket: ByteBuffer, _ done: @escaping @Sendable (ClientReply) -> Void
    ) {
        core.setProperties(PropertiesChange(bucket: bucket, patch: patch), done)
    }

    func list(
        _ page: ListPage, until deadline: NIODeadline, _ done: @escaping @Sendable (ListedPage.Status) -> Void
    ) {
        core.list(page, until: deadline, done)
    }

    func broadcast(_ broadcast: Broadcast, answers: (@Sendable ([ByteBuffer]) -> Void)?) {
        core.broadcasts.send(broadcast, answers: answers)
    }

    func receiveBroadcasts(_ receiver: @escaping BroadcastReceiver) {
        // A listener makes its gateways, and may register, before it runs on their loops.
        core.eventLoop.execute { [core] in core.broadcasts.register(on: core.eventLoop, receiver) }
    }
}
