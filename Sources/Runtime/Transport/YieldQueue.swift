// Long work on an event loop, in turns with its sockets.
//
// SwiftNIO looks at its sockets only when no task is due. A task that submits its own continuation therefore stops the node; and so do
// two that pause by a timer each, since one's pause ends while the other works.

import DequeModule
import NIOCore

/// Runs jobs in their order, and lets the event loop read after each millisecond of them. Confined to that loop.
public final class YieldQueue: @unchecked Sendable {
    private let eventLoop: any EventLoop
    private var jobs = Deque<() -> Void>()
    private var isIdle = true
    /// What jobs have taken since the last pause.
    private var used = TimeAmount.zero

    private static let turn = TimeAmount.milliseconds(1)
    private static let pause = TimeAmount.microseconds(50)

    public init(on eventLoop: any EventLoop) { self.eventLoop = eventLoop }

    /// Runs the job at once, unless the turn is used up.
    public func run(_ job: @escaping () -> Void) {
        jobs.append(job)
        if isIdle { takeTurn() }
    }

    /// Runs the job after a pause: for the rest of what has taken long already.
    public func runLater(_ job: @escaping () -> Void) {
        jobs.append(job)
        used = Self.turn
        if isIdle { takeTurn() }
    }

    private func takeTurn() {
        isIdle = false
        while used < Self.turn, let job = jobs.popFirst() {
            let began = eventLoop.now
            job()
            used += eventLoop.now - began
        }
        isIdle = jobs.isEmpty
        guard !isIdle else { return }
        // The first pause may pass while the loop does what is due besides.
        afterPause {
            self.afterPause {
                self.used = .zero
                self.takeTurn()
            }
        }
    }

    private func afterPause(_ task: @escaping () -> Void) {
        eventLoop.assumeIsolated().scheduleTask(in: Self.pause, task)
    }
}
