// A route returns what it needs next instead of waiting for it. So the data routes run on the connection's event loop, without a
// task, and know nothing of that loop. `CallRunner` carries the steps out.

import CoterieWire
import NIOCore

/// What a route does next. A `Problem` that a step throws becomes the answer.
enum Step: Sendable {
    case answer(Answer)
    /// Reads the request's body.
    case body(Call.BodyLimit, then: @Sendable (ByteBuffer) throws -> Step)
    /// Asks the node, with the rights of the call's user.
    case perform(ClientRequest, then: @Sendable (ClientReply) throws -> Step)
    /// Leaves the event loop, for work that is long or needs more of the node than its keys.
    case task(@Sendable () async throws -> Step)
}
