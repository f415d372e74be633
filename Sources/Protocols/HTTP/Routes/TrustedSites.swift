// Keeps web pages of other sites away from a node that a browser can reach.
//
// A page can send a simple POST anywhere, with its Origin; such a write is refused. A page can also point its own DNS name
// at the node and then read as well (DNS rebinding); its requests have that name as Host, and are refused. An IP address
// cannot be pointed elsewhere, so every address is accepted as a Host.

import CoterieAPI
import CoterieRing
import HTTPTypes

/// The hosts under which a node answers, and the origins whose pages may use it.
struct TrustedSites: Sendable {
    private let hosts: [Authority]
    private let allowsAnyHost: Bool
    private let origins: [Origin]
    private let listenHost: String?
    /// The last Host header that passes whatever the layout is. A connection sends the same one with every request.
    private var passed: String?

    init(_ settings: HTTPListener.Settings = HTTPListener.Settings(), listenHost: String? = nil) {
        hosts = settings.allowedHosts.compactMap { Authority(parsing: $0) }
        allowsAnyHost = settings.allowedHosts.contains("*")
        origins = settings.allowedOrigins.compactMap { Origin(parsing: $0) }
        self.listenHost = listenHost.map { Authority(host: $0, port: nil).host }
    }

    /// Refuses a Host header that does not name this cluster. Browsers always send one, so a request without passes.
    mutating func check(host header: String?, in layout: @autoclosure () -> Layout) throws(Problem) {
        guard let header, !header.isEmpty, header != passed else { return }
        guard let named = Authority(parsing: header) else {
            throw .bad(
                "the Host header is a host name or an address, with or without a port, not \"\(printable(header))\"")
        }
        let isOwn = named.isLoopback || named.isIPAddress || named.host == listenHost
        if allowsAnyHost || isOwn || hosts.contains(where: { $0.host == named.host }) {
            passed = header
            return
        }
        let isNamed = { (endpoint: Endpoint) in Authority(host: endpoint.host, port: nil).host == named.host }
        if layout().members.contains(where: { isNamed($0.http) || isNamed($0.peer) }) { return }
        throw Problem(
            .forbidden, "foreign_host",
            "this node does not answer as \(printable(named.host)): use an IP address, localhost or a member's host "
                + "name, or add the name to http.allowedHosts")
    }

    /// Whether a page may write, and read the answers: one that a member served, directly or through a proxy, or one of a
    /// configured origin. `host` is the request's Host header, which has passed `check`.
    func trusts(origin header: String, host: String?, in layout: Layout) -> Bool {
        guard let origin = Origin(parsing: header) else { return false }
        if origins.contains(origin) || hosts.contains(where: origin.isAt) { return true }
        if let own = host.flatMap({ Authority(parsing: $0) }), origin.isAt(own) { return true }
        return layout.members.contains { member in
            let listener = Authority(host: member.http.host, port: member.http.port)
            return origin.isAt(listener)
                || (listener.isLoopback && origin.authority.isLoopback && listener.port == origin.authority.port)
        }
    }

    static func refusal(ofOrigin header: String) -> Problem {
        Problem(
            .forbidden, "foreign_origin",
            "a page of \(printable(header)) may not write: use a page of a member, or add the origin to "
                + "http.allowedOrigins")
    }
}
