// A client's connection to a stepped cluster: it renders requests, and checks every reply.

import CoterieLoad
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// A request, and what its reply must be.
struct Exchange {
    let request: LoadRequest
    /// Gets the reply, which is no failure, and its bytes.
    let isRight: (LoadReply, ByteBuffer) throws -> Bool
}

final class SteppedClient {
    private let spoken: LoadProtocol
    private let channel: MemoryChannel
    private let epoch: Epoch
    private var lastID: RequestID
    private var asked = CircularBuffer<Exchange>()

    /// - Parameter number: unique among the cluster's clients; it chooses the node.
    init(_ number: Int, of cluster: SteppedCluster, speaking spoken: LoadProtocol) throws {
        self.spoken = spoken
        channel = try cluster.connect(to: number % SteppedCluster.nodes, speaking: spoken)
        epoch = cluster.epoch
        lastID = RequestID(origin: 0x1234_5678_9abc_0000 + UInt64(number), sequence: 0)
        guard spoken == .native else { return }
        var hello = ByteBuffer()
        Message.hello(Hello(clusterName: "", speaker: .client(name: "parts"), epoch: epoch, layoutDigest: 0))
            .encode(into: &hello)
        send(Exchange(request: LoadRequest(.rendered(hello, replies: 1, writes: false))) { _, _ in true })
    }

    func send(_ exchange: Exchange) {
        asked.append(exchange)
        switch exchange.request.body {
        case .rendered(let bytes, _, _): channel.incoming.writeImmutableBuffer(bytes)
        case .object(let request) where spoken == .native:
            lastID.sequence += 1
            let request = Request(
                id: lastID, epoch: epoch, timeLeft: .seconds(5),
                firstIncomplete: request.operation.isWrite ? lastID.sequence : 0, request: request)
            Message.request(request).encode(into: &channel.incoming)
        case .object(let request): spoken.write(request, host: "127.0.0.1", to: &channel.incoming)
        }
    }

    /// Checks the replies that have come. Returns whether all requests are answered.
    func takeReplies() throws -> Bool {
        while let exchange = asked.first {
            let unread = channel.outgoing
            guard var reply = try spoken.readReply(from: &channel.outgoing) else { return false }
            let length = unread.readableBytes - channel.outgoing.readableBytes
            let bytes = unread.getSlice(at: unread.readerIndex, length: length) ?? unread
            if let failure = reply.failure { throw PartFailure("a request has failed: \(failure)") }
            if spoken == .native { reply = try whole(reply, in: bytes) }
            guard try exchange.isRight(reply, bytes) else {
                throw PartFailure("a reply is wrong: \(String(buffer: bytes).prefix(400).debugDescription)")
            }
            asked.removeFirst()
        }
        guard channel.outgoing.readableBytes == 0 else { throw PartFailure("a reply has come without a request") }
        channel.outgoing.clear()
        return true
    }

    /// The load engine's reader does not decode a native reply's object.
    private func whole(_ reply: LoadReply, in bytes: ByteBuffer) throws -> LoadReply {
        var decoder = FrameDecoder(maxFrameBytes: Limits().maxFrameBytes)
        decoder.append(bytes)
        guard let frame = try decoder.next(), case .response(let response) = try Message.decode(frame) else {
            return reply
        }
        return LoadReply(response.reply)
    }
}
