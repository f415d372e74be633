// A node that joins serves Redis' and Riak's protocols on the ports of the member that it has asked, unless its settings name ports.
// Its data directory remembers them, because a later start asks nobody.

import CoterieFileDisk
import CoterieHTTP
import CoteriePrimitives
import CoterieRESP
import CoterieRiak
import CoterieRing
import CoterieTransport
import CoterieWire
import Foundation
import Logging
import NIOCore
import NIOPosix

/// The protocol ports that a node has from its cluster.
struct InheritedPorts {
    let settings: NodeSettings
    let logger: Logger

    /// Nil where nothing is kept.
    private var path: String? { settings.engine == .log ? "\(settings.dataDirectory)/ports.json" : nil }

    /// What an earlier start has taken.
    var remembered: ProtocolPorts {
        guard let path, let json = FileManager.default.contents(atPath: path) else { return ProtocolPorts() }
        guard let ports = try? JSONDecoder().decode(ProtocolPorts.self, from: json) else {
            logger.warning("the ports are unreadable: give --resp-port and --riak-port", metadata: ["file": "\(path)"])
            return ProtocolPorts()
        }
        return ports
    }

    /// Those of the cluster's ports that this new member wants and can have. They are remembered.
    func take(_ offered: ProtocolPorts, for member: Member, in layout: Layout, on loop: any EventLoop) async
        -> ProtocolPorts
    {
        var taken = ProtocolPorts()
        for (port, isWanted, flag) in [
            (\ProtocolPorts.resp, settings.inheritsPort.resp, "--resp-port"),
            (\ProtocolPorts.riak, settings.inheritsPort.riak, "--riak-port"),
        ] where isWanted && offered[keyPath: port] > 0 {
            if let reason = await obstacle(to: Int(offered[keyPath: port]), for: member, in: layout, on: loop) {
                logger.warning(
                    "a protocol of the cluster is not served here: give \(flag)",
                    metadata: ["port": "\(offered[keyPath: port])", "reason": "\(reason)"])
            } else {
                taken[keyPath: port] = offered[keyPath: port]
            }
        }
        if taken != remembered { remember(taken) }
        return taken
    }

    private func obstacle(to port: Int, for member: Member, in layout: Layout, on loop: any EventLoop) async -> String?
    {
        // The port may be free only because that member is restarting.
        if let other = layout.members.first(where: { $0.number != member.number && $0.http.host == member.http.host }) {
            return "\(other.name) is on the same host"
        }
        if [member.peer.port, member.http.port, settings.http.adminPort, settings.resp.port, settings.riak.port]
            .contains(port)
        {
            return "this node uses the port for something else"
        }
        return await ListenError.trying(Endpoint(host: settings.listenHost ?? member.http.host, port: port), on: loop)?
            .description
    }

    private func remember(_ ports: ProtocolPorts) {
        guard let path, let json = try? JSONEncoder().encode(ports), !PrivateFiles.replace(path, with: Array(json))
        else { return }
        logger.error(
            "the ports cannot be saved: give --resp-port and --riak-port at the next start",
            metadata: ["file": "\(path)", "reason": "\(String(cString: strerror(errno)))"])
    }
}

extension NodeSettings {
    var protocolPorts: ProtocolPorts {
        ProtocolPorts(resp: UInt16(clamping: resp.port), riak: UInt16(clamping: riak.port))
    }

    /// With these ports in place of those that were not set.
    func inheriting(_ ports: ProtocolPorts) -> NodeSettings {
        var settings = self
        if inheritsPort.resp { settings.resp.port = Int(ports.resp) }
        if inheritsPort.riak { settings.riak.port = Int(ports.riak) }
        return settings
    }
}

extension ListenError {
    /// Why nothing can listen there now; nil if something can.
    static func trying(_ endpoint: Endpoint, on loop: any EventLoop) async -> ListenError? {
        let listener = ServerBootstrap(group: loop).serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
        do {
            try await listener.bind(host: endpoint.host, port: endpoint.port).get().close()
            return nil
        } catch {
            return ListenError(host: endpoint.host, port: endpoint.port, error)
        }
    }
}
