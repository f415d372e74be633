// A node without ports and without a data directory: the caller brings the event loop, the disk and the channels. `make parts`
// counts the real path on such nodes.

import CoterieAccess
import CoterieHTTP
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRESP
import CoterieRiak
import CoterieRing
import CoterieStorage
import CoterieTransport
import CoterieWire
import Logging
import NIOCore
import NIOPosix

/// Confined to its event loop. It asks for no login.
package struct PortlessNode {
    private let node: WiredNode
    /// Each makes the handler of a client's channel. Members and native clients come in through `network`.
    package let sessions:
        (redis: ClientListener.SessionMaker, riak: ClientListener.SessionMaker, http: ClientListener.SessionMaker)

    package init(
        _ member: Member, settings: NodeSettings, nonce: UInt64, disk: any Disk, on loop: any EventLoop, logger: Logger
    ) throws {
        node = try WiredNode(
            member, of: Layout(first: settings.cluster), nonce: nonce,
            store: OpenedStore(disk, settings: settings.storage, secret: nonce), settings: settings,
            transport: settings.transport, control: .open, on: loop, logger: logger)
        let (listeners, held) = (node.listeners, ByteBudget(limit: settings.limits.maxHeldBytes))
        let http = HTTPListener(
            gateway: HTTPGateway(settings: settings, core: node.core, network: node.network, credentials: nil),
            bind: member.http, settings: settings.http, group: loop, logger: logger)
        sessions = (
            listeners.resp.sessions(of: listeners.gateway(.redis, on: loop), on: loop, held: held),
            listeners.riak.sessions(of: listeners.gateway(.riak, on: loop), on: loop, held: held),
            http.sessions(on: loop)
        )
        node.network.attach(node.core)
        node.core.start {}
    }

    package var network: Network { node.network }
    package var isServing: Bool { node.core.machine.isServing }
    /// The caller shuts them down.
    package var diskThreads: [NIOThreadPool] { DiskWork.Lane.allCases.map(node.core.lanes.pool) }
}

extension OpenedStore {
    fileprivate init(_ disk: any Disk, settings: LogEngine.Settings, secret: UInt64) throws {
        let knowledge = knowledge
        let log = try LogEngine.open(disk: disk, settings: settings, secret: secret, replay: knowledge.replay)
        log.beforeCheckpoint = knowledge.summarise
        (engine, self.log, self.disk, isDoubtful) = (log, log, disk, log.openingReport.hasUnknownLosses)
    }
}
