// Inbound connections: who may come in, and as what.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import Logging
import NIOCore
import NIOPosix

extension Network {
    /// Binds the endpoint that other members know, or `TransportSettings.listen`; port 0 takes a free one.
    /// - Returns: where it listens; fails with `ListenError`.
    public func listen() -> EventLoopFuture<Endpoint> {
        eventLoop.preconditionInEventLoop()
        guard let wanted = settings.listen ?? layout.member(local.number)?.peer else {
            preconditionFailure("\(local.number) is not in the layout")
        }
        settings.tls?.whenCertificatesEnd { [weak self] in
            guard let self else { return }
            eventLoop.execute { self.reviewCertificates() }
        }
        return ServerBootstrap(group: eventLoop)
            .serverChannelOption(.backlog, value: 1_024)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.recvAllocator, value: settings.receiveAllocator)
            .childChannelOption(.writeBufferWaterMark, value: ConnectionOptions.waterMark)
            .noticingLostClients(limits)
            // This listener refuses on its own event loop, before it accepts more: it needs only the back-off.
            .limitingAccepts(to: Int(Int32.max))
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try self.prepare(accepted: channel) }
            }
            .bind(host: wanted.host, port: wanted.port)
            .flatMapErrorThrowing { throw ListenError(host: wanted.host, port: wanted.port, $0) }
            .map { channel in
                self.listener = channel
                return self.endpoint(of: channel)
            }
    }

    /// Adds the handlers of an inbound connection.
    package func prepare(accepted channel: any Channel) throws {
        try settings.prepareChannel?(channel, .accepted)
        let connection = Connection(side: .accepted, owner: self, tick: tick, settings: settings)
        connection.connectionGuard = try settings.tls.map {
            try ConnectionGuard(guarding: channel, tls: $0, servesPeers: true, refusals: refusals)
        }
        try channel.pipeline.syncOperations.addHandler(connection)
    }

    func endpoint(of channel: any Channel) -> Endpoint {
        channel.localAddress?.endpoint ?? Endpoint(host: "", port: 0)
    }

    /// Somebody connected. It has until the hello's deadline to say who it is.
    func greetStranger(_ connection: Connection) {
        // Before the start there is nobody to tell of a member: it tries again.
        guard !isShutDown, receiver != nil else { return connection.finish(.closed) }
        guard strangers.count < settings.maxInboundConnections else {
            refusedCount += 1
            // It does not linger: that would keep a descriptor which no limit counts.
            let refusal = Refusal(.tooManyConnections, "too many connections to \(local.name)")
            connection.refuse(refusal)
            return connection.finish(.refusing(refusal))
        }
        strangers[ObjectIdentifier(connection)] = connection
        connection.awaitHello()
    }

    /// The first message of an inbound connection.
    func admit(_ connection: Connection, _ hello: Hello) {
        if isCut(hello) { return connection.doom(Self.cutEnd) }
        let certificate = connection.shownCertificate
        if let objection = certificateObjection(to: hello, certificate) {
            // Not `turnAway`: who has not proved its name must not be reported as that member.
            refusedCount += 1
            refusals.report(objection.text, from: connection.connectionGuard?.host ?? "")
            return connection.refuse(objection)
        }
        if let objection = Handshake(local: local, layout: layout).objection(to: hello) {
            return turnAway(connection, hello, objection)
        }
        switch hello.speaker {
        case .client: askGate(connection, hello, certificate)
        case .member(let number, _, let nonce):
            guard let peer = peers[number] else {
                return turnAway(connection, hello, Refusal(.unknownMember, "\(number) is not in the layout"))
            }
            admitMember(peer, connection, hello, nonce: nonce)
        }
    }

    /// A member needs its own certificate. A client needs none, but one that it shows must be of this cluster.
    func certificateObjection(to hello: Hello, _ certificate: ShownCertificate?) -> Refusal? {
        let text: String? =
            switch hello.speaker {
            case .member(_, let name, _): settings.tls?.objection(to: certificate, being: name)
            case .client: certificate.flatMap { settings.tls?.objection(to: $0, being: nil) }
            }
        return text.map { Refusal(.unauthenticated, $0) }
    }

    /// Ends the connections whose certificates would not be let in any more.
    private func reviewCertificates() {
        var open = Array(clients.values)
        for peer in peers.values { if case .connected(let connection, _) = peer.state { open.append(connection) } }
        for connection in open {
            guard let shown = connection.shownCertificate, let text = settings.tls?.objection(to: shown, being: nil)
            else { continue }
            connection.refuse(Refusal(.unauthenticated, text))
        }
    }

    private func askGate(_ connection: Connection, _ hello: Hello, _ certificate: ShownCertificate?) {
        lastClient += 1
        let id = ConnectionID(rawValue: lastClient)
        guard let gate else { return admitClient(connection, hello, as: id) }
        connection.identity = .loggingIn
        let claim = ClientClaim(
            id: id, address: connection.remoteAddress, login: hello.login, certificate: certificate,
            connection: connection.connectionGuard)
        gate.admit(claim) { [self] verdict in
            guard connection.isOpen else { return }
            switch verdict {
            case .failure(let refusal): turnAway(connection, hello, refusal)
            case .success(let permit):
                connection.permit = permit
                admitClient(connection, hello, as: id)
            }
        }
    }

    private func admitClient(_ connection: Connection, _ hello: Hello, as id: ConnectionID) {
        guard clients.count < settings.maxInboundConnections else {
            let objection = Refusal(.tooManyConnections, "\(local.name) has \(clients.count) clients already")
            return turnAway(connection, hello, objection)
        }
        strangers[ObjectIdentifier(connection)] = nil
        clients[id] = connection
        connection.identity = .client(id)
        connection.count(in: ClientHold(budget: heldByClients, limits: limits))
        connection.raiseLimits(
            maxFrameBytes: limits.maxFrameBytes, maxBacklogBytes: settings.maxClientBacklogBytes,
            pauseBytes: settings.pauseClientBytes)
        connection.sendsPieces = true
        connection.expectWholeFrames(within: settings.frameTimeout)
        if faults != nil, case .client(let name) = hello.speaker {
            connection.clientName = name
            applyFaults(to: connection, faultPeer(ofClient: name))
        }
        _ = connection.send(.hello(local.hello(layout)))
        logger.debug("client connected", metadata: ["client": "\(id)", "address": "\(connection.remoteAddress)"])
    }

    private func admitMember(_ peer: Peer, _ connection: Connection, _ hello: Hello, nonce: UInt64) {
        guard !peer.weDial else {
            let objection = Refusal(.malformed, "of two members the smaller number dials: \(local.name) dials, not you")
            return turnAway(connection, hello, objection)
        }
        switch peer.state {
        case .absent: establish(peer, connection, hello, nonce: nonce)
        case .connected(let bearer, let bearersNonce):
            challenge(bearer, of: peer, bearersNonce: bearersNonce, by: connection, hello, nonce: nonce)
        case .dialling, .greeting, .removed:
            preconditionFailure("\(peer.number) dials us, and is in the state of one that we dial: \(peer.state)")
        }
    }

    /// Refuses an inbound connection.
    func turnAway(_ connection: Connection, _ hello: Hello, _ objection: Refusal) {
        refusedCount += 1
        connection.refuse(objection)
        if case .member(let number, _, _) = hello.speaker, let peer = peers[number] {
            report(objection, of: peer, byUs: true)
        } else {
            logger.debug(
                "refused an inbound connection",
                metadata: ["address": "\(connection.remoteAddress)", "reason": "\(objection.text)"])
        }
    }

    /// An inbound connection that is no member's has ended.
    func strangerEnded(_ connection: Connection, _ end: ConnectionEnd) {
        if case .refusing(let refusal) = end, refusal.reason == .malformed {
            malformedCount += 1
            logger.warning(
                "closed a connection that does not speak the protocol",
                metadata: ["address": "\(connection.remoteAddress)", "reason": "\(refusal.text)"])
        }
    }
}

/// Options that all channels share.
enum ConnectionOptions {
    /// A channel that holds more than the upper mark gets no more until it holds less than the lower.
    static let waterMark = ChannelOptions.Types.WriteBufferWaterMark(low: 64 << 10, high: 256 << 10)
}

extension TransportSettings {
    var receiveAllocator: AdaptiveRecvByteBufferAllocator {
        AdaptiveRecvByteBufferAllocator(minimum: 2_048, initial: 16_384, maximum: max(readBytes, 16_384))
    }
}
