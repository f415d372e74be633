// The steps by which the owners of a group order commands (Rules, section 10). All steps of a tick for one peer are one message.

import CoteriePrimitives
import NIOCore

/// Steps of the ordering protocol, under one epoch.
public struct Ordering: Hashable, Sendable {
    public struct Item: Hashable, Sendable {
        public var group: Group
        public var step: OrderingStep

        public init(_ group: Group, _ step: OrderingStep) { (self.group, self.step) = (group, step) }
    }

    public var epoch: Epoch
    public var items: [Item]

    public init(epoch: Epoch, items: [Item]) { (self.epoch, self.items) = (epoch, items) }
}

/// One key's encoded object, with the round in which it left its store.
public struct KeyedObject: Hashable, Sendable {
    public var key: ObjectKey
    public var object: ByteBuffer
    public var round: UInt64

    public init(key: ObjectKey, object: ByteBuffer, round: UInt64) {
        (self.key, self.object, self.round) = (key, object, round)
    }
}

/// One step.
public indirect enum OrderingStep: Hashable, Sendable {
    /// Asks for a promise, and for the objects of these keys.
    case prepare(OrderingBallot, keys: [ObjectKey])
    /// `abandoned`: batches that the sender has proposed in its present incarnation, and has given up without choosing one.
    case promise(OrderingBallot, AcceptorRecord, objects: [KeyedObject], abandoned: [Stamp])
    /// `objects`: those that the receiver has said it lacks. A batch that is not recorded writes nothing.
    case accept(Stamp, OrderedBatch, isRecorded: Bool, objects: [KeyedObject])
    case accepted(Stamp)
    /// The sender needs these objects before it can accept.
    case lacks(Stamp, keys: [ObjectKey])
    /// The sender holds more of these keys than the batch's base.
    case ahead(Stamp, objects: [KeyedObject])
    case chosen(Stamp, batch: Stamp, predecessor: Stamp?)
    /// The sender has promised this higher ballot.
    case superseded(by: OrderingBallot)
    /// The sender cannot take part now.
    case unavailable(OrderingBallot, ErrorCode)
    /// The sender is to let go of the unapplied batch that it accepted under this stamp, and reads that batch's keys first.
    case read(Stamp, keys: [ObjectKey])
    case found(Stamp, objects: [KeyedObject])

    /// About how many bytes of objects and events it carries.
    public var payloadBytes: Int {
        func bytes(_ objects: [KeyedObject]) -> Int { objects.reduce(0) { $0 + $1.object.readableBytes } }
        switch self {
        case .promise(_, let record, let objects, _): return (record.unapplied?.payloadBytes ?? 0) + bytes(objects)
        case .accept(_, let batch, _, let objects): return batch.payloadBytes + bytes(objects)
        case .ahead(_, let objects), .found(_, let objects): return bytes(objects)
        case .prepare, .accepted, .lacks, .chosen, .superseded, .unavailable, .read: return 0
        }
    }
}

extension Ordering: CustomStringConvertible {
    public var description: String { items.map { "\($0.group) \($0.step)" }.joined(separator: "; ") }
}

extension OrderingStep: CustomStringConvertible {
    public var description: String {
        switch self {
        case .prepare(let ballot, let keys): "prepare \(ballot), \(keys.count) keys"
        case .promise(let ballot, let record, _, _):
            "promise \(ballot), \(record.unapplied == nil ? "has" : "holds") \(record.batchID?.description ?? "nothing")"
                + (record.isLost ? ", lost" : "")
        case .accept(let stamp, let batch, let isRecorded, let objects):
            "\(isRecorded ? "accept" : "confirm") \(stamp): \(batch.id) after \(batch.predecessor?.id.description ?? "none")"
                + (batch.isSuspended ? ", suspended" : "")
                + "\(batch.isExempt ? ", exempt" : ""), writes \(batch.writes.map { "\($0.key) \($0.lastDot)" }), "
                + "\(objects.count) objects"
        case .accepted(let stamp): "accepted \(stamp)"
        case .lacks(let stamp, let keys): "lacks \(keys) for \(stamp)"
        case .ahead(let stamp, let objects): "ahead of \(stamp) in \(objects.map(\.key))"
        case .chosen(_, let batch, _): "chosen \(batch)"
        case .superseded(let ballot): "superseded by \(ballot)"
        case .unavailable(let ballot, let code): "unavailable for \(ballot): \(code)"
        case .read(let stamp, let keys): "read \(keys) of \(stamp)"
        case .found(let stamp, _): "found for \(stamp)"
        }
    }
}
