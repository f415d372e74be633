// A history as data: steps that can be left out one by one, so that a failing history shrinks to what makes it fail.

/// One step. Replicas, clients' contexts and kept copies are numbers of places; a step that refers to what was left out
/// does nothing.
enum LawStep<Operation: Sendable>: Sendable {
    /// An operation at a replica, perhaps on the context in a slot, by a clock that is off.
    case perform(at: Int, Operation, context: Int?, isNamed: Bool, clock: Int)
    /// The operation of an earlier step again, with its name.
    case retry(at: Int, of: Int)
    case delete(at: Int, context: Int?)
    /// A client reads and keeps the context.
    case remember(at: Int, slot: Int)
    /// One replica takes in what another one has.
    case merge(from: Int, to: Int)
    /// A copy of a replica's object is sent and is under way.
    case keep(at: Int, slot: Int)
    /// It arrives, perhaps again, perhaps after newer ones.
    case deliver(slot: Int, to: Int)
    /// The event of an earlier step arrives alone.
    case event(of: Int, to: Int)
    case fold(at: Int)
    /// The other replicas hear of each other, and one of them folds without the absent one.
    case outage(at: Int, absent: Int)
    /// From here on ids have no round, and expire as soon as they can.
    case makeUpIDs
    /// From here on each operation and delete of this replica is an ordered command, or none is any more.
    case order(at: Int, Bool)
    /// A replica takes a new identity, and may have lost something.
    case restart(at: Int, loses: Loss)
    /// What was named before is not retried any more, and what nobody has arrives no more.
    case round
    /// A quiet time: all hear of all, and what was named before is not retried any more. Perhaps all fold.
    case rest(folds: Bool)
}

/// What a restart takes from a replica.
enum Loss: CaseIterable {
    case nothing
    /// What it has told nobody by a whole state: events may have left it alone, and are known to others.
    case tail
    /// Everything: it first takes in what all others have.
    case everything
}

/// A step with the number that others know it by.
struct NumberedStep<Operation: Sendable>: Sendable {
    let number: Int
    let step: LawStep<Operation>
}
