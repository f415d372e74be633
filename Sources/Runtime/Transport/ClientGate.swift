// What a network asks before it lets a native client in, and before it passes on each of the client's messages.

import CoterieWire

/// What is known of a native client after its hello.
public struct ClientClaim: Sendable {
    public let id: ConnectionID
    /// With its port.
    public let address: String
    public let login: Login?
    /// Of a node of this cluster. Nodes that are not connected as members call as clients.
    public let certificate: ShownCertificate?
    /// Nil on a node without credentials.
    public let connection: ConnectionGuard?
}

/// Decides who comes in. Called on the network's event loop, and calls back there.
public protocol ClientGate: AnyObject {
    func admit(_ client: ClientClaim, _ done: @escaping (Result<any ClientPermit, Refusal>) -> Void)
}

/// The rights of one client.
public protocol ClientPermit: AnyObject {
    /// Whether the message goes on to the network's receiver. If it does not, the permit has answered it.
    func passes(_ message: Message) -> Bool
}
