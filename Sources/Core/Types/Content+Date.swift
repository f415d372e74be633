// A value's date in whole seconds, for HTTP's conditions (RFC 9110, section 8.8.2.2).
//
// What must hold: a value that is written once another's date has come gets a later date. So a value whose second is taken has the next
// second as its date. A logical count above 0 in its time says so, which needs no field and keeps the order of times.

import CoterieCausality
import CoteriePrimitives

extension Content {
    /// Nil until the value is written.
    package var date: WallTime? {
        guard let written else { return nil }
        let ownsItsSecond = written.logical == 0 && checksItsSecond
        return WallTime(milliseconds: written.startOfSecond + (ownsItsSecond ? 0 : 1_000))
    }

    /// A write without a media type, as programs make them over the native protocol, does not pay for dates. Its second counts as taken.
    private var checksItsSecond: Bool { !isBare && contentType != Self.defaultContentType }

    /// `time`, or the time just after it if a value of the object has that second as its date. A deleted value may have had it.
    func time(_ time: HybridTime, datedAfter object: CausalObject) -> HybridTime {
        guard checksItsSecond, time.logical == 0 else { return time }
        let second = time.startOfSecond
        let isTaken =
            object.isTombstone
            || object.siblings.contains { sibling in
                if sibling.isRemovedRank { return true }
                guard let before = Content.written(in: sibling.payload)?.startOfSecond, before >= second - 1_000
                else { return false }
                return before == second || (try? Content(decoding: sibling.payload))?.date?.milliseconds == second
            }
        return isTaken ? HybridTime(rawValue: time.rawValue + 1) : time
    }
}

extension HybridTime {
    /// In milliseconds.
    fileprivate var startOfSecond: Int64 { wall.milliseconds / 1_000 * 1_000 }
}
