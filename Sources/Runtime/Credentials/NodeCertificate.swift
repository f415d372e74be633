// A node's certificate, key and trusted authorities. They are checked here, where a mistake can be named: a handshake would only fail.

import CoterieTransport
import Foundation
import NIOSSL

package struct NodeCertificate: Sendable {
    /// The texts of a node's three files, in PEM form.
    package struct Files: Hashable, Sendable {
        package var authorities: String
        /// The node's certificate first, then any intermediate authorities.
        package var chain: String
        package var key: String

        package static let names = (authorities: "ca.pem", chain: "node.pem", key: "node.key")

        package init(authorities: String, chain: String, key: String) {
            self.authorities = authorities
            self.chain = chain
            self.key = key
        }
    }

    package let node: CertifiedNode
    package let expires: Date
    /// When the first certificate above it in its chain expires; nil before `verified`.
    package private(set) var authorityExpires: Date?
    package let contexts: NodeTLS.Contexts
    /// The node's certificate, then its issuers as far as they are known.
    private let path: [CertificateFields]
    private let authorities: [NIOSSLCertificate]

    static let keyKinds = "RSA, ECDSA (P-256, P-384, P-521) or Ed25519"

    /// Checks the form of the files, and that the key is the certificate's.
    package init(_ files: Files) throws(TLSFailure) {
        let names = Files.names
        let chain = try NIOSSLCertificate.all(inPEM: files.chain, of: names.chain)
        let authorities = try NIOSSLCertificate.all(inPEM: files.authorities, of: names.authorities)
        guard let node = CertifiedNode(chain[0]) else {
            throw TLSFailure(
                "\(names.chain) must name one member, by a subject alternative name URI:coterie://CLUSTER/NODE")
        }
        let key = try TLSFailure.catching("\(names.key) is no \(Self.keyKinds) key in PEM form without a passphrase") {
            // The callback keeps the library from asking at the terminal.
            try NIOSSLPrivateKey(bytes: Array(files.key.utf8), format: .pem) { (give: ([UInt8]) -> Void) in give([]) }
        }
        let path = CertificateFields(chain[0]).map { [$0] + $0.issuers(among: authorities + chain.dropFirst()) } ?? []
        do {
            contexts = try NodeTLS.Contexts(chain: chain, key: key, authorities: authorities)
        } catch NIOSSLError.failedToLoadCertificate {
            // The library refuses a kind of key, or a key usage, already here.
            let refusal: any Error = NIOSSLError.failedToLoadCertificate
            throw TLSFailure(ChainDiagnosis(path: path, trusted: authorities, errors: [refusal]).reason)
        } catch {
            throw TLSFailure("\(names.key) is not the key of the first certificate in \(names.chain)")
        }
        self.node = node
        self.path = path
        self.authorities = authorities
        expires = chain[0].expires
    }

    /// Checks that the other nodes will accept the certificate now, if they trust the same authorities.
    package func verified() async throws(TLSFailure) -> NodeCertificate {
        guard .now < expires else {
            throw TLSFailure(
                "\(Files.names.chain) expired at \(expires.ISO8601Format()): coterie credentials renew makes a new one")
        }
        if let errors = contexts.errorsOfTrialHandshake() {
            throw TLSFailure(ChainDiagnosis(path: path, trusted: authorities, errors: errors).reason)
        }
        var verified = self
        verified.authorityExpires = path.dropFirst().map(\.tls.expires).min()
        return verified
    }
}
