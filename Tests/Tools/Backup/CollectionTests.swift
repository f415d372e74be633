// A collection in pages is saved as its holder reads it.

import CoterieAPI
import CoterieCausality
import CoterieCommandSupport
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore
import Synchronization
import Testing

@testable import CoterieBackup

@Suite struct CollectionTests {
    private let holders: Holders
    private let folder = Folder()

    /// The owners have an object that names a tree.
    init() throws {
        holders = try Holders()
        let minter = ReplicaID(member: holders.owners[0], incarnation: Incarnation(nonce: 1)).ordered
        var object = CausalObject()
        let change = try RedisUnion.change(
            .tree(.list, id: 7), of: object, Occasion(minter: minter, now: WallTime(milliseconds: 1)))
        object.apply(try #require(try change.event(on: object, first: Dot(minter, 1), observed: nil)))
        let key = ObjectKey(type: "redis", bucket: "redis", key: "jobs")
        for owner in holders.owners { holders.change(owner) { $0.records[.replica] = [key: object] } }
    }

    private func list(_ elements: String...) -> RedisValue {
        RedisValue(.list(elements.map { ByteBuffer(string: $0) }), until: WallTime(milliseconds: 9))
    }

    private func saved(in name: String) throws -> [RedisValue] {
        var keys = try SelectedKeys(
            BackupChain(checking: folder[name], progress: BackupProgress()), Holders.group, BackupSelection())
        return try keys.next().compactMap { if case .collection(let value) = $0.value { value } else { nil } }
    }

    @Test func anIncrementalBackupSeesAChangeOfThePagesAlone() async throws {
        holders.paged.withLock { $0 = list("a") }
        try await holders.save(to: folder["a"])
        #expect(try await holders.save(to: folder["b"], base: folder["a"]).changed == 0)
        holders.paged.withLock { $0 = list("a", "b") }
        #expect(try await holders.save(to: folder["c"], base: folder["b"]).changed == 1)
        holders.paged.withLock { $0 = RedisValue(.nothing) }
        #expect(try await holders.save(to: folder["d"], base: folder["c"]).deleted == 1)
        #expect(try ["b", "c", "d"].map(saved) == [[list("a")], [list("a", "b")], []])
    }

    @Test func anUnreadableCollectionFailsTheBackup() async throws {
        let failure = await #expect(throws: CommandFailure.self) { try await holders.save(to: folder["a"]) }
        #expect(failure?.message.contains("jobs") == true)
    }
}
