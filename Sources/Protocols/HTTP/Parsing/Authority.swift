// A host with an optional port, as the Host and Origin headers have it (RFC 9110, section 7.2; RFC 6454).

import CoterieRing
import NIOCore

/// `db.example.com`, `10.0.0.1:8101` or `[::1]:8101`.
package struct Authority: Hashable, Sendable {
    /// In lower case, without brackets and without a final dot.
    let host: String
    let port: Int?

    init(host: String, port: Int?) {
        self.host = (host.hasSuffix(".") ? String(host.dropLast()) : host).lowercased()
        self.port = port
    }

    package init?(parsing text: String) {
        let text = text.hasSuffix(":") ? String(text.dropLast()) : text
        if let endpoint = Endpoint(parsing: text) {
            self.init(host: endpoint.host, port: endpoint.port)
        } else if let endpoint = Endpoint(parsing: text + ":0") {
            self.init(host: endpoint.host, port: nil)
        } else {
            return nil
        }
    }

    var isIPAddress: Bool { (try? SocketAddress(ipAddress: host, port: 0)) != nil }

    var isLoopback: Bool { ["localhost", "127.0.0.1", "::1"].contains(host) }
}

/// Where a web page came from: `https://app.example.com`.
package struct Origin: Hashable, Sendable {
    let isSecure: Bool
    /// Always with a port.
    let authority: Authority

    /// Nil for other schemes than http and https, and for the `null` of a sandboxed page.
    package init?(parsing text: String) {
        let text = text.lowercased()
        guard let scheme = ["http://", "https://"].first(where: { text.hasPrefix($0) }),
            let named = Authority(parsing: String(text.dropFirst(scheme.count)))
        else { return nil }
        let isSecure = scheme == "https://"
        self.isSecure = isSecure
        authority = Authority(host: named.host, port: named.port ?? (isSecure ? 443 : 80))
    }

    /// Whether its pages are served at that host and port; without a port, at the default port of its scheme.
    func isAt(_ other: Authority) -> Bool {
        authority.host == other.host && authority.port == other.port ?? (isSecure ? 443 : 80)
    }
}
