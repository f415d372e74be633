// A certificate authority for one cluster, and the certificates that it issues to nodes. New keys are ECDSA P-256.

import CoterieTransport
import Crypto
import Foundation
import NIOCore
import SwiftASN1
import X509

package struct Authority: Sendable {
    /// The text of `ca.pem`: this authority first, then any others that nodes are to trust.
    package let certificatePEM: String
    private let certificate: Certificate
    private let key: Certificate.PrivateKey

    /// Certificates begin a little in the past, for machines whose clocks are behind.
    private static let clockAllowance: TimeInterval = 3_600

    package init(forCluster cluster: String, validUntil end: Date) throws {
        key = Certificate.PrivateKey(P256.Signing.PrivateKey())
        // The random part keeps the names of an old and a new authority apart while nodes trust both.
        let name = try DistinguishedName { CommonName("Coterie \(cluster.prefix(32)) \(UUID().uuidString.prefix(8))") }
        let identifier = SubjectKeyIdentifier(hash: key.publicKey)
        certificate = try Certificate(
            version: .v3, serialNumber: Certificate.SerialNumber(), publicKey: key.publicKey,
            notValidBefore: .now - Self.clockAllowance, notValidAfter: end, issuer: name, subject: name,
            extensions: Certificate.Extensions {
                Critical(BasicConstraints.isCertificateAuthority(maxPathLength: 0))
                Critical(KeyUsage(keyCertSign: true, cRLSign: true))
                identifier
            }, issuerPrivateKey: key)
        certificatePEM = try certificate.serializeAsPEM().pemString + "\n"
    }

    /// One that was made earlier, or an operator's own.
    package init(certificatePEM: String, keyPEM: String) throws(TLSFailure) {
        self.certificatePEM = certificatePEM
        certificate = try Certificate.all(inPEM: certificatePEM, of: "ca.pem")[0].parsed
        key = try TLSFailure.catching("ca.key is no RSA or ECDSA key in PEM form without a passphrase") {
            try Certificate.PrivateKey(pemEncoded: keyPEM.split(whereSeparator: \.isNewline).joined(separator: "\n"))
        }
        guard key.publicKey == certificate.publicKey else {
            throw TLSFailure("ca.key is not the key of the first certificate in ca.pem")
        }
    }

    package func keyPEM() throws -> String { try key.serializeAsPEM().pemString + "\n" }

    /// A new key and its certificate.
    /// - Parameter hosts: the names and addresses under which clients reach the node.
    package func issue(to node: CertifiedNode, hosts: [String], validUntil end: Date) throws -> NodeCertificate.Files {
        let own = Certificate.PrivateKey(P256.Signing.PrivateKey())
        let names = [GeneralName.uniformResourceIdentifier(node.uri)] + hosts.map(GeneralName.init(host:))
        let signer = try certificate.extensions.subjectKeyIdentifier?.keyIdentifier
        let issued = try Certificate(
            version: .v3, serialNumber: Certificate.SerialNumber(), publicKey: own.publicKey,
            notValidBefore: min(.now, end) - Self.clockAllowance, notValidAfter: end, issuer: certificate.subject,
            subject: DistinguishedName { CommonName(node.name) },
            extensions: Certificate.Extensions {
                Critical(BasicConstraints.notCertificateAuthority)
                Critical(KeyUsage(digitalSignature: true))
                try ExtendedKeyUsage([.serverAuth, .clientAuth])
                SubjectAlternativeNames(names)
                SubjectKeyIdentifier(hash: own.publicKey)
                if let signer { AuthorityKeyIdentifier(keyIdentifier: signer) }
            }, issuerPrivateKey: key)
        // A client that trusts only the root above an intermediate authority needs that too.
        let chain = [issued] + (certificate.issuer == certificate.subject ? [] : [certificate])
        return NodeCertificate.Files(
            authorities: certificatePEM, chain: try chain.map { try $0.serializeAsPEM().pemString + "\n" }.joined(),
            key: try own.serializeAsPEM().pemString + "\n")
    }

    /// The member and the hosts that a node's certificate names.
    package static func subject(of chain: String) throws(TLSFailure) -> (node: CertifiedNode, hosts: [String]) {
        let leaf = try Certificate.all(inPEM: chain, of: NodeCertificate.Files.names.chain)[0].parsed
        guard let node = CertifiedNode(leaf) else { throw TLSFailure("the certificate names no member") }
        return (node, leaf.alternativeNames.compactMap(\.host))
    }
}

extension GeneralName {
    fileprivate init(host: String) {
        func packed<Address>(_ address: Address) -> GeneralName {
            withUnsafeBytes(of: address) { .ipAddress(ASN1OctetString(contentBytes: ArraySlice($0))) }
        }
        switch try? SocketAddress(ipAddress: host, port: 0) {
        case .v4(let address): self = packed(address.address.sin_addr)
        case .v6(let address): self = packed(address.address.sin6_addr)
        case .unixDomainSocket, nil: self = .dnsName(host)
        }
    }

    fileprivate var host: String? {
        switch self {
        case .dnsName(let name): name
        case .ipAddress(let packed):
            try? SocketAddress(packedIPAddress: ByteBuffer(bytes: packed.bytes), port: 0).ipAddress
        default: nil
        }
    }
}
