// Keys of the whole cluster, partition by partition, each told by one of its owners. What cannot be listed now is an error,
// never a shorter answer.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieTransport
import CoterieWire
import NIOCore

/// The walk of one command over partitions, with what it has found. Confined to the event loop.
final class KeyWalk: @unchecked Sendable {
    /// Goes on until so many are found, or for so long.
    var wanted = Int.max
    var pause = NIODeadline.distantFuture
    var pattern: Pattern?
    var keepsNames = true
    /// Whether pages are cut so that no more than `wanted` are found.
    var isExact = false

    private(set) var names: [ByteBuffer] = []
    private(set) var count = 0
    private(set) var pages: KeyPages
    private var bytesLeft: Int
    private let deadline: NIODeadline
    private let pageTimeout: TimeAmount

    /// About what a name takes in memory besides its bytes, here and in the answer.
    private static let bytesOfEach = 128

    /// So many names fit into one answer, however long they are.
    static func namesThatFit(_ limits: Limits) -> Int {
        max(1, limits.maxHeldBytes / (limits.maxKeyBytes + bytesOfEach))
    }

    /// - Parameter timeout: for all of it. Without one it lasts as long as pages come.
    init(_ pages: KeyPages, timeout: TimeSpan?, limits: Limits) {
        self.pages = pages
        bytesLeft = limits.maxHeldBytes
        deadline = timeout.map { .now() + $0.timeAmount } ?? .distantFuture
        pageTimeout = (timeout ?? limits.defaultTimeout).timeAmount
    }

    /// Takes one page at least, if there is one.
    func go(_ then: @escaping @Sendable () throws(RESPError) -> Step) throws(RESPError) -> Step {
        if isExact { pages.limit(to: wanted - count) }
        guard let page = pages.next else { return try then() }
        return ask(for: page) { (status) throws(RESPError) in
            try self.take(status)
            if self.count >= self.wanted || .now() >= self.pause { return try then() }
            return try self.go(then)
        }
    }

    /// Answers with the owners' count of all keys, and lists none.
    func sum(_ progress: CountPages) -> Step {
        guard let page = progress.next else { return .answer(.count(progress.count)) }
        return ask(for: page) { (status) throws(RESPError) in
            var progress = progress
            do throws(Failure) { try progress.take(status) } catch { throw RESPError(error) }
            return self.sum(progress)
        }
    }

    private func ask(
        for page: ListPage, then: @escaping @Sendable (ListedPage.Status) throws(RESPError) -> Step
    ) -> Step {
        let due = min(deadline, .now() + pageTimeout)
        return .list(page, until: due) { (status) throws(RESPError) in
            guard NIODeadline.now() < due else {
                throw RESPError("TRYAGAIN request timed out: the listing is not complete")
            }
            return try then(status)
        }
    }

    private func take(_ status: ListedPage.Status) throws(RESPError) {
        let listed = try pages.take(status)
        let found = pattern.map { pattern in listed.filter { pattern.matches($0) } } ?? listed
        count += found.count
        guard keepsNames else { return }
        for name in found {
            // A few must not hold all of their page.
            names.append(2 * found.count < listed.count ? name.detached : name)
            bytesLeft -= name.readableBytes + Self.bytesOfEach
        }
        guard bytesLeft >= 0 else { throw .bad("too many keys for one answer: use SCAN (limits.maxHeldBytes)") }
    }
}
