// What a restore does to the target's bucket types and properties.

import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRing
import Foundation
import NIOCore

struct CatalogPlan {
    private(set) var newTypes: [BucketTypeDescription] = []
    /// The names of those that the target has already.
    private(set) var sharedTypes: [String] = []
    private(set) var typesWithFewerReplicas: [String] = []
    private var wanted: [Catalog.Override] = []

    /// Throws if a selected bucket type cannot be restored there.
    init(_ manifest: Manifest, _ selection: BackupSelection, target: Layout) throws(CommandFailure) {
        try manifest.check(names: selection.skippedTypes + [selection.type].compactMap(\.self), in: "the backup")
        for saved in manifest.bucketTypes where selection.includes(saved) {
            let present = target.bucketType(named: saved.name)
            try Self.check(saved, against: present)
            let n = present?.n ?? min(saved.n, target.replicas)
            if n < saved.n { typesWithFewerReplicas.append(saved.name) }
            if present == nil {
                newTypes.append(BucketTypeDescription(name: saved.name, type: saved.type, n: n))
            } else {
                sharedTypes.append(saved.name)
            }
            // A bucket alone changes nothing for the other buckets of a type that is there.
            let setsType = present == nil || selection.bucket == nil
            for (bucket, properties) in Self.properties(of: saved, in: manifest, beside: present) {
                let key = ObjectKey(type: ByteBuffer(string: saved.name), bucket: bucket, key: ByteBuffer())
                guard let place = bucket.readableBytes > 0 ? selection.target(of: key) : setsType ? key : nil else {
                    continue
                }
                wanted.append(Catalog.Override(bucket: place.prefixes.bucket, properties.clamped(to: n)))
            }
        }
    }

    private static func check(_ saved: Manifest.StoredType, against present: BucketType?) throws(CommandFailure) {
        let obstacle: String
        if !Recreation.knows(saved.type) {
            obstacle = "which this program does not know"
        } else if let present, present.kind.rawValue != saved.type {
            obstacle = "and the type \(present.kind) in the cluster"
        } else {
            return
        }
        let text =
            "nothing was restored: the bucket type \(saved.name) has the type \(saved.type) in the backup, \(obstacle); "
            + "--skip-type \(saved.name) restores the others"
        throw CommandFailure(.preconditionFailed, text.printable)
    }

    /// By bucket. The empty name has the type's own, where the target would not have those anyway.
    private static func properties(of saved: Manifest.StoredType, in manifest: Manifest, beside present: BucketType?)
        -> [ByteBuffer: BucketProperties]
    {
        var found: [ByteBuffer: BucketProperties] = [:]
        for override in manifest.overrides {
            let first = ObjectKey(encoded: ObjectKey(in: ByteBuffer(bytes: override.bucket), key: ByteBuffer()).bytes)
            if let first, first.type == ByteBuffer(string: saved.name) {
                found[first.bucket] = override.properties.value
            }
        }
        if saved.properties.value != present?.properties ?? .standard {
            found[ByteBuffer()] = saved.properties.value.merging(overrides: found[ByteBuffer()] ?? BucketProperties())
        }
        return found.filter { $0.value != BucketProperties() }
    }

    /// What is to be set. The target's own settings stay, unless they are to be replaced.
    func overrides(beside present: [Catalog.Override], replacing: Bool) -> [Catalog.Override] {
        let taken = Set(present.filter { $0.properties.value != BucketProperties() }.map(\.bucket))
        return wanted.filter { replacing || !taken.contains($0.bucket) }
    }
}

extension BucketProperties {
    /// A quorum above the number of replicas would fail every request.
    fileprivate func clamped(to n: Int) -> Self {
        var clamped = self
        for quorum in [\Self.r, \.w, \.pr, \.pw, \.dw, \.nodeConfirms] {
            if case .count(let count) = self[keyPath: quorum], count > n { clamped[keyPath: quorum] = .all }
        }
        return clamped
    }
}
