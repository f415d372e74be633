// Messages of an epoch that is not known here yet wait until it is. Where the disk does not take the layout, that is long.

import CoterieNodeBase
import CoteriePrimitives
import CoterieTypes
import CoterieWire
import DequeModule
import NIOCore

/// Those that wait, in the order in which they came.
struct EarlyMessages {
    private(set) var waiting: Deque<(message: Message, member: MemberNumber, since: Instant)> = []
    /// Of the values in them.
    private var bytes = 0

    private static let most = 16_384

    /// False where there is no room.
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
        case .storeBatch(let batch): batch.stores.reduce(0) { $0 + $1.object.readableBytes }
        case .request(let request): request.request.operation.valueBytes
        default: 0
        }
    }
}
