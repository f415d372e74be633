// Messages of an unknown epoch wait until this node has learnt the layout. That takes long if the disk does not accept the layout.

import CoterieNodeBase
import CoteriePrimitives
import CoterieTypes
import CoterieWire
import DequeModule
import NIOCore

/// The waiting messages, in the order of their arrival.
struct EarlyMessages {
    private(set) var waiting: Deque<(message: Message, member: MemberNumber, since: Instant)> = []
    /// The size of the values in the waiting messages.
    private var bytes = 0

    private static let most = 16_384

    /// Returns false if the queue is full.
    mutating func add(_ message: Message, from member: MemberNumber, at now: Instant, mostBytes: Int) -> Bool {
        guard waiting.count < Self.most, bytes < mostBytes else { return false }
        waiting.append((message, member, now))
        bytes += message.valueBytes
        return true
    }

    mutating func forget(olderThan age: TimeSpan, at now: Instant) {
        while let first = waiting.first, now - first.since > age { bytes -= waiting.removeFirst().message.valueBytes }
    }
}

extension Message {
    fileprivate var valueBytes: Int {
        switch self {
        case .store(let store): store.object.readableBytes
        case .storeBatch(let batch): batch.rows.bytes.readableBytes
        case .request(let request): request.request.valueBytes
        default: 0
        }
    }
}
