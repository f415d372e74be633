// What has to happen until a command is answered.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieWire
import NIOCore

/// Not copyable: it is moved from the command to the connection.
enum Step: ~Copyable {
    typealias Continuation = @Sendable () throws(RESPError) -> Step

    case answer(RESPValue)
    case ask(ClientRequest, then: @Sendable (ClientReply) throws(RESPError) -> Step)
    /// The last that the command asks for: where the node has made the write itself, the next command need not wait for its
    /// acknowledgements.
    case write(ClientRequest, then: @Sendable (ClientReply) throws(RESPError) -> Step)
    /// Several at once; the command fails if one does. Their answers come in the same order.
    case askAll([ClientRequest], then: @Sendable ([ClientReply]) throws(RESPError) -> Step)
    case list(ListPage, until: NIODeadline, then: @Sendable (ListedPage.Status) throws(RESPError) -> Step)
    /// Anything else that takes time. The closure is given a function to call once, later and on the connection's event loop, with the
    /// way to go on.
    case call(@Sendable (_ resume: @escaping @Sendable (@escaping Continuation) -> Void) -> Void)
    /// Goes on with the whole request timeout, whatever earlier steps have used.
    case anew(Continuation)
    /// The answer is these push frames.
    case confirm([[RESPValue]])
    /// Goes on only if the login succeeds.
    case logIn(Login, then: @Sendable () throws(RESPError) -> Step)
    /// The connection ends behind this answer.
    case end(RESPValue)
}
