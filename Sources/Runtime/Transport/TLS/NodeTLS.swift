// A node's side of TLS: its certificate for all its ports, replaceable while it serves. Open connections keep the one they began with.

import NIOCore
import NIOSSL
import Synchronization

/// The member of a cluster that a certificate is good for.
public struct CertifiedNode: Hashable, Sendable, CustomStringConvertible {
    public let cluster: String
    public let name: String

    public init(cluster: String, name: String) {
        self.cluster = cluster
        self.name = name
    }

    public var description: String { "\(name) of the cluster \"\(cluster)\"" }
}

/// A node's certificate that the other end of a handshake has shown.
public struct ShownCertificate: Sendable {
    public let node: CertifiedNode
    /// In seconds since 1970.
    public let validFrom: Int
}

/// Any thread.
public final class NodeTLS: Sendable {
    /// One certificate with its key and the trusted authorities, ready for handshakes.
    package struct Contexts: Sendable {
        /// Asks for no certificate, so browsers offer none.
        fileprivate let forClients: NIOSSLContext
        /// The peer port also serves native clients, so a certificate is verified if one is shown, and the hello decides who needs one.
        package let forPeers: NIOSSLContext
        /// A peer is known by the member that its certificate names, not by its address.
        package let dialling: NIOSSLContext

        package init(chain: [NIOSSLCertificate], key: NIOSSLPrivateKey, authorities: [NIOSSLCertificate]) throws {
            func context(_ verification: CertificateVerification) throws -> NIOSSLContext {
                var configuration = TLSConfiguration.makeServerConfiguration(
                    certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(key)
                ).withOurLimits
                configuration.trustRoots = .certificates(authorities)
                configuration.certificateVerification = verification
                return try NIOSSLContext(configuration: configuration)
            }
            forClients = try context(.none)
            forPeers = try context(.optionalVerification)
            dialling = try context(.noHostnameVerification)
        }
    }

    /// This node, as its certificate names it.
    public let node: CertifiedNode
    /// How long a connection may stay without a login.
    let loginTimeout: TimeAmount
    private let contexts: Mutex<Contexts>
    private let distrusted = Mutex<(formerMembers: Set<String>, validBefore: [String: Int])>(([], [:]))
    private let review = Mutex<(@Sendable () -> Void)?>(nil)
    private let identify: @Sendable (NIOSSLCertificate) -> CertifiedNode?

    /// - Parameter identify: the member that a verified certificate names.
    package init(
        node: CertifiedNode, contexts: Contexts, loginTimeout: TimeAmount,
        identify: @escaping @Sendable (NIOSSLCertificate) -> CertifiedNode?
    ) {
        self.node = node
        self.contexts = Mutex(contexts)
        self.loginTimeout = loginTimeout
        self.identify = identify
    }

    package func replace(_ contexts: Contexts) { self.contexts.withLock { $0 = contexts } }

    /// These certificates are still valid by their authority.
    /// - Parameter names: this node takes no answer from them.
    /// - Parameter times: a certificate of such a name that began earlier passes for nobody.
    package func distrust(formerMembers names: Set<String>, validBefore times: [String: Int]) {
        let before = distrusted.withLock { exchange(&$0, with: (names, times)) }
        if before.validBefore != times { review.withLock { $0 }?() }
    }

    /// - Parameter body: called on any thread when certificates have ceased to pass, which open connections may have shown.
    func whenCertificatesEnd(_ body: @escaping @Sendable () -> Void) { review.withLock { $0 = body } }

    func acceptingHandler(forPeers: Bool) -> NIOSSLServerHandler {
        NIOSSLServerHandler(context: contexts.withLock { forPeers ? $0.forPeers : $0.forClients })
    }

    func diallingHandler() throws -> NIOSSLClientHandler {
        try NIOSSLClientHandler(context: contexts.withLock { $0.dialling }, serverHostname: nil)
    }

    /// Of whichever cluster; nil if the other end of a finished handshake showed no node's certificate.
    func shownCertificate(at channel: any Channel) -> ShownCertificate? {
        guard let certificate = try? channel.pipeline.syncOperations.nioSSL_peerCertificate() else { return nil }
        return identify(certificate).map { ShownCertificate(node: $0, validFrom: certificate.notValidBefore) }
    }

    /// Why a node that calls as a client does not believe the other end.
    func objection(toAnswersOf shown: ShownCertificate?) -> String? {
        if let objection = objection(to: shown, being: nil) { return objection }
        return (shown?.node).flatMap { node in
            distrusted.withLock { $0.formerMembers.contains(node.name) } ? "\(node.name) has left the cluster" : nil
        }
    }

    /// Why the other end does not pass for the member `name` of this cluster; without a name, for any member.
    func objection(to shown: ShownCertificate?, being name: String?) -> String? {
        let claimed = name ?? "a node"
        guard let shown else {
            return "\(claimed) has shown no node's certificate: start every node with --credentials"
        }
        let certified = shown.node
        guard certified == CertifiedNode(cluster: node.cluster, name: name ?? certified.name) else {
            return "the certificate of \(certified) does not pass for \(claimed) of \"\(node.cluster)\""
        }
        guard shown.validFrom < distrusted.withLock({ $0.validBefore[certified.name] }) ?? .min else { return nil }
        return
            "this certificate is of a former \(certified.name), whose name has since asked to join with a newer one: "
            + "use that one, or run coterie credentials renew"
    }
}
