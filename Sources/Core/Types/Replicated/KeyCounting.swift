// What a replica needs to know of a type in order to keep a count of its keys.

import CoterieCausality
import CoteriePrimitives

/// A type whose keys are counted as they are written.
package protocol KeyCounting: Sendable {
    /// From when on a client finds nothing: `WallTime.immediately` of a key that is not there, `.never` of one without a TTL.
    static func disappearance(of object: CausalObject) -> WallTime
}

extension WallTime {
    package static var never: WallTime { WallTime(milliseconds: .max) }
}
