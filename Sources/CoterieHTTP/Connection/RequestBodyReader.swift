// A request's body, within a limit of bytes and of what all bodies together may take.

import CoterieTransport
import CoterieWire
import HTTPTypes
import NIOCore

/// Collects the bodies of one connection's requests, one at a time. A body counts against the budget until its answer is written.
struct RequestBodyReader {
    /// The body is malformed, or the connection has ended before it. The front of a value is never taken for the value.
    struct CutOff: Error {}

    private let budget: ByteBudget
    private var declared: Int?
    private(set) var expectsContinue = false
    /// Nil until the body is asked for.
    private var limit: Call.BodyLimit?
    private var collected: ByteBuffer?
    private var taken = 0

    /// Memory taken ahead of the bytes by what a header claims.
    private static let trustedBytes = 1 << 20

    init(budget: ByteBudget) { self.budget = budget }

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
    mutating func whole() -> ByteBuffer { collected.take() ?? ByteBuffer() }

    /// The request is answered.
    mutating func end() {
        if taken > 0 { budget.give(taken) }
        (limit, collected, taken) = (nil, nil, 0)
    }

    private mutating func take(_ bytes: Int) throws(Problem) {
        guard budget.take(bytes, orGive: taken) else {
            (collected, taken) = (nil, 0)
            var problem = Problem(
                .serviceUnavailable, ErrorCode.overloaded.description,
                "this node has no room for more bodies (http.maxBodyBytes, limits.maxHeldBytes); try again",
                headers: [.retryAfter: "1"])
            problem.closesConnection = true
            throw problem
        }
        taken += bytes
    }
}
