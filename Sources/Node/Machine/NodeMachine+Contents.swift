// What a node holds, as a backup asks for it. None of it changes the node.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

extension NodeMachine {
    /// See `Replica.keys`.
    public func keys(in group: Group, from start: ByteBuffer, limit: Int, bytes: Int) -> StoredKeys {
        replica.keys(in: group, from: start, limit: limit, bytes: bytes)
    }

    /// See `Replica.hintedKeys`.
    public func hintedKeys(in group: Group, from start: ByteBuffer, limit: Int, bytes: Int) -> StoredKeys {
        replica.hintedKeys(in: group, from: start, limit: limit, bytes: bytes)
    }

    /// Why the own replica of the group cannot be read now; nil if it can.
    public func objection(toReading group: Group) -> ErrorCode? {
        view.owns(group) ? replica.reader.objection : .notOwner
    }

    /// This member's durable round, which only grows (`Rounds`).
    public var round: UInt64 { view.rounds.current }

    /// A dot of the ordered writes that this node has accepted and not applied. They may be acknowledged already.
    public func unappliedWrite(in group: Group) -> Dot? { replica.acceptors[group]?.unapplied?.writes.first?.lastDot }

    /// What operators have set for buckets and bucket types.
    public var propertyOverrides: [PropertiesUpdate] { view.properties.overrides }
}
