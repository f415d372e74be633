// Types whose removals can make an object larger.

import CoterieCausality

/// A type that replaces some of what it removes by a record of the removal. The size limit allows for these records, so that a full key
/// can still be emptied.
package protocol RemovalRecording: Sendable {
    static func isRemovalEntry(_ sibling: Sibling) -> Bool
}
