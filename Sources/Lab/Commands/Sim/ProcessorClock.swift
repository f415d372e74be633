// Processor time, which does not count what other processes take.

import CoterieGateway

package enum ProcessorClock {
    /// Of this process, in nanoseconds.
    package static var now: Int64 {
        let (user, system) = ThisProcess.cpuMicroseconds
        return Int64(user + system) * 1_000
    }
}
