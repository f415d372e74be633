// A cluster's records in memory, as a backup asks for them.

import CoterieAPI
import CoterieCausality
import CoteriePrimitives
import CoterieRedisTransfer
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import Foundation
import NIOCore
import Synchronization

@testable import CoterieBackup

/// Four members and one partition, so one member owns nothing.
final class Holders: RecordHolders {
    struct Node {
        var records: [RecordSource: [ObjectKey: CausalObject]] = [:]
        var lost: Set<ObjectKey> = []
        var isDown = false
        var epoch = Epoch(1)
        var round: UInt64 = 1
    }

    let layout: Layout
    let nodes: Mutex<[MemberNumber: Node]>
    /// Runs after each page, with all nodes.
    let afterPage = Mutex<(@Sendable (RecordSource, inout [MemberNumber: Node]) -> Void)?>(nil)

    /// What any key in pages reads as; nil: it cannot be read.
    let paged = Mutex<RedisValue?>(nil)

    static let group = Group(partition: PartitionIndex(0), n: 3)

    init() throws {
        let members = (1 ... 4).map {
            Member(
                number: MemberNumber(UInt32($0)), name: "n\($0)", zone: "z", weight: 1,
                peer: Endpoint(host: "127.0.0.1", port: $0), http: Endpoint(host: "127.0.0.1", port: 10 + $0))
        }
        layout = try Layout(
            first: ClusterDefinition(
                name: "test", partitions: 1, replicas: 3, members: members,
                bucketTypes: [
                    BucketType(name: "default", n: 3, kind: .siblings), BucketType(name: "cache", n: 1, kind: .lww),
                    BucketType(name: "redis", n: 3, kind: .redis),
                ]))
        nodes = Mutex(Dictionary(uniqueKeysWithValues: members.map { ($0.number, Node()) }))
    }

    var owners: [MemberNumber] { layout.slots(of: PartitionIndex(0)) }
    var stranger: MemberNumber { layout.members.map(\.number).filter { !owners.contains($0) }[0] }

    func change(_ member: MemberNumber, _ body: (inout Node) -> Void) {
        nodes.withLock { body(&$0[member, default: Node()]) }
    }

    /// A write that has seen what the first of the members holds. A value of nil deletes.
    func write(_ name: String, _ value: String?, at members: [MemberNumber], as source: RecordSource = .replica) {
        var object = nodes.withLock { $0[members[0]]?.records[source]?[key(name)] } ?? CausalObject()
        let minter = ReplicaID(member: members[0], incarnation: Incarnation(nonce: 1))
        object.write(
            dot: Dot(minter, object.context[minter] + 1),
            payload: value.map { Content(ByteBuffer(string: $0)).encoded() },
            observed: object.context)
        for member in members { change(member) { $0.records[source, default: [:]][key(name)] = object } }
    }

    func refreshLayout() {}

    func collection(at key: ObjectKey) throws -> RedisValue {
        guard let value = paged.withLock({ $0 }) else { throw RedisKeyFault("a page is lost") }
        return value
    }

    /// Pages are short, and of another length at each member.
    func page(of source: RecordSource, in group: Group, from start: ByteBuffer, at member: Member) -> Result<
        RecordPage, PageFailure
    > {
        nodes.withLock { nodes in
            defer { afterPage.withLock { $0 }?(source, &nodes) }
            guard let node = nodes[member.number], !node.isDown else {
                return .failure(PageFailure(reason: "down", kind: .silent))
            }
            let rest = node.records[source, default: [:]].filter {
                layout.bucketType(of: $0.key)?.n == Int(group.n) && !$0.key.bytes.isOrderedBefore(start)
            }.sorted {
                $0.key < $1.key
            }
            let length = 1 + Int(member.number.rawValue)
            let records = rest.prefix(length).map {
                StoredRecord($0.key, node.lost.contains($0.key) ? nil : $0.value.encoded())
            }
            return .success(
                RecordPage(
                    epoch: node.epoch, rounds: node.round ... node.round, records: records,
                    next: rest.dropFirst(length).first?.key.bytes))
        }
    }

    @discardableResult
    func save(to path: String, base: String? = nil, skipping skipped: [String] = []) async throws -> BackupSummary {
        let progress = BackupProgress()
        let base = try base.map { try BackupChain(checking: $0, progress: progress) }
        return try await BackupWriter(path, self, base: base, bytesPerSecond: .max, progress: progress, pause: .zero)
            .write(overrides: [], skipping: skipped)
    }
}

func key(_ name: String) -> ObjectKey {
    ObjectKey(type: name == "cached" ? "cache" : "default", bucket: "b", key: name)
}

/// The values of each key in a backup, sorted.
func contents(of path: String) throws -> [String: [String]] {
    var selected = try SelectedKeys(
        BackupChain(checking: path, progress: BackupProgress()), Holders.group, BackupSelection())
    return Dictionary(
        uniqueKeysWithValues: try selected.next().map { saved in
            let name = String(buffer: saved.key.key)
            guard case .object(let object) = saved.value else { return (name, []) }
            return (name, try Recreation.contents(of: object, saved.kind).map { String(buffer: $0.value) }.sorted())
        })
}

/// A folder that is removed with it.
final class Folder: Sendable {
    let path = FileManager.default.temporaryDirectory.appending(path: "coterie-backup-\(UUID())").path

    subscript(name: String) -> String { "\(path)/\(name)" }

    deinit { try? FileManager.default.removeItem(atPath: path) }
}
