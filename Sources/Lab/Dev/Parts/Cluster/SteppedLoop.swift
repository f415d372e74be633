// An event loop that runs when it is told to. SwiftNIO's embedded loop would make a promise and a timer of every task, which the real
// loop does not, and it refuses the calls of the disk's threads.

import Dispatch
import NIOCore

/// Any thread may use it, but only one at a time: see `ParkedThread`.
final class SteppedLoop: EventLoop, @unchecked Sendable {
    private struct Timer {
        let number: Int
        let deadline: NIODeadline
        let task: () -> Void
    }

    private var tasks: [() -> Void] = []
    private var running: [() -> Void] = []
    /// The next one to fire is the last.
    private var timers: [Timer] = []
    private var timersSet = 0
    /// They are kept, because SwiftNIO takes a promise that is dropped for a bug.
    private var suspended: [Timer] = []

    /// When it has something to do; nil: never.
    var nextWork: NIODeadline? { tasks.isEmpty ? timers.last?.deadline : .distantPast }

    /// Runs tasks and the timers that are due, until there are none.
    func run() {
        let now = now
        while true {
            while let timer = timers.last, timer.deadline <= now { tasks.append(timers.removeLast().task) }
            guard !tasks.isEmpty else { return }
            swap(&tasks, &running)
            for task in running { task() }
            running.removeAll(keepingCapacity: true)
        }
    }

    /// The timers that are set now will never fire.
    func suspendTimers() {
        suspended += timers
        timers.removeAll(keepingCapacity: true)
    }

    // MARK: EventLoop

    var inEventLoop: Bool { true }
    var now: NIODeadline { .now() }

    func execute(_ task: @escaping @Sendable () -> Void) { tasks.append(task) }

    func scheduleTask<T>(in delay: TimeAmount, _ task: @escaping @Sendable () throws -> T) -> Scheduled<T> {
        scheduleTask(deadline: now + delay, task)
    }

    func scheduleTask<T>(deadline: NIODeadline, _ task: @escaping @Sendable () throws -> T) -> Scheduled<T> {
        timersSet += 1
        let (number, promise) = (timersSet, makePromise(of: T.self))
        let timer = Timer(number: number, deadline: deadline) {
            promise.assumeIsolated().completeWith(Result(catching: task))
        }
        timers.insert(timer, at: timers.lastIndex { $0.deadline > deadline }.map { $0 + 1 } ?? 0)
        return Scheduled(promise: promise) { [self] in
            if let place = timers.lastIndex(where: { $0.number == number }) { timers.remove(at: place) }
        }
    }

    func shutdownGracefully(queue: DispatchQueue, _ callback: @escaping @Sendable ((any Error)?) -> Void) {
        queue.async { callback(EventLoopError.unsupportedOperation) }
    }
}
