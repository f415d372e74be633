// One direction of a connection: an ordered stream of bytes that arrive or do not. As with TCP, what arrives is in order
// and whole.
//
// In datagram mode (see `Fault.datagrams`) frames are lost, repeated and overtaken, which TCP never does. The core must
// bear it all the same: over TCP the same happens between a break and the next connection, only more rarely.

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
    private var outbox: ByteBuffer?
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
    private var nextArrival: Int64? { segments.isEmpty ? nil : segments[0].arrival }

    /// When the next delivery is due; nil where the event queue needs none, or has it already.
    mutating func schedule(notBefore now: Int64) -> Int64? {
        guard let arrival = nextArrival, !isStalled, max(now, arrival) < scheduledAt else { return nil }
        scheduledAt = max(now, arrival)
        return scheduledAt
    }

    /// Appends a frame to the outbox. Returns its bytes, and its length and checksum as one number, which stands for its content.
    mutating func write(_ message: Message, packing: Bool, orBegin empty: () -> ByteBuffer) -> (
        length: Int, head: UInt64
    ) {
        var bytes = outbox.take() ?? empty()
        let start = bytes.readableBytes
        let length = message.encode(into: &bytes, packing: packing)
        let head = bytes.withUnsafeReadableBytes { $0.loadUnaligned(fromByteOffset: start, as: UInt64.self) }
        outbox = consume bytes
        return (length, head.bigEndian)
    }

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

    mutating func popFirst(arrivedBy now: Int64) -> ByteBuffer? {
        guard let arrival = nextArrival, arrival <= now, let bytes = segments.popFirst()?.bytes else { return nil }
        bytesUnderWay -= bytes.readableBytes
        return bytes
    }

    mutating func clear() {
        segments = UniqueDeque()
        bytesUnderWay = 0
        outbox = nil
        departure = .none
    }
}
