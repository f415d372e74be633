// A client's connection, without sockets: bytes in, bytes out.

import CoterieAccess
import CoterieCausality
import CoterieFakeNode
import CoterieGateway
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import Logging
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import CoterieRiak

/// A node for one connection. Its answers can be held back, and given in any order.
final class ScriptedGateway: NodeGateway {
    let fake = FakeNode()
    private let held = Mutex<[@Sendable () -> Void]?>(nil)
    /// Called with the next request.
    let whenAsked = Mutex<(@Sendable () -> Void)?>(nil)
    /// Called with the next page of a listing.
    let whenListing = Mutex<(@Sendable () -> Void)?>(nil)

    var info: NodeInfo { fake.info }
    var layout: Layout { fake.layout }
    var now: WallTime { fake.now }
    var isClockAgreed: Bool { true }

    func perform(_ request: ClientRequest, from client: ClientFlow?, _ done: ReplyHandler)
        -> Bool
    {
        whenAsked.withLock { $0.take() }?()
        let reply = fake.performNow(request)
        let isHeld = held.withLock { held in
            held?.append { done(reply) }
            return held != nil
        }
        if !isHeld { done(reply) }
        return false
    }

    func hold() { held.withLock { $0 = [] } }

    /// Gives the answers that are held, the last one first, and holds back no more.
    func release() {
        let waiting = held.withLock { held in
            defer { held = nil }
            return held ?? []
        }
        for answer in waiting.reversed() { answer() }
    }

    func list(
        _ page: ListPage, until deadline: NIODeadline, _ done: @escaping @Sendable (ListedPage.Status) -> Void
    ) {
        whenListing.withLock { $0.take() }?()
        done(fake.listNow(page))
    }

    func properties(bucket: ByteBuffer, of type: BucketType, _ done: @escaping @Sendable (BucketProperties) -> Void) {
        fake.properties(bucket: bucket, of: type, done)
    }

    func setProperties(
        _ patch: PropertiesPatch, bucket: ByteBuffer, _ done: @escaping @Sendable (ClientReply) -> Void
    ) {
        fake.setProperties(patch, bucket: bucket, done)
    }

    func broadcast(_ broadcast: Broadcast, answers: (@Sendable ([ByteBuffer]) -> Void)?) {
        fake.broadcast(broadcast, answers: answers)
    }

    func receiveBroadcasts(_ receiver: @escaping BroadcastReceiver) { fake.receiveBroadcasts(receiver) }
}

/// One connection.
final class Conversation {
    let node = ScriptedGateway()
    let channel: EmbeddedChannel

    init(as access: AccessSession = AccessSession(), _ change: (inout RiakListener.Settings) -> Void = { _ in }) throws
    {
        var settings = RiakListener.Settings()
        change(&settings)
        let names = Mutex(0)
        let loop = EmbeddedEventLoop()
        let conversation = RiakProtocol(
            node: ClientGateway(node, for: access, on: loop),
            drawName: {
                names.withLock {
                    $0 += 1
                    return "name\($0)"
                }
            })
        let session = RiakHandler(
            conversation, roster: Roster(node: node, on: loop), settings: settings,
            held: ByteBudget(limit: node.limits.maxHeldBytes),
            logger: Logger(label: "test")
        ).session
        channel = EmbeddedChannel(handler: session, loop: loop)
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
    }

    /// Sends bytes as they are; what has been answered by then.
    func say(_ bytes: ByteBuffer) throws -> [RiakFrame] {
        try channel.writeInbound(bytes)
        return try heard()
    }

    func heard() throws -> [RiakFrame] {
        channel.embeddedEventLoop.run()
        var reader = FrameReader(maxBytes: 1 << 26)
        while let bytes = try channel.readOutbound(as: ByteBuffer.self) { reader.receive(bytes) }
        var frames: [RiakFrame] = []
        while let frame = try reader.next() { frames.append(frame) }
        return frames
    }

    /// One request, one answer.
    func ask(_ code: RequestCode, _ write: (inout ByteBuffer) -> Void = { _ in }) throws -> RiakFrame {
        let frames = try say(.request(code, write))
        #expect(frames.count == 1)
        return try #require(frames.first)
    }
}

extension ByteBuffer {
    static func request(_ code: RequestCode, _ write: (inout ByteBuffer) -> Void = { _ in }) -> ByteBuffer {
        var out = ByteBuffer()
        out.writeFrame(code.rawValue, write)
        return out
    }

    mutating func text(_ field: Int, _ text: String) { writeField(field, bytes: ByteBuffer(string: text)) }
}

/// The fields of a message, by number, in order: numbers and bytes.
struct Fields {
    private var found: [(Int, ProtobufValue)] = []

    enum ProtobufValue: Equatable {
        case number(UInt64)
        case bytes(ByteBuffer)
    }

    init(_ body: ByteBuffer) throws {
        var reader = ProtobufReader(body)
        while try reader.next() {
            if let number = try? reader.varint() {
                found.append((reader.field, .number(number)))
            } else {
                found.append((reader.field, .bytes(try reader.slice())))
            }
        }
    }

    var isEmpty: Bool { found.isEmpty }

    func texts(_ field: Int) -> [String] { all(field).map { String(buffer: $0) } }
    func text(_ field: Int) -> String? { texts(field).first }

    func all(_ field: Int) -> [ByteBuffer] {
        found.compactMap { if $0.0 == field, case .bytes(let bytes) = $0.1 { bytes } else { nil } }
    }

    func number(_ field: Int) -> UInt64? {
        for (number, value) in found where number == field { if case .number(let value) = value { return value } }
        return nil
    }

    func signed(_ field: Int) -> Int64? {
        number(field).map { Int64(bitPattern: $0 >> 1) ^ -Int64(bitPattern: $0 & 1) }
    }

    func message(_ field: Int) throws -> Fields { try Fields(try #require(all(field).first)) }
}
