// Why an operation on a replicated type was not performed, or bytes of one were not understood.

import CoterieCausality
import NIOCore

/// A refusal of a replicated type. Nothing was changed.
public enum TypeFault: Error, Hashable, Sendable {
    /// Bytes that are no payload, operation or value of the type: what was wrong, and where.
    case malformed(String)
    /// The type does not allow the operation here and now: why, and what is allowed.
    case refused(String)
    /// The operation has a condition, and it does not hold: how it failed, and the same for people.
    case unmet(UnmetCondition, String)
    /// The operation acts on what its client saw, and this replica has not seen all of that: it must first take in an
    /// object that covers this context. (A part cannot be removed where it has not arrived: INV 8.)
    case behind(VersionVector)
    /// The operation can be performed here once one of these has been performed elsewhere: why, and what to ask for.
    case demands(String, [TypeDemand])
    /// This owner may not perform the operation now, and another one may: why.
    case elsewhere(String)
    /// No type of this name is registered; the names that are.
    case unknownType(String, known: [String])
}

/// How the condition of a write failed. The numbers travel between nodes, and are never reused.
public enum UnmetCondition: UInt8, Hashable, Sendable, CaseIterable {
    /// There is a value that the condition excludes.
    case present = 1
    case absent = 2
    /// The key was written since the state that the condition names.
    case modified = 3
    case notModified = 4
}

/// An operation that a replica is asked for, so that another can perform its own.
public struct TypeDemand: Hashable, Sendable {
    /// Whose dots the operation must get.
    public let replica: ReplicaID
    /// In the type's own encoding.
    public let operation: ByteBuffer

    public init(_ replica: ReplicaID, _ operation: ByteBuffer) {
        self.replica = replica
        self.operation = operation
    }
}

extension TypeFault: CustomStringConvertible {
    public var description: String {
        switch self {
        case .malformed(let what), .refused(let what), .unmet(_, let what), .demands(let what, _),
            .elsewhere(let what):
            what
        case .behind(let context): "the replica has not yet seen all that the client saw: \(context)"
        case .unknownType(let name, let known):
            "there is no type \"\(name)\"; known are: \(known.joined(separator: ", "))"
        }
    }
}
