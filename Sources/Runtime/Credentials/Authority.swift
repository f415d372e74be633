// A certificate authority for one cluster, and the certificates that it issues to nodes. New keys are ECDSA P-256.

import CoterieTransport
import Crypto
import Foundation
import NIOCore
import NIOSSL
import SwiftASN1
import X509

package struct Authority: Sendable {
    /// The text of `ca.pem`: this authority, and any others that nodes are to trust.
    package let certificatePEM: String
    private let certificate: CertificateFields
    /// This authority and those above it, without the root. A client that trusts only the root needs them.
    private let intermediates: [NIOSSLCertificate]
    private let key: Certificate.PrivateKey

    /// Certificates begin a little in the past, for machines whose clocks are behind.
    private static let clockAllowance: TimeInterval = 3_600

    package init(forCluster cluster: String, validUntil end: Date) throws {
        let key = Certificate.PrivateKey(P256.Signing.PrivateKey())
        // The random part keeps the names of an old and a new authority apart while nodes trust both.
        let name = try DistinguishedName { CommonName("Coterie \(cluster.prefix(32)) \(UUID().uuidString.prefix(8))") }
        let identifier = SubjectKeyIdentifier(hash: key.publicKey)
        let certificate = try Certificate(
            version: .v3, serialNumber: Certificate.SerialNumber(), publicKey: key.publicKey,
            notValidBefore: .now - Self.clockAllowance, notValidAfter: end, issuer: name, subject: name,
            extensions: Certificate.Extensions {
                Critical(BasicConstraints.isCertificateAuthority(maxPathLength: 0))
                Critical(KeyUsage(keyCertSign: true, cRLSign: true))
                identifier
            }, issuerPrivateKey: key)
        try self.init(certificatePEM: certificate.serializeAsPEM().pemString + "\n", key: key)
    }

    /// One that was made earlier, or an operator's own.
    package init(certificatePEM: String, keyPEM: String) throws(TLSFailure) {
        let problem =
            "ca.key is no \(NodeCertificate.keyKinds) key in PEM form without a passphrase (RSA: 2048 bits or more)"
        let key = try TLSFailure.catching(problem) {
            // Tools put a curve's parameters, or the certificate, into the same file.
            try PEMDocument.parseMultiple(pemString: keyPEM.split(whereSeparator: \.isNewline).joined(separator: "\n"))
                .first { $0.discriminator.hasSuffix("PRIVATE KEY") }.map(Certificate.PrivateKey.init(pemDocument:))
        }
        guard let key else { throw TLSFailure(problem) }
        try self.init(certificatePEM: certificatePEM, key: key)
    }

    private init(certificatePEM: String, key: Certificate.PrivateKey) throws(TLSFailure) {
        let all = try NIOSSLCertificate.all(inPEM: certificatePEM, of: "ca.pem")
        guard let own = all.lazy.compactMap(CertificateFields.init).first(where: { $0.publicKey == key.publicKey })
        else {
            throw TLSFailure("ca.key is not the key of any certificate in ca.pem")
        }
        self.certificatePEM = certificatePEM
        self.key = key
        certificate = own
        intermediates = ([own] + own.issuers(among: all)).filter { !$0.isRoot }.map(\.tls)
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
        let chain =
            try [issued.serializeAsPEM()]
            + intermediates.map {
                PEMDocument(type: Certificate.defaultPEMDiscriminator, derBytes: try $0.toDERBytes())
            }
        return NodeCertificate.Files(
            authorities: certificatePEM, chain: chain.map { $0.pemString + "\n" }.joined(),
            key: try own.serializeAsPEM().pemString + "\n")
    }

    /// The member and the hosts that a node's certificate names.
    package static func subject(of chain: String) throws(TLSFailure) -> (node: CertifiedNode, hosts: [String]) {
        let leaf = try NIOSSLCertificate.all(inPEM: chain, of: NodeCertificate.Files.names.chain)[0]
        guard let node = CertifiedNode(leaf) else { throw TLSFailure("the certificate names no member") }
        return (node, leaf._subjectAlternativeNames().compactMap(\.host))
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
}

extension _SubjectAlternativeName {
    fileprivate var host: String? {
        switch nameType {
        case .dnsName: String(decoding: contents, as: UTF8.self)
        case .ipAddress: try? SocketAddress(packedIPAddress: ByteBuffer(bytes: contents), port: 0).ipAddress
        default: nil
        }
    }
}
