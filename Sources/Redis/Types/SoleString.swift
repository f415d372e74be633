// Most keys are what one SET has left. They are read and overwritten without a `RedisState`, and must come out as they would with one.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

/// What the only entry of a key says, where it assigns a string.
struct SoleString {
    let time: HybridTime
    /// Nil: for ever.
    private(set) var until: WallTime?
    /// Where the value begins in the payload: behind version, kind, time and end.
    private(set) var start = 10

    /// Nil of all other keys. O(1).
    @inline(__always)
    init?(_ object: CausalObject) {
        guard object.siblings.count == 1 else { return nil }
        var found: Self?
        object.siblings.visit { found = $0.payload.withUnsafeReadableBytes { Self($0) } }
        guard let found else { return nil }
        self = found
    }

    @inline(__always)
    init?(_ payload: UnsafeRawBufferPointer) {
        guard payload.count >= start, payload[0] == 1 else { return nil }
        time = HybridTime(rawValue: payload.loadUnaligned(fromByteOffset: 2, as: UInt64.self).bigEndian)
        if payload[1] == RedisEntry.plainKind { return }
        guard payload[1] == RedisEntry.endingKind, let end = payload.shortestVarint(at: &start), end > 0,
            end <= Int64.max
        else { return nil }
        until = WallTime(milliseconds: Int64(end))
    }

    /// The clock is read only where there is an end.
    @inline(__always)
    func isThere(at now: @autoclosure () -> WallTime) -> Bool { until.map { $0 > now() } ?? true }
}

extension RedisUnion {
    /// The value of a key that is one assigned string and has not ended; nil where it takes more to tell. O(1).
    public static func plainString(of object: CausalObject, at now: @autoclosure () -> WallTime) -> ByteBuffer? {
        guard let sole = SoleString(object), sole.isThere(at: now()) else { return nil }
        var value = object.siblings[0].payload
        value.moveReaderIndex(forwardBy: sole.start)
        return value
    }
}

/// Assigns to a key that is empty or one string. Such a key has no tallies to note and no marks.
struct SoleStringWriter: Assignable {
    let latestAssignment: HybridTime?
    private let live: [Dot]
    private(set) var change = TypeChange()

    /// Nil of all other keys, and where a TTL is to be carried over.
    @inline(__always)
    init?(_ object: CausalObject, _ lifetime: RedisOperation.Lifetime) {
        let sole = SoleString(object)
        guard sole != nil || object.siblings.isEmpty, sole?.until == nil || lifetime != .kept else { return nil }
        (latestAssignment, live) = (sole?.time, object.liveDots)
    }

    func carryTTL() -> WallTime? { nil }

    @inline(__always)
    mutating func takeAll() { change.drops = live }

    @inline(__always)
    mutating func write(_ value: ByteBuffer, at time: HybridTime, until: WallTime?) {
        change.payloads = [RedisEntry.string(value, at: time, until: until)]
    }
}
