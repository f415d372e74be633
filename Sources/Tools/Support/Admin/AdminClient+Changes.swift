// Changes through `/admin`: sent to one node, the first that can be reached.

import CoterieAPI
import CoterieConfig
import Foundation
import NIOCore
import NIOHTTP1

/// A change that was refused, with the stable code that says why.
package struct RefusedChange: Error {
    package let code: String
    package let failure: CommandFailure

    /// Something must end first: it may be tried again.
    package var mustWait: Bool { code == "transition_under_way" || code == "not_in_sync" }
}

extension AdminClient {
    /// Sends a change, and decodes the answer. A node that cannot be reached is passed over; once one has got the request, no
    /// other gets it.
    /// - Throws: `RefusedChange` where the node answers with a failure.
    package func send<Answer: Decodable>(
        _ method: HTTPMethod, _ path: String, _ body: (any Encodable & Sendable)? = nil, as type: Answer.Type
    ) async throws -> Answer {
        try JSONDecoder().decode(type, from: Data(await send(method, path, body).readableBytesView))
    }

    /// The same for an answer that may be empty. Returns its body.
    @discardableResult
    package func send(_ method: HTTPMethod, _ path: String, _ body: (any Encodable & Sendable)?) async throws
        -> ByteBuffer
    {
        var bytes = ByteBuffer()
        if let body { bytes.writeBytes(try JSONEncoder().encode(body)) }
        var failures: [String] = []
        for node in await nodesToTry() {
            guard let endpoint = node.httpToTry else { continue }
            let call = HTTPCall(
                endpoint: endpoint, method: method, path: path, headers: [("Content-Type", "application/json")],
                body: bytes, timeout: timeout, security: cluster.security)
            let answer: HTTPAnswer
            do throws(HTTPCallError) {
                answer = try await call.perform()
            } catch {
                guard case .unreachable = error else {
                    throw CommandFailure(.unknownOutcome, "\(error): whether it was done is not known")
                }
                failures.append("  \(node.name.map { "\($0): " } ?? "")\(error)")
                continue
            }
            return try Self.body(of: answer)
        }
        throw CommandFailure(
            .unreachable, (["no node of \(cluster.source) answers:"] + failures).joined(separator: "\n"))
    }

    private static func body(of answer: HTTPAnswer) throws -> ByteBuffer {
        if let denial = answer.denial { throw denial }
        guard answer.status == 200 || answer.status == 204 else {
            let text = answer.text.trimmingCharacters(in: .whitespacesAndNewlines)
            let isUnknown = answer.header("X-Coterie-Outcome") == "unknown"
            let status: ExitStatus = isUnknown ? .unknownOutcome : answer.status == 400 ? .usage : .failed
            throw RefusedChange(
                code: answer.header("X-Coterie-Error") ?? "", failure: CommandFailure(status, text))
        }
        return answer.body
    }
}
