// What a node does with one native client: back-pressure while its large requests wait, and sending it away.

import CoterieWire

extension Network {
    /// Says why, and ends the connection.
    public func refuse(_ client: ConnectionID, _ refusal: Refusal) { clients[client]?.refuse(refusal) }

    /// Nil if the client has gone.
    public func flow(of client: ConnectionID) -> ClientFlow? { clients[client]?.hold?.flow }

    /// Counts bytes of a client's requests that wait at the node, or with a negative number those that no longer do. Nothing is read from a
    /// client that has too many waiting.
    public func addWaitingRequests(_ bytes: Int, of client: ConnectionID) { clients[client]?.addWaitingRequests(bytes) }
}
