// A closure that remembers which request it answers takes an allocation. A pipelined connection makes one closure, and passes each
// request's ticket beside it.

import CoterieWire

/// Who gets the reply to one request.
public enum ReplyHandler: Sendable {
    case closure(@Sendable (ClientReply) -> Void)
    case ticket(Ticket, @Sendable (ClientReply, Ticket) -> Void)

    @inlinable public func callAsFunction(_ reply: ClientReply) {
        switch self {
        case .closure(let done): done(reply)
        case .ticket(let ticket, let done): done(reply, ticket)
        }
    }
}
