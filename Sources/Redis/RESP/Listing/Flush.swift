// Removes all keys of some buckets, a page at a time. It is not atomic, and it goes on if its client leaves: nobody could be told that
// it had stopped halfway.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieTransport
import CoterieWire
import NIOCore

/// One `FLUSHDB`, `FLUSHALL` or `SCRIPT FLUSH`. Confined to the event loop.
final class Flush: @unchecked Sendable {
    typealias Done = @Sendable (RESPError?) -> Void

    private let client: RESPClient
    private var buckets: ArraySlice<(prefix: ByteBuffer, pages: KeyPages)>
    /// Of the current page, those that are not asked for yet.
    private var keys: ArraySlice<ObjectKey> = []
    private var underWay = 0
    private var removed = 0
    private var failure: RESPError?

    /// Whether the words from this place on are `ASYNC`, `SYNC` or none. The answer waits for the removal in any case.
    static func hasOnlyMode(_ arguments: Arguments, from place: Int) -> Bool {
        arguments.count == place || arguments.count == place + 1 && ["ASYNC", "SYNC"].contains(arguments.word(place))
    }

    /// Refuses a user that may not write every key of these buckets.
    init(_ buckets: [ByteBuffer], within share: [Range<Int>]? = nil, for client: RESPClient) throws(RESPError) {
        guard buckets.allSatisfy(RedisRights(client.node.session.rights).writesAll) else {
            throw RESPError("NOPERM a flush needs the role write for all keys that it could remove")
        }
        self.buckets = try buckets.map { (bucket) throws(RESPError) in
            (bucket, try KeyPages(of: bucket, in: client.node.layout, within: share))
        }[...]
        self.client = client
    }

    /// Calls back once, and not before it returns.
    func run(_ done: @escaping Done) {
        while failure == nil, underWay < Gathering.askedAtOnce, let key = keys.popFirst() { remove(key, done) }
        guard underWay == 0 else { return }
        if let failure {
            return done(
                RESPError("\(failure); the flush is not complete, and has removed \(removed) keys: send it again"))
        }
        while let bucket = buckets.first {
            if let page = bucket.pages.next { return list(page, of: bucket.prefix, done) }
            buckets.removeFirst()
        }
        done(nil)
    }

    private func list(_ page: ListPage, of bucket: ByteBuffer, _ done: @escaping Done) {
        client.node.list(page.reading(client.options.r), until: .now() + client.timeLimit.timeAmount) { [self] status in
            do throws(RESPError) {
                keys = try buckets[buckets.startIndex].pages.take(status).map { ObjectKey(in: bucket, key: $0) }[...]
            } catch {
                failure = error
            }
            run(done)
        }
    }

    private func remove(_ key: ObjectKey, _ done: @escaping Done) {
        let removal = RedisProcedure(.commands([Arguments([ByteBuffer(string: "DEL"), key.key])]))
        underWay += 1
        client.perform(client.requests.running(removal, at: key, isWrite: true, .always), from: nil) {
            [self] reply in
            underWay -= 1
            do throws(RESPError) {
                let answer = try Requests.orderedAnswer(reply, isWrite: true).replies.first
                if case .error(let error) = answer { throw error }
                if answer == .integer(1) { removed += 1 }
            } catch {
                failure = failure ?? error
            }
            run(done)
        }
    }
}
