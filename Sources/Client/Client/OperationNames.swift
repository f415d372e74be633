// The names of one client's operations: so that one that is made again, through whichever node, counts once.

import CoterieTypes
import Synchronization

/// Gives each operation a name of its own.
final class OperationNames: Sendable {
    private let client = UInt64.random(in: 1 ... .max)
    private let number = Atomic<UInt64>(0)

    /// - Parameter round: the latest that the client was told.
    func next(in round: UInt64) -> OperationID {
        OperationID(client: client, number: number.add(1, ordering: .relaxed).newValue, round: round)
    }
}
