// The numbers of keys that `INFO` tells. The owners of all databases have to be asked, and `INFO` must not wait for them. So that happens
// in the background, only when somebody asks, and for a small share of the time.

import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore
import Synchronization

/// The last count of one node. Any thread.
final class KeyCounts: Sendable {
    struct Count: Sendable {
        /// Both by database.
        var keys: [Int] = []
        var expiring: [ExpiringKeys] = []
        let began: NIODeadline
        /// The partitions of database 0 that are counted; nil: all.
        fileprivate var share: [Range<Int>]?
    }

    private let coversOwnSlots: Bool
    private let state = Mutex<(last: Count?, due: NIODeadline)>((nil, .distantPast))

    private static let shortestPause = TimeAmount.seconds(10)
    /// A pause is so many times as long as the count before it.
    private static let pauseFactor: Int64 = 50

    /// - Parameter coversOwnSlots: database 0 is counted only in the slots that `CLUSTER` gives to this node.
    init(coversOwnSlots: Bool) { self.coversOwnSlots = coversOwnSlots }

    /// The last count, if there is one. Begins the next if that is due. To be called on the gateway's event loop.
    func ask(through node: ClientGateway) -> Count? {
        let now = NIODeadline.now()
        let (last, isDue) = state.withLock { state in
            let isDue = state.due <= now
            if isDue { state.due = .distantFuture }
            return (state.last, isDue)
        }
        if isDue, coversOwnSlots {
            node.findListeners(ownHost: "") { map in
                guard let share = map.partitions(of: node.info.member) else { return self.end(with: nil, began: now) }
                self.beginDatabase(after: Count(began: now, share: share), through: node)
            }
        } else if isDue {
            beginDatabase(after: Count(began: now), through: node)
        }
        return last
    }

    /// - Parameter counted: has the keys of the databases before it.
    private func beginDatabase(after counted: Count, through node: ClientGateway) {
        guard counted.keys.count < Database.all.count else {
            // An owner that has counted keys knows their deadlines.
            return node.broadcast(ServerTopic.whatExpires.broadcast()) { answers in
                var counted = counted
                counted.expiring = ExpiringKeys.sums(of: answers, within: counted.share)
                self.end(with: counted, began: counted.began)
            }
        }
        let bucket = Database.all[counted.keys.count].bucket
        guard let pages = try? KeyPages(of: bucket, in: node.layout, within: counted.share) else {
            return end(with: nil, began: counted.began)
        }
        count(pages.counting, after: counted, through: node)
    }

    private func count(_ progress: CountPages, after counted: Count, through node: ClientGateway) {
        guard let page = progress.next else {
            var counted = counted
            counted.keys.append(progress.count)
            return beginDatabase(after: counted, through: node)
        }
        node.list(toCount: page, until: .now() + node.limits.defaultTimeout.timeAmount) { status in
            var progress = progress
            guard (try? progress.take(status)) != nil else { return self.end(with: nil, began: counted.began) }
            self.count(progress, after: counted, through: node)
        }
    }

    /// - Parameter count: nil if the count has failed.
    private func end(with count: Count?, began: NIODeadline) {
        let now = NIODeadline.now()
        state.withLock { state in
            if let count { state.last = count }
            state.due = now + max(Self.shortestPause, (now - began) * Self.pauseFactor)
        }
    }
}
