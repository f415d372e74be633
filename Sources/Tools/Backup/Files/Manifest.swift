// `manifest.json`: what a backup is of, and all that it holds beside its records.

import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRing
import Crypto
import Foundation
import NIOCore

package struct Manifest: Codable, Hashable, Sendable {
    package var format = Self.currentFormat
    /// Random. By it, an incremental backup knows its base.
    package var id = UUID().uuidString.lowercased()
    package var cluster: String
    package var began: Date
    /// Equal for clusters that put each key into the same partition.
    var placement: String
    var partitions: Int
    package var bucketTypes: [StoredType]
    var overrides: [Catalog.Override]
    package var base: Base?
    /// The keys of the whole state, also those that lie in the base.
    package var keys = 0

    package struct StoredType: Codable, Hashable, Sendable {
        package var name: String
        var n: Int
        package var type: String
        var properties: StoredProperties
    }

    package struct Base: Codable, Hashable, Sendable {
        var id: String
        /// From this backup's directory, so that both can be moved together.
        package var path: String
    }

    /// The only one that is read: format 1 was never released.
    static let currentFormat = 2

    init(_ layout: Layout, overrides: [Catalog.Override], began: Date) {
        (cluster, self.began, partitions, self.overrides) = (
            layout.clusterName, began, layout.partitionCount, overrides
        )
        let probes = (0 ..< 4).map { ObjectKey(type: "", bucket: "", key: "\($0)").hash(with: layout.hashKey) }
        let slots = layout.placesRedisBySlot ? " by slot" : ""
        placement = SHA256.hash(data: Data("\(layout.partitionCount) \(probes)\(slots)".utf8)).hexadecimal
        bucketTypes = layout.bucketTypes.map {
            StoredType(name: $0.name, n: $0.n, type: $0.kind.rawValue, properties: StoredProperties($0.properties))
        }
    }

    /// Throws unless each is the name of a bucket type.
    func check(names wanted: [String], in place: String) throws(CommandFailure) {
        let names = bucketTypes.map(\.name)
        guard let name = wanted.first(where: { !names.contains($0) }) else { return }
        throw CommandFailure(
            .notFound, "\(place) has no bucket type \(name.quoted); it has \(names.joined(separator: ", "))".printable)
    }

    func kinds(where includes: (StoredType) -> Bool) -> TypeKinds {
        TypeKinds(
            kinds: bucketTypes.filter(includes).map {
                (ObjectKey.typePrefix(ByteBuffer(string: $0.name)), TypeKind(rawValue: $0.type))
            })
    }

    /// Each has a file of records, unless that would be empty.
    var groups: [Group] {
        let counts = Set(bucketTypes.map { UInt8(clamping: $0.n) }).sorted()
        return (0 ..< partitions).flatMap { partition in
            counts.map { Group(partition: PartitionIndex(UInt16(clamping: partition)), n: $0) }
        }
    }
}

/// The replicated types of some bucket types.
struct TypeKinds: Sendable {
    fileprivate let kinds: [(prefix: ByteBuffer, kind: TypeKind)]

    /// Nil if the key has another bucket type.
    subscript(key: ObjectKey) -> TypeKind? { kinds.first { key.bytes.starts(with: $0.prefix) }?.kind }
}

extension SHA256Digest {
    var hexadecimal: String { map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() }
}
