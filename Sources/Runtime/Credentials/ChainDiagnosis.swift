// Why a node's certificate has failed its trial handshake. TLS reports only an alert, which stands for many causes; the certificates
// tell which of them it is. Nothing here decides whether a certificate is accepted.

import CoterieTransport
import Foundation
import NIOSSL
import SwiftASN1
import X509

struct ChainDiagnosis {
    /// The node's certificate, then the authorities above it. Empty if it cannot be read.
    let path: [CertificateFields]
    /// Those of `ca.pem`.
    let trusted: [NIOSSLCertificate]
    /// Of both ends of the handshake.
    let errors: [any Error]

    private static let names = NodeCertificate.Files.names

    /// What BoringSSL's `X509_supported_extension` takes as critical: key usage, alternative names, basic constraints, name
    /// constraints, policies with their mappings and constraints, extended key usage, and inhibit anyPolicy.
    private static let knownExtensions: [ASN1ObjectIdentifier] = [
        [2, 5, 29, 15], [2, 5, 29, 17], [2, 5, 29, 19], [2, 5, 29, 30], [2, 5, 29, 32], [2, 5, 29, 33], [2, 5, 29, 36],
        [2, 5, 29, 37], [2, 5, 29, 54],
    ]

    var reason: String {
        let problems = path.indices.lazy.compactMap { place in
            problem(at: place).map {
                "\(place == 0 ? Self.names.chain : "the authority \"\(path[place].subject)\"") \($0)"
            }
        }
        return missingRoot ?? problems.first ?? reasonOfAlert
    }

    private var missingRoot: String? {
        guard let top = path.last, !(top.isRoot && trusted.contains(top.tls)) else { return nil }
        return "\(Self.names.chain) is not signed by a root authority in \(Self.names.authorities): "
            + "the certificate of \"\(top.issuer)\" is missing there"
    }

    private func problem(at place: Int) -> String? {
        let (tls, extensions) = (path[place].tls, path[place].extensions)
        if tls.expires <= .now { return "expired at \(tls.expires.ISO8601Format())" }
        if tls.begins > .now { return "is not valid before \(tls.begins.ISO8601Format()): is the clock right?" }
        if let unknown = extensions.first(where: { $0.critical && !Self.knownExtensions.contains($0.oid) }) {
            return "has the critical extension \(unknown.oid), which TLS does not support here"
        }
        if let usage = try? extensions.extendedKeyUsage, !(usage.contains(.serverAuth) && usage.contains(.clientAuth)) {
            return "needs the extended key usages serverAuth and clientAuth: a node is both"
        }
        let usage = try? extensions.keyUsage
        guard place > 0 else { return usage?.digitalSignature == false ? "needs the key usage digitalSignature" : nil }
        if usage?.keyCertSign == false { return "needs the key usage keyCertSign" }
        switch try? extensions.basicConstraints {
        case .isCertificateAuthority(let most?) where most < place - 1:
            return "allows \(most) authorities below it (pathlen), and there are \(place - 1)"
        case .isCertificateAuthority: return nil
        // A root of X.509 version 1 has no extensions at all.
        case .notCertificateAuthority, nil: return extensions.isEmpty ? nil : "needs the basic constraint CA:TRUE"
        }
    }

    private var reasonOfAlert: String {
        let (names, text) = (Self.names, "\(errors)")
        if text.contains("ALERT_DECRYPT_ERROR") {
            return
                "a signature in \(names.chain) cannot be verified: it is not signed by the authority of that name in "
                + "\(names.authorities), or not with RSA, ECDSA or Ed25519 (RSA-PSS needs a salt as long as its hash)"
        }
        if text.contains("NO_COMMON_SIGNATURE_ALGORITHMS") || text.contains("failedToLoadCertificate") {
            return "\(names.key) is no \(NodeCertificate.keyKinds) key"
        }
        if text.contains("ALERT_CERTIFICATE_UNKNOWN"),
            let strict = path.first(where: { $0.extensions[oid: .X509ExtensionID.nameConstraints] != nil })
        {
            return "\(names.chain) has a name that the name constraints of the authority \"\(strict.subject)\" forbid"
        }
        let failure = errors.compactMap { TLSFailure($0) }.last.map { "\($0)" } ?? text
        return "a node with these files cannot connect to another: \(failure)"
    }
}
