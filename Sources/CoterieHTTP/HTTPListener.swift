// The HTTP listener: Riak's conventions on Hummingbird's server. It takes requests off connections, gives them to `Routes`,
// and writes what comes back. No router: `Target` splits paths before it decodes them.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import Hummingbird
import HummingbirdCore
import Logging
import NIOCore
import NIOPosix
import Tracing

#if canImport(Glibc)
    import Glibc
#elseif canImport(Darwin)
    import Darwin
#endif

/// A node's HTTP server. `run` once.
public struct HTTPListener: Sendable {
    /// What an operator may set about connections. Configuration section `http`.
    public struct Settings: Hashable, Sendable {
        /// Connections at once; further ones are answered with 503 and closed.
        public var maxConnections = 8_192
        /// Bytes of one header field, and of all headers of a request with its path.
        public var maxHeaderBytes = 256 << 10
        public var maxHeaderFields = 1_000
        /// Bytes that the bodies of all requests in progress may take together.
        public var maxBodyBytes = 512 << 20
        /// A connection that sends no whole request head for so long is closed.
        public var idleTimeout = TimeSpan.seconds(60)
        /// A body must be there within this time from its first byte asked for.
        public var bodyTimeout = TimeSpan.seconds(120)
        /// How long what a client still sends is taken and thrown away behind an answer that ends the connection.
        public var lingerTimeout = TimeSpan.seconds(2)
        /// How long requests in progress may take once the listener stops.
        public var stopTimeout = TimeSpan.seconds(10)
        /// Host names under which the node answers, beside IP addresses, `localhost` and the members' own: a proxy's, for
        /// example. `*` allows every name.
        public var allowedHosts: [String] = []
        /// Origins such as `https://app.example.com` whose pages may use the node from a browser.
        public var allowedOrigins: [String] = []
        /// Serves `/admin` on this port, and on no other; 0: on the port of all other routes.
        public var adminPort = 0
        /// Serves the demonstration at `/cart`.
        public var servesCartPage = false

        public init() {}
    }

    private let gateway: any AdminGateway
    private let bind: Endpoint
    private let settings: Settings
    private let group: any EventLoopGroup
    private let tracer: (any Tracer)?
    private let logger: Logger
    private let drawName: @Sendable () -> String
    private let control: AccessControl
    private let users: AccountsKeeper?

    /// - Parameters:
    ///   - bind: where to listen; port 0 takes a free one.
    ///     At `settings.adminPort` the listener serves `/admin`, and at another port the rest.
    ///   - users: nil on a node without credentials.
    ///   - group: the event loops of its connections.
    ///   - tracer: reads whose span a request belongs to from its headers; the gateway finds it in the task. Nil: nobody traces.
    public init(
        gateway: any AdminGateway, bind: Endpoint, settings: Settings = Settings(), control: AccessControl = .open,
        users: AccountsKeeper? = nil,
        group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton, tracer: (any Tracer)? = nil, logger: Logger
    ) {
        self.init(
            gateway: gateway, bind: bind, settings: settings, control: control, users: users, group: group,
            tracer: tracer, logger: logger,
            drawName: { base62(UInt128.random(in: .min ... .max)) })
    }

    /// With a source of names of the caller's, for tests.
    init(
        gateway: any AdminGateway, bind: Endpoint, settings: Settings, control: AccessControl = .open,
        users: AccountsKeeper? = nil, group: any EventLoopGroup,
        tracer: (any Tracer)? = nil, logger: Logger, drawName: @escaping @Sendable () -> String
    ) {
        self.gateway = gateway
        self.bind = bind
        self.settings = settings
        self.group = group
        self.tracer = tracer
        self.logger = logger
        self.drawName = drawName
        self.control = control
        self.users = users
    }

