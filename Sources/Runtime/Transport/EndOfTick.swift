// The end of an event loop's tick: the moment when everything that came in together has been handled and everything
// that was said is flushed, once per connection.
//
// The first who asks for it in a tick schedules it behind all that the loop has already read. Flushing here instead of
// at each channel's read-complete doubles the throughput (Rules, section 3).

import CoteriePrimitives
import NIOCore

/// Collects the connections of one event loop that have something to send, and flushes them once per tick.
/// Confined to its event loop.
public final class EndOfTick: @unchecked Sendable {
    public let eventLoop: any EventLoop
    /// Called once at the end of each tick in which `touch` was called, before the flush.
    var whenTouched: (() -> Void)?
    /// Where clients wait that have had the event loop for long enough.
    let resting: YieldQueue
    private var dirty: [Connection] = []
    /// They have something to say that may wait. Some have said it meanwhile.
    private var patient: [Connection] = []
    private var isScheduled = false
    private var isTouched = false

    public init(eventLoop: any EventLoop) {
        self.eventLoop = eventLoop
        resting = YieldQueue(on: eventLoop)
        dirty.reserveCapacity(64)
    }

    /// Asks for an end of this tick. Within `whenTouched` it does nothing.
    func touch() {
        isTouched = true
        schedule()
    }

    /// Has the connection flushed at the end of this tick; to be called once until then.
    func flush(_ connection: Connection) {
        dirty.append(connection)
        schedule()
    }

    /// Has the connection flushed so much later, if it is not before. One timer serves all that begin to wait before it fires.
    func flush(_ connection: Connection, within patience: TimeSpan) {
        patient.append(connection)
        guard patient.count == 1 else { return }
        eventLoop.assumeIsolated().scheduleTask(in: patience.timeAmount) { [self] in
            for connection in patient { connection.endPatience() }
            patient.removeAll(keepingCapacity: true)
        }
    }

    private func schedule() {
        guard !isScheduled else { return }
        isScheduled = true
        eventLoop.execute { self.end() }
    }

    /// Ends this tick now; what the loop has read besides belongs to the next one. Not from within `whenTouched`.
    public func endEarly() {
        tell()
        flushAll()
    }

    private func end() {
        tell()
        // A flush may end connections, and what is then said belongs to the next tick.
        isScheduled = false
        flushAll()
    }

    private func tell() {
        guard isTouched else { return }
        whenTouched?()
        isTouched = false
    }

    private func flushAll() {
        var flushing: [Connection] = []
        swap(&flushing, &dirty)
        for connection in flushing { connection.flush() }
        flushing.removeAll(keepingCapacity: true)
        if dirty.isEmpty { swap(&flushing, &dirty) }
    }
}
