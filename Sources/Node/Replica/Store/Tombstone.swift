// A deleted key keeps its context until no owner can contradict the delete.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// A tombstone, and exactly what it was when it was looked at.
package struct Tombstone: Equatable {
    package let group: Group
    /// `ObjectKey.bytes`.
    package let key: ByteBuffer
    package let context: VersionVector

    package init(group: Group, key: ByteBuffer, context: VersionVector) {
        (self.group, self.key, self.context) = (group, key, context)
    }

    /// Stands for the key's removed ranks, which rest as a tombstone does before an event drops them.
    package init(ofRemovedRanks key: ObjectKey, in group: Group) {
        self.init(group: group, key: key.bytes, context: VersionVector())
    }

    package var isOfRemovedRanks: Bool { context.isEmpty }
}
