// What a running node has for TLS and logins, and the rule that it does not face a network without them.

import CoterieAccess
import CoterieFileDisk
import CoterieGateway
import CoterieRing
import CoterieTransport
import Dispatch
import Foundation
import Logging
import NIOCore

struct NodeSecurity: Sendable {
    /// Nil on a node without.
    let credentials: NodeCredentials?
    let control: AccessControl
    private let settings: NodeSettings
    private let logger: Logger

    /// The last users that this node has known, in its data directory. Without a quorum an administrator could not log in otherwise.
    private static let savedUsers = "users.json"

    init(settings: NodeSettings, logger: Logger) async throws(NodeStartError) {
        self.settings = settings
        self.logger = logger
        if let directory = settings.credentials {
            credentials = try await NodeCredentials(directory: directory, settings: settings, logger: logger)
        } else {
            credentials = nil
        }
        control = AccessControl(policy: credentials.map { _ in settings.logins }, tls: credentials?.tls, logger: logger)
        if credentials != nil, let history = savedAccounts?.history { control.publish(history) }
        // Again once the layout is known: a node that has joined may have nothing but its data directory.
        if let member = settings.member ?? settings.joining?.member { try checkExposure(of: settings.placed(member)) }
        if !settings.cluster.name.isEmpty { try credentials?.check(cluster: settings.cluster.name) }
    }

    /// For the node's own connections, also those that it makes as a client.
    var transport: TransportSettings {
        var transport = settings.transport
        transport.tls = credentials?.tls
        return transport
    }

    func check(_ member: Member, in layout: Layout) throws(NodeStartError) {
        try credentials?.check(cluster: layout.clusterName)
        try checkExposure(of: member)
        if let host = exposedHost(of: member), credentials == nil {
            logger.warning(
                "insecure: whoever reaches this node can read and change everything", metadata: ["host": "\(host)"])
        }
    }

    private func checkExposure(of member: Member) throws(NodeStartError) {
        guard credentials == nil, !settings.isInsecure, let host = exposedHost(of: member) else { return }
        throw .exposed(name: member.name, host: host)
    }

    /// A host that it would listen on, and that is not loopback. A name is resolved as the listeners resolve it.
    private func exposedHost(of member: Member) -> String? {
        (settings.listenHost.map { [$0] } ?? [member.peer.host, member.http.host]).first { host in
            let address = (try? SocketAddress.makeAddressResolvingHost(host, port: 0))?.ipAddress ?? ""
            return !(address.hasPrefix("127.") || address == "::1")
        }
    }

    private var usersPath: String? { settings.engine == .log ? "\(settings.dataDirectory)/\(Self.savedUsers)" : nil }

    private var savedAccounts: Accounts? {
        usersPath.flatMap { FileManager.default.contents(atPath: $0) }.flatMap { Accounts(json: $0) }
    }

    /// Nil on a node without credentials.
    /// - Parameter node: callable from any thread.
    func keeper(for node: any NodeGateway) -> AccountsKeeper? {
        guard let credentials else { return nil }
        let writer = DispatchQueue(label: "coterie.users")
        return AccountsKeeper(node: node, control: control, saved: savedAccounts, logger: logger) {
            credentials.seed
        } save: { [logger, path = usersPath] json, done in
            guard let path else { return done() }
            writer.async {
                guard !PrivateFiles.replace(path, with: json) else { return done() }
                logger.error(
                    "the users cannot be saved: after a restart without a quorum, this node would go by older ones",
                    metadata: ["file": "\(path)", "reason": "\(String(cString: strerror(errno)))"])
            }
        }
    }
}
