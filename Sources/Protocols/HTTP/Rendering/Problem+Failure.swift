// A node's failure as HTTP says it: the status of each stable code.

import CoterieAPI
import CoterieWire
import HTTPTypes

/// Whether a request read or wrote: Riak's texts and the receipt name quorums by it.
enum RequestKind: Hashable, Sendable {
    case read
    case write
}

extension Problem {
    /// The failure of a request on a key. `receipt` tells which quorum was not met.
    init(_ failure: Failure, receipt: Receipt?, kind: RequestKind) {
        let detail = RiakConventions.text(of: failure, receipt, isWrite: kind == .write)
        self.init(failure.code.httpStatus, failure.code.description, detail)
        if kind == .write { outcome = failure.outcome }
        if failure.code == .unauthenticated {
            headers[values: .wwwAuthenticate] = [
                "Basic realm=\"Coterie\", charset=\"UTF-8\"", "Bearer realm=\"Coterie\"",
            ]
        }
        if failure.code == .overloaded { headers[.retryAfter] = "1" }
    }
}

extension ErrorCode {
    /// The HTTP status that shows this code.
    var httpStatus: HTTPResponse.Status {
        switch self {
        case .badRequest, .nMismatch, .badQuorum, .keyTooLarge, .contextTooLarge, .badOperation: .badRequest
        // As Riak refuses a data type where there is none.
        case .wrongType: .forbidden
        case .unauthenticated: .unauthorized
        case .forbidden: .forbidden
        case .unknownBucketType: .notFound
        case .cursorTooOld: .gone
        case .valueTooLarge: .contentTooLarge
        case .preconditionFailed: .preconditionFailed
        case .tooManySiblings, .operationRefused, .operationTooOld: .conflict
        case .insufficientReplicas, .timeout, .overloaded, .notInSync, .wrongEpoch, .notOwner, .shuttingDown,
            .ownerLost, .rightsUnreachable, .readOnly, .diskFull:
            .serviceUnavailable
        case .corrupt, .ioError, .causalityFault, .internalError: .internalServerError
        }
    }
}
