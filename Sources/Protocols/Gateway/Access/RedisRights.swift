// Rights for those of Redis' commands that are about no single key.

import CoterieAccess
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import NIOCore

/// What a user may do with Redis' databases as wholes.
package struct RedisRights {
    private let rights: Rights

    private static let type = ByteBuffer(string: RedisDatabase.typeName)
    private static let databases = (0 ..< RedisDatabase.count).map { ByteBuffer(string: RedisDatabase.bucketName($0)) }
    /// The `ObjectKey.bucketPrefix` of the scripts, which all databases share.
    package static let scripts = ObjectKey.bucketPrefix(type: type, bucket: ByteBuffer(string: "redis.scripts"))

    package init(_ rights: Rights) { self.rights = rights }

    package var readsSome: Bool {
        Self.databases.contains { rights.allows(.browse(Scope(type: Self.type, bucket: $0))) }
    }
    package var writesSome: Bool { Self.databases.contains { !writablePrefixes(in: $0).isEmpty } }
    package var readsAll: Bool { rights.readsAll(of: Scope(type: Self.type, bucket: nil)) }
    package var seesKeyCounts: Bool { readsAll || rights.allows(.monitor) }

    /// - Parameter bucket: an `ObjectKey.bucketPrefix` within Redis' bucket type.
    package func writesAll(of bucket: ByteBuffer) -> Bool {
        guard let name = Scope(prefix: bucket)?.bucket else { return false }
        return writablePrefixes(in: name).contains { $0.readableBytes == 0 }
    }

    private func writablePrefixes(in bucket: ByteBuffer) -> [ByteBuffer] {
        rights.prefixes(type: Self.type, bucket: bucket).writable
    }
}
