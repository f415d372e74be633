// Which part of a backup is restored, and what a look at all its records finds there.

import CoterieAccess
import CoterieAPI
import CoterieCausality
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import NIOCore

package struct BackupSelection: Sendable {
    /// Nil: all but `skippedTypes`.
    package var type: String?
    /// Of `type`; nil: all.
    package var bucket: String?
    /// The bucket's name in the target.
    package var newName: String?
    package var skippedTypes: [String] = []

    package init() {}

    func includes(_ stored: Manifest.StoredType) -> Bool {
        stored.name == type ?? stored.name && !skippedTypes.contains(stored.name)
    }

    /// Users belong to a whole cluster.
    var includesUsers: Bool { type == nil }

    /// The key in the target, of one whose type is included; nil if its bucket is not.
    func target(of key: ObjectKey) -> ObjectKey? {
        guard let bucket else { return key }
        guard key.bucket.readableBytesView.elementsEqual(bucket.utf8) else { return nil }
        return newName.map { ObjectKey(type: key.type, bucket: ByteBuffer(string: $0), key: key.key) } ?? key
    }
}

/// One saved key under its name in the target.
struct SavedKey: Sendable {
    let key: ObjectKey
    let kind: TypeKind
    let value: SavedValue
    let bytes: Int
}

/// The selected keys of one group.
struct SelectedKeys {
    private let reader: ChainReader
    private let selection: BackupSelection
    private let kinds: TypeKinds
    private let path: String
    /// If they lie in this group and have been passed.
    private(set) var accounts: Accounts?

    init(_ chain: BackupChain, _ group: Group, _ selection: BackupSelection) throws(CommandFailure) {
        (reader, self.selection, path) = (try chain.reader(of: group), selection, chain.links[0].path)
        kinds = chain.manifest.kinds(where: selection.includes)
    }

    /// Some thousands of keys or some megabytes; empty at the end.
    mutating func next() throws(CommandFailure) -> [SavedKey] {
        var (keys, room) = ([SavedKey](), 4 << 20)
        while keys.count < 4_096, room > 0, let record = try reader.next() {
            guard let bytes = record.object, let value = try? SavedValue(decoding: bytes) else {
                throw .damaged(path, "the record of \("\(record.key)".printable) is no object")
            }
            if record.key == Accounts.key, case .object(let object) = value {
                accounts = Accounts(newestOf: object)
            } else if let kind = kinds[record.key],
                let key = selection.target(of: record.key)
            {
                keys.append(
                    SavedKey(key: key, kind: kind, value: value, bytes: bytes.readableBytes + key.bytes.readableBytes)
                )
                room -= bytes.readableBytes
            }
        }
        return keys
    }
}

/// What a selection holds.
package struct BackupSurvey: Sendable {
    package var keys = 0
    package var users: [String: User] = [:]
    /// Those of the watched buckets that it has keys of.
    var buckets: Set<BucketName> = []

    /// Reads and decodes every record.
    package init(
        of chain: BackupChain, _ selection: BackupSelection, watching watched: Set<BucketName> = [],
        progress: BackupProgress
    ) async throws {
        var whole = BackupSurvey()
        try await progress.forEach(of: chain.manifest.groups, "checking records") { group in
            var (selected, part) = (try SelectedKeys(chain, group, selection), BackupSurvey())
            while case let keys = try selected.next(), !keys.isEmpty {
                part.keys += keys.count
                if !watched.isEmpty {
                    part.buckets.formUnion(keys.map { BucketName(of: $0.key) }.filter(watched.contains))
                }
                progress.add(keys: keys.count)
            }
            part.users = selection.includesUsers ? selected.accounts?.users ?? [:] : [:]
            return part
        } take: { (part: BackupSurvey) in
            whole.keys += part.keys
            whole.buckets.formUnion(part.buckets)
            whole.users.merge(part.users) { $1 }
        }
        self = whole
    }

    private init() {}
}

/// A bucket as listings name it.
package struct BucketName: Hashable, Sendable, CustomStringConvertible {
    let type: String
    let bucket: String

    package var description: String { "\(type)/\(bucket)".printable }
}

extension BucketName {
    init(of key: ObjectKey) { self.init(type: String(buffer: key.type), bucket: String(buffer: key.bucket)) }
}
