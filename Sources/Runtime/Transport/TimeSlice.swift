// Requests for large keys take milliseconds each, and so do their answers: with a pipeline of them one client would stop the node.

import NIOCore

/// The time for which one party's work is done in a row. What is left then waits in a `YieldQueue`.
package struct TimeSlice: Sendable {
    package static var length: TimeAmount { .milliseconds(10) }

    private let eventLoop: any EventLoop
    private let end: NIODeadline
    private var steps = 0

    /// One that begins now.
    package init(on eventLoop: any EventLoop) {
        self.eventLoop = eventLoop
        end = eventLoop.now + Self.length
    }

    package var isOver: Bool { eventLoop.now >= end }

    /// The same between steps of which most take little longer than a look at the clock: only each `stride`th call looks.
    @inline(__always)
    package mutating func isOver(lookingEvery stride: Int) -> Bool {
        steps += 1
        guard steps >= stride else { return false }
        steps = 0
        return isOver
    }
}
