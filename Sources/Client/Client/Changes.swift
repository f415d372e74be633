// A bucket's change feed.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

extension Bucket {
    /// The changes of the bucket's keys, without end. Each change, delete or expiry is followed by its key in that state or a later one;
    /// a state may come twice.
    ///
    /// ```swift
    /// for try await batch in carts.changes(from: saved.map { .cursor($0) } ?? .snapshot) {
    ///     for change in batch.changes { view[change.key] = change.isDeleted ? nil : try change.values }
    ///     saved = batch.cursor
    /// }
    /// ```
    /// - Parameters:
    ///   - prefix: only keys that begin with it. A cursor is valid for its own bucket and prefix.
    ///   - retryFor: how long the sequence waits for a cluster in trouble before it throws. The last cursor stays valid.
    public func changes(
        prefix: some ByteConvertible = "", from start: FeedStart = .now, retryFor: Duration = .seconds(60)
    ) -> Changes {
        let scope = ObjectKey(type: ByteBuffer(string: type), bucket: ByteBuffer(string: name), key: prefix.storedBytes)
        return Changes(bucket: self, scope: scope, start: start, retryFor: retryFor)
    }
}

/// A key in its state after a change.
public struct Change: Sendable {
    package let objectKey: ObjectKey
    package let object: CausalObject
    fileprivate let bucket: Bucket

    package var client: CoterieClient { bucket.client }

    public var key: ByteBuffer { objectKey.key }

    /// Whether the key was deleted, or has expired.
    public var isDeleted: Bool { object.siblings.isEmpty }

    /// To write over this state with.
    public var context: KeyContext { KeyContext(key: objectKey, vector: object.context) }

    /// The concurrent values, in a bucket of values.
    public var values: [Content] {
        get throws(CoterieError) {
            if let kind = bucket.kind, !kind.holdsContents {
                throw CoterieError(.wrongType, "\(objectKey) has the type \(kind): use value(as:)")
            }
            return try object.contents(of: objectKey).values
        }
    }

    /// The value, in a bucket of a replicated type. For a Redis key use `redisValue()` of the module CoterieRedisTransfer, which also
    /// fetches a large collection.
    public func value<T: ReplicatedType>(as type: T.Type) throws(CoterieError) -> T.Value {
        if let kind = bucket.kind, kind.rawValue != T.name {
            throw CoterieError(.wrongType, "\(objectKey) has the type \(kind), and is used as \(T.name)")
        }
        do {
            return try T.value(of: object)
        } catch {
            throw CoterieError(.unreadableContent, "\(objectKey) cannot be read as \(T.name): \(error)")
        }
    }
}

/// Some changes, and the cursor that resumes behind them.
public struct ChangeBatch: Sendable {
    /// Empty if only the cursor or `isCaughtUp` is new.
    public let changes: [Change]
    public let cursor: FeedCursor
    /// False while further changes are known to wait. A snapshot is complete when this is first true.
    public let isCaughtUp: Bool
}

/// See `Bucket.changes(prefix:from:retryFor:)`. Nothing is fetched ahead, so a slow consumer holds up nothing.
public struct Changes: AsyncSequence, Sendable {
    public typealias Element = ChangeBatch

    fileprivate let bucket: Bucket
    fileprivate let scope: ObjectKey
    fileprivate let start: FeedStart
    fileprivate let retryFor: Duration

    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(feed: self, progress: FeedProgress(from: start)) }

    public struct AsyncIterator: AsyncIteratorProtocol {
        fileprivate let feed: Changes
        fileprivate var progress: FeedProgress
        fileprivate var asked = ContinuousClock.now

        /// Nil once the task is cancelled.
        public mutating func next() async throws(CoterieError) -> ChangeBatch? {
            var pause = progress.isCaughtUp == true ? FeedBatch.pause.caughtUp : .zero
            var answered = ContinuousClock.now
            while true {
                let due = asked + .nanoseconds(pause.nanoseconds)
                if due > .now { try? await Task.sleep(until: due) }
                if Task.isCancelled { return nil }
                asked = .now
                do {
                    let batch = try await feed.poll(progress.nextPoll(of: feed.scope))
                    if progress.take(batch) { return feed.element(of: batch) }
                    (pause, answered) = (FeedBatch.pause.caughtUp, .now)
                } catch {
                    if error.code == .cancelled { return nil }
                    guard error.passesForWatchers, answered.duration(to: .now) < feed.retryFor else { throw error }
                    pause = FeedBatch.pause.failed
                }
            }
        }
    }

    private func poll(_ request: ClientRequest) async throws(CoterieError) -> FeedBatch {
        let reply = try await bucket.client.perform(request)
        do { return try FeedBatch(reply) } catch { throw CoterieError(CoterieError.Code(error.code), error.message) }
    }

    private func element(of batch: FeedBatch) -> ChangeBatch {
        let changes = batch.changes.map {
            Change(objectKey: ObjectKey(in: scope.prefixes.bucket, key: $0.key), object: $0.object, bucket: bucket)
        }
        return ChangeBatch(changes: changes, cursor: batch.cursor, isCaughtUp: batch.isCaughtUp)
    }
}

extension CoterieError {
    package var passesForWatchers: Bool {
        code == .unreachable || ErrorCode.allCases.contains { $0.passesForWatchers && Code($0) == code }
    }
}
