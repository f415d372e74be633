// The listeners for Riak's and Redis' clients, and the event loops that they run on: the machine's, or some of their own.

import CoterieAccess
import CoterieCausality
import CoterieGateway
import CoterieHTTP
import CoteriePrimitives
import CoterieRESP
import CoterieNodeMachine
import CoterieRiak
import CoterieRing
import CoterieTransport
import Logging
import NIOCore
import NIOPosix

/// Both listeners of one node.
struct BinaryListeners: Sendable {
    private let core: NodeCore
    private let settings: NodeSettings
    let riak: RiakListener
    let resp: RESPListener
    /// Nil where the node has one event loop.
    private let ownLoops: MultiThreadedEventLoopGroup?
    /// HTTP's connections run here too.
    let loops: any EventLoopGroup

    init(core: NodeCore, settings: NodeSettings, control: AccessControl, logger: Logger) {
        self.core = core
        self.settings = settings
        riak = RiakListener(settings: settings.riak, limits: settings.limits, control: control, logger: logger)
        resp = RESPListener(settings: settings.resp, limits: settings.limits, control: control, logger: logger) {
            core.eventLoop.submit { core.machine.counters.endings }
        }
        ownLoops = settings.eventLoops > 1 ? MultiThreadedEventLoopGroup(numberOfThreads: settings.eventLoops - 1) : nil
        loops = ownLoops ?? core.eventLoop
    }

    /// Opens those that have a port.
    func open(host: String) async throws(NodeStartError) {
        let gateway = DirectGateway(core, settings: settings)
        let inventory = MachineInventory(core: core, info: gateway.info)
        gateway.receiveBroadcasts { inventory.answer($0) }
        do throws(ListenError) {
            if settings.riak.port > 0 { try await riak.listen(host: host, on: loops) { self.gateway(.riak, on: $0) } }
        } catch {
            throw .riakPort(error)
        }
        do throws(ListenError) {
            guard settings.resp.port > 0 else { return }
            let reserved = Set(
                core.layout.members.flatMap { [$0.peer.port, $0.http.port] } + [settings.http.adminPort])
            try await resp.listen(host: host, on: loops, avoiding: reserved) { self.gateway(.redis, on: $0) }
        } catch {
            throw .respPort(error)
        }
    }

    func gateway(_ speaking: ClientProtocol, on loop: any EventLoop) -> any NodeGateway {
        ownLoops == nil
            ? DirectGateway(core, settings: settings, speaking: speaking)
            : RelayedGateway(core, settings: settings, speaking: speaking, on: loop)
    }

    /// Answers what is under way, and closes all connections. Nothing is asked of the machine afterwards.
    func close() async {
        await riak.stop()
        await resp.stop()
    }

    /// Ends their threads. To be called when the machine's loop has ended, which may answer until then.
    func shutDown() async { try? await ownLoops?.shutdownGracefully() }
}

/// The machine's replica, as Redis' listeners ask it.
private struct MachineInventory: ReplicaInventory {
    let core: NodeCore
    let info: NodeInfo

    var layout: Layout { core.machineLayout }

    func gaps(upTo last: Dot, in group: Group, durably: Bool) -> [ClosedRange<UInt64>] {
        core.machine.gaps(upTo: last, in: group, durably: durably)
    }

    func expiringKeys(of bucket: ByteBuffer, in group: Group) -> (keys: Int, milliseconds: Double)? {
        core.machine.expiringKeys(of: bucket, in: group, at: core.wallTime)
    }
}
