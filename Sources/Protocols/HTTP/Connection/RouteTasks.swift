// The tasks of the routes that leave the event loop. A listener that stops waits for them, because they call back on loops that end
// after it.

import NIOCore
import Synchronization

/// Those of one listener. Any thread.
final class RouteTasks: Sendable {
    private let running = Atomic(0)
    private let stopping = Atomic(false)

    /// Whether the listener takes no new requests.
    var isStopping: Bool { stopping.load(ordering: .relaxed) }

    func stop() { stopping.store(true, ordering: .relaxed) }

    /// Runs `work` in a task, and calls back on `loop`.
    func run<Value: Sendable>(
        _ work: @escaping @Sendable () async throws -> Value, on loop: any EventLoop,
        then done: @escaping @Sendable (Result<Value, any Error>) -> Void
    ) {
        running.add(1, ordering: .relaxed)
        loop.makeFutureWithTask(work).whenComplete { result in
            done(result)
            self.running.subtract(1, ordering: .releasing)
        }
    }

    /// Returns when none runs, or at the deadline. Not for a task that is cancelled.
    func wait(until deadline: ContinuousClock.Instant) async {
        while running.load(ordering: .acquiring) > 0, .now < deadline { try? await Task.sleep(for: .milliseconds(5)) }
    }
}
