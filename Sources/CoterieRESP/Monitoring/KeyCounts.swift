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
        /// By database.
        let keys: [Int]
        let began: NIODeadline
    }

    private let state = Mutex<(last: Count?, due: NIODeadline)>((nil, .distantPast))

    private static let shortestPause = TimeAmount.seconds(10)
    /// A pause is so many times as long as the count before it.
    private static let pauseFactor: Int64 = 50

    /// The last count, if there is one. Begins the next if that is due. To be called on the gateway's event loop.
    func ask(through node: ClientGateway) -> Count? {
        let now = NIODeadline.now()
        let (last, isDue) = state.withLock { state in
            let isDue = state.due <= now
            if isDue { state.due = .distantFuture }
            return (state.last, isDue)
        }
        if isDue { beginDatabase(after: [], through: node, began: now) }
        return last
    }

    /// - Parameter counted: the keys of the databases before it.
    private func beginDatabase(after counted: [Int], through node: ClientGateway, began: NIODeadline) {
        guard counted.count < Database.all.count else { return end(with: counted, began: began) }
        guard let pages = try? KeyPages(of: Database.all[counted.count].bucket, in: node.layout) else {
            return end(with: nil, began: began)
        }
        count(pages.counting, after: counted, through: node, began: began)
    }

    private func count(_ progress: CountProgress, after counted: [Int], through node: ClientGateway, began: NIODeadline)
    {
        guard let page = progress.next else {
            return beginDatabase(after: counted + [progress.count], through: node, began: began)
        }
        node.list(toCount: page, until: .now() + node.limits.defaultTimeout.timeAmount) { status in
            var progress = progress
            guard (try? progress.take(status)) != nil else { return self.end(with: nil, began: began) }
            self.count(progress, after: counted, through: node, began: began)
        }
    }

    /// - Parameter keys: nil if the count has failed.
    private func end(with keys: [Int]?, began: NIODeadline) {
        let now = NIODeadline.now()
        state.withLock { state in
            if let keys { state.last = Count(keys: keys, began: began) }
            state.due = now + max(Self.shortestPause, (now - began) * Self.pauseFactor)
        }
    }
}
