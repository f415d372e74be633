// How long a client may take for one frame. One that begins a frame and sends a byte now and then holds a connection, and what
// it has sent of the frame, for as long as it likes; silence alone does not tell it from a client that sends much.

import CoteriePrimitives
import NIOCore

/// Ends a connection whose client does not come to the end of a frame: after `timeout` at the earliest, after twice that at the
/// latest. There is a timer only while some frame has begun, and none is set anew for a frame that ends. Confined to its event
/// loop.
public final class FramePatience {
    private let timeout: TimeSpan
    private let eventLoop: any EventLoop
    private let isOver: () -> Void
    private var timer: Scheduled<Void>?
    /// Frames that have ended.
    private var ended: UInt64 = 0
    private var isPartial = false

    /// - Parameter isOver: called once, outside of `watch`; the connection is to end.
    public init(_ timeout: TimeSpan, on eventLoop: any EventLoop, isOver: @escaping () -> Void) {
        self.timeout = timeout
        self.eventLoop = eventLoop
        self.isOver = isOver
    }

    /// To be called when bytes have come.
    /// - Parameters:
    ///   - isPartial: whether the client has begun a frame, and has to go on.
    ///   - ended: how many frames were whole before it.
    @inline(__always)
    public func watch(isPartial: Bool, behind ended: UInt64) {
        self.isPartial = isPartial
        self.ended = ended
        if isPartial, timer == nil { wait() }
    }

    /// The connection has ended.
    public func end() {
        timer?.cancel()
        timer = nil
    }

    private func wait() {
        let before = ended
        timer = eventLoop.assumeIsolated().scheduleTask(in: timeout.timeAmount) { [weak self] in
            guard let self else { return }
            timer = nil
            guard isPartial else { return }
            if ended == before { isOver() } else { wait() }
        }
    }
}
