// `/admin/catalog`: what a cluster keeps beside its keys, for a backup and its restore.

import CoterieAccess
import CoteriePrimitives
import CoterieProtobuf
import CoterieRing
import CoterieWire
import Foundation
import NIOCore

/// The answer of `GET /admin/catalog`.
package struct Catalog: Codable, Sendable {
    /// `Layout.encoded`.
    package var layout: Data
    package var overrides: [Override]

    /// What was set for a bucket, or for a bucket type. Of two for the same bucket, the one with the greater time and author holds.
    package struct Override: Codable, Hashable, Sendable {
        /// `ObjectKey.bucketPrefix`.
        package var bucket: Data
        package var properties: StoredProperties
        package var time: UInt64
        package var author: UInt32

        package init(bucket: ByteBuffer, _ properties: BucketProperties, time: UInt64 = 0, author: UInt32 = 0) {
            self.bucket = Data(bucket.readableBytesView)
            self.properties = StoredProperties(properties)
            self.time = time
            self.author = author
        }
    }

    package init(_ layout: Layout, _ updates: [PropertiesUpdate]) {
        self.layout = Data(layout.encoded().readableBytesView)
        overrides = updates.map {
            Override(bucket: $0.bucket, $0.patch.values, time: $0.stamp.time, author: $0.stamp.author.rawValue)
        }
    }
}

/// The body of `PUT /admin/catalog`, and its answer: what of it was applied.
package struct CatalogChange: Codable, Sendable {
    package var overrides: [Catalog.Override] = []
    /// Those whose names are free are added.
    package var users: [String: User] = [:]

    package init() {}
}

/// Properties in JSON: their protobuf message, which tells what is set from what is not, in base64.
package struct StoredProperties: Codable, Hashable, Sendable {
    package let value: BucketProperties

    package init(_ value: BucketProperties) { self.value = value }

    package init(from decoder: any Decoder) throws {
        value = try BucketProperties(proto: ByteBuffer(bytes: Data(from: decoder)).decoded())
    }

    package func encode(to encoder: any Encoder) throws {
        var bytes = ByteBuffer()
        value.encode(into: &bytes)
        try Data(bytes.readableBytesView).encode(to: encoder)
    }
}
