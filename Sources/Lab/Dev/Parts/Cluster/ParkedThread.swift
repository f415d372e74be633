// A thread of a node's disk lanes that works only while the driver waits for it, so that no scheduler decides when its work completes.

import Dispatch
import NIOPosix

/// Between two calls of `run`, the pool's one thread is blocked in a job.
struct ParkedThread: Sendable {
    private let pool: NIOThreadPool
    private let isParked = DispatchSemaphore(value: 0)
    private let mayLeave = DispatchSemaphore(value: 0)

    init(_ pool: NIOThreadPool) {
        precondition(pool.numberOfThreads == 1, "one job cannot park \(pool.numberOfThreads) threads")
        self.pool = pool
        park()
        isParked.wait()
    }

    /// Returns when the thread has done all that was submitted.
    func run() {
        park()
        mayLeave.signal()
        isParked.wait()
    }

    func stop() {
        mayLeave.signal()
        try? pool.syncShutdownGracefully()
    }

    private func park() {
        pool.submit { _ in
            isParked.signal()
            mayLeave.wait()
        }
    }
}
