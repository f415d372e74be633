// To index, advertise or forget the events of all groups would keep a busy replica's requests waiting for a millisecond. So that is done
// for one *stripe* of them at a time.

import CoteriePrimitives

/// A set of stripes.
package struct Stripes: OptionSet {
    package static var count: Int { RawValue.bitWidth }
    package static var all: Stripes { Stripes(rawValue: .max) }

    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }
}

extension Stripes {
    /// One, of `0 ..< count`.
    package init(_ stripe: Int) { rawValue = 1 &<< stripe }
}

extension Group {
    var stripe: Int { Int(partition.rawValue) % Stripes.count }
}
