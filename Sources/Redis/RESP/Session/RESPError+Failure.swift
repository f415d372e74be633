// The store's failures in Redis' words.

import CoterieRedisCommands
import CoterieRedisTypes
import CoterieTypes
import CoterieWire

extension Failure {
    var lacksReplicas: Bool { [.insufficientReplicas, .timeout, .ownerLost].contains(code) }

    /// Whether the same request may succeed a little later.
    var isTransient: Bool {
        lacksReplicas || [.overloaded, .notInSync, .wrongEpoch, .notOwner, .shuttingDown].contains(code)
    }
}

extension RESPError {
    static let unconfirmedClock = Self(
        "TRYAGAIN the command involves a TTL, and a majority of the members has not confirmed this node's clock")

    /// The word at the beginning says what kind of failure it is; where the write may have been applied, the end says so.
    init(_ failure: Failure, isWrite: Bool = false) {
        let outcome = failure.outcome == .unknown ? " (the write may have been applied)" : ""
        switch failure.code {
        // What the type refuses is in Redis' words.
        case .operationRefused: self.init(failure.message)
        case _ where failure.lacksReplicas:
            let outcome = isWrite && outcome.isEmpty ? " (the write was not applied)" : outcome
            self.init("NOREPLICAS \(failure.message)\(outcome)")
        case _ where failure.isTransient:
            self.init("TRYAGAIN \(failure.message)\(outcome)")
        case .unauthenticated: self.init("NOAUTH Authentication required: \(failure.message)")
        case .forbidden: self.init("NOPERM \(failure.message)")
        case .readOnly, .diskFull, .ioError: self.init("MISCONF \(failure.message)\(outcome)")
        case .unknownBucketType:
            self.init(
                "ERR this cluster has no bucket type '\(RedisUnion.name)', in which the keys of this protocol lie; its "
                    + "definition must name one of the type \(RedisUnion.name)")
        default: self.init("ERR \(failure.message)\(outcome)")
        }
    }
}
