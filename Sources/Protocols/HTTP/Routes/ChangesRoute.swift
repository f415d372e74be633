// A bucket's change feed as server-sent events (the HTML standard, section 9.2). The next poll waits until the client has taken the
// last one's events, so nothing piles up for a slow client.

import CoterieGateway
import CoteriePrimitives
import CoterieRing
import CoterieWire
import HTTPTypes
import NIOCore

extension Routes {
    private static let cursorLimit = Call.BodyLimit(bytes: 8 << 20, what: "the cursor", name: "of a cursor")
    /// Only a write shows that the client has gone, and proxies end silent connections.
    private static let heartbeat = Duration.seconds(5)

    /// The first poll precedes the status, so that a wrong request or an old cursor is an ordinary error.
    func watch(_ call: Call, _ path: BucketPath, _ query: Query) async throws -> Answer {
        let kind = try bucketType(path.type).kind
        let scope = ObjectKey(type: path.type, bucket: path.bucket, key: query.bytes("prefix") ?? ByteBuffer())
        let start = try await start(of: call, query)
        let first: FeedBatch
        do throws(Failure) {
            first = try await poll(ClientRequest(polling: scope, from: start))
        } catch {
            throw Problem(error.code.httpStatus, error.code.description, error.message)
        }
        var answer = Answer(.ok, contentType: "text/event-stream") { [self] write in
            try await stream(scope, kind, from: first, to: write)
        }
        answer.headers[.cacheControl] = "no-store"
        return answer
    }

    private func start(of call: Call, _ query: Query) async throws -> FeedStart {
        let resuming = "to resume a feed, POST the cursor of its last cursor event as the body"
        let wantsSnapshot = try RequestParameters.boolean(query, "snapshot") == true
        guard call.method == .post else {
            // Without its cursor, the stream would go on behind a gap.
            guard !call.headers.contains(.lastEventID), query["cursor"] == nil else { throw Problem.bad(resuming) }
            return wantsSnapshot ? .snapshot : .now
        }
        let text = String(buffer: try await call.body(Self.cursorLimit))
        guard let cursor = FeedCursor(String(text.filter { !$0.isWhitespace })) else {
            throw Problem.bad("the body is no cursor: \(resuming)")
        }
        return .cursor(cursor)
    }

    private func poll(_ request: ClientRequest) async throws(Failure) -> FeedBatch {
        if isStopping() { throw Failure(.shuttingDown, "this node is stopping: resume through another") }
        return try FeedBatch(await data.perform(request))
    }

    private func stream(_ scope: ObjectKey, _ kind: TypeKind, from first: FeedBatch, to write: Answer.Write)
        async throws
    {
        var (progress, outcome) = (FeedProgress(from: .now), Result<FeedBatch, Failure>.success(first))
        var (written, asked, isWaiting) = (ContinuousClock.now, ContinuousClock.now, false)
        while true {
            var (events, pause) = (ByteBuffer(), TimeSpan.zero)
            switch outcome {
            case .success(let batch):
                if progress.take(batch) || isWaiting { events = self.events(of: batch, scope, kind) }
                (pause, isWaiting) = (batch.isCaughtUp ? FeedBatch.pause.caughtUp : .zero, false)
            case .failure(let failure):
                let passes = failure.code.passesForWatchers && failure.code != .shuttingDown
                let data = ["code": failure.code.description, "detail": failure.message]
                if !passes { return try await write(Self.event("error", data)) }
                if !isWaiting { events = Self.event("waiting", data) }
                (pause, isWaiting) = (FeedBatch.pause.failed, true)
            }
            if events.readableBytes == 0, written.duration(to: .now) >= Self.heartbeat { events.writeString(":\n\n") }
            if events.readableBytes > 0 {
                try await write(events)
                written = .now
            }
            let next = asked + .nanoseconds(pause.nanoseconds)
            if next > .now { try await Task.sleep(until: next) }
            asked = .now
            do throws(Failure) { outcome = .success(try await poll(progress.nextPoll(of: scope))) } catch {
                outcome = .failure(error)
            }
        }
    }

    private func events(of batch: FeedBatch, _ scope: ObjectKey, _ kind: TypeKind) -> ByteBuffer {
        var out = ByteBuffer()
        for change in batch.changes {
            let key = ObjectKey(in: scope.prefixes.bucket, key: change.key)
            out.writeImmutableBuffer(
                Self.event("change", ChangeJSON(change.object, of: key, kind: kind, types: gateway.info.types)))
        }
        out.writeImmutableBuffer(Self.event("cursor", CursorJSON(batch.cursor, isCaughtUp: batch.isCaughtUp)))
        return out
    }

    /// JSON has no line break but its last, so no stored text can begin an event of its own.
    ///
    /// A client that reconnects by itself sends the last id, and is refused. Every event has the id, because some clients take ids only from
    /// events with data, or only from the last event.
    private static func event(_ name: String, _ data: some Encodable) -> ByteBuffer {
        var out = ByteBuffer(string: "event: \(name)\ndata: ")
        out.writeImmutableBuffer(Answer(.ok, json: data).body)
        out.writeString("id: 0\n\n")
        return out
    }
}
