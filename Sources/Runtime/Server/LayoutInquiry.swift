// A node that reaches no other member asks them for their layout, as a client does. While it was away it may have been declared
// lost: then they let it in no more, and nobody would tell it. Whoever is answered that it is no member ends, instead of
// answering for ever from what it held then. And all that it knows may be gone: so it asks its seeds too, which may have joined since.
//
// A node with an empty store also asks until a majority has answered it. Members of an older cluster refuse its first layout, and only
// so does it learn theirs, even while it is connected to other empty nodes.

import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore

/// Asks members and seeds in turn, from `begin` to `end`. Confined to the node's event loop.
final class LayoutInquiry: @unchecked Sendable {
    private unowned let core: NodeCore
    private let seeds: [Endpoint]
    private let transport: TransportSettings
    private let tick: EndOfTick
    private var timer: Scheduled<Void>?
    private var connection: NativeConnection?
    private var asked: (member: MemberNumber, epoch: Epoch)?
    private var attempts = 0

    /// How often it asks.
    private static let pause = TimeAmount.milliseconds(500)

    init(_ core: NodeCore, seeds: [Endpoint], transport: TransportSettings) {
        self.transport = transport
        self.core = core
        self.seeds = seeds
        tick = EndOfTick(eventLoop: core.eventLoop)
    }

    /// (A member that is alone in its layout has nobody to ask.)
    func begin() {
        guard timer == nil, core.machineLayout.members.count > 1 else { return }
        timer = core.eventLoop.assumeIsolated().scheduleTask(in: Self.pause) { [self] in
            timer = nil
            guard core.needsInquiry else { return hangUp() }
            ask()
            begin()
        }
    }

    func end() {
        timer?.cancel()
        timer = nil
        hangUp()
    }

    private func hangUp() {
        connection?.close()
        (connection, asked) = (nil, nil)
    }

    private func ask() {
        let layout = core.machineLayout
        let others =
            layout.members.filter { $0.number != core.member.number }.map(\.peer)
            + seeds.filter { seed in !layout.members.contains { $0.peer == seed } }
        guard connection == nil, !others.isEmpty else { return }  // The layout may have changed meanwhile.
        let other = others[attempts % others.count]
        attempts += 1
        let hello = Hello(
            clusterName: layout.clusterName, speaker: .client(name: core.member.name), epoch: layout.epoch,
            layoutDigest: 0)
        let connection = NativeConnection(to: other, hello: hello, tick: tick, settings: transport, owner: self)
        self.connection = connection
        connection.connect()
    }
}

extension LayoutInquiry: NativeConnectionOwner {
    func connected(_ connection: NativeConnection, _ hello: Hello) {
        guard case .member(let number, _, _) = hello.speaker, number != core.member.number else {
            return hangUp()
        }
        asked = (number, hello.epoch)
        _ = connection.send(.layoutRequest(LayoutRequest(epoch: core.machineLayout.epoch)))
    }

    func received(_ message: Message, on connection: NativeConnection) {
        guard case .layoutReply(let reply) = message, let asked else { return }
        hangUp()
        core.learn(reply, from: asked.member)
    }

    /// A secured cluster shows a former member only the version that has left it out. As `LayoutKeeper` does, this node ends at once if
    /// it is missing from a version behind the next one.
    func ended(_ connection: NativeConnection, _ end: ConnectionEnd) {
        self.connection = nil
        guard let epoch = asked.take()?.epoch, case .refused(let refusal) = end, refusal.reason == .unknownMember,
            epoch.rawValue > core.machineLayout.epoch.rawValue + 1
        else { return }
        core.learn(ofDismissalBy: epoch)
    }
}
