// The part of a pipelined connection that differs between protocols: parsing, running requests, and encoding answers.

import NIOCore

/// One connection's protocol. Its `PipelinedSession` calls it on the connection's event loop, for a burst of requests at a time.
public protocol PipelineHandler: AnyObject {
    var backlog: Backlog { get }

    /// Whether a request waits for other clients. Reading then goes on, so that the client's leaving is noticed.
    var isWaiting: Bool { get }

    /// Whether the client listens for frames that it has not asked for. Its silence is then no idleness.
    var isListening: Bool { get }

    /// Keeps bytes from the client.
    /// - Returns: how many bytes are unread now.
    func receive(_ bytes: ByteBuffer) -> Int

    /// Parses the next few requests and tells the roster their keys, without beginning them.
    func readAhead()

    /// Begins requests until one has to wait, the window is full or the time slice is over. Writes nothing.
    func beginRequests()

    /// Writes the answers whose turn it is to the session's output.
    /// - Returns: whether there were any.
    func writeAnswers() -> Bool

    /// Drops all that was received and has not begun.
    func discardInput()

    /// So many bytes of answers leave, before any encryption.
    func willSend(bytes: Int)

    /// The client has stopped or resumed taking its answers.
    func writabilityChanged()

    /// The client has closed its side, or the node stops.
    func inputEnded()

    /// The last call.
    func connectionEnded()
}

extension PipelineHandler {
    public var isWaiting: Bool { false }
    public var isListening: Bool { false }
    public func inputEnded() {}
    public func connectionEnded() {}
    public func readAhead() {}
    public func willSend(bytes: Int) {}
    public func writabilityChanged() {}
}

/// What a connection has received and not yet answered; see `AnswerQueue.backlog`.
public struct Backlog: Sendable {
    @usableFromInline let unreadBytes: Int
    /// Whether a parsed request waits for its turn.
    @usableFromInline let hasParsed: Bool
    /// Requests that have begun, and whose answers are not written yet.
    @usableFromInline let inProgress: Int
    /// Requests that have ever begun.
    @usableFromInline let begun: Ticket
    @usableFromInline let hasRoom: Bool
    @usableFromInline let hasAnswer: Bool

    @inlinable init(unreadBytes: Int, hasParsed: Bool, inProgress: Int, begun: Ticket, hasRoom: Bool, hasAnswer: Bool) {
        self.unreadBytes = unreadBytes
        self.hasParsed = hasParsed
        self.inProgress = inProgress
        self.begun = begun
        self.hasRoom = hasRoom
        self.hasAnswer = hasAnswer
    }

    /// Whether every request that was parsed is answered.
    var isSettled: Bool { inProgress == 0 && !hasParsed }
}
