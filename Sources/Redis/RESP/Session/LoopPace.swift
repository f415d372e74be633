// Keeps Redis' procedures from holding up an event loop. All procedures of one tick run in a row, so a limit on each is not enough.
//
// What must hold: **between two looks at its sockets, the loop spends little more on procedures than one script may take.**

import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieTransport
import NIOCore

/// Confined to its event loop.
package final class LoopPace: ProcedurePace {
    package let limit: TimeSpan
    private let eventLoop: any EventLoop
    private let queue: YieldQueue
    private var timer = (began: NIODeadline.distantPast, threadNanoseconds: Int64(0))
    private var began = NIODeadline.distantPast
    /// What procedures have taken since the loop is known to have read its sockets.
    private var inARow = TimeAmount.zero
    private var awaitsPause = false
    private var endOfRest: NIODeadline?

    private static let longestRow = TimeAmount.milliseconds(50)
    /// A shorter row is not worth a timer.
    private static let shortRow = TimeAmount.milliseconds(5)

    package init(limit: TimeSpan, on eventLoop: any EventLoop) {
        (self.limit, self.eventLoop, queue) = (limit, eventLoop, YieldQueue(on: eventLoop))
    }

    package func startTimer() { timer = (eventLoop.now, ThisProcess.threadNanoseconds) }

    /// The time that has passed is cheaper to read, and no less than the CPU time.
    package var timeUsed: TimeSpan {
        let passed = (eventLoop.now - timer.began).nanoseconds
        guard passed >= limit.nanoseconds / 16 else { return TimeSpan(nanoseconds: passed) }
        return TimeSpan(nanoseconds: ThisProcess.threadNanoseconds - timer.threadNanoseconds)
    }

    package var isExhausted: Bool { inARow >= Self.longestRow }

    /// A write takes several turns of the loop and an fsync, and must not find a long script before each.
    package var isResting: Bool {
        if let end = endOfRest, end <= eventLoop.now { endOfRest = nil }
        return endOfRest != nil
    }

    package func begin() { began = eventLoop.now }

    package func end() {
        inARow += eventLoop.now - began
        guard inARow >= Self.shortRow, !exchange(&awaitsPause, with: true) else { return }
        queue.runLater { [self] in
            if isExhausted { endOfRest = eventLoop.now + .nanoseconds(min(inARow.nanoseconds, limit.nanoseconds) / 4) }
            (inARow, awaitsPause) = (.zero, false)
        }
    }
}
