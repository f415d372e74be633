// Reaching the members with larger numbers, again and again.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import Logging
import NIOCore
import NIOPosix

extension Network {
    /// Begins an attempt to reach the peer, where it is ours to do and none is under way.
    func dial(_ peer: Peer) {
        guard peer.weDial, !isShutDown, receiver != nil, case .absent = peer.state else { return }
        peer.retry?.cancel()
        peer.retry = nil
        guard !isCut(.member(peer.member.name)) else {
            peer.lastEnd = Self.cutEnd
            return scheduleRetry(peer)
        }
        peer.state = .dialling
        let address = peer.nextAddress(configured: settings.configuredPeers[peer.member.name])
        connect(to: address, on: eventLoop, settings: settings) {
            self.connection(greeting: peer)
        }
        .assumeIsolated()
        .whenFailure { error in
            guard case .dialling = peer.state else { return }
            self.dialEnded(peer, .notConnected("\(address): \(DialFailure.text(error))"))
        }
    }

    /// Reaches a member over a plain channel of the caller's.
    package func dial(_ member: MemberNumber, over channel: any Channel) throws {
        guard let peer = peers[member], peer.weDial else { preconditionFailure("\(member) is not dialled from here") }
        peer.state = .dialling
        try channel.pipeline.syncOperations.addHandler(connection(greeting: peer))
    }

    private func connection(greeting peer: Peer) -> Connection {
        let connection = Connection(side: .dialled, owner: self, tick: tick, settings: settings)
        connection.identity = .greeting(peer)
        return connection
    }

    /// A member that is not connected may be at another address than the layout's. This grants nothing: whoever answers there has
    /// to pass the handshake as that member.
    public func suggest(_ address: Endpoint, for member: MemberNumber) {
        eventLoop.preconditionInEventLoop()
        guard let peer = peers[member], peer.weDial, !peer.isConnected, address != peer.member.peer else { return }
        peer.suggested = address
        dial(peer)
    }

    /// The dialled end has accepted the connection: we say hello.
    func greet(_ peer: Peer, _ connection: Connection) {
        guard case .dialling = peer.state, !isShutDown else { return connection.drain(.closed) }
        peer.state = .greeting(connection)
        guard !isCut(.member(peer.member.name)) else { return connection.doom(Self.cutEnd) }
        _ = connection.send(.hello(local.hello(layout)))
        connection.awaitHello()
    }

    /// The dialled end's hello: it has accepted ours.
    func accept(_ peer: Peer, _ connection: Connection, _ hello: Hello) {
        let objection =
            certificateObjection(to: hello, connection.shownCertificate)
            ?? Handshake(local: local, layout: layout).objection(to: hello) ?? objectionToBeing(peer, hello)
        if let objection { return connection.refuse(objection) }
        guard case .member(_, _, let nonce) = hello.speaker else { return }
        establish(peer, connection, hello, nonce: nonce)
    }

    private func objectionToBeing(_ peer: Peer, _ hello: Hello) -> Refusal? {
        if case .member(let number, _, _) = hello.speaker, number == peer.number { return nil }
        return Refusal(
            .unknownMember,
            "\(peer.member.name) (\(peer.number)) should be at \(peer.member.peer), not \(hello.speaker)")
    }

    /// An attempt has failed, or a dialled connection has ended before it was one.
    func dialEnded(_ peer: Peer, _ end: ConnectionEnd) {
        peer.state = .absent
        // A failure at the other address would make every failure at the layout's address news.
        guard peer.dialled == peer.member.peer else { return scheduleRetry(peer) }
        let isNews = exchange(&peer.lastEnd, with: end) != end
        switch end {
        case .refused(let refusal): report(refusal, of: peer, byUs: false)
        case .refusing(let refusal): report(refusal, of: peer, byUs: true)
        case .notConnected(let reason) where isNews: tell { $0.memberUnreached(peer.number, reason) }
        case .notConnected, .lost, .closed: break
        }
        scheduleRetry(peer)
    }

    func scheduleRetry(_ peer: Peer) {
        guard peer.weDial, !isShutDown, case .absent = peer.state else { return }
        peer.retry?.cancel()
        let pause = peer.backoff.next()
        peer.retry = eventLoop.assumeIsolated().scheduleTask(in: pause.timeAmount) { self.dial(peer) }
    }
}

/// Connects, and adds what `makeConnection` makes as the channel's last handler. Must be called on the event loop.
func connect(
    to endpoint: Endpoint, on eventLoop: any EventLoop, settings: TransportSettings,
    _ makeConnection: @escaping () -> Connection
) -> EventLoopFuture<any Channel> {
    let make = NIOLoopBound(makeConnection, eventLoop: eventLoop)
    let bootstrap = ClientBootstrap(group: eventLoop)
        .connectTimeout(settings.connectTimeout.timeAmount)
        .channelOption(.tcpOption(.tcp_nodelay), value: 1)
        .channelOption(.recvAllocator, value: settings.receiveAllocator)
        .channelOption(.writeBufferWaterMark, value: ConnectionOptions.waterMark)
        .channelInitializer { channel in
            channel.eventLoop.makeCompletedFuture {
                try settings.prepareChannel?(channel, .dialled)
                if let tls = settings.tls {
                    try channel.pipeline.syncOperations.addHandler(tls.diallingHandler())
                } else {
                    try settings.client.tls?.secure(channel, host: endpoint.host)
                }
                try channel.pipeline.syncOperations.addHandler(make.value())
            }
        }
    // An address needs no look-up, which would take another thread.
    if let address = try? SocketAddress(ipAddress: endpoint.host, port: endpoint.port) {
        return bootstrap.connect(to: address)
    }
    return bootstrap.connect(host: endpoint.host, port: endpoint.port)
}
