// A role, and the keys that it is limited to.

import CoteriePrimitives
import NIOCore

/// What a grant allows. Each of `read`, `write` and `admin` includes those before it.
public enum Role: String, Codable, CaseIterable, Sendable {
    /// The status and statistics of nodes, and no keys.
    case monitor
    case read
    /// Includes reading, because a write's answer and its conditions show what the key held.
    case write
    /// Also bucket properties. Without limits, also the cluster and its users.
    case admin

    func includes(_ other: Role) -> Bool {
        switch other {
        case .monitor: self == .monitor || self == .admin
        case .read: self != .monitor
        case .write: self == .write || self == .admin
        case .admin: self == .admin
        }
    }
}

/// One role of a user. A limit that is nil does not limit.
public struct Grant: Codable, Hashable, Sendable, CustomStringConvertible {
    public var role: Role
    /// A bucket type's name.
    public var type: String?
    public var bucket: String?
    /// What keys begin with.
    public var prefix: String?

    public init(_ role: Role, type: String? = nil, bucket: String? = nil, prefix: String? = nil) {
        self.role = role
        self.type = type
        self.bucket = bucket
        self.prefix = prefix
    }

    private var limits: [(name: String, value: String)] {
        [("type", type), ("bucket", bucket), ("prefix", prefix)].compactMap { name, value in value.map { (name, $0) } }
    }

    var isUnlimited: Bool { type == nil && bucket == nil && prefix == nil }

    /// `write --bucket carts`, as `coterie user grant` takes it.
    public var description: String { role.rawValue + limits.map { " --\($0.name) \($0.value)" }.joined() }

    /// What is wrong with it; nil if nothing is.
    var problem: String? {
        if role == .monitor, !isUnlimited { return "the role monitor covers the whole cluster, and takes no limits" }
        // An unset shell variable must not turn into a grant of everything.
        return limits.first { !(1 ... 1_024).contains($0.value.utf8.count) }.map {
            "a grant's \($0.name) has 1 to 1024 bytes; leave it out for no limit"
        }
    }

    /// Compares bytes, as the store does: `String` takes different spellings of one accented name for equal.
    public static func == (a: Self, b: Self) -> Bool {
        a.description.utf8.elementsEqual(b.description.utf8) && (a.type, a.bucket) == (b.type, b.bucket)
    }

    /// Whether some key of the bucket is within the limits; without a bucket, some key of the type.
    func touches(type: ByteBuffer, bucket: ByteBuffer?) -> Bool {
        Self.allows(self.type, type) && bucket.map { Self.allows(self.bucket, $0) } != false
    }

    /// Whether all of them are.
    func covers(type: ByteBuffer, bucket: ByteBuffer?) -> Bool {
        prefix == nil && (bucket != nil || self.bucket == nil) && touches(type: type, bucket: bucket)
    }

    func covers(_ key: ObjectKey) -> Bool {
        Self.allows(type, key.type) && Self.allows(bucket, key.bucket)
            && prefix.map { key.key.readableBytesView.starts(with: $0.utf8) } != false
    }

    private static func allows(_ limit: String?, _ name: @autoclosure () -> ByteBuffer) -> Bool {
        limit.map { name().readableBytesView.elementsEqual($0.utf8) } != false
    }
}
