// The fields of a certificate that issuing and diagnosis need. swift-certificates refuses a whole certificate whose signature or key it
// does not know, such as RSA-PSS, although TLS takes it. So the fields are read one by one (RFC 5280, section 4.1).

import CoterieTransport
import Foundation
import NIOSSL
import SwiftASN1
import X509

struct CertificateFields {
    let tls: NIOSSLCertificate
    let issuer: DistinguishedName
    let subject: DistinguishedName
    /// Nil for a kind of key that swift-certificates cannot use.
    let publicKey: Certificate.PublicKey?
    let extensions: Certificate.Extensions

    /// Nil if the certificate is not in DER form.
    init?(_ tls: NIOSSLCertificate) {
        guard let whole = try? DER.parse(tls.toDERBytes()), let signed = whole.children.first else { return nil }
        // The optional fields have tags of their own.
        let fields = signed.children.filter { $0.identifier.tagClass == .universal }
        guard fields.count == 6, let issuer = try? DistinguishedName(derEncoded: fields[2]),
            let subject = try? DistinguishedName(derEncoded: fields[4])
        else { return nil }
        let tagged = signed.children.first { $0.identifier == .init(tagWithNumber: 3, tagClass: .contextSpecific) }
        let list = (tagged?.children.first?.children ?? []).compactMap { try? Certificate.Extension(derEncoded: $0) }
        self.tls = tls
        self.issuer = issuer
        self.subject = subject
        publicKey = try? Certificate.PublicKey(derEncoded: fields[5])
        extensions = (try? Certificate.Extensions(list)) ?? Certificate.Extensions()
    }

    var isRoot: Bool { issuer == subject }

    /// The authorities above it, as far as they are among `others`. Names and key identifiers decide; no signature is checked.
    func issuers(among others: [NIOSSLCertificate]) -> [CertificateFields] {
        var (path, unused) = ([self], others.compactMap(CertificateFields.init))
        while let last = path.last, !last.isRoot {
            // An authority may be there twice: renewed, or also signed by another root.
            let issuer = unused.filter(last.namesAsIssuer).max {
                $0.preference.lexicographicallyPrecedes($1.preference)
            }
            guard let issuer else { break }
            path.append(issuer)
            unused.removeAll { $0.tls == issuer.tls }
        }
        return Array(path.dropFirst())
    }

    private var preference: [Int] { [tls.validity.contains(.now) ? 1 : 0, isRoot ? 1 : 0, tls.notValidAfter] }

    private func namesAsIssuer(_ other: CertificateFields) -> Bool {
        guard issuer == other.subject else { return false }
        guard let wanted = try? extensions.authorityKeyIdentifier?.keyIdentifier,
            let identifier = try? other.extensions.subjectKeyIdentifier?.keyIdentifier
        else { return true }
        return wanted == identifier
    }
}

extension ASN1Node {
    fileprivate var children: [ASN1Node] {
        if case .constructed(let nodes) = content { Array(nodes) } else { [] }
    }
}

extension NIOSSLCertificate {
    /// All certificates of a PEM file; one at least.
    static func all(inPEM text: String, of file: String) throws(TLSFailure) -> [NIOSSLCertificate] {
        try TLSFailure.catching("\(file) is no certificate in PEM form") { try fromPEMBytes(Array(text.utf8)) }
    }

    var begins: Date { Date(timeIntervalSince1970: TimeInterval(notValidBefore)) }
    var expires: Date { Date(timeIntervalSince1970: TimeInterval(notValidAfter)) }
    fileprivate var validity: Range<Date> { begins ..< max(begins, expires) }
}
