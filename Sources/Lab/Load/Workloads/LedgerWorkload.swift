// A workload that keeps a ledger: for each key, the last number whose write was acknowledged. A read may find a later number, from a
// write whose outcome is unknown. It must not find only earlier ones, or nothing.

import CoterieCausality
import CoteriePrimitives
import CoterieWire
import NIOCore
import Synchronization

/// Each turn writes one key and reads the next. A key has one write in flight at most. Several loads may use the ledger, one after
/// the other. Other protocols than the native one write without a context, so they need a type whose last write wins.
package final class LedgerWorkload: LoadWorkload, Sendable {
    private struct Entry {
        var acknowledged = 0
        var tried = 0
        var context: VersionVector?
        var isBeingWritten = false
    }

    private struct State {
        var entries: [Entry]
        var nextKey = 0
        /// By session. A read has the number that it must find at least.
        var asked: [(key: Int, least: Int?)] = []
        var acknowledgedKeys = 0
        var staleReads = 0
    }

    package let keys: KeySpace
    private let options: RequestOptions
    private let pause: TimeSpan
    private let state: Mutex<State>

    /// - Parameter pause: between two turns of a session.
    package init(_ keys: KeySpace, options: RequestOptions = RequestOptions(), pause: TimeSpan = .zero) {
        (self.keys, self.options, self.pause) = (keys, options, pause)
        state = Mutex(State(entries: Array(repeating: Entry(), count: keys.count)))
    }

    /// How many keys have an acknowledged write.
    package var acknowledgedKeys: Int { state.withLock { $0.acknowledgedKeys } }
    /// Reads that missed a write that was acknowledged before they were sent.
    package var staleReads: Int { state.withLock { $0.staleReads } }

    package func next(in session: Int, due: Instant) -> LoadStep {
        let request: LoadRequest? = state.withLock { state in
            let key = state.nextKey
            state.nextKey = (key + 1) % keys.count
            guard !state.entries[key].isBeingWritten else { return nil }
            state.entries[key].isBeingWritten = true
            state.entries[key].tried += 1
            state.asked.set((key, nil), ofSession: session)
            let entry = state.entries[key]
            return .put(keys[key], ByteBuffer(string: "\(entry.tried)"), context: entry.context, options)
        }
        return request.map(LoadStep.send) ?? .pause(.milliseconds(1))
    }

    package func answered(_ reply: LoadReply, in session: Int, due: Instant, at now: Instant) -> LoadStep {
        let read: Int? = state.withLock { state in
            let (key, least) = state.asked[session]
            if let least {
                if reply.failure == nil, Self.newest(in: reply) < least { state.staleReads += 1 }
                return nil
            }
            state.entries[key].isBeingWritten = false
            if reply.failure == nil {
                if state.entries[key].acknowledged == 0 { state.acknowledgedKeys += 1 }
                state.entries[key].acknowledged = state.entries[key].tried
                state.entries[key].context = reply.context
            }
            state.asked[session] = (state.nextKey, state.entries[state.nextKey].acknowledged)
            return state.nextKey
        }
        return read.map { .send(.get(keys[$0], options)) } ?? .pause(pause)
    }

    private static func newest(in reply: LoadReply) -> Int {
        reply.values.compactMap { Int(String(buffer: $0)) }.max() ?? 0
    }

    /// Returns when every key has an acknowledged write, or when no key has got its first one for ten seconds.
    package func awaitEveryKey() async throws {
        var (most, since) = (0, ContinuousClock.now)
        while acknowledgedKeys < keys.count, since.duration(to: .now) < .seconds(10) {
            if acknowledgedKeys > most { (most, since) = (acknowledgedKeys, .now) }
            try await Task.sleep(for: .milliseconds(50))
        }
    }

    /// Reads every key that has an acknowledged write, and names those whose write is missing. Throws if a read fails.
    package func lostWrites(through client: any LoadClient, options: RequestOptions) async throws -> [String] {
        let expected = state.withLock { $0.entries.map(\.acknowledged) }
        var (asked, lost): ([Int], [String]) = ([], [])
        let reading = SequenceWorkload(keys.indices.filter { expected[$0] > 0 }, retries: 0) { [keys] key, session in
            asked.set(key, ofSession: session)
            return .get(keys[key], options)
        } answered: { [keys] reply, session in
            let (key, newest) = (asked[session], Self.newest(in: reply))
            guard reply.failure == nil, newest < expected[key] else { return nil }
            lost.append("\(keys[key]): \(expected[key]) acknowledged, \(newest) read")
            return nil
        }
        await Load(reading, through: client, arrival: .closed(sessions: 16)).run()
        try Task.checkCancellation()
        if let failure = reading.failure { throw failure }
        return lost.sorted()
    }
}
