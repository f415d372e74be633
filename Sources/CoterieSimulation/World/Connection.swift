// A connection between two processes: two directions, each an ordered stream of bytes that arrive or do not. As with
// TCP, what arrives is in order and whole, until it breaks; a break loses what is on its way, and each side sees it at
// a time of its own, or when it is told that there is a newer connection.
//
// In datagram mode (see `Fault.datagrams`) frames of a direction are lost, repeated and overtaken, which TCP never
// does. The core must bear it all the same: over TCP the same happens between a break and the next connection, only
// more rarely.

import CoterieClientMachine
import CoteriePrimitives
import CoterieWire
import DequeModule
import NIOCore

/// Bytes on their way.
struct Segment {
    let arrival: Int64
    let bytes: ByteBuffer
}

/// When what is written leaves.
enum Departure {
    /// Nothing is.
    case none
    /// With something that is in a hurry, or a little later.
    case soon
    case atEndOfTick
}

/// One direction of a connection, by its receiving side.
struct Direction: ~Copyable {
    /// Written, not flushed yet.
    var outbox: ByteBuffer?
    var departure = Departure.none
    /// On their way, the first to arrive first.
    private var segments = UniqueDeque<Segment>()
    /// Bytes of all segments.
    private(set) var bytesUnderWay = 0
    /// When the last one arrives.
    var lastArrival: Int64 = 0
    /// When the delivery is due that is in the event queue.
    var scheduledAt = Int64.max
    /// It waits until a cut is mended or a process goes on.
    var isStalled = false
    var decoder: FrameDecoder

    init(maxFrameBytes: Int) { decoder = FrameDecoder(maxFrameBytes: maxFrameBytes) }

    /// When the first of them arrives.
    var nextArrival: Int64? { segments.isEmpty ? nil : segments[0].arrival }

    /// Hands over what was written in this tick.
    mutating func takeOutbox() -> ByteBuffer? {
        departure = .none
        return outbox.take()
    }

    mutating func append(_ segment: consuming Segment) {
        bytesUnderWay += segment.bytes.readableBytes
        segments.append(segment)
    }

    /// Puts a datagram among those that arrive later: only where each segment is a whole frame.
    mutating func insert(_ segment: Segment) {
        var place = segments.count
        while place > 0, segments[place - 1].arrival > segment.arrival { place -= 1 }
        segments.insert(segment, at: place)
        bytesUnderWay += segment.bytes.readableBytes
    }

    mutating func popFirst() -> ByteBuffer? {
        guard let bytes = segments.popFirst()?.bytes else { return nil }
        bytesUnderWay -= bytes.readableBytes
        return bytes
    }

    mutating func clear() {
        segments.removeAll()
        bytesUnderWay = 0
        outbox = nil
        departure = .none
    }
}

/// One end of a connection. A class, so that a look at it copies nothing.
final class ConnectionSide {
    /// 0 dialled, 1 accepted.
    let side: Int
    let process: Int
    /// The process at the other end.
    let peer: Int
    /// The life of the process to which it belongs.
    let life: UInt32
    /// The process holds it.
    @exclusivity(unchecked) var isOpen = true
    /// The hellos are exchanged, as seen from here.
    @exclusivity(unchecked) var isUp = false
    /// What comes in here.
    @exclusivity(unchecked) var inbound: Direction

    init(_ side: Int, of own: (process: Int, life: UInt32), peer: Int, maxFrameBytes: Int) {
        (self.side, process, life, self.peer) = (side, own.process, own.life, peer)
        inbound = Direction(maxFrameBytes: maxFrameBytes)
    }
}

/// A connection, from the first attempt to its end.
final class Connection {
    enum Kind {
        case members
        /// A client's, by the client's own name for it.
        case client(LinkID)
    }

    let serial: Int
    let kind: Kind
    /// 0 dialled, 1 accepted.
    let sides: (ConnectionSide, ConnectionSide)
    /// Nothing passes any more, whatever the sides know.
    @exclusivity(unchecked) var isBroken = false

    init(serial: Int, kind: Kind, from: (process: Int, life: UInt32), to: (process: Int, life: UInt32), frame: Int) {
        self.serial = serial
        self.kind = kind
        sides = (
            ConnectionSide(0, of: from, peer: to.process, maxFrameBytes: frame),
            ConnectionSide(1, of: to, peer: from.process, maxFrameBytes: frame)
        )
    }

    @inline(__always)
    subscript(_ side: Int) -> ConnectionSide { side == 0 ? sides.0 : sides.1 }

    /// Which side a process has.
    @inline(__always)
    func side(of process: Int) -> Int { sides.0.process == process ? 0 : 1 }

    /// Whether anything may still happen to it.
    var isGone: Bool { !sides.0.isOpen && !sides.1.isOpen }
}
