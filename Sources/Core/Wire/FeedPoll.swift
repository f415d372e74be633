// A watcher's request for the next changes of a bucket, and its answer (docs/internals/change-feed.md).
//
// A poll is a get whose key is the watched prefix, so it is authorised, routed and retried like any read.
//
//     start := 0 (now) | 1 (snapshot) | 2, cursor | 3, cursor (the node may hold the poll)
//     batch := caught up (1 byte), cursor, count, and for each change its key and its object      (bytes behind their lengths)

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import NIOCore

/// A place in a bucket's change feed. It is opaque, has some kilobytes, and resumes through any node.
public struct FeedCursor: Hashable, Sendable, LosslessStringConvertible {
    package let bytes: ByteBuffer

    package init(bytes: ByteBuffer) { self.bytes = bytes }

    /// Reads a `description`. Only a node can tell whether the cursor is whole.
    public init?(_ text: String) {
        guard let bytes = try? Base64URL.decode(text), bytes.readableBytes > 0 else { return nil }
        self.bytes = bytes
    }

    /// In base64url.
    public var description: String { Base64URL.encode(bytes) }
}

/// Where a watcher begins.
public enum FeedStart: Hashable, Sendable {
    /// With the changes from here on.
    case now
    /// With every key that exists, and then the changes.
    case snapshot
    /// With the changes behind a cursor.
    case cursor(FeedCursor)

    package var encoded: ByteBuffer {
        guard case .cursor(let cursor) = self else { return ByteBuffer(integer: self == .now ? 0 : 1 as UInt8) }
        var out = ByteBuffer(integer: 2 as UInt8)
        out.writeImmutableBuffer(cursor.bytes)
        return out
    }

    package init(encoded: ByteBuffer) {
        var bytes = encoded
        let kind = bytes.readInteger(as: UInt8.self)
        self = kind == 0 ? .now : kind == 1 ? .snapshot : .cursor(FeedCursor(bytes: bytes))
    }
}

extension ClientRequest {
    /// A poll of the keys that begin with `scope.key`. Its `ClientReply.answer` is a `FeedBatch`.
    /// - Parameter mayBeHeld: the watcher has caught up, so the node may answer only when something has changed, or after some seconds.
    package init(polling scope: ObjectKey, from start: FeedStart, mayBeHeld: Bool = false, timeout: TimeSpan? = nil) {
        var options = RequestOptions()
        var encoded = start.encoded
        if mayBeHeld, case .cursor = start { encoded.setInteger(Self.heldKind, at: encoded.readerIndex) }
        (options.poll, options.timeout) = (encoded, timeout)
        self.init(key: scope, operation: .get, options: options)
    }

    @inlinable package var isPoll: Bool { parts.options.rare?[0].poll != nil }

    /// Whether this is a poll of a watcher that has caught up.
    package var mayBeHeld: Bool { isPoll && options.poll?.readableBytesView.first == Self.heldKind }

    private static var heldKind: UInt8 { 3 }
}

/// A key in its state after a change.
package struct FeedChange: Canonical, Hashable, Sendable {
    /// Within its bucket.
    package let key: ByteBuffer
    /// As a read shows it. It has no siblings if the key was deleted or has expired.
    package let object: CausalObject

    package init(key: ByteBuffer, object: CausalObject) { (self.key, self.object) = (key, object) }

    package func append(to out: inout ByteBuffer) {
        key.append(to: &out)
        object.encoded().append(to: &out)
    }

    package init(from reader: inout TypeReader) throws(TypeFault) {
        key = try ByteBuffer(from: &reader)
        let bytes = try ByteBuffer(from: &reader)
        guard let object = try? CausalObject(decoding: bytes) else { throw reader.fault("an object is malformed") }
        self.object = object
    }
}

/// The answer to a poll.
package struct FeedBatch: Canonical, Hashable, Sendable {
    package let changes: [FeedChange]
    /// Resumes behind these changes.
    package let cursor: FeedCursor
    /// False if further changes are known to wait.
    package let isCaughtUp: Bool

    /// The least time from the start of a poll to the next: after a batch that is caught up, and after a failure that may pass.
    package static let pause = (caughtUp: TimeSpan.milliseconds(100), failed: TimeSpan.milliseconds(500))

    package init(changes: [FeedChange], cursor: FeedCursor, isCaughtUp: Bool) {
        (self.changes, self.cursor, self.isCaughtUp) = (changes, cursor, isCaughtUp)
    }

    package init(_ reply: ClientReply) throws(Failure) {
        if let failure = reply.result.failure { throw failure }
        guard let bytes = reply.answer, let batch = try? Self(decoding: bytes, as: "a batch of changes") else {
            throw Failure(.badRequest, "this node has no change feed: upgrade the cluster")
        }
        self = batch
    }

    package func append(to out: inout ByteBuffer) {
        isCaughtUp.append(to: &out)
        cursor.bytes.append(to: &out)
        changes.append(to: &out)
    }

    package init(from reader: inout TypeReader) throws(TypeFault) {
        isCaughtUp = try Bool(from: &reader)
        cursor = FeedCursor(bytes: try ByteBuffer(from: &reader))
        changes = try [FeedChange](from: &reader)
    }
}

/// What a watcher knows between two polls.
package struct FeedProgress: Sendable {
    package private(set) var next: FeedStart
    /// Nil before the first batch.
    package private(set) var isCaughtUp: Bool?

    package init(from start: FeedStart) { next = start }

    package func nextPoll(of scope: ObjectKey) -> ClientRequest {
        ClientRequest(polling: scope, from: next, mayBeHeld: isCaughtUp == true)
    }

    /// Returns whether the batch tells the consumer anything new.
    package mutating func take(_ batch: FeedBatch) -> Bool {
        defer { (next, isCaughtUp) = (.cursor(batch.cursor), batch.isCaughtUp) }
        return !batch.changes.isEmpty || batch.isCaughtUp != isCaughtUp || next != .cursor(batch.cursor)
    }
}

extension ErrorCode {
    /// Whether a poll that has failed so may succeed later, with the same cursor.
    package var passesForWatchers: Bool {
        [.insufficientReplicas, .timeout, .overloaded, .notInSync, .wrongEpoch, .shuttingDown, .ownerLost].contains(
            self)
    }
}
