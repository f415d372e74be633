// To index, advertise or forget the events of all groups would keep a busy replica's requests waiting for a millisecond. So that is done
// for one *stripe* of them at a time.

import CoteriePrimitives

/// A set of stripes.
struct Stripes: OptionSet {
    static var count: Int { RawValue.bitWidth }
    static var all: Stripes { Stripes(rawValue: .max) }

    let rawValue: UInt8
}

extension Stripes {
    /// One, of `0 ..< count`.
    init(_ stripe: Int) { rawValue = 1 &<< stripe }
}

extension Group {
    var stripe: Int { Int(partition.rawValue) % Stripes.count }
}
