// A node's certificate, key and trusted authorities. They are checked here, where a mistake can be named: a handshake would only fail.

import CoterieTransport
import Foundation
import NIOSSL
import X509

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
    private let chain: [Certificate]
    private let authorities: [Certificate]

    /// Checks the form of the files, and that the key is the certificate's.
    package init(_ files: Files) throws(TLSFailure) {
        let names = Files.names
        let chain = try Certificate.all(inPEM: files.chain, of: names.chain)
        let authorities = try Certificate.all(inPEM: files.authorities, of: names.authorities)
        guard let node = CertifiedNode(chain[0].parsed) else {
            throw TLSFailure(
                "\(names.chain) must name one member, by a subject alternative name URI:coterie://CLUSTER/NODE")
        }
        let key = try TLSFailure.catching("\(names.key) is no private key in PEM form without a passphrase") {
            // The callback keeps the library from asking at the terminal.
            try NIOSSLPrivateKey(bytes: Array(files.key.utf8), format: .pem) { (give: ([UInt8]) -> Void) in give([]) }
        }
        contexts = try TLSFailure.catching("\(names.key) is not the key of the certificate in \(names.chain)") {
            try NodeTLS.Contexts(chain: chain.map(\.tls), key: key, authorities: authorities.map(\.tls))
        }
        self.node = node
        self.chain = chain.map(\.parsed)
        self.authorities = authorities.map(\.parsed)
        expires = chain[0].parsed.notValidAfter
    }

    /// Checks that the other nodes will accept the certificate now, if they trust the same authorities.
    package func verified() async throws(TLSFailure) -> NodeCertificate {
        let (names, leaf) = (Files.names, chain[0])
        guard .now < expires else {
            throw TLSFailure(
                "\(names.chain) expired at \(expires.ISO8601Format()): coterie credentials renew makes a new one")
        }
        guard .now >= leaf.notValidBefore else {
            throw TLSFailure(
                "\(names.chain) is not valid before \(leaf.notValidBefore.ISO8601Format()): is the clock right?")
        }
        if let usage = try? leaf.extensions.extendedKeyUsage,
            !(usage.contains(.serverAuth) && usage.contains(.clientAuth))
        {
            throw TLSFailure("\(names.chain) needs the extended key usages serverAuth and clientAuth: a node is both")
        }
        // BoringSSL trusts only a chain that ends at a self-signed authority.
        let roots = authorities.filter { $0.issuer == $0.subject }
        var verifier = Verifier(rootCertificates: CertificateStore(roots)) { RFC5280Policy() }
        let result = await verifier.validate(
            leaf: leaf, intermediates: CertificateStore(chain.dropFirst() + authorities))
        guard case .validCertificate(let path) = result else {
            throw TLSFailure(
                "\(names.chain) is not signed by a root authority in \(names.authorities), or that authority has expired"
            )
        }
        var verified = self
        verified.authorityExpires = path.dropFirst().map(\.notValidAfter).min()
        return verified
    }
}
