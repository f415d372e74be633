// How a certificate names a member: by a subject alternative name `URI:coterie://CLUSTER/NODE`. An authority that also signs for other
// purposes does not put that there by chance, as it might a common name.

import CoterieTransport
import NIOSSL
import SwiftASN1
import X509

extension CertifiedNode {
    private static let scheme = "coterie://"

    /// Names of clusters and nodes need no escaping.
    package var uri: String { "\(Self.scheme)\(cluster)/\(name)" }

    /// Nil unless the certificate names exactly one member.
    init?(_ certificate: Certificate) {
        let members = certificate.alternativeNames.compactMap { name -> [Substring]? in
            guard case .uniformResourceIdentifier(let uri) = name, uri.hasPrefix(Self.scheme) else { return nil }
            return uri.dropFirst(Self.scheme.count).split(separator: "/", omittingEmptySubsequences: false)
        }
        guard members.count == 1, members[0].count == 2 else { return nil }
        self.init(cluster: String(members[0][0]), name: String(members[0][1]))
    }

    package init?(_ certificate: NIOSSLCertificate) {
        guard let parsed = try? Certificate(certificate) else { return nil }
        self.init(parsed)
    }
}

extension Certificate {
    init(_ certificate: NIOSSLCertificate) throws { try self.init(derEncoded: certificate.toDERBytes()) }

    /// All certificates of a PEM file; one at least.
    static func all(inPEM text: String, of file: String) throws(TLSFailure) -> [(
        tls: NIOSSLCertificate, parsed: Certificate
    )] {
        try TLSFailure.catching("\(file) is no certificate in PEM form") {
            try NIOSSLCertificate.fromPEMBytes(Array(text.utf8)).map { ($0, try Certificate($0)) }
        }
    }

    var alternativeNames: [GeneralName] { (try? extensions.subjectAlternativeNames).map { Array($0) } ?? [] }
}
