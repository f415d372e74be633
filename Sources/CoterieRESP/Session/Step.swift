// What has to happen until a command is answered.

import CoteriePrimitives
import CoterieWire
import NIOCore

/// Not copyable: it is moved from the command to the connection.
enum Step: ~Copyable {
    case answer(RESPValue)
    case ask(ClientRequest, then: @Sendable (ClientReply) throws(RESPError) -> Step)
    /// The last that the command asks for: where the node has made the write itself, the next command need not wait for its
    /// acknowledgements.
    case write(ClientRequest, then: @Sendable (ClientReply) throws(RESPError) -> Step)
    /// One of the writes that a command of very many members is split into. Each has the whole timeout.
    case part(ClientRequest, then: @Sendable (ClientReply) throws(RESPError) -> Step)
    /// Several at once; the command fails if one does. Their answers come in the same order.
    case askAll([ClientRequest], then: @Sendable ([ClientReply]) throws(RESPError) -> Step)
    case list(ListPage, until: NIODeadline, then: @Sendable (ListedPage.Status) throws(RESPError) -> Step)
    /// Goes on only if the login succeeds.
    case logIn(Login, then: @Sendable () throws(RESPError) -> Step)
    /// The connection ends behind this answer.
    case end(RESPValue)
}
