// Indexing, advertising or forgetting the events of all groups would delay a busy replica's requests by a millisecond. So that work is done
// for one *stripe* of the groups at a time.

import CoteriePrimitives

/// A set of stripes.
package struct Stripes: OptionSet {
    package static var count: Int { RawValue.bitWidth }
    package static var all: Stripes { Stripes(rawValue: .max) }

    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }
}

extension Stripes {
    /// The set of one stripe in `0 ..< count`.
    package init(_ stripe: Int) { rawValue = 1 &<< stripe }
}

extension Group {
    var stripe: Int { Int(partition.rawValue) % Stripes.count }
}