    /// Serves until its task is cancelled or a graceful shutdown is asked for; then takes no new requests, lets those
    /// in progress end, and returns; after `stopTimeout` at the latest, with the connections of those that have not
    /// ended closed.
    ///
    /// - Parameter onListening: called once, when connections are taken, with the address and its real port.
    /// - Throws: `HTTPListenError` where it cannot listen.
    public func run(onListening: @escaping @Sendable (Endpoint) async -> Void = { _ in }) async throws {
        let registry = ConnectionRegistry(limit: settings.maxConnections)
        let application = application(registry, onListening)
        let ending = Ending()
        let serving = Task {
            do {
                ending.end(.success(try await application.run()))
            } catch {
                ending.end(.failure(error))
            }
        }
        let stopTimeout = settings.stopTimeout
        do {
            try await withTaskCancellationHandler {
                try await ending.wait()
            } onCancel: {
                registry.stop()
                Task {
                    try? await Task.sleep(for: .nanoseconds(stopTimeout.nanoseconds))
                    registry.closeAll()
                    serving.cancel()
                    ending.end(.success(()))
                }
            }
        } catch {
            // The server says that it ended before it was told to; it was told by closing its listening channel.
            if registry.isStopping { return }
            throw HTTPListenError(bind: bind, error)
        }
    }

    private func application(
        _ registry: ConnectionRegistry, _ onListening: @escaping @Sendable (Endpoint) async -> Void
    ) -> Application<RouteResponder> {
        let bind = bind
        var decoder = HTTP1Channel.Configuration.DecoderConfiguration()
        decoder.maxHeaderFieldSize = settings.maxHeaderBytes
        decoder.maxHeaderListSize = settings.maxHeaderBytes
        decoder.maxHeaderFieldCount = settings.maxHeaderFields
        let (held, limits) = (ByteBudget(limit: gateway.limits.maxHeldBytes), gateway.limits)
        var quiet = logger
        // The server tells at `info` that it listens; who runs the listener tells that with the node's readiness.
        if quiet.logLevel < .notice { quiet.logLevel = .notice }
        let served: RouteSet =
            settings.adminPort == 0
            ? .all : settings.adminPort == bind.port ? .admin : .data(adminPort: settings.adminPort)
        return Application(
            responder: RouteResponder(
                routes: Routes(
                    gateway: gateway, drawName: drawName, sites: TrustedSites(settings, listenHost: bind.host),
                    served: served, servesCart: settings.servesCartPage, users: users,
                    isStopping: { [registry] in registry.isStopping }),
                control: control,
                settings: settings, registry: registry,
                budget: ByteBudget(limit: settings.maxBodyBytes, within: held), tracer: tracer),
            server: .http1(
                configuration: HTTP1Channel.Configuration(
                    additionalChannelHandlers: [
                        RegisteringHandler(registry, ClientHold(budget: held, limits: limits), control)
                    ],
                    idleTimeout: .nanoseconds(settings.idleTimeout.nanoseconds), httpDecoderConfiguration: decoder)),
            configuration: ApplicationConfiguration(
                address: .hostname(bind.host, port: bind.port), serverName: "Coterie", backlog: 1024),
            onServerRunning: { channel in
                // It fails only if the listener is closed already.
                try? await channel.eventLoop.submit { try AcceptLimit.add(to: channel, connections: registry.limit) }
                    .get()
                registry.listen(on: channel)
                await onListening(Endpoint(host: bind.host, port: channel.localAddress?.port ?? bind.port))
            },
            eventLoopGroupProvider: .shared(group), logger: quiet)
    }
}

/// Why the listener does not start.
public struct HTTPListenError: Error, Hashable, Sendable, CustomStringConvertible {
    public enum Reason: Hashable, Sendable {
        case addressInUse
        case addressNotHere
        case notPermitted
        case other(String)
    }

    public let bind: Endpoint
    public let reason: Reason

    init(bind: Endpoint, _ error: any Error) {
        self.bind = bind
        reason =
            switch (error as? IOError)?.errnoCode {
            case EADDRINUSE: .addressInUse
            case EADDRNOTAVAIL: .addressNotHere
            case EACCES, EPERM: .notPermitted
            default: .other(String(describing: error))
            }
    }

    public var description: String {
        switch reason {
        case .addressInUse: "cannot serve HTTP at \(bind): another process listens there"
        case .addressNotHere: "cannot serve HTTP at \(bind): this machine does not have the address"
        case .notPermitted: "cannot serve HTTP at \(bind): not permitted; ports below 1024 need privileges"
        case .other(let text): "cannot serve HTTP at \(bind): \(text)"
        }
    }
}
