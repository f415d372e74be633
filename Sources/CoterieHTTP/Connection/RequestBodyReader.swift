// A request's body, within a limit of bytes, of time, and of what all bodies together may take.

import CoteriePrimitives
import CoterieTransport
import CoterieWire
import HTTPTypes
import Hummingbird
import HummingbirdCore
import NIOCore
import Synchronization

/// Reads one request's body. What it takes of the budget it gives back when nobody holds it any more, behind the
/// answer.
final class RequestBodyReader: Sendable {
    private let body: RequestBody
    private let headers: HTTPFields
    private let expectsContinue: Bool
    private let channel: any Channel
    private let timeout: TimeSpan
    private let budget: ByteBudget
    private let taken = Mutex(0)
    private let isAsked = Mutex(false)

    /// Memory taken ahead of the bytes by what a header claims.
    private static let trustedBytes = 1 << 20

    init(_ request: Request, expectsContinue: Bool, channel: any Channel, timeout: TimeSpan, budget: ByteBudget) {
        body = request.body
        headers = request.headers
        self.expectsContinue = expectsContinue
        self.channel = channel
        self.timeout = timeout
        self.budget = budget
    }

    deinit { budget.give(taken.withLock { $0 }) }

    /// Of a body that nobody wants: to read more takes longer than to connect anew.
    private static let mostDiscarded = Call.BodyLimit(bytes: 64 << 10, what: "a body", name: "")

    /// Reads a short body that nobody has asked for, in the time that any body has, and throws it away.
    /// - Returns: false where such a body is left, which might last for ever: the connection has to end.
    func discardUnread() async -> Bool {
        if isAsked.withLock({ $0 }) { return true }
        if headers[.transferEncoding] != nil { return false }
        if headers[.contentLength] ?? "0" == "0" { return true }
        // Who waits for leave to send it does not get that.
        if expectsContinue { return false }
        return (try? await collect(Self.mostDiscarded)) != nil
    }

    func collect(_ limit: Call.BodyLimit) async throws -> ByteBuffer {
        isAsked.withLock { $0 = true }
        let declared = headers[.contentLength].flatMap { Int($0) }
        if let declared, declared > limit.bytes { throw limit.exceeded }
        if expectsContinue { InterimAnswerHandler.writeContinue(on: channel) }
        // A client that sends byte by byte keeps the connection alive for ever: the whole body has one deadline.
        let channel = channel
        let deadline = channel.eventLoop.scheduleTask(in: .nanoseconds(timeout.nanoseconds)) {
            channel.close(promise: nil)
        }
        defer { deadline.cancel() }
        let collected = try await parts(limit, declared: declared)
        // A stream that is cut off ends like one that is complete: never take the front of a value for the value.
        if Task.isCancelled {
            throw Problem(
                .serviceUnavailable, ErrorCode.shuttingDown.description, "this node is stopping; nothing was stored")
        }
        if let declared, declared != collected.readableBytes {
            throw Problem.bad(
                "the body ended after \(collected.readableBytes) of the \(declared) bytes that Content-Length names")
        }
        return collected
    }

    private func parts(_ limit: Call.BodyLimit, declared: Int?) async throws -> ByteBuffer {
        var collected = ByteBuffer()
        for try await part in body {
            if collected.readableBytes + part.readableBytes > limit.bytes { throw limit.exceeded }
            try take(part.readableBytes)
            if collected.readableBytes == 0 {
                collected = part
                if let declared { collected.reserveCapacity(min(declared, Self.trustedBytes)) }
            } else {
                collected.writeImmutableBuffer(part)
            }
        }
        return collected
    }

    private func take(_ bytes: Int) throws(Problem) {
        guard budget.take(bytes) else {
            var problem = Problem(
                .serviceUnavailable, ErrorCode.overloaded.description,
                "this node has no room for more bodies (http.maxBodyBytes, limits.maxHeldBytes); try again",
                headers: [.retryAfter: "1"])
            problem.closesConnection = true
            throw problem
        }
        taken.withLock { $0 += bytes }
    }
}
