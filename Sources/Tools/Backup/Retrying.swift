// How a backup and a restore outlast trouble in the cluster.

import CoterieClient

private let attempts = 12
private let passing: Set<CoterieError.Code> = [
    .unreachable, .insufficientReplicas, .timeout, .notInSync, .overloaded, .shuttingDown, .ownerLost,
    .rightsUnreachable,
    // A bucket type that was just created has not reached every node.
    .unknownBucketType,
    // A put of an earlier attempt has arrived late.
    .preconditionFailed,
]

/// Tries for about half a minute, which outlasts a node's death.
func patiently<Result>(_ body: (_ isRetry: Bool) async throws -> Result) async throws -> Result {
    var attempt = 1
    while true {
        do {
            return try await body(attempt > 1)
        } catch let error as CoterieError where attempt < attempts && passing.contains(error.code) {
            try await Task.sleep(for: .milliseconds(min(20 << attempt, 5_000)))
            attempt += 1
        }
    }
}
