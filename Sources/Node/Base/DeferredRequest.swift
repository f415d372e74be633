// A request that the machine has handed back to its shell because it is large (RequestTable.swift).

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// A request that has had no effect so far, and is still to be answered.
public struct DeferredRequest: Equatable, Sendable {
    /// Who waits for the answer.
    public enum Origin: Hashable, Sendable {
        case listener(ReplyToken)
        case connection(ConnectionToken, RequestID)
    }

    public let origin: Origin
    public let request: ClientRequest
    /// About how many bytes the request will load or move.
    public let bytes: Int
    public let timeLeft: TimeSpan

    public init(origin: Origin, request: ClientRequest, bytes: Int, timeLeft: TimeSpan) {
        self.origin = origin
        self.request = request
        self.bytes = bytes
        self.timeLeft = timeLeft
    }

    /// The input that carries out the request, whatever its size.
    /// - Parameter waited: is deducted from the request's time.
    public func admitted(after waited: TimeSpan = .zero) -> Input {
        var options = request.options
        options.isAdmitted = true
        options.timeLimit = timeLeft - waited
        var request = request
        request.options = options
        switch origin {
        case .listener(let token): return .client(token, request)
        case .connection(let connection, let id):
            let message = Request(id: id, epoch: Epoch(0), timeLeft: timeLeft - waited, request: request)
            return .connection(.request(message), from: connection)
        }
    }
}
