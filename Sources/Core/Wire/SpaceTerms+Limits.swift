// What the limits mean for a procedure.

import CoteriePrimitives
import CoterieTypes

extension SpaceTerms {
    package init(home: ObjectKey, partition: PartitionIndex, occasion: Occasion, within limits: Limits) {
        self.init(home: home, partition: partition, occasion: occasion)
        (maxKeyBytes, maxValueBytes) = (limits.maxKeyBytes, limits.maxValueBytes)
        // The notes of what a change takes away need room too, and an answer shares its frame with a receipt.
        (maxEntries, maxBytes) = (max(1, limits.maxUpdateEntries / 2), limits.maxFrameBytes - (64 << 10))
    }
}
