// A command about many keys asks for a few dozen at a time. What it has gathered counts against `limits.maxHeldBytes`, and the first
// failure ends it: the remaining keys are not asked for.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisCommands
import CoterieTransport
import CoterieWire
import NIOCore

/// The requests of one command and their replies. Confined to the event loop.
final class Gathering: @unchecked Sendable {
    /// Requests of one command that are under way at once.
    static let askedAtOnce = 64

    private let requests: [ClientRequest]
    private let hold: ClientHold
    private let limit: Int
    private var replies: [ClientReply?]
    private var asked = 0
    private var underWay = 0
    private var bytes = 0
    private var failure: Failure?
    private var mayHaveWritten = false
    private var slowest = TimeSpan.zero

    /// - Parameter limit: the bytes that all clients may hold together.
    init(_ requests: [ClientRequest], hold: ClientHold, limit: Int) {
        self.requests = requests
        self.hold = hold
        self.limit = limit
        replies = Array(repeating: nil, count: requests.count)
    }

    /// The next request to make, if there is room for one.
    func next() -> (request: ClientRequest, place: Int)? {
        guard failure == nil, asked < requests.count, underWay < Self.askedAtOnce else { return nil }
        (asked, underWay) = (asked + 1, underWay + 1)
        return (requests[asked - 1], asked - 1)
    }

    func take(_ reply: ClientReply, at place: Int) {
        underWay -= 1
        slowest = max(slowest, reply.receipt.duration)
        switch reply.result {
        case .failed(let failure):
            if failure.outcome == .unknown { mayHaveWritten = true }
            fail(failure)
        case .stored: mayHaveWritten = true
        case .object(let object):
            guard failure == nil else { return }
            let memory = object.memory + (reply.answer?.readableBytes ?? 0)
            bytes += memory
            if !hold.addResults(memory) || bytes > limit { fail(noRoom) }
        }
        if failure == nil { replies[place] = reply }
    }

    var isComplete: Bool { underWay == 0 && (failure != nil || asked == requests.count) }

    /// What the command has used of its timeout. One of more keys than are asked for at once lasts as long as it gets on, as a scan does.
    var timeSpent: TimeSpan { requests.count > Self.askedAtOnce ? .zero : slowest }

    /// All replies, in the order of the requests; to be called once.
    func result() throws(RESPError) -> [ClientReply] {
        defer { release() }
        guard var failure else { return replies.compactMap { $0 } }
        if mayHaveWritten { failure.outcome = .unknown }
        throw RESPError(failure, isWrite: requests[0].operation.isWrite)
    }

    private var noRoom: Failure {
        bytes > limit / 2
            ? Failure(.valueTooLarge, "the values are too long for one command: ask for fewer (limits.maxHeldBytes)")
            : Failure(.overloaded, "clients hold too much together (limits.maxHeldBytes)")
    }

    private func fail(_ first: Failure) {
        failure = failure ?? first
        release()
    }

    private func release() {
        hold.addResults(-exchange(&bytes, with: 0))
        replies = []
    }
}
