// The rules of RFC 9112 for a request's head that the decoder leaves to the server: Host, transfer codings, persistence.

import CoterieAPI
import CoteriePrimitives
import HTTPTypes
import NIOHTTP1

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// A request's head as it was decoded.
struct RequestHead {
    let method: HTTPRequest.Method
    /// `/path?query`.
    let target: String
    /// All but the first Host.
    private(set) var fields = HTTPFields()
    private(set) var host: String?
    private(set) var contentLength: Int?
    /// Whether it has a Transfer-Encoding. Any other than `chunked` is a `problem`.
    private(set) var isChunked = false
    /// Whether the client expects the connection to stay open behind the response (section 9.3).
    private(set) var keepsAlive: Bool
    /// Whether the client waits for `100 Continue`. HTTP/1.0 has no such response (RFC 9110, section 10.1.1).
    private(set) var expectsContinue = false
    /// Whether some U+FFFD in the head stands for bytes that were not UTF-8.
    private(set) var hasInvalidUTF8 = false
    let isHTTP10: Bool
    /// Whether the client offers to go on in another protocol. No offer is taken (RFC 9110, section 7.8).
    private(set) var offersUpgrade: Bool
    private var hasSecondHost = false

    /// Nil where the method is no token.
    /// - Parameter sent: how many U+FFFD the client has sent in the head.
    init?(_ head: HTTPRequestHead, replacementCharacters sent: Int) {
        guard let method = HTTPRequest.Method(head.method.rawValue) else { return nil }
        self.method = method
        target = Self.originForm(of: head.uri)
        isHTTP10 = head.version == .http1_0
        keepsAlive = !isHTTP10
        offersUpgrade = method == .connect
        var replaced = head.uri.replacementCharacters
        var hasOptions = false
        for (name, value) in head.headers {
            replaced += value.replacementCharacters
            guard let name = HTTPField.Name(name) else { continue }
            switch name.canonicalName {
            case "host" where host == nil:
                host = value
                continue
            case "host": hasSecondHost = true
            case "content-length": contentLength = Int(value.trimmed())
            case "transfer-encoding": isChunked = true
            case "upgrade": offersUpgrade = true
            case "connection", "expect": hasOptions = true
            default: break
            }
            if fields.isEmpty { fields.reserveCapacity(head.headers.count) }
            fields.add(name, value)
        }
        hasInvalidUTF8 = replaced > sent
        guard hasOptions else { return }
        let options = list(.connection)
        keepsAlive = !options.contains("close") && (!isHTTP10 || options.contains("keep-alive"))
        expectsContinue = !isHTTP10 && list(.expect).contains("100-continue")
    }

    /// A server accepts a whole URL too (section 3.2.2).
    private static func originForm(of target: String) -> String {
        guard target.utf8.first != UInt8(ascii: "/"), let url = URLComponents(string: target), url.scheme != nil
        else { return target }
        let path = url.percentEncodedPath
        return (path.isEmpty ? "/" : path) + (url.percentEncodedQuery.map { "?\($0)" } ?? "")
    }

    var hasBody: Bool { isChunked || contentLength ?? 0 > 0 }

    /// Whether the request may run beside others of its kind (section 9.3.2).
    var isBareRead: Bool { (method == .get || method == .head) && !hasBody && !offersUpgrade }

    /// Whether a body could not be told from none: HTTP/1.0 has no other framing than a length (RFC 1945, section 7.2.2).
    var lacksLength: Bool { isHTTP10 && contentLength == nil }

    /// Why the request cannot be served; nil where it can. The connection ends behind such a request.
    var problem: Problem? {
        guard var problem = framingProblem ?? hostProblem else { return nil }
        problem.closesConnection = true
        return problem
    }

    /// Section 6.1.
    private var framingProblem: Problem? {
        guard isChunked, let sent = fields[.transferEncoding] else { return nil }
        if isHTTP10 { return .bad("HTTP/1.0 has no Transfer-Encoding: send Content-Length") }
        if list(.transferEncoding) == ["chunked"] { return nil }
        return Problem(
            .notImplemented, "unsupported_transfer_coding",
            "the only Transfer-Encoding is chunked, not \"\(printable(sent))\"; "
                + "a value that is stored compressed has Content-Encoding")
    }

    /// Section 3.2.
    private var hostProblem: Problem? {
        if hasSecondHost { return .bad("a request has one Host header, not several") }
        return host == nil && !isHTTP10 ? .bad("an HTTP/1.1 request needs a Host header") : nil
    }

    private func list(_ name: HTTPField.Name) -> [String] { fields[name]?.lowercased().parts(between: ",") ?? [] }
}

extension String {
    /// How often it has U+FFFD.
    var replacementCharacters: Int {
        var text = self
        let hasLeadingByte = text.withUTF8 { UnsafeRawBufferPointer($0).place(of: 0xef, from: 0) < $0.count }
        return hasLeadingByte ? unicodeScalars.count { $0 == "\u{fffd}" } : 0
    }
}
