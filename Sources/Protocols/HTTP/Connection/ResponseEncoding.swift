// An answer as bytes (RFC 9112, sections 4 to 7). SwiftNIO's encoder would need the headers copied into its own type, and sends the
// head and the body as two buffers.

import CoteriePrimitives
import HTTPTypes
import NIOCore
import NIOHTTP1

enum ResponseEncoding {
    /// How the client finds the end of the body.
    enum Framing: Equatable {
        case length(Int)
        case chunks
        /// For HTTP/1.0, which has no chunks.
        case endOfConnection
    }

    /// A client that sent `Expect: 100-continue` waits for this before it sends its body.
    static let proceed = ByteBuffer(string: "HTTP/1.1 100 Continue\r\n\r\n")
    static let lastChunk = ByteBuffer(string: "0\r\n\r\n")
    /// For bytes that are no request.
    static let malformed = ByteBuffer(
        string: "HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")

    static let tooManyConnections = {
        let text = "too many connections (http.maxConnections)\n"
        return ByteBuffer(
            string:
                "HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nRetry-After: 1\r\nContent-Type: text/plain\r\n"
                + "Content-Length: \(text.utf8.count)\r\n\r\n" + text)
    }()

    /// A longer body leaves without a copy.
    private static let mostCopiedBytes = 16 << 10

    /// Writes the answer's head, and `body` behind it.
    static func write(_ answer: Answer, framing: Framing, body: ByteBuffer?, to write: (ByteBuffer) -> Void) {
        let (code, reason) = (answer.status.code, answer.status.reasonPhrase)
        let length = body?.readableBytes ?? 0
        let isCopied = length <= mostCopiedBytes
        let size = 192 + reason.utf8.count + answer.headers.bytes.readableBytes + (isCopied ? length : 0)
        write(
            ByteBuffer(atMost: size) { out in
                out.literal(framing == .endOfConnection ? "HTTP/1.0 " : "HTTP/1.1 ", code)
                out.literal(" ")
                out.text(reason)
                out.raw(answer.headers.bytes)
                if case .length(let length) = framing, HTTPResponseStatus(statusCode: code).mayHaveResponseBody {
                    out.literal("\r\nContent-Length: ", length)
                }
                out.literal("\r\nDate: ")
                HTTPDate.writeNow(to: &out)
                out.literal("\r\nServer: Coterie\r\n")
                if framing == .chunks { out.literal("transfer-encoding: chunked\r\n") }
                out.literal("\r\n")
                if let body, isCopied { out.raw(body) }
            })
        if let body, !isCopied { write(body) }
    }

    /// An empty piece gives nothing: an empty chunk would end the body.
    static func chunk(_ piece: ByteBuffer) -> ByteBuffer {
        guard piece.readableBytes > 0 else { return piece }
        var out = ByteBufferAllocator().buffer(capacity: piece.readableBytes + 20)
        out.writeString(String(piece.readableBytes, radix: 16) + "\r\n")
        out.writeImmutableBuffer(piece)
        out.writeStaticString("\r\n")
        return out
    }
}
