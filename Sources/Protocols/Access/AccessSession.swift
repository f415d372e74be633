// Who is logged in on one connection, and what that user may do now.

import CoterieTransport
import CoterieWire
import Logging
import NIOCore
import Synchronization

/// Confined to its connection's event loop, or to the task of one HTTP request.
public final class AccessSession: @unchecked Sendable {
    /// Where requests come from.
    struct Client: Sendable {
        let protocolName: String
        let address: String
        let connection: ConnectionGuard?

        func metadata(user: String) -> Logger.Metadata {
            ["user": "\(user)", "from": "\(address)", "protocol": "\(protocolName)"]
        }
    }

    public let control: AccessControl
    private let client: Client
    private var identity: Identity?
    /// As of `generation`.
    private var known: Rights
    private var generation = 0
    /// A connection begins nothing else while its login is being checked.
    public private(set) var isLoggingIn = false

    /// - Parameter node: the member that the connection's verified certificate names.
    public init(
        _ control: AccessControl = .open, speaking protocolName: String = "", address: String = "",
        connection: ConnectionGuard? = nil, node: String? = nil
    ) {
        self.control = control
        client = Client(protocolName: protocolName, address: address, connection: connection)
        known = control.requiresLogin ? node.map { .node(name: $0) } ?? .stranger : .anybody
        if node != nil { connection?.setTrusted(true) }
    }

    public var address: String { client.address }
    public var connection: ConnectionGuard? { client.connection }
    /// Whether this connection may carry a password.
    public var mayLogIn: Bool { control.mayLogIn(client) }

    public var rights: Rights {
        if identity != nil, generation != control.generation.load(ordering: .acquiring) { lookUpRights() }
        return known
    }

    public var isStranger: Bool { if case .stranger = rights { true } else { false } }

    /// Whether an incomplete request of so many bytes is to be refused now. Its end would never be read (`ConnectionGuard`).
    public func isTooLongForStranger(_ bytes: Int) -> Bool {
        bytes > ConnectionGuard.bytesBeforeLogin / 4 && !isLoggingIn && isStranger
    }

    /// Nil where nobody has logged in.
    public var user: String? { if case .user(let name, _, _) = rights { name } else { nil } }

    private func lookUpRights() {
        generation = control.generation.load(ordering: .acquiring)
        known = identity?.rights(in: control.accounts) ?? .stranger
        client.connection?.setTrusted(known != .stranger)
    }

    /// Why the action is not allowed: `unauthenticated` or `forbidden`. Nil if it is allowed.
    public func denial(of action: Action) -> Failure? {
        let rights = rights
        return rights.allows(action) ? nil : explain(action, rights)
    }

    public func check(_ action: Action) throws(Failure) {
        if let denial = denial(of: action) { throw denial }
    }

    private func explain(_ action: Action, _ rights: Rights) -> Failure {
        switch rights {
        case .user(let name, _, _), .node(let name): return Failure(.forbidden, "\(name) may not \(action.text)")
        case .anybody: return Failure(.forbidden, "no client may make this request")
        case .stranger where identity != nil:
            return Failure(.unauthenticated, "the user was removed or has another password now: log in again")
        case .stranger:
            let text = "this cluster needs a user name and a password" + (mayLogIn ? "" : ", over TLS")
            control.refusals.report("no login: \(text)", from: client.connection?.host ?? "")
            return Failure(.unauthenticated, text)
        }
    }

    // MARK: Logging in

    /// A refusal leaves an earlier login in force, as in Redis. Not for a node without credentials.
    public func logIn(_ credential: Credential) async -> LoginRefusal? {
        take(await control.authenticate(credential, for: client))
    }

    /// The same for a session on an event loop. Calls back there.
    public func logIn(_ login: Login, on loop: any EventLoop, _ done: @escaping (LoginRefusal?) -> Void) {
        isLoggingIn = true
        loop.makeFutureWithTask { await self.control.authenticate(.password(login), for: self.client) }
            .assumeIsolated().whenSuccess { result in
                self.isLoggingIn = false
                done(self.take(result))
            }
    }

    private func take(_ result: Result<Identity, LoginRefusal>) -> LoginRefusal? {
        switch result {
        case .failure(let refusal): return refusal
        case .success(let identity):
            self.identity = identity
            lookUpRights()
            // The password may have changed while it was being checked.
            return isStranger ? .wrong : nil
        }
    }

    public func logOut() {
        if identity.take() != nil { lookUpRights() }
    }

    /// Logs an administrative change, with who asked for it and from where.
    public func audit(_ change: String, outcome: String) {
        var metadata = client.metadata(user: identity?.user ?? "anybody")
        (metadata["change"], metadata["outcome"]) = ("\(change)", "\(outcome)")
        control.logger.notice("administrative change", metadata: metadata)
    }
}
