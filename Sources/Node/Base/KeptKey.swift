// A key that is queued for later work, such as folding or expiry.

import CoteriePrimitives

/// A key with its group. The key is copied, so it retains no socket buffer.
package struct KeptKey: Hashable {
    package let group: Group
    package let key: ObjectKey

    package init(group: Group, key: ObjectKey) { (self.group, self.key) = (group, key.detached) }
}
