// The meaning of `SET`, for a decoded key (`RedisWriter`) and for one that needs no decoding (SoleString.swift).

import CoteriePrimitives
import CoterieTypes
import NIOCore

/// A key while its minter assigns a string to it.
protocol Assignable {
    /// The greatest rank of an assignment of a string.
    var latestAssignment: HybridTime? { get }
    /// Writes what carries the key's TTL over to the next assignment, and returns the deadline.
    mutating func carryTTL() -> WallTime?
    mutating func takeAll()
    mutating func write(_ value: ByteBuffer, at time: HybridTime, until: WallTime?)
}

extension Assignable {
    /// The string replaces everything that its minter holds, and ranks below none of the strings that it replaces.
    @inline(__always)
    mutating func assign(_ value: ByteBuffer, _ lifetime: RedisOperation.Lifetime, _ occasion: borrowing Occasion) {
        let until: WallTime? =
            switch lifetime {
            case .forEver: nil
            case .until(let end): end
            case .kept: carryTTL()
            }
        let time = occasion.rank(after: latestAssignment)
        takeAll()
        write(value, at: time, until: until)
    }
}
