// The rules of RFC 9112 for a request's head that the decoder leaves to the server: Host, transfer codings, persistence.

import CoterieRiakConventions
import HTTPTypes

/// A request's head, as far as it concerns the connection.
struct RequestHead {
    private let request: HTTPRequest
    let details: WireDetails

    init(_ request: HTTPRequest) {
        self.request = request
        details = WireDetails(request.headerFields)
    }

    var isHTTP10: Bool { details.contains(.http10) }

    /// Whether the client expects the connection to stay open behind the response (section 9.3).
    var keepsAlive: Bool {
        let options = list(.connection)
        return !options.contains("close") && (!isHTTP10 || options.contains("keep-alive"))
    }

    /// Whether the client waits for `100 Continue`. HTTP/1.0 has no such response (RFC 9110, section 10.1.1).
    var expectsContinue: Bool { !isHTTP10 && list(.expect).contains("100-continue") }

    /// Why the request cannot be served; nil where it can. The connection ends behind such a request.
    var problem: Problem? {
        var problem = framingProblem ?? hostProblem
        problem?.closesConnection = true
        return problem
    }

    /// Section 6.1.
    private var framingProblem: Problem? {
        guard let sent = request.headerFields[.transferEncoding] else { return nil }
        if isHTTP10 { return .bad("HTTP/1.0 has no Transfer-Encoding: send Content-Length") }
        if list(.transferEncoding) == ["chunked"] { return nil }
        return Problem(
            .notImplemented, "unsupported_transfer_coding",
            "the only Transfer-Encoding is chunked, not \"\(printable(sent))\"; "
                + "a value that is stored compressed has Content-Encoding")
    }

    /// Section 3.2. The first Host field has become the authority.
    private var hostProblem: Problem? {
        if request.headerFields.contains(.secondHost) { return .bad("a request has one Host header, not several") }
        return request.authority == nil && !isHTTP10 ? .bad("an HTTP/1.1 request needs a Host header") : nil
    }

    private func list(_ name: HTTPField.Name) -> [String] {
        request.headerFields[name]?.lowercased().parts(between: ",") ?? []
    }
}
