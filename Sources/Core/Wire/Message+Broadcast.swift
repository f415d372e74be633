// What a listener of one node tells the listeners of all nodes. It names no epoch, and no machine sees it.

import NIOCore

/// A message to the receivers of all connected members. Nodes neither read nor store it.
public struct Broadcast: Hashable, Sendable {
    /// Tells the receivers what `name` and `payload` mean.
    public var topic: UInt8
    public var name: ByteBuffer
    public var payload: ByteBuffer

    public init(topic: UInt8, name: ByteBuffer, payload: ByteBuffer = ByteBuffer()) {
        self.topic = topic
        self.name = name
        self.payload = payload
    }
}

/// A broadcast on its way to one member.
public struct BroadcastRequest: Hashable, Sendable {
    /// Comes back in the reply; 0 asks for no reply.
    public var correlationID: UInt64
    public var broadcast: Broadcast

    public init(correlationID: UInt64, broadcast: Broadcast) {
        self.correlationID = correlationID
        self.broadcast = broadcast
    }
}

/// What the receivers of one member have answered.
public struct BroadcastReply: Hashable, Sendable {
    public var correlationID: UInt64
    public var answers: [ByteBuffer]

    public init(correlationID: UInt64, answers: [ByteBuffer]) {
        self.correlationID = correlationID
        self.answers = answers
    }
}
