// SwiftNIO looks at sockets only when no task is due. A timer that sets itself again, and is due by the time that its writes are
// done, keeps its event loop from reading for ever: a generator would measure itself.

import NIOCore

extension EventLoop {
    /// Runs `body` at the deadline, but not before the tasks that wait now are done and the loop has had a moment to read. On the loop.
    func scheduleBehindSockets(deadline: NIODeadline, _ body: @escaping () -> Void) {
        let loop = assumeIsolated()
        // The moment must outlast setting the timer, which takes a debug build some 5 µs.
        loop.execute { loop.scheduleTask(deadline: max(deadline, .now() + .microseconds(50)), body) }
    }
}
