// The subject alternative names of a certificate. Nothing else identifies a server, not its common name either (RFC 9525, section 2).

import NIOSSL

extension NIOSSLCertificate {
    /// Those of a kind that is text.
    package func alternativeNames(_ kind: _SubjectAlternativeName.NameType) -> [String] {
        _subjectAlternativeNames().filter { $0.nameType == kind }.map { String(decoding: $0.contents, as: UTF8.self) }
    }

    /// By RFC 9525, section 6.3: case does not matter, and a wildcard is the whole first label and stands for exactly one.
    func hasDNSName(matching host: String) -> Bool {
        func labels(_ name: String) -> [Substring] {
            name.lowercased().dropLast(name.hasSuffix(".") ? 1 : 0).split(
                separator: ".", omittingEmptySubsequences: false)
        }
        let wanted = labels(host)
        let byWildcard: [Substring] = wanted.count > 1 ? ["*"] + wanted[1...] : wanted
        return alternativeNames(.dnsName).contains { name in
            // Unicode has letters whose lower case is ASCII.
            name.unicodeScalars.allSatisfy(\.isASCII) && [wanted, byWildcard].contains(labels(name))
        }
    }
}
