// Restores a backup into a running cluster: checks all of it, then creates bucket types, writes keys, and sets properties and users.
//
// What must hold: **nothing is written before every piece is found whole, and the target is found fit.**

import CoterieAccess
import CoterieAPI
import CoterieClient
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRedisTransfer
import CoterieRing
import CoterieTypes
import CoterieWire
import Foundation
import NIOCore
import NIOHTTP1

/// What `coterie backup restore` has done.
package struct RestoreSummary: Encodable, Sendable {
    package var restored = 0
    /// Keys whose value in the target stayed.
    package var kept = 0
    /// Keys that the target refused, and the first hundred of them with the reason.
    package var refused = 0
    package var refusals: [String] = []
    package var usersAdded: [String] = []
    /// The target has users of these names, or runs without credentials.
    package var usersLeftOut: [String] = []
    /// Bucket types that have fewer replicas than they had.
    package var typesWithFewerReplicas: [String] = []

    fileprivate mutating func add(_ other: Self) {
        restored += other.restored
        kept += other.kept
        refused += other.refused
        refusals += other.refusals.prefix(100 - refusals.count)
    }
}

package struct Restore: Sendable {
    private let chain: BackupChain
    private let selection: BackupSelection
    private let cluster: KnownCluster
    private let restorer: KeyRestorer
    private let throttle: Throttle
    private let progress: BackupProgress

    /// Requests under way for each group.
    private static let lanes = 128
    /// What the target says of one key alone. Any other failure ends the restore.
    private static let refusals: Set<CoterieError.Code> = [
        .keyTooLarge, .valueTooLarge, .tooManySiblings, .operationRefused, .badOperation, .badRequest,
    ]

    package init(
        _ chain: BackupChain, _ selection: BackupSelection, into cluster: KnownCluster, through client: CoterieClient,
        existing: ExistingKeys?, bytesPerSecond: Int, progress: BackupProgress
    ) {
        (self.chain, self.selection, self.cluster, self.progress) = (chain, selection, cluster, progress)
        let savedAt = WallTime(milliseconds: Int64(chain.manifest.began.timeIntervalSince1970 * 1_000))
        restorer = KeyRestorer(client: client, existing: existing, savedAt: savedAt)
        throttle = Throttle(bytesPerSecond: bytesPerSecond)
    }

    package func run() async throws -> RestoreSummary {
        let catalog = try await Catalog(of: cluster)
        let plan = try CatalogPlan(chain.manifest, selection, target: catalog.decodedLayout())
        let survey = try await check(plan)
        var summary = RestoreSummary(typesWithFewerReplicas: plan.typesWithFewerReplicas)
        let admin = AdminClient(cluster: cluster, timeout: .seconds(60))
        do {
            progress.begin("creating bucket types")
            for type in plan.newTypes {
                _ = try await admin.send(.POST, "/admin/types", type, as: DecidedDescription.self)
            }
            try await progress.forEach(of: chain.manifest.groups, "restoring", restore) { summary.add($0) }
            progress.begin("setting properties and users")
            var change = CatalogChange()
            change.overrides = plan.overrides(beside: catalog.overrides, replacing: restorer.existing == .replace)
            change.users = survey.users
            let added = try await admin.send(.PUT, "/admin/catalog", change, as: CatalogChange.self).users.keys
            summary.usersAdded = added.sorted()
            summary.usersLeftOut = Set(survey.users.keys).subtracting(added).sorted()
        } catch let refusal as RefusedChange {
            throw refusal.failure
        }
        return summary
    }

    private func check(_ plan: CatalogPlan) async throws -> BackupSurvey {
        var taken: Set<BucketName> = []
        progress.begin("looking at the target")
        for type in restorer.existing == nil ? plan.sharedTypes : [] {
            for try await bucket in restorer.client.buckets(type: type) {
                taken.insert(BucketName(type: type, bucket: bucket))
            }
        }
        let survey = try await BackupSurvey(of: chain, selection, watching: taken, progress: progress)
        if let bucket = selection.bucket, survey.keys == 0 {
            throw CommandFailure(
                .notFound, "the backup has no key in \(BucketName(type: selection.type ?? "", bucket: bucket))")
        }
        guard survey.buckets.isEmpty else {
            let names = survey.buckets.map(\.description).sorted()
            throw CommandFailure(
                .preconditionFailed,
                """
                nothing was restored: the cluster has keys in \(names.prefix(10).joined(separator: ", "))\(names.count > 10 ? " and \(names.count - 10) more buckets" : "")
                  --existing keep            restores only the keys that are absent
                  --existing replace         gives every saved key its saved value
                  --bucket NAME --as OTHER   restores one bucket beside what is there
                """)
        }
        return survey
    }

    private func restore(_ group: Group) async throws -> RestoreSummary {
        var (selected, summary) = (try SelectedKeys(chain, group, selection), RestoreSummary())
        while case let keys = try selected.next(), !keys.isEmpty {
            let bytes = keys.reduce(0) { $0 + $1.bytes }
            try await throttle.spend(bytes)
            try await withThrowingTaskGroup(of: RestoreSummary.self) { tasks in
                for lane in 0 ..< min(Self.lanes, keys.count) {
                    tasks.addTask {
                        try await restore(stride(from: lane, to: keys.count, by: Self.lanes).map { keys[$0] })
                    }
                }
                for try await part in tasks { summary.add(part) }
            }
            progress.add(keys: keys.count, bytes: bytes)
        }
        return summary
    }

    private func restore(_ keys: [SavedKey]) async throws -> RestoreSummary {
        var summary = RestoreSummary()
        for saved in keys {
            do {
                if try await restorer.restore(saved.key, saved.value, saved.kind) {
                    summary.restored += 1
                } else {
                    summary.kept += 1
                }
            } catch
                where error is TypeFault || error is RedisKeyFault
                || (error as? CoterieError).map({ Self.refusals.contains($0.code) }) == true
            {
                summary.add(RestoreSummary(refused: 1, refusals: ["\(saved.key): \(error)".printable]))
            }
        }
        return summary
    }
}
