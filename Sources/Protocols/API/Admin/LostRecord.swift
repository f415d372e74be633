// `/admin/lost`: the keys whose records a node has lost.

import CoteriePrimitives
import NIOCore

/// A key whose record a node cannot read, and has not got back. Its parts are percent-encoded, as in a URL.
public struct LostRecord: Codable, Hashable, Sendable {
    public var type: String
    public var bucket: String
    public var key: String

    public init(_ lost: ObjectKey) {
        type = PercentCoding.encode(lost.type.readableBytesView)
        bucket = PercentCoding.encode(lost.bucket.readableBytesView)
        key = PercentCoding.encode(lost.key.readableBytesView)
    }

    /// Where `DELETE` writes it off.
    public var path: String { "/admin/lost?type=\(type)&bucket=\(bucket)&key=\(key)" }
}
