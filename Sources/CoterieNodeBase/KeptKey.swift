// A key that is to be looked at later: to be folded, or ended.

import CoteriePrimitives

/// A key with its group, in memory of its own.
package struct KeptKey: Hashable {
    package let group: Group
    package let key: ObjectKey

    package init(group: Group, key: ObjectKey) { (self.group, self.key) = (group, key.detached) }
}
