// The users with which each protocol's tests walk all that it offers.

import CoterieAccess
import CoteriePrimitives
import CoterieWire
import Logging
import Synchronization

/// The tests use keys that begin with `k`, in the buckets `b` and `redis`.
package enum Persona: String, CaseIterable, Sendable {
    case stranger
    /// Has no role.
    case guest
    case monitor, reader, writer, admin
    /// Administers another bucket, and writes keys of another prefix in a third.
    case outsider

    package static let password = "correct horse"

    private var grants: [Grant] {
        switch self {
        case .stranger, .guest: []
        case .monitor: [Grant(.monitor)]
        case .reader: [Grant(.read)]
        case .writer: [Grant(.write)]
        case .admin: [Grant(.admin)]
        case .outsider: [Grant(.admin, type: "other", bucket: "other"), Grant(.write, type: "third", prefix: "x")]
        }
    }

    /// A node with credentials that knows all of them, and takes logins without TLS unless told otherwise.
    package static func control(allowsCleartext: Bool = true, log: LogLines = LogLines()) throws -> AccessControl {
        var policy = AccessControl.Policy()
        (policy.allowsCleartext, policy.passwordCost) = (allowsCleartext, 4)
        let control = AccessControl(policy: policy, logger: log.logger)
        var accounts = Accounts()
        _ = accounts.apply(AdminSeed(user: "admin", password: try PasswordHash(of: password, cost: 4)))
        for persona in allCases where persona != .stranger && persona != .admin {
            try accounts.apply(.add(try PasswordHash(of: password, cost: 4), persona.grants), to: persona.rawValue)
        }
        control.publish(accounts)
        return control
    }

    package func session(at control: AccessControl) async throws -> AccessSession {
        let session = AccessSession(control, speaking: "test", address: "192.0.2.1:1")
        guard self != .stranger else { return session }
        if let refusal = await session.logIn(.password(Login(user: rawValue, password: Self.password))) {
            throw refusal
        }
        return session
    }
}

extension AccessControl {
    /// Changes the users as another node's administrator would.
    package func apply(_ change: AccountChange, to user: String) throws {
        var accounts = accounts ?? Accounts()
        try accounts.apply(change, to: user)
        publish(accounts)
    }
}

/// Keeps what is logged, as `message key=value …`.
package final class LogLines: Sendable {
    private let kept = Mutex<[String]>([])

    package init() {}

    package var lines: [String] { kept.withLock { $0 } }
    package var logger: Logger { Logger(label: "test") { _ in Handler(lines: self) } }

    private struct Handler: LogHandler {
        let lines: LogLines
        var metadata = Logger.Metadata()
        var logLevel = Logger.Level.trace

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) {
            let fields = (event.metadata ?? [:]).map { " \($0.key)=\($0.value)" }.sorted().joined()
            lines.kept.withLock { $0.append("\(event.message)\(fields)") }
        }
    }
}
