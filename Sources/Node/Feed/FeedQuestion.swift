// The bodies of `feedQuery` and `feedReply`. Only members of one release exchange them.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import CoterieWire
import NIOCore

/// What a poll asks one owner, about any number of its groups.
struct FeedQuestion: Canonical {
    enum Ask {
        /// A position from which the changes to come are reported.
        case start
        /// The next page of changes.
        case page(FeedPosition)
        /// Whether these events are durable.
        case confirm(PartitionClock)
    }

    /// The bucket, and as its key the prefix.
    let scope: ObjectKey
    var asks: [(partition: PartitionIndex, ask: Ask)] = []

    init(scope: ObjectKey) { self.scope = scope }

    func append(to out: inout ByteBuffer) {
        scope.bytes.append(to: &out)
        for (partition, ask) in asks {
            out.writeVarint(UInt64(partition.rawValue))
            switch ask {
            case .start: out.writeVarint(0)
            case .page(let position): out.write(kind: 1, position)
            case .confirm(let clock): out.write(kind: 2, clock)
            }
        }
    }

    init(from reader: inout TypeReader) throws(TypeFault) {
        guard let scope = ObjectKey(encoded: try ByteBuffer(from: &reader)) else { throw reader.fault("no scope") }
        self.scope = scope
        while reader.remaining > 0 {
            let partition = try reader.partition()
            switch try reader.varint("kind") {
            case 0: asks.append((partition, .start))
            case 1: asks.append((partition, .page(try FeedPosition(from: &reader))))
            case 2: asks.append((partition, .confirm(try PartitionClock(from: &reader))))
            default: throw reader.fault("an unknown question")
            }
        }
    }
}

/// Some changes of one group, and the position behind them.
struct FeedPage: Canonical {
    var changes: [FeedChange] = []
    var position: FeedPosition

    init(_ position: FeedPosition) { self.position = position }

    var bytes: Int { changes.reduce(0) { $0 + $1.key.readableBytes + $1.object.payloadBytes } }

    func append(to out: inout ByteBuffer) {
        changes.append(to: &out)
        position.append(to: &out)
    }

    init(from reader: inout TypeReader) throws(TypeFault) {
        (changes, position) = (try [FeedChange](from: &reader), try FeedPosition(from: &reader))
    }
}

/// An owner's answers. It leaves out the groups for which it cannot answer now.
struct FeedAnswer: Canonical {
    enum Finding {
        case unchanged
        /// Other groups have filled the answer.
        case postponed
        case page(FeedPage)
        /// The owner has not handled these events of the position.
        case behind(PartitionClock)
        case tooOld
        case confirmed
    }

    var findings: [(partition: PartitionIndex, finding: Finding)] = []

    init() {}

    func append(to out: inout ByteBuffer) {
        for (partition, finding) in findings {
            out.writeVarint(UInt64(partition.rawValue))
            switch finding {
            case .unchanged: out.writeVarint(0)
            case .postponed: out.writeVarint(1)
            case .page(let page): out.write(kind: 2, page)
            case .behind(let missing): out.write(kind: 3, missing)
            case .tooOld: out.writeVarint(4)
            case .confirmed: out.writeVarint(5)
            }
        }
    }

    init(from reader: inout TypeReader) throws(TypeFault) {
        while reader.remaining > 0 {
            let partition = try reader.partition()
            switch try reader.varint("kind") {
            case 0: findings.append((partition, .unchanged))
            case 1: findings.append((partition, .postponed))
            case 2: findings.append((partition, .page(try FeedPage(from: &reader))))
            case 3: findings.append((partition, .behind(try PartitionClock(from: &reader))))
            case 4: findings.append((partition, .tooOld))
            case 5: findings.append((partition, .confirmed))
            default: throw reader.fault("an unknown finding")
            }
        }
    }
}

extension ByteBuffer {
    fileprivate mutating func write(kind: UInt64, _ value: some Canonical) {
        writeVarint(kind)
        value.append(to: &self)
    }
}

extension TypeReader {
    fileprivate mutating func partition() throws(TypeFault) -> PartitionIndex {
        guard let number = UInt16(exactly: try varint("partition")) else { throw fault("no partition") }
        return PartitionIndex(number)
    }
}
