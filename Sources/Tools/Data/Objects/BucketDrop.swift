// Empties a bucket by ordinary deletes, so all that holds for a deleted key holds for a dropped bucket.
//
// A listing has the writes that a majority has acknowledged. A node prefers its own replica, so asking every member in turn also finds
// the writes with fewer copies. A delete reads a majority, which may lack such a value, so the passes go on until one finds nothing.

import CoterieClient
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Synchronization

/// One drop of one bucket.
final class BucketDrop: Sendable {
    private let cluster: KnownCluster
    private let client: CoterieClient
    private let members: [Member]
    private let type: BucketType
    private let bucket: String
    private let deleted = Atomic(0)

    private static let deletesAtOnce = 128
    /// Keys that appear after so many passes are being written.
    private static let mostPasses = 8

    /// - Throws: if the bucket type is unknown, or its keys cannot be deleted.
    init(_ session: DataSession, type name: String, bucket: String) async throws {
        (cluster, client, self.bucket) = (session.cluster, session.client, bucket)
        // The listing waits for the layout, and names the types that there are.
        for try await _ in client.bucket(bucket, type: name).keys() { break }
        guard let layout = client.layout, let type = layout.bucketType(named: name) else {
            throw CommandFailure(.notFound, "the bucket type \(name.printable) was dropped")
        }
        guard type.kind == .redis || (try? TypeRegistry.standard[type.kind.rawValue])?.allowsDelete != false else {
            throw CommandFailure(
                .preconditionFailed,
                "a key of the type \(type.kind) cannot be deleted; coterie type drop removes the whole bucket type")
        }
        self.type = type
        members = layout.members.filter { $0.standing != .lost }
    }

    var tally: String {
        let count = deleted.load(ordering: .relaxed)
        return "\(grouped(count)) \(count == 1 ? "key" : "keys")"
    }

    /// Returns the names of the members that could not be asked.
    func run() async throws -> [String] {
        guard Output.error.isTerminal else { return try await empty() }
        return try await LiveLines.draw(on: .error, while: empty) { [self] _, _ in ["deleted \(tally)"] }
    }

    private func empty() async throws -> [String] {
        for _ in 0 ..< Self.mostPasses {
            let before = deleted.load(ordering: .relaxed)
            // The members' addresses may not be reachable from here. This listing must succeed in any case.
            try await delete(client.bucket(bucket, type: type.name).keys())
            var unasked: [String] = []
            for member in members where await !deleteKeys(listedBy: member) { unasked.append(member.name) }
            if deleted.load(ordering: .relaxed) == before { return unasked }
        }
        throw CommandFailure(
            .failed, "deleted \(tally), and new ones keep appearing: stop the bucket's writers, and drop it again")
    }

    /// False if that has failed.
    private func deleteKeys(listedBy member: Member) async -> Bool {
        guard let lister = try? DataSession(cluster.only(member)).client else { return false }
        let isDone = (try? await delete(lister.bucket(bucket, type: type.name).keys())) != nil
        await lister.close(grace: .zero)
        return isDone
    }

    private func delete(_ keys: Listing<ByteBuffer>) async throws {
        try await withThrowingTaskGroup(of: Void.self) { deletes in
            var begun = 0
            for try await key in keys {
                begun += 1
                if begun > Self.deletesAtOnce { try await deletes.next() }
                deletes.addTask { try await self.delete(key) }
            }
            try await deletes.waitForAll()
        }
    }

    private func delete(_ name: ByteBuffer) async throws {
        let key = ObjectKey(type: ByteBuffer(string: type.name), bucket: ByteBuffer(string: bucket), key: name)
        let operation: CoterieWire.Operation =
            type.kind == .redis
            ? .update(RedisOperation.remove.canonicalBytes(expecting: 1), context: nil, id: nil)
            : .delete(context: nil, condition: nil)
        _ = try await client.perform(ClientRequest(key: key, operation: operation))
        let count = deleted.add(1, ordering: .relaxed).newValue
        if !Output.error.isTerminal, count.isMultiple(of: 100_000) {
            Output.error.line("deleted \(grouped(count)) keys")
        }
    }
}
