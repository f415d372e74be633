// Writes a backup: each group's merged objects, or only those that differ from a base.

import CoterieAccess
import CoterieCausality
import CoterieClient
import CoterieCommandSupport
import CoterieFileDisk
import CoterieHTTP
import CoteriePrimitives
import CoterieRedisTransfer
import CoterieRedisTypes
import CoterieRing
import CoterieServer
import CoterieTypes
import Foundation
import NIOCore

/// What `coterie backup create` has done.
package struct BackupSummary: Encodable, Sendable {
    package var keys = 0
    /// Keys that this backup holds itself, and keys of its base that it holds as deleted.
    package var changed = 0
    package var deleted = 0
    /// Of the files of records.
    package var bytes = 0
    /// By name: members without which some keys were read, and why.
    package var absent: [String: String] = [:]
    /// Bucket types with few replicas, of which no answering node has a key. An absent one may.
    package var typesWithoutQuorum: [String] = []
    /// Bucket types whose replicated type this program does not know. They are saved, and it cannot restore them.
    package var unrestorableTypes: [String] = []
}

package struct BackupWriter: Sendable {
    private let path: String
    private let holders: any RecordHolders
    private let base: BackupChain?
    private let throttle: Throttle
    private let progress: BackupProgress
    private let absentees = Absentees()
    /// Between two tries for a quorum.
    private let pause: Duration
    /// At the backup's beginning. Bucket types that are created later are not saved.
    private let layout: Layout

    /// Saves a running cluster into a new or empty directory. A backup that fails leaves no file behind.
    package static func save(
        _ cluster: KnownCluster, through client: CoterieClient, to path: String, base: String?,
        skipping skipped: [String], bytesPerSecond: Int,
        progress: BackupProgress
    ) async throws -> BackupSummary {
        if FileManager.default.fileExists(atPath: path),
            (try? FileManager.default.contentsOfDirectory(atPath: path)) != []
        {
            throw CommandFailure(
                .cannotCreate, "\(path.printable) is not an empty directory: each backup needs a new one")
        }
        let base = try base.map { try BackupChain(checking: $0, progress: progress) }
        let records = try await ClusterRecords(cluster, client)
        let overrides = await records.overrides()
        return try await BackupWriter(path, records, base: base, bytesPerSecond: bytesPerSecond, progress: progress)
            .write(overrides: overrides, skipping: skipped)
    }

    init(
        _ path: String, _ holders: any RecordHolders, base: BackupChain?, bytesPerSecond: Int, progress: BackupProgress,
        pause: Duration = .milliseconds(500)
    ) {
        self.pause = pause
        (self.path, self.holders, self.base, self.progress) = (path, holders, base, progress)
        (throttle, layout) = (Throttle(bytesPerSecond: bytesPerSecond), holders.layout)
    }

    func write(overrides: [Catalog.Override], skipping skipped: [String] = []) async throws -> BackupSummary {
        var manifest = Manifest(layout, overrides: overrides, began: Date())
        try manifest.check(names: skipped, in: "the cluster")
        manifest.bucketTypes.removeAll { skipped.contains($0.name) }
        try checkBase(for: manifest)
        try LocalFiles.makeDirectory(path)
        manifest.base = base?.asBase(of: path)
        var parts: [Part] = []
        do {
            try await progress.forEach(of: manifest.groups, "saving") {
                [kinds = manifest.kinds(where: { _ in true })] in
                try await write($0, kinds)
            } take: {
                parts.append($0)
            }
            let summary = try summary(of: parts, manifest)
            manifest.keys = summary.keys
            let files = parts.compactMap { part in part.checksum.map { (BackupDirectory.fileName(of: part.group), $0) }
            }
            try BackupDirectory.complete(path, manifest, files: Dictionary(uniqueKeysWithValues: files))
            return summary
        } catch {
            BackupDirectory.discard(path, manifest)
            throw error
        }
    }

    /// What was written of one group.
    private struct Part {
        let group: Group
        let checksum: String?
        let summary: BackupSummary
        let gap: CommandFailure?
    }

    /// Every cluster has a bucket type with one replica, which has no quorum while any node is down. That fails the backup only if
    /// such types are in use, as far as the other nodes and the base can tell.
    private func summary(of parts: [Part], _ manifest: Manifest) throws(CommandFailure) -> BackupSummary {
        var summary = BackupSummary(absent: absentees.reasons)
        for part in parts {
            summary.keys += part.summary.keys
            summary.changed += part.summary.changed
            summary.deleted += part.summary.deleted
            summary.bytes += part.summary.bytes
        }
        for (n, parts) in Dictionary(grouping: parts, by: \.group.n).sorted(by: { $0.key < $1.key }) {
            guard let gap = parts.lazy.compactMap(\.gap).first else { continue }
            let names = manifest.bucketTypes.filter { $0.n == n }.map(\.name)
            guard parts.allSatisfy({ $0.summary.keys + $0.summary.deleted == 0 }) else {
                let flags = names.map { "--skip-type \($0)" }.joined(separator: " ")
                throw CommandFailure(
                    gap.status, "\(gap.message)\n\(flags) saves the bucket types that have more replicas")
            }
            summary.typesWithoutQuorum += names
        }
        summary.unrestorableTypes = manifest.bucketTypes.filter { !Recreation.knows($0.type) }.map(\.name)
        return summary
    }

    private func checkBase(for manifest: Manifest) throws(CommandFailure) {
        guard let base else { return }
        let name = base.links[0].path.printable
        guard base.manifest.placement == manifest.placement else {
            throw CommandFailure(.usage, "\(name) is a backup of another cluster: leave out --base")
        }
        guard base.links.count < BackupChain.longest else {
            throw CommandFailure(
                .usage,
                "\(name) ends a chain of \(base.links.count) backups, the longest there may be: leave out --base")
        }
    }

    private func write(_ group: Group, _ kinds: TypeKinds) async throws -> Part {
        var file = RecordFileWriter(path: "\(path)/\(BackupDirectory.fileName(of: group))")
        var (scan, summary) = (GroupScan(group, at: holders, absentees, pause: pause), BackupSummary())
        scan.isLenient = group.n < min(3, layout.bucketType(named: BucketType.defaultName)?.n ?? 0)
        let earlier = try base?.reader(of: group)
        var old = try earlier?.next()
        func deleteEarlier(before key: ObjectKey?) throws {
            while let gone = old, key.map({ gone.key < $0 }) ?? true {
                try file.append(StoredRecord(gone.key, nil))
                if gone.key != Accounts.key { summary.deleted += 1 }
                old = try earlier?.next()
            }
        }
        while let stretch = try await scan.next() {
            var (keys, bytes) = (0, 0)
            for found in stretch {
                bytes += found.key.bytes.readableBytes + (found.objects.first?.readableBytes ?? 0)
                guard let record = try await liveRecord(of: found, kinds) else { continue }
                let count = record.key == Accounts.key ? 0 : 1
                try deleteEarlier(before: record.key)
                if old != record {
                    try file.append(record)
                    summary.changed += count
                }
                if old?.key == record.key { old = try earlier?.next() }
                keys += count
            }
            summary.keys += keys
            progress.add(keys: keys, bytes: bytes)
            try await throttle.spend(bytes)
        }
        try deleteEarlier(before: nil)
        let checksum = try file.finish()
        summary.bytes = file.bytesWritten
        return Part(group: group, checksum: checksum, summary: summary, gap: scan.gap)
    }

    /// Nil for a deleted key, and for the store's own keys: pages are saved with their key, and no retry reaches a restored cluster.
    private func liveRecord(of found: GroupScan.Found, _ kinds: TypeKinds) async throws -> StoredRecord? {
        guard let first = found.objects.first, !found.key.isReserved, let kind = kinds[found.key]
        else { return nil }
        let type = kind.holdsContents ? nil : try? TypeRegistry.standard[kind.rawValue]
        var object = try CausalObject(decoding: first)
        for other in found.objects.dropFirst() {
            object.merge(try CausalObject(decoding: other))
            type?.settle(&object)
        }
        let entries = object.siblings.count
        object = (try? TypeRegistry.standard[kind.rawValue])?.ranked?.withoutRemoved(object) ?? object
        guard type?.isThere(object) ?? !object.siblings.isEmpty else { return nil }
        if kind == .redis, try RedisState(object, .outline).tree != nil {
            return try await record(ofPaged: found.key, object)
        }
        return StoredRecord(
            found.key, found.objects.count == 1 && object.siblings.count == entries ? first : object.encoded())
    }

    /// The scan meets a collection's pages at different times, so they need not fit together. The key's holder reads them instead.
    private func record(ofPaged key: ObjectKey, _ object: CausalObject) async throws -> StoredRecord? {
        var value: RedisValue
        do {
            value = try await holders.collection(at: key)
        } catch let fault as RedisKeyFault {
            throw CommandFailure(.failed, "nothing was saved: \(key) cannot be read: \(fault)".printable)
        }
        if value.content == .nothing { return nil }
        // Plain writes add elements beside the tree. The holder does not know those that only a hint has.
        value.content = value.content.adding(RedisValue(try RedisState(object)).content)
        let bytes = SavedValue.bytes(of: value)
        guard bytes.readableBytes <= RemoteKey.mostBytes else {
            let text =
                "nothing was saved: \(key) has more than \(RemoteKey.mostBytes) bytes, the most that a record holds"
            throw CommandFailure(.failed, text.printable)
        }
        return StoredRecord(key, bytes)
    }
}
