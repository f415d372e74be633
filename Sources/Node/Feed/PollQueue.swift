// The polls that wait for their turn. A poll works on every partition, so many at once would hold up the node's other requests.
//
// Equal polls that wait together are carried out once. That poll begins after all of them have arrived, so its answer is right for each.

import CoterieNodeBase
import CoteriePrimitives
import CoterieWire
import NIOCore

/// Who gets the answer to a poll.
package enum PollTarget {
    case listener(ReplyToken)
    case connection(ConnectionToken, RequestID)
}

/// A watcher's poll, from its arrival to its answer.
struct PollRequest {
    /// All that the answer depends on.
    struct Subject: Hashable {
        let scope: ObjectKey
        let start: FeedStart
    }

    let subject: Subject
    let target: PollTarget
    let mayBeHeld: Bool
    /// Of the scope and the cursor.
    let bytes: Int
    let timeout: TimeSpan
    /// When a native client gives up. A listener waits for the answer, so its timeout counts from the poll's turn.
    let givesUp: Instant?

    func timeLeft(at now: Instant) -> TimeSpan { givesUp.map { $0 - now } ?? timeout }
}

/// Says which polls begin now.
struct PollQueue {
    private enum Pace {
        /// Polls begin at once. Can transition to: resting.
        case free
        /// A poll has begun. Can transition to: resting.
        case working(since: Instant)
        /// Other requests get as much time as the last poll has taken. Can transition to: working, free.
        case resting(until: Instant)
    }

    private var order: ArraySlice<PollRequest.Subject> = []
    private var requests: [PollRequest.Subject: [PollRequest]] = [:]
    private var pace = Pace.free
    private var burst: (end: Instant, polls: Int)?

    /// So many polls in such a time begin without a pause. Even a slow node can do more, or it would never pause.
    private static let freely = (polls: 8, within: TimeSpan.milliseconds(250))
    private static let rest = (least: TimeSpan.milliseconds(1), most: TimeSpan.milliseconds(10))

    /// When to call `next` again.
    var nextTurn: Instant? {
        switch pace {
        case .free: nil
        case .working(let since): since + Self.rest.least
        case .resting(let until): until
        }
    }

    mutating func add(_ request: PollRequest) {
        if requests[request.subject] == nil { order.append(request.subject) }
        requests[request.subject, default: []].append(request)
    }

    /// Removes and returns equal polls whose turn has come.
    /// - Parameter hasRoom: whether another poll can be under way.
    mutating func next(at now: Instant, hasRoom: Bool) -> [PollRequest]? {
        guard !order.isEmpty, nextTurn.map({ $0 <= now }) ?? true else { return nil }
        switch pace {
        case _ where !hasRoom:
            pace = .resting(until: now + Self.rest.most)
            return nil
        case .free:
            var current = burst.flatMap { now < $0.end ? $0 : nil } ?? (end: now + Self.freely.within, polls: 0)
            guard current.polls < Self.freely.polls else {
                pace = .resting(until: now + Self.rest.least)
                return nil
            }
            current.polls += 1
            burst = current
        case .working(let since):
            pace = .resting(until: now + min(now - since, Self.rest.most))
            return nil
        case .resting: pace = order.count > 1 ? .working(since: now) : .free
        }
        let first = order.removeFirst()
        // A slice keeps what it has removed.
        if order.startIndex >= order.count { order = Array(order)[...] }
        return requests.removeValue(forKey: first)
    }

    mutating func removeAll() -> [PollRequest] {
        defer { self = PollQueue() }
        return order.flatMap { requests[$0] ?? [] }
    }
}
