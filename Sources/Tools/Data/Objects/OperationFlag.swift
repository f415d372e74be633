// `--operation-id`, which every write takes.

import ArgumentParser
import CoterieCommandSupport
import CoterieConfig
import CoterieTypes

/// The flag of a write that may be tried again.
struct OperationFlag: ParsableArguments {
    @Option(
        name: .long,
        help: ArgumentHelp(
            "An idempotency key: a retry with the same id counts once. All but additions to counters then need a majority.",
            valueName: "id"))
    var operationId: String?

    /// Nil where none is given.
    var id: OperationID? {
        get throws {
            guard let operationId else { return nil }
            guard let id = OperationID(text: operationId) else {
                throw CommandFailure(.usage, "--operation-id: \(OperationID.allowedText), not \"\(operationId)\"")
            }
            return id
        }
    }
}
