// The node as a listener sees it from an event loop of its own (`eventLoops` above 1): sockets, commands and answers are
// that loop's work, and only requests and replies go to the machine's loop and back.

import CoterieGateway
import CoterieHTTP
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore

/// Confined to one of the listeners' event loops, where it answers.
final class RelayedGateway: NodeGateway {
    private struct Question: Parcel {
        let request: ClientRequest
        let client: ClientFlow?
        let done: ReplyHandler
        let gateway: RelayedGateway

        func deliver() {
            let relay = ReplyHandler.closure { [answers = gateway.answers, done] in answers.add(.reply($0, to: done)) }
            gateway.core.ask(request, from: client, speaking: gateway.direct.speaking, relay)
        }
    }

    private let core: NodeCore
    /// To be called on the machine's loop, but for what never changes.
    private let direct: DirectGateway
    private let eventLoop: any EventLoop
    private let questions: Relay<Question>
    private let answers: Relay<Answer>

    init(_ core: NodeCore, settings: NodeSettings, speaking: ClientProtocol, on eventLoop: any EventLoop) {
        self.core = core
        self.eventLoop = eventLoop
        direct = DirectGateway(core, settings: settings, speaking: speaking)
        questions = Relay(from: eventLoop, to: core.eventLoop)
        answers = Relay(from: core.eventLoop, to: eventLoop)
    }

    var info: NodeInfo { direct.info }
    var layout: Layout { core.layout }
    var now: WallTime { core.clock.now }
    var isClockAgreed: Bool { core.clock.isAgreed }

    /// Whether the node has made the write itself is not known here: a connection's next command of that key waits for the answer.
    func perform(
        _ request: consuming ClientRequest, from client: ClientFlow?, _ done: consuming ReplyHandler
    ) -> Bool {
        questions.add(Question(request: request, client: client, done: done, gateway: self))
        return false
    }

    func properties(bucket: ByteBuffer, of type: BucketType, _ done: @escaping @Sendable (BucketProperties) -> Void) {
        core.eventLoop.execute { [self] in direct.properties(bucket: bucket, of: type, here(done)) }
    }

    func setProperties(
        _ patch: PropertiesPatch, bucket: ByteBuffer, _ done: @escaping @Sendable (ClientReply) -> Void
    ) {
        core.eventLoop.execute { [self] in direct.setProperties(patch, bucket: bucket, here(done)) }
    }

    func list(
        _ page: ListPage, until deadline: NIODeadline, _ done: @escaping @Sendable (ListedPage.Status) -> Void
    ) {
        core.eventLoop.execute { [self] in direct.list(page, until: deadline, here(done)) }
    }

    func broadcast(_ broadcast: Broadcast, answers: (@Sendable ([ByteBuffer]) -> Void)?) {
        core.eventLoop.execute { [self] in direct.broadcast(broadcast, answers: answers.map { here($0) }) }
    }

    func receiveBroadcasts(_ receiver: @escaping BroadcastReceiver) {
        core.eventLoop.execute { [self] in core.broadcasts.register(on: eventLoop, receiver) }
    }

    /// The same function, for the machine's loop to call.
    private func here<Value: Sendable>(_ done: @escaping @Sendable (Value) -> Void) -> @Sendable (Value) -> Void {
        { [eventLoop] value in eventLoop.execute { done(value) } }
    }
}
