// A request that reads and writes several objects of one group, and computes its own answer: Redis' commands, transactions and scripts
// (docs/internals/ordered-commands.md, "Procedures"). The node lends the objects and knows nothing of what is done with them.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// What a request brings for the `ProcedureRunner` of the node that performs it.
@usableFromInline package struct Procedure: Hashable, Sendable {
    /// The keys of a bucket that a user may use, by what their names begin with.
    package struct Rights: Hashable, Sendable {
        package var readable: [ByteBuffer]
        package var writable: [ByteBuffer]

        package init(readable: [ByteBuffer], writable: [ByteBuffer]) {
            (self.readable, self.writable) = (readable, writable)
        }

        package static let all = Rights(readable: [ByteBuffer()], writable: [ByteBuffer()])
    }

    package var body: ByteBuffer
    /// Nil: only the request's own key. Only a node may state rights, never a client.
    package var rights: Rights?

    package init(_ body: ByteBuffer, rights: Rights? = nil) { (self.body, self.rights) = (body, rights) }
}

extension Procedure.Rights: Canonical {
    package func append(to out: inout ByteBuffer) {
        readable.append(to: &out)
        writable.append(to: &out)
    }

    package init(from reader: inout TypeReader) throws(TypeFault) {
        self.init(readable: try [ByteBuffer](from: &reader), writable: try [ByteBuffer](from: &reader))
    }
}

/// Why a procedure has no answer. Nothing of it is applied.
package enum ProcedureHalt: Error {
    /// A record is being read. The procedure is run again from its start.
    case stalled
    /// It needs more than this space has: only the group's holder can run it.
    case needsHolder
    /// It needs the time, and no majority has confirmed this node's clock.
    case needsClock
    case fault(TypeFault)
    /// The space has refused a change, and knows why.
    case refused
}

/// What one run of a procedure came to.
package struct ProcedureResult {
    package let answer: ByteBuffer
    /// Its changes are to be undone.
    package let isVoid: Bool

    package init(_ answer: ByteBuffer, isVoid: Bool) { (self.answer, self.isVoid) = (answer, isVoid) }
}

/// Runs procedures. The same objects and the same time must give the same changes: a procedure may be run several times.
package protocol ProcedureRunner: AnyObject {
    /// The body of a procedure that removes some of what its key has left behind (`LeavingPages`).
    var collection: ByteBuffer { get }
    /// The answer that has the sender ask again, as an ordered command.
    var needsHolder: ByteBuffer { get }

    /// - Parameter isWrite: otherwise the procedure may change nothing.
    func run(_ procedure: Procedure, isWrite: Bool, in space: any ObjectSpace) throws(ProcedureHalt) -> ProcedureResult
}

/// What a procedure is lent.
package protocol ObjectSpace: AnyObject {
    var terms: SpaceTerms { get }
    /// The first dot of the next change.
    var nextDot: Dot { get }

    /// Whether one atomic command may use this key together with the request's own.
    func isBeside(_ key: ObjectKey) -> Bool
    /// Advice: these objects are needed next, so that those on disk are read side by side.
    func load(_ keys: [ObjectKey]) throws(ProcedureHalt)
    /// With the procedure's own changes.
    func object(_ key: ObjectKey) throws(ProcedureHalt) -> CausalObject
    func apply(_ change: TypeChange, to key: ObjectKey) throws(ProcedureHalt)
}

/// What does not change while a procedure runs.
package struct SpaceTerms {
    /// The request's key.
    package var home: ObjectKey
    package var partition: PartitionIndex
    package var occasion: Occasion
    package var isClockAgreed = true
    package var round: UInt64 = 0
    /// Whether the bucket has a change feed, which sees only what is written to a key's own object.
    package var isWatched = false
    package var maxKeyBytes = Int.max
    package var maxValueBytes = Int.max
    /// Entries of one change.
    package var maxEntries = Int.max
    /// Bytes that a procedure may answer with, and that it may write.
    package var maxBytes = Int.max
    /// The objects are projections, in which long values are placeholders.
    package var omitsValues = false

    package init(home: ObjectKey, partition: PartitionIndex, occasion: Occasion) {
        (self.home, self.partition, self.occasion) = (home, partition, occasion)
    }
}

/// A type whose keys can have pages: reserved keys of the same group, which only ordered commands write.
package protocol LeavingPages: Sendable {
    /// Whether the key names pages that it has given up. `ReplicatedType.end(of:)` is then `WallTime.ofLeftovers`, or earlier.
    static func hasLeftovers(_ object: CausalObject) -> Bool
}

extension WallTime {
    /// Stands for the end of a key that has given up pages.
    package static var ofLeftovers: WallTime { WallTime(milliseconds: 1) }
}
