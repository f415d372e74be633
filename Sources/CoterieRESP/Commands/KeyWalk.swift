// Keys of the whole cluster, partition by partition, each told by one of its owners. What cannot be listed now is an error,
// never a shorter answer.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieTransport
import CoterieWire
import NIOCore

/// The walk of one command over partitions, with what it has found. Confined to the event loop.
final class KeyWalk: @unchecked Sendable {
    /// Goes on until so many are found, or for so long, and a partition is at its end.
    var wanted = Int.max
    var pause = NIODeadline.distantFuture
    var pattern: Pattern?
    var keepsNames = true

    private(set) var names: [ByteBuffer] = []
    private(set) var count = 0
    private var progress: ListingProgress
    private let start: Int
    private var bytesLeft: Int
    private let deadline: NIODeadline
    private let patience: TimeAmount

    /// About what a name takes in memory besides its bytes, here and in the answer.
    private static let bytesOfEach = 128

    /// - Parameter timeout: for all of it. Without one it lasts as long as pages come.
    init(_ progress: ListingProgress, timeout: TimeSpan?, limits: Limits) {
        self.progress = progress
        start = progress.partition
        bytesLeft = limits.maxHeldBytes
        deadline = timeout.map { .now() + $0.timeAmount } ?? .distantFuture
        patience = (timeout ?? limits.defaultTimeout).timeAmount
    }

    /// The partition to go on with; 0: all were listed.
    var cursor: Int { progress.next == nil ? 0 : progress.partition }

    private var hasEnough: Bool {
        progress.isBetweenPartitions && (count >= wanted || progress.partition > start && .now() >= pause)
    }

    func go(_ then: @escaping @Sendable () throws(RESPError) -> Step) throws(RESPError) -> Step {
        guard !hasEnough, let page = progress.next else { return try then() }
        let due = min(deadline, .now() + patience)
        return .list(page, until: due) { (status) throws(RESPError) in
            guard NIODeadline.now() < due else {
                throw RESPError("TRYAGAIN request timed out: the listing is not complete")
            }
            try self.take(status)
            return try self.go(then)
        }
    }

    private func take(_ status: ListedPage.Status) throws(RESPError) {
        let items: [ListedPage.Item]
        do throws(Failure) { items = try progress.take(status) } catch { throw RESPError(error) }
        let found = pattern.map { pattern in items.filter { pattern.matches($0.name) } } ?? items
        count += found.count
        guard keepsNames else { return }
        for item in found {
            // A few must not hold all of their page.
            names.append(2 * found.count < items.count ? item.name.detached : item.name)
            bytesLeft -= item.name.readableBytes + Self.bytesOfEach
        }
        guard bytesLeft >= 0 else { throw .bad("too many keys for one answer: use SCAN (limits.maxHeldBytes)") }
    }
}
