// What a node must know of an operation before it chooses who performs it.

import NIOCore

/// How an operation may travel.
public struct OperationTraits: Hashable, Sendable {
    /// See `ReplicatedType.mayRepeat`.
    public var mayRepeat: Bool
    /// See `ReplicatedType.needsOwner`.
    public var needsOwner: Bool
    /// Whether it replaces a value, so that it must win over every write that was acknowledged before it began. Its minter
    /// then first takes in what a majority of the owners holds, at the price of a round trip.
    public var overwrites: Bool
    /// Whether it does the same to a key that has expired as to one that has not.
    @usableFromInline package var ignoresExpiry = false
    @usableFromInline package var ordering = Ordering.plain
    /// Whether the object itself remembers the operation's id. Any other operation that has an id is ordered.
    @usableFromInline package var keepsID = false

    /// What the operation is unless its bucket or request says otherwise.
    @usableFromInline package enum Ordering: Hashable, Sendable {
        case plain
        /// A plain write that no ordered command may miss, so fallbacks do not count for it.
        case ownersOnly
        /// Its answer or effect depends on what the key held.
        case ordered
    }

    @inlinable public init(mayRepeat: Bool, needsOwner: Bool, overwrites: Bool = false) {
        self.overwrites = overwrites
        self.mayRepeat = mayRepeat
        self.needsOwner = needsOwner
    }
}

extension ReplicatedType {
    public static func mayRepeat(_ operation: Operation) -> Bool { false }
    public static func needsOwner(_ operation: Operation) -> Bool { false }

    public static func traits(of operation: Operation) -> OperationTraits {
        OperationTraits(mayRepeat: mayRepeat(operation), needsOwner: needsOwner(operation))
    }
}

extension ReplicatedCounter {
    /// An addition that is there is recognised by its id, and counts once.
    public static func mayRepeat(_ operation: CounterOperation) -> Bool { operation != .reset }
    public static func needsOwner(_ operation: CounterOperation) -> Bool { operation == .reset }

    public static func traits(of operation: CounterOperation) -> OperationTraits {
        var traits = OperationTraits(mayRepeat: mayRepeat(operation), needsOwner: needsOwner(operation))
        traits.keepsID = operation != .reset
        return traits
    }
}

extension ReplicatedSet {
    public static func needsOwner(_ operation: SetOperation) -> Bool { !operation.removes.isEmpty }
}

extension GrowOnlySet {
    public static func mayRepeat(_ elements: ElementList) -> Bool { true }
}

extension ReplicatedFlag {
    public static func needsOwner(_ isOn: Bool) -> Bool { !isOn }
}

extension ReplicatedRegister {
    public static func traits(of value: ByteBuffer) -> OperationTraits {
        OperationTraits(mayRepeat: false, needsOwner: false, overwrites: true)
    }
}

extension ReplicatedMaximum {
    public static func mayRepeat(_ number: Int64) -> Bool { true }
}

extension ReplicatedMinimum {
    public static func mayRepeat(_ number: Int64) -> Bool { true }
}

extension DistinctCount {
    public static func mayRepeat(_ addition: DistinctAddition) -> Bool { true }
}

extension BoundedCounter {
    /// What a fallback adds could be taken by nobody: its identity ends with its hints.
    public static func needsOwner(_ operation: BoundedCounterOperation) -> Bool { true }
}

extension MapOf {
    public static func mayRepeat(_ operation: MapOperation) -> Bool { traits(of: operation).mayRepeat }
    public static func needsOwner(_ operation: MapOperation) -> Bool { traits(of: operation).needsOwner }
    public static func traits(of operation: MapOperation) -> OperationTraits { traits(of: operation, at: 1) }

    /// O(length of the operation): each nested operation is read once.
    private static func traits(of operation: MapOperation, at depth: Int) -> OperationTraits {
        let parts = operation.updates.map { Self.traits(of: $0, at: depth) }
        var traits = OperationTraits(
            mayRepeat: operation.removes.isEmpty && parts.allSatisfy { $0?.mayRepeat ?? false },
            needsOwner: !operation.removes.isEmpty || parts.contains { $0?.needsOwner ?? false },
            overwrites: parts.contains { $0?.overwrites ?? false })
        traits.keepsID = operation.removes.isEmpty && !parts.isEmpty && parts.allSatisfy { $0?.keepsID ?? false }
        return traits
    }

    /// Nil of what is no operation of the field's type, or too deep: it is refused where it is applied.
    private static func traits(of update: MapOperation.Update, at depth: Int) -> OperationTraits? {
        guard update.field.type == name else {
            return try? Fields.type(named: update.field.type).traits(of: update.operation)
        }
        guard depth < maximumDepth else { return nil }
        return (try? MapOperation(decoding: update.operation, as: "a field's operation"))
            .map { traits(of: $0, at: depth + 1) }
    }
}
