// The HTTP listener: Riak's conventions on SwiftNIO's decoder. Each connection is an `HTTPConnection`, which gives its requests to
// `Routes`.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import Logging
import NIOCore
import NIOPosix
import Tracing

/// A node's HTTP server. `run` once.
public struct HTTPListener: Sendable {
    /// What an operator may set about connections. Configuration section `http`.
    public struct Settings: Hashable, Sendable {
        /// Connections at once; further ones are answered with 503 and closed.
        public var maxConnections = 12_000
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
    ///   - group: the event loops of its connections. The gateway is called there.
    ///   - tracer: reads whose span a request belongs to from its headers; the gateway finds it in `ServiceContext.current`.
    ///     Nil: nobody traces.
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

    /// Serves until its task is cancelled. Then it takes no new requests, and returns when those in progress have ended.
    /// After `stopTimeout` it closes the connections that remain.
    ///
    /// - Parameter onListening: called once, when connections are taken, with the address and its real port.
    /// - Throws: `HTTPListenError` where it cannot listen.
    public func run(onListening: @escaping @Sendable (Endpoint) async -> Void = { _ in }) async throws {
        let service = HTTPConnection.Service(settings: settings, limits: gateway.limits, tracer: tracer, logger: logger)
        let listener = ClientListener(
            maxConnections: settings.maxConnections, refusal: ResponseEncoding.tooManyConnections)
        let port: Int
        do {
            port = try await listener.listen(host: bind.host, port: bind.port, on: group, limits: service.limits) {
                sessions(of: service, on: $0)
            }
        } catch {
            throw HTTPListenError(bind: bind, error)
        }
        await onListening(Endpoint(host: bind.host, port: port))
        await withTaskCancellationHandler {
            // Only cancellation ends this stream.
            let endless = AsyncStream<Void> { _ in }
            for await _ in endless {}
        } onCancel: {
            service.tasks.stop()
        }
        service.tasks.stop()
        // A task of its own, because this one may be cancelled.
        await Task { [timeout = settings.stopTimeout] in
            let deadline = ContinuousClock.now + .nanoseconds(timeout.nanoseconds)
            await listener.stop(within: timeout)
            await service.tasks.wait(until: deadline)
        }.value
    }

    /// Makes the connections of one event loop, without a port.
    package func sessions(on loop: any EventLoop) -> ClientListener.SessionMaker {
        sessions(of: .init(settings: settings, limits: gateway.limits, tracer: tracer, logger: logger), on: loop)
    }

    private func sessions(of service: HTTPConnection.Service, on loop: any EventLoop) -> ClientListener.SessionMaker {
        let turns = YieldQueue(on: loop)
        return { try HTTPConnection(on: $0, service: service, logins: logins(of: $0, service.tasks), turns: turns) }
    }

    /// Puts a new connection under guard, if the node has credentials.
    private func logins(of channel: any Channel, _ tasks: RouteTasks) throws -> ConnectionLogins {
        let connection = try control.guardConnection(channel)
        let address = channel.remoteAddress.map { "\($0.endpoint)" } ?? ""
        let sites = TrustedSites(settings, listenHost: bind.host)
        let served: RouteSet =
            settings.adminPort == 0
            ? .all : settings.adminPort == bind.port ? .admin : .data(adminPort: settings.adminPort)
        return ConnectionLogins {
            Routes(
                gateway: gateway, drawName: drawName, sites: sites, served: served,
                servesCart: settings.servesCartPage, users: users, isStopping: { tasks.isStopping },
                session: AccessSession(control, speaking: "http", address: address, connection: connection))
        }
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

    init(bind: Endpoint, _ error: ListenError) {
        self.bind = bind
        reason =
            switch error.reason {
            case .portBusy: .addressInUse
            case .noSuchAddress: .addressNotHere
            case .notPermitted: .notPermitted
            case .other(let text): .other(text)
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
