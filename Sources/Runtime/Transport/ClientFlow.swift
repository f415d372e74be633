// Whether a client takes its answers. Its connection may run on another event loop than the one that admits its large requests.

import Synchronization

/// One client, as the node's admission of large requests sees it. Any thread.
public final class ClientFlow: Sendable {
    public enum Status: Sendable {
        case open
        /// Answers wait in the connection: more large ones would only pile up.
        case blocked
        case closed
    }

    private let state = Mutex<(status: Status, wake: (@Sendable () -> Void)?)>((.open, nil))

    public init() {}

    /// - Parameter wake: called once, on any thread, when a client that is blocked now no longer is.
    public func status(orWake wake: @escaping @Sendable () -> Void) -> Status {
        state.withLock { state in
            if state.status == .blocked { state.wake = wake }
            return state.status
        }
    }

    public func set(_ status: Status) {
        let wake = state.withLock { state -> (@Sendable () -> Void)? in
            state.status = status
            return status == .blocked ? nil : state.wake.take()
        }
        wake?()
    }
}
