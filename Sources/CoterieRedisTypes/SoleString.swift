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
    fileprivate init?(_ payload: UnsafeRawBufferPointer) {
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

    /// A string over nothing, or over such a one; nil where it takes more.
    @inline(__always)
    static func plainAssignment(
        _ value: ByteBuffer, _ lifetime: RedisOperation.Lifetime, _ object: CausalObject, _ occasion: Occasion
    ) -> TypeChange? {
        let sole = SoleString(object)
        guard sole != nil || object.siblings.isEmpty else { return nil }
        let until: WallTime?
        switch lifetime {
        case .forEver: until = nil
        case .until(let end): until = end
        case .kept: return nil
        }
        let time = HybridTime.next(at: occasion.now, after: sole?.time)
        return TypeChange(drops: object.liveDots, payloads: [RedisEntry.string(value, at: time, until: until)])
    }
}
