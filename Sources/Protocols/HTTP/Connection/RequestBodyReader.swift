// A request's body, within a limit of bytes and of what all bodies together may take.

import CoterieTransport
import CoterieWire
import HTTPTypes
import NIOCore

/// Collects the bodies of one connection's requests, one at a time. A body counts against the budget until its answer is written.
struct RequestBodyReader {
    /// The body is malformed, or the connection has ended before it. The front of a value is never taken for the value.
    struct CutOff: Error {}

    private let hold: ClientHold
    private var declared: Int?
    private(set) var expectsContinue = false
    /// Nil until the body is asked for.
    private var limit: Call.BodyLimit?
    private var collected: ByteBuffer?
    /// Bytes of the body while it is incomplete, and once it is whole.
    private var taken = 0
    private var underWay = 0

    /// Memory taken ahead of the bytes by what a header claims.
    private static let trustedBytes = 1 << 20

    init(hold: ClientHold) { self.hold = hold }

    var isAsked: Bool { limit != nil }

    mutating func begin(_ head: RequestHead) {
        (declared, expectsContinue) = (head.contentLength, head.expectsContinue)
    }

    mutating func ask(_ limit: Call.BodyLimit) throws(Problem) {
        self.limit = limit
        if let declared, declared > limit.bytes { throw limit.exceeded }
    }

    mutating func add(_ part: consuming ByteBuffer) throws(Problem) {
        if let limit, taken + part.readableBytes > limit.bytes { throw limit.exceeded }
        try take(part.readableBytes)
        if collected?.writeImmutableBuffer(part) != nil { return }
        if let declared, declared > taken {
            part.reserveCapacity(minimumWritableBytes: min(declared - taken, Self.trustedBytes))
        }
        collected = part
    }

    /// The body, once the decoder has seen its end.
    mutating func whole() -> ByteBuffer {
        underWay = taken
        release()
        hold.addRequests(underWay)
        return collected.take() ?? ByteBuffer()
    }

    /// The request is answered.
    mutating func end() {
        if taken > 0 { release() }
        if underWay > 0 { hold.addRequests(-underWay) }
        (limit, collected, underWay) = (nil, nil, 0)
    }

    private mutating func release() {
        taken = 0
        _ = hold.holdsRequest(0)
    }

    private mutating func take(_ bytes: Int) throws(Problem) {
        taken += bytes
        guard hold.holdsRequest(taken) else {
            collected = nil
            var problem = Problem(
                .serviceUnavailable, ErrorCode.overloaded.description,
                "this node has no room for more bodies (http.maxBodyBytes, limits.maxHeldBytes); try again",
                headers: [.retryAfter: "1"])
            problem.closesConnection = true
            throw problem
        }
    }
}
