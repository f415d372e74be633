// How a certificate names a member: by a subject alternative name `URI:coterie://CLUSTER/NODE`. An authority that also signs for other
// purposes does not put that there by chance, as it might a common name.

import CoterieTransport
import NIOSSL

extension CertifiedNode {
    private static let scheme = "coterie://"

    /// Names of clusters and nodes need no escaping.
    package var uri: String { "\(Self.scheme)\(cluster)/\(name)" }

    /// Nil unless the certificate names exactly one member.
    package init?(_ certificate: NIOSSLCertificate) {
        let members = certificate.alternativeNames(.uri).filter { $0.hasPrefix(Self.scheme) }.map {
            $0.dropFirst(Self.scheme.count).split(separator: "/", omittingEmptySubsequences: false)
        }
        guard members.count == 1, members[0].count == 2 else { return nil }
        self.init(cluster: String(members[0][0]), name: String(members[0][1]))
    }
}
