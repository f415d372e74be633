// A connection between two processes is two sockets, each with the `Direction` that leads to it. A break loses what is on
// its way, and each end sees it at a time of its own, or when it is told that there is a newer connection.

import BasicContainers
import CoterieClientMachine
import CoterieNodeMachine

/// One end of a connection, by its number.
struct Socket: Equatable {
    /// Twice the number of the connection; one more at the end that was dialled.
    let rawValue: Int

    /// Of its connection: they are counted as they are begun.
    var serial: Int { rawValue >> 1 }
    var hasDialled: Bool { rawValue & 1 == 0 }
    /// A node's name for a client's connection.
    var token: ConnectionToken { ConnectionToken(rawValue: UInt64(rawValue)) }
    /// The other end.
    var remote: Socket { Socket(rawValue: rawValue ^ 1) }
}

/// What there is to one end of a connection.
struct SocketState: ~Copyable {
    enum Kind {
        case members
        /// A client's, by the client's own name for it.
        case client(LinkID)
    }

    let kind: Kind
    let process: Int
    /// The process at the other end.
    let peer: Int
    /// The life of the process to which it belongs.
    let life: UInt32
    /// The process holds it.
    var isOpen = true
    /// The hellos are exchanged, as seen from here.
    var isUp = false
    /// Nothing passes any more, whatever the process knows. The same at both ends.
    var isBroken = false
    /// What comes in here.
    var inbound: Direction
}

/// All sockets of a run. Values in one array, so that a message's way counts no references.
struct Sockets: ~Copyable {
    private var states = UniqueArray<SocketState>()
    /// The dialling ends of the connections that something may still happen to, ascending; and of some that are gone.
    private var begun: [Socket] = []

    subscript(socket: Socket) -> SocketState {
        @inline(__always) _read { yield states[socket.rawValue] }
        @inline(__always) _modify { yield &states[socket.rawValue] }
    }

    /// Begins a connection; returns the end that dials.
    mutating func connect(
        _ kind: SocketState.Kind, from: (process: Int, life: UInt32), to: (process: Int, life: UInt32),
        maxFrameBytes: Int
    ) -> Socket {
        let socket = Socket(rawValue: states.count)
        for (own, other) in [(from, to), (to, from)] {
            states.append(
                SocketState(
                    kind: kind, process: own.process, peer: other.process, life: own.life,
                    inbound: Direction(maxFrameBytes: maxFrameBytes)))
        }
        begun.append(socket)
        return socket
    }

    /// The process lets go of it, and of what was on its way to it.
    mutating func close(_ socket: Socket) {
        self[socket].isOpen = false
        self[socket].inbound.clear()
    }

    mutating func markBroken(_ socket: Socket) {
        self[socket].isBroken = true
        self[socket.remote].isBroken = true
    }

    /// Whether nothing can happen to its connection any more.
    func isGone(_ socket: Socket) -> Bool { !self[socket].isOpen && !self[socket.remote].isOpen }

    /// Whether messages pass both ways, and both ends know it.
    func isEstablished(_ socket: Socket) -> Bool {
        let remote = socket.remote
        return self[socket].isUp && self[remote].isUp && self[socket].isOpen && self[remote].isOpen
            && !self[socket].isBroken
    }

    /// The wanted ends of the connections that something may still happen to, in the order in which these were begun.
    mutating func standing(where isWanted: (borrowing SocketState) -> Bool) -> [Socket] {
        begun = begun.filter { !isGone($0) }
        var wanted: [Socket] = []
        for socket in begun {
            if isWanted(self[socket]) { wanted.append(socket) }
            if isWanted(self[socket.remote]) { wanted.append(socket.remote) }
        }
        return wanted
    }
}
