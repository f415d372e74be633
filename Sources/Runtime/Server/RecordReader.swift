// Reads a page of a node's own records for a backup, a few at a time, so that requests are served in between.

import CoterieCausality
import CoterieHTTP
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import NIOCore

/// Any thread.
struct RecordReader {
    let core: NodeCore
    let source: RecordSource
    let group: Group

    /// Requests wait while so many keys are read.
    private static let keysAtOnce = 250
    /// A page ends once it has so many keys, or bytes.
    private static let page = (keys: 5_000, bytes: 4 << 20)
    /// Longer than the takeover of a dead holder's batch.
    private static let patience = Duration.seconds(5)

    func page(from start: ByteBuffer) async throws(Failure) -> RecordPage {
        if source == .hints, start.readableBytes == 0 { try await awaitOrderedWrites() }
        let round = await core.look { $0.round }
        var page = RecordPage(epoch: core.layout.epoch, rounds: round ... round, next: start)
        var room = Self.page.bytes
        while let start = page.next, page.records.count < Self.page.keys, room > 0 {
            let stretch = try await keys(from: start, bytes: room, under: page.epoch)
            for (key, result) in zip(stretch.keys, await read(stretch.keys)) {
                switch result {
                case .object(let object) where !object.isEmpty:
                    let bytes = object.encoded()
                    page.records.append(StoredRecord(key, bytes))
                    room -= bytes.readableBytes + key.bytes.readableBytes
                case .failed(let failure) where failure.code == .corrupt: page.records.append(StoredRecord(key, nil))
                case .failed(let failure) where failure.code != .unknownBucketType: throw failure
                default: break
                }
            }
            page.next = stretch.next
        }
        page.rounds = round ... (await core.look { $0.round })
        guard core.layout.epoch == page.epoch else { throw Self.refusal(.wrongEpoch) }
        return page
    }

    private static func refusal(_ code: ErrorCode) -> Failure { Failure(code, "the partition cannot be read here now") }

    /// Only for the batch that is unapplied now, so a busy key cannot starve the backup.
    private func awaitOrderedWrites() async throws(Failure) {
        guard let write = await core.look({ $0.unappliedWrite(in: group) }) else { return }
        let deadline = ContinuousClock.now + Self.patience
        while await core.look({ $0.unappliedWrite(in: group) }) == write {
            guard .now < deadline, (try? await Task.sleep(for: .milliseconds(5))) != nil else {
                throw Failure(.timeout, "an ordered write of the partition is undecided")
            }
        }
    }

    private func keys(from start: ByteBuffer, bytes: Int, under epoch: Epoch) async throws(Failure) -> StoredKeys {
        let found: Result<StoredKeys, Failure> = await core.look { machine in
            guard machine.layout.epoch == epoch else { return .failure(Self.refusal(.wrongEpoch)) }
            if source == .hints {
                return .success(machine.hintedKeys(in: group, from: start, limit: Self.keysAtOnce, bytes: bytes))
            }
            if let code = machine.objection(toReading: group) { return .failure(Self.refusal(code)) }
            return .success(machine.keys(in: group, from: start, limit: Self.keysAtOnce, bytes: bytes))
        }
        return try found.get()
    }

    /// In the order of the keys, though records that lie on disk come later than others.
    private func read(_ keys: [ObjectKey]) async -> [ClientResult] {
        guard !keys.isEmpty else { return [] }
        return await withCheckedContinuation { done in
            let gathered = Gathered(keys.count, done)
            core.eventLoop.execute {
                for (place, key) in keys.enumerated() {
                    let take: @Sendable (ClientReply) -> Void = { gathered.take($0.result, at: place) }
                    if source == .hints { core.inspectHints(key, in: group, take) } else { core.inspect(key, take) }
                }
            }
        }
    }

    /// Confined to the node's event loop.
    private final class Gathered: @unchecked Sendable {
        private var results: [ClientResult]
        private var missing: Int
        private let done: CheckedContinuation<[ClientResult], Never>

        init(_ count: Int, _ done: CheckedContinuation<[ClientResult], Never>) {
            (results, missing, self.done) = (Array(repeating: .object(CausalObject()), count: count), count, done)
        }

        func take(_ result: ClientResult, at place: Int) {
            results[place] = result
            missing -= 1
            if missing == 0 { done.resume(returning: results) }
        }
    }
}
