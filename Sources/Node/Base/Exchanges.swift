// One acknowledgement answers all writes of a tick that have the same outcome.

import CoteriePrimitives

/// The correlation ids of one or more writes that get the same acknowledgement, in order. A single id needs no allocation.
package struct Exchanges {
    package let first: UInt64
    package private(set) var others: [UInt64] = []

    package init(_ only: UInt64) { first = only }

    package var count: Int { 1 + others.count }

    package mutating func append(_ exchange: UInt64) {
        if others.isEmpty { others.reserveCapacity(Prefetch.keysAtOnce) }
        others.append(exchange)
    }

    package mutating func append(_ more: Exchanges) {
        more.visit { append($0) }
    }

    @inline(__always)
    package func visit(_ body: (UInt64) -> Void) {
        for place in 0 ..< count { body(place == 0 ? first : others[place - 1]) }
    }
}
