// A key that is to be looked at later: to be folded, or ended.

import CoteriePrimitives

/// A key with its group, in memory of its own.
struct KeptKey: Hashable {
    let group: Group
    let key: ObjectKey

    init(group: Group, key: ObjectKey) { (self.group, self.key) = (group, key.detached) }
}
