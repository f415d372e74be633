// How members share what operators have set: the properties of buckets, and staged changes.

import CoteriePrimitives
import CoterieRing
import NIOCore

/// When and where a setting was changed. The later change wins.
public struct SettingStamp: Hashable, Sendable, Comparable {
    /// A `HybridTime`.
    public var time: UInt64
    /// Breaks ties.
    public var author: MemberNumber

    public init(time: UInt64, author: MemberNumber) { (self.time, self.author) = (time, author) }

    public static func < (a: Self, b: Self) -> Bool { (a.time, a.author.rawValue) < (b.time, b.author.rawValue) }
}

/// A change of some overrides of one bucket.
public struct PropertiesUpdate: Hashable, Sendable {
    /// `ObjectKey.bucketPrefix`; of the type alone (with an empty bucket) for the type's own properties.
    public var bucket: ByteBuffer
    public var patch: PropertiesPatch
    public var stamp: SettingStamp

    public init(bucket: ByteBuffer, patch: PropertiesPatch, stamp: SettingStamp) {
        (self.bucket, self.patch, self.stamp) = (bucket, patch, stamp)
    }
}

/// A change of what is staged for one node.
public struct StagedUpdate: Hashable, Sendable {
    public enum State: Hashable, Sendable {
        case waiting
        /// A layout has carried out this update.
        case done
        /// An operator took back this update and all earlier ones of the node.
        case withdrawn
    }

    public var change: StagedChange
    public var state: State
    public var stamp: SettingStamp

    public init(change: StagedChange, state: State, stamp: SettingStamp) {
        (self.change, self.state, self.stamp) = (change, state, stamp)
    }
}

/// What the sender knows of one bucket's properties, or of the staged changes. A voter makes it durable, and then answers with what
/// it knows itself.
public struct SettingsExchange: Hashable, Sendable {
    /// Chosen by the member that asks.
    public var id: UInt64
    public var isAnswer: Bool
    /// Nil: the exchange is about the staged changes.
    public var bucket: ByteBuffer?
    public var properties: [PropertiesUpdate]
    public var staged: [StagedUpdate]

    public init(
        id: UInt64, isAnswer: Bool, bucket: ByteBuffer?, properties: [PropertiesUpdate] = [],
        staged: [StagedUpdate] = []
    ) {
        (self.id, self.isAnswer, self.bucket) = (id, isAnswer, bucket)
        (self.properties, self.staged) = (properties, staged)
    }
}
