// The puts that give a key exactly some siblings, for imports and restores.
//
// What must hold: **writes that are begun again leave each sibling once.** A put whose outcome is unknown may still arrive at any time. So
// each put is an ordered command, and applies only while the key has no sibling but those that its own attempt has found or written. Once
// a later attempt has written, the puts of the earlier ones fail. A put that comes before that fails the later attempt instead.

import CoterieCausality
import CoterieTypes
import CoterieWire

/// One attempt. After a failure, the caller reads the key and begins another.
package struct SiblingWrites {
    private let seen: VersionVector
    /// Of the siblings that the key may have now; nil for plain puts.
    private var vtags: [String]?

    /// - Parameters:
    ///   - seen: the context that was read. Each put replaces what it covers, and so none replaces another.
    ///   - vtags: of the siblings that were read; nil for plain puts, which give no such guarantee.
    package init(replacing seen: VersionVector, vtags: [String]?) { (self.seen, self.vtags) = (seen, vtags) }

    package func put(_ content: Content) -> Operation {
        .put(content, context: seen, condition: vtags.map { $0.isEmpty ? .absent : .anyVtag($0) })
    }

    /// The last put has succeeded.
    package mutating func note(_ receipt: Receipt) {
        if let dot = receipt.written { vtags?.append(vtag(of: dot)) }
    }
}
