// Where the nodes of a cluster listen for each protocol.

import ArgumentParser
import CoterieCommandSupport
import CoterieLoad
import CoterieOperatingCommands
import CoterieRing

extension LoadProtocol: ExpressibleByArgument {
    package func endpoint(peer: Endpoint, http: Endpoint) -> Endpoint {
        switch self {
        case .native: peer
        case .redis: Endpoint(host: http.host, port: LocalCluster.respPort(beside: peer))
        case .riak: Endpoint(host: http.host, port: LocalCluster.riakPort(beside: peer))
        case .http: http
        }
    }

    /// An address that the user has given is that of the protocol itself.
    func endpoint(of node: KnownNode) -> Endpoint? {
        guard let peer = node.peer, let http = node.http else { return node.address }
        return endpoint(peer: peer, http: http)
    }
}

extension LoadTarget {
    /// One connection to each member of a local cluster.
    package init(_ spoken: LoadProtocol, members: [Member]) {
        self.init(spoken, members.map { spoken.endpoint(peer: $0.peer, http: $0.http) })
    }
}
