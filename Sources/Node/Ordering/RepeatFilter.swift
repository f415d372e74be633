// A holder repeats a step until it is answered, and each repeat is answered again. Where the step or its answer is large, the copies
// could come faster than a link carries them, and everything else would queue behind them for good.
//
// What must hold: **only a copy of what has left is held back, and only for a while.** To its receiver that is a lost message.

import CoteriePrimitives
import CoterieWire

/// Holds back the copy of a large step while the last one may still be on its way.
struct RepeatFilter {
    /// Tells a step from all others but its copies, without keeping its bytes.
    private struct Mark: Hashable {
        enum Kind { case promise, accept, ahead, found }

        let receiver: MemberNumber
        let group: Group
        let kind: Kind
        let stamp: Stamp
        let objects: Int
        let bytes: Int
    }

    private var sent: [Mark: (pause: TimeSpan, until: Instant)] = [:]

    /// Smaller steps are not worth remembering.
    private static let leastBytes = 4 << 10
    /// The first pause is what a link of 1 MB/s takes. It doubles with each copy, for slower and shared links.
    private static let nanosecondsForEachByte: Int64 = 1_000
    private static let longestPause = TimeSpan.seconds(4)

    /// Whether the step may leave now. If so, it is taken to leave.
    mutating func admits(_ item: Ordering.Item, for receiver: MemberNumber, at now: Instant) -> Bool {
        guard let mark = Self.mark(of: item, for: receiver) else { return true }
        let last = sent[mark]
        if let last, now < last.until { return false }
        let first = TimeSpan(nanoseconds: Int64(mark.bytes) * Self.nanosecondsForEachByte)
        let pause = min(last.map { $0.pause * 2 } ?? first, Self.longestPause)
        sent[mark] = (pause, now + pause)
        return true
    }

    /// What was sent to the member may have been lost.
    mutating func forget(sentTo member: MemberNumber) { sent = sent.filter { $0.key.receiver != member } }

    /// Forgets the steps that are not repeated any more.
    mutating func prune(at now: Instant) {
        if !sent.isEmpty { sent = sent.filter { now < $0.value.until + Self.longestPause } }
    }

    private static func mark(of item: Ordering.Item, for receiver: MemberNumber) -> Mark? {
        let bytes = item.step.payloadBytes
        guard bytes >= leastBytes else { return nil }
        func mark(_ kind: Mark.Kind, _ stamp: Stamp, _ objects: [KeyedObject]) -> Mark {
            Mark(receiver: receiver, group: item.group, kind: kind, stamp: stamp, objects: objects.count, bytes: bytes)
        }
        return switch item.step {
        case .promise(let ballot, _, let objects, _): mark(.promise, Stamp(ballot, 0), objects)
        case .accept(let stamp, _, _, let objects): mark(.accept, stamp, objects)
        case .ahead(let stamp, let objects): mark(.ahead, stamp, objects)
        case .found(let stamp, let objects): mark(.found, stamp, objects)
        case .prepare, .accepted, .lacks, .chosen, .superseded, .unavailable, .read: nil
        }
    }
}
