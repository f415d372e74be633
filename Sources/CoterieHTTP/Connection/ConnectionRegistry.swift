// The listener's open connections, so that they can be asked to end: each finishes the request it is in and closes.

import CoterieTransport
import NIOCore
import Synchronization

/// The connections of one listener. Any thread.
final class ConnectionRegistry: Sendable {
    private struct State {
        var listener: (any Channel)?
        var connections: [ObjectIdentifier: any Channel] = [:]
        var guards: [ObjectIdentifier: ConnectionGuard] = [:]
        var isStopping = false
    }

    /// Connections at once.
    let limit: Int
    private let state = Mutex(State())

    init(limit: Int) { self.limit = limit }

    /// Whether the listener takes no new requests.
    var isStopping: Bool { state.withLock { $0.isStopping } }

    /// Remembers the listening channel; closes it at once where the listener is stopping.
    func listen(on channel: any Channel) {
        let isStopping = state.withLock { state in
            state.listener = channel
            return state.isStopping
        }
        if isStopping { channel.close(promise: nil) }
    }

    /// Remembers a connection; asks it to end at once where the listener is stopping.
    /// - Returns: false if there is no room for it.
    func add(_ channel: any Channel, under connectionGuard: ConnectionGuard?) -> Bool {
        let (hasRoom, isStopping) = state.withLock { state in
            let hasRoom = state.connections.count < limit
            if hasRoom {
                state.connections[ObjectIdentifier(channel)] = channel
                state.guards[ObjectIdentifier(channel)] = connectionGuard
            }
            return (hasRoom, state.isStopping)
        }
        if isStopping { Self.quiesce(channel) }
        return hasRoom
    }

    func remove(_ channel: any Channel) {
        state.withLock { state in
            state.connections[ObjectIdentifier(channel)] = nil
            state.guards[ObjectIdentifier(channel)] = nil
        }
    }

    /// Nil on a node without credentials, and once the connection has ended.
    func connectionGuard(of channel: any Channel) -> ConnectionGuard? {
        state.withLock { $0.guards[ObjectIdentifier(channel)] }
    }

    /// Closes the listening channel and asks every connection to end behind its request in progress.
    func stop() {
        let (listener, connections) = state.withLock { state in
            state.isStopping = true
            return (state.listener, Array(state.connections.values))
        }
        listener?.close(promise: nil)
        for channel in connections { Self.quiesce(channel) }
    }

    /// Closes every connection, whatever it is in.
    func closeAll() {
        for channel in state.withLock({ Array($0.connections.values) }) { channel.close(promise: nil) }
    }

    private static func quiesce(_ channel: any Channel) {
        channel.eventLoop.execute { channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent()) }
    }
}
