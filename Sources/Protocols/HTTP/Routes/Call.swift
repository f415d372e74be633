// A request as the routes see it.

import HTTPTypes
import NIOCore
import Synchronization

/// One HTTP request. A class, because each step of its route holds it.
final class Call: Sendable {
    let method: HTTPRequest.Method
    /// As in the request line: `/path?query`.
    let target: String
    let headers: HTTPFields
    /// The Host header.
    let host: String?
    /// Whether a U+FFFD in the target or a header may stand for bytes that were not UTF-8.
    let hasInvalidUTF8: Bool
    /// `Step.body` for a route that runs in a task. Throws a `Problem` where the body is too large, and another error where the
    /// connection ends before the body does.
    let body: @Sendable (BodyLimit) async throws -> ByteBuffer
    private let note = Mutex("")

    init(
        method: HTTPRequest.Method, target: String, headers: HTTPFields = HTTPFields(), host: String? = nil,
        hasInvalidUTF8: Bool = false,
        body: @escaping @Sendable (BodyLimit) async throws -> ByteBuffer = { _ in ByteBuffer() }
    ) {
        self.method = method
        self.target = target
        self.headers = headers
        self.host = host
        self.hasInvalidUTF8 = hasInvalidUTF8
        self.body = body
    }

    var reads: Bool { method == .get || method == .head }

    /// What the log says of an administrative change, beside its method and path.
    var auditNote: String {
        get { note.withLock { $0 } }
        set { note.withLock { $0 = String(newValue.prefix(1_024)) } }
    }

    /// How large a body may be, and how an error names it.
    struct BodyLimit: Hashable, Sendable {
        let bytes: Int
        let what: String
        let name: String

        /// The problem of a body that is larger.
        var exceeded: Problem { .tooLarge(what, limit: bytes, name: name) }
    }
}
