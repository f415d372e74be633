// What a route gives back: status, headers and body as values, before any server sees them.

import CoterieAPI
import CoterieWeb
import HTTPTypes
import NIOCore
import Synchronization

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// A whole HTTP answer.
struct Answer: Sendable {
    var status: HTTPResponse.Status
    var headers = HeaderLines()
    var body: ByteBuffer
    /// Writes the rest of the body piece by piece, as fast as the client takes it.
    var more: (@Sendable (Write) async throws -> Void)?
    typealias Write = @Sendable (ByteBuffer) async throws -> Void
    /// The connection ends behind this answer.
    var closesConnection = false
    /// True only if `headers` has the receipt, which is too far back among them to search for.
    var hasReceipt = false

    init(_ status: HTTPResponse.Status, body: ByteBuffer = ByteBuffer(), contentType: String? = nil) {
        self.status = status
        self.body = body
        if let contentType { headers.add(.contentType, contentType) }
    }

    /// A body whose length is not known beforehand.
    init(_ status: HTTPResponse.Status, contentType: String, more: @escaping @Sendable (Write) async throws -> Void) {
        self.init(status, contentType: contentType)
        self.more = more
    }

    init(_ status: HTTPResponse.Status, text: String, contentType: String = "text/plain") {
        self.init(status, body: ByteBuffer(string: text), contentType: contentType)
    }

    /// A browser asks for it again each time, so an upgrade shows at once.
    init(page: WebPage) {
        self.init(.ok, text: page.html, contentType: "text/html; charset=utf-8")
        headers[.contentSecurityPolicy] = page.policy
        headers[.cacheControl] = "no-cache"
    }

    /// One line of JSON, ended by a line feed.
    init(_ status: HTTPResponse.Status, json: some Encodable, contentType: String = "application/json") {
        guard let bytes = try? JSONWriter.data(of: json) else {
            self.init(.internalServerError, text: "this node could not write its answer as JSON\n")
            return
        }
        var body = ByteBuffer(bytes: bytes)
        body.writeInteger(UInt8(ascii: "\n"))
        self.init(status, body: body, contentType: contentType)
    }

    /// Bytes of the whole body. A streamed body is produced for that, and thrown away.
    func length() async throws -> Int {
        guard let more else { return body.readableBytes }
        let length = Mutex(body.readableBytes)
        try await more { piece in length.withLock { $0 += piece.readableBytes } }
        return length.withLock { $0 }
    }
}

extension HTTPFields {
    /// Adds a line without looking for others of that name, as an assignment does.
    mutating func add(_ name: HTTPField.Name, _ value: String) { append(HTTPField(name: name, value: value)) }

    /// As the subscript, which joins the values even of a single line.
    func value(of name: HTTPField.Name) -> String? {
        let values = self[values: name]
        return values.count > 1 ? self[name] : values.first
    }
}

extension HTTPField.Name {
    /// A name of ours that is known to be a token.
    private static func known(_ name: String) -> Self {
        guard let field = Self(name) else { preconditionFailure("\(name) is not a header name") }
        return field
    }

    static let vclock = known("X-Riak-Vclock")
    static let deleted = known("X-Riak-Deleted")
    static let ifNotModified = known("X-Riak-If-Not-Modified")
    static let link = known("Link")
    static let receipt = known("X-Coterie-Receipt")
    static let expiry = known("X-Coterie-Expires")
    static let lastEventID = known("Last-Event-ID")
    static let minContext = known("X-Coterie-Min-Context")
    static let operationID = known("X-Coterie-Operation-Id")
    static let errorCode = known("X-Coterie-Error")
    static let outcome = known("X-Coterie-Outcome")
    static let adminPort = known("X-Coterie-Admin-Port")
}
