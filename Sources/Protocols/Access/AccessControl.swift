// What all connections of a node share: whether it has credentials, the users that it knows, and the checking of logins.

import CoterieRing
import CoterieTransport
import CoterieWire
import Foundation
import Logging
import NIOCore
import Synchronization

/// What a client shows to log in.
public enum Credential: Sendable {
    case password(Login)
    /// `USER.SECRET`.
    case token(String)

    /// A new token for a user, and the part of it that is hashed.
    public static func newToken(of user: String) -> (token: String, secret: String) {
        let secret = PasswordHash.randomSecret()
        return ("\(user).\(secret)", secret)
    }

    fileprivate var parts: (user: String, secret: String, isToken: Bool) {
        switch self {
        case .password(let login): return (login.user, login.password, false)
        case .token(let token):
            guard let dot = token.lastIndex(of: ".") else { return ("", token, true) }
            return (String(token[..<dot]), String(token[dot...].dropFirst()), true)
        }
    }
}

/// Why a login has failed. Each protocol says it in its own way.
public enum LoginRefusal: Error, Hashable, Sendable, CustomStringConvertible {
    /// Does not tell an unknown user from a wrong password.
    case wrong
    case needsTLS
    case busy
    case usersUnknown

    public var description: String {
        switch self {
        case .wrong: "wrong user name or password"
        case .needsTLS: "this node accepts logins only over TLS"
        case .busy: "too many logins wait or have failed: try again in a few seconds"
        case .usersUnknown: "this node has not read the cluster's users yet: it needs a quorum of nodes for that"
        }
    }
}

/// A login that has succeeded. It holds for as long as the user has this password or token.
struct Identity: Sendable {
    let user: String
    let isToken: Bool
    let salt: Data

    func rights(in accounts: Accounts?) -> Rights {
        guard let known = accounts?.users[user], (isToken ? known.token : known.password)?.salt == salt else {
            return .stranger
        }
        return .user(name: user, grants: known.grants, byToken: isToken)
    }
}

/// Any thread.
public final class AccessControl: Sendable {
    /// Of a node that has credentials.
    public struct Policy: Hashable, Sendable {
        /// Accepts logins on connections without TLS.
        public var allowsCleartext = false
        /// `PasswordHash.cost` of new passwords.
        public var passwordCost = PasswordHash.defaultCost

        public init() {}
    }

    /// Nil on a node without credentials, which lets anybody do anything.
    let policy: Policy?
    let logger: Logger
    private let tls: NodeTLS?
    let refusals: RefusalLog
    private let known = Mutex<Accounts?>(nil)
    private let knownHistory = Mutex(MemberHistory())
    private let seenSuccessors = Mutex<[String: Int]>([:])
    /// Counts the changes of `known`, so that a request need not take the lock.
    let generation = Atomic(0)
    private let checker = PasswordChecker()
    private let decoy: PasswordHash

    /// How long a login waits at a node that has just started.
    private static let startPatience = Duration.seconds(3)

    public init(policy: Policy?, tls: NodeTLS? = nil, logger: Logger) {
        self.policy = policy
        self.tls = tls
        self.logger = logger
        refusals = RefusalLog(logger: logger)
        decoy = PasswordHash(decoyOfCost: policy?.passwordCost ?? PasswordHash.defaultCost)
    }

    /// Of a node without credentials that logs nothing.
    public static let open = AccessControl(
        policy: nil, logger: Logger(label: "coterie") { _ in SwiftLogNoOpLogHandler() })

    public var requiresLogin: Bool { policy != nil }

    /// Nil until the node has learnt them.
    public var accounts: Accounts? { known.withLock { $0 } }

    /// Takes effect on each connection with its next request.
    public func publish(_ accounts: Accounts) {
        known.withLock { $0 = accounts }
        generation.add(1, ordering: .releasing)
        if let history = accounts.history { publish(history) }
    }

    package var history: MemberHistory { knownHistory.withLock { $0 } }

    /// A saved history holds from the node's start, while saved users wait for a quorum first.
    package func publish(_ history: MemberHistory) {
        knownHistory.withLock { $0 = history }
        tls?.distrust(formerMembers: history.formerMembers, validBefore: history.successors ?? [:])
    }

    /// A name that joins again would make the key of its former bearer good again, unless the newer certificate is recorded.
    package func noteJoining(with certificate: ShownCertificate) {
        guard history.formerMembers.contains(certificate.node.name) else { return }
        seenSuccessors.withLock { $0.merge([certificate.node.name: certificate.validFrom], uniquingKeysWith: max) }
    }

    /// What `noteJoining` has seen, for the history.
    package var successors: [String: Int] { seenSuccessors.withLock { $0 } }

    /// Puts a connection that was just accepted under guard, if the node has credentials. To be called on its event loop.
    public func guardConnection(_ channel: any Channel) throws -> ConnectionGuard? {
        try tls.map { try ConnectionGuard(guarding: channel, tls: $0, refusals: refusals) }
    }

    /// The same, and the session of that connection.
    public func accept(_ channel: any Channel, speaking name: String) throws -> AccessSession {
        AccessSession(
            self, speaking: name, address: channel.remoteAddress.map { "\($0.endpoint)" } ?? "",
            connection: try guardConnection(channel))
    }

    public func hash(_ secret: String) async throws(Failure) -> PasswordHash {
        guard let hash = await checker.hash(secret, cost: decoy.cost) else {
            throw Failure(.internalError, "the password could not be hashed: is passwordCost too high for the memory?")
        }
        return hash
    }

    /// Logs a refusal.
    func authenticate(_ credential: Credential, for client: AccessSession.Client) async -> Result<
        Identity, LoginRefusal
    > {
        let (user, secret, isToken) = credential.parts
        let name = String(user.unicodeScalars.prefix(65))
        let result = await check(name, secret, isToken: isToken, client)
        if case .failure(let refusal) = result {
            logger.warning(
                "refused a login", metadata: client.metadata(user: name).merging(["reason": "\(refusal)"]) { $1 })
        }
        return result
    }

    private func check(_ user: String, _ secret: String, isToken: Bool, _ client: AccessSession.Client) async
        -> Result<Identity, LoginRefusal>
    {
        guard mayLogIn(client) else { return .failure(.needsTLS) }
        let deadline = ContinuousClock.now + Self.startPatience
        while accounts == nil, .now < deadline, !Task.isCancelled { try? await Task.sleep(for: .milliseconds(20)) }
        guard let accounts else { return .failure(.usersUnknown) }
        let hash = accounts.users[user].flatMap { isToken ? $0.token : $0.password } ?? decoy
        let source = PasswordChecker.Source(host: client.connection?.host ?? "", user: user)
        return switch await checker.check(secret, against: hash, from: source) {
        case .right: .success(Identity(user: user, isToken: isToken, salt: hash.salt))
        case .wrong: .failure(.wrong)
        case .busy: .failure(.busy)
        }
    }

    func mayLogIn(_ client: AccessSession.Client) -> Bool {
        policy?.allowsCleartext == true || client.connection?.isEncrypted == true
    }
}
