// The parts of a node, joined on its event loop. `CoterieNode` gives them sockets and runs them.

import CoterieAccess
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRESP
import CoterieRing
import CoterieScripting
import CoterieStorage
import CoterieTransport
import CoterieWire
import Logging
import NIOCore

/// A node that has not started, and has no connection yet.
struct WiredNode {
    let core: NodeCore
    let network: Network
    let listeners: BinaryListeners

    init(
        _ member: Member, of layout: Layout, nonce: UInt64, store: OpenedStore, settings: NodeSettings,
        transport: TransportSettings, control: AccessControl, on eventLoop: any EventLoop, logger: Logger
    ) throws(NodeStartError) {
        let phase = NodeMachine.Configuration.phase(of: member.number)
        store.log?.staggerCheckpoints(phase: phase)
        var configuration = NodeMachine.Configuration(
            member: member.number, nonce: nonce, layout: layout, settings: settings.replication,
            limits: settings.limits, types: settings.types,
            storeIsDoubtful: store.isDoubtful || settings.isRestored,
            clocks: store.knowledge, phase: phase,
            linger: settings.transport.patience, addresses: settings.mayMove ? member.addresses : nil)
        configuration.scripts = LuaEngine(limits: settings.resp.scripts)
        configuration.pace = LoopPace(limit: settings.resp.scripts.time, on: eventLoop)
        configuration.positions = .followingClock
        let machine = NodeMachine(configuration, engine: store.engine)
        if let owner = machine.foreignStoreOwner {
            throw .otherMember(directory: settings.dataDirectory, owner: owner, name: member.name)
        }
        let lanes = DiskLanes(
            disk: store.disk, eventLoop: eventLoop, readers: settings.readThreads,
            readAroundBytes: settings.readAroundBytes)
        var local = LocalMember(member, nonce: nonce)
        local.ports = settings.protocolPorts
        network = Network(
            eventLoop: eventLoop, local: local, layout: layout, limits: settings.limits,
            settings: transport, logger: logger)
        network.clusterID = { [machine] in machine.clusterID }
        core = NodeCore(
            eventLoop: eventLoop, member: member, machine: machine, network: network, lanes: lanes,
            limits: settings.limits, seeds: settings.joining?.seeds ?? [],
            commitDelay: settings.replication.durability == .fsync ? settings.commitDelay : .zero,
            spans: RequestSpans(settings.activeTracer, node: member.name), logger: logger)
        network.gate = NativeGate(node: DirectGateway(core, settings: settings), control: control, network: network)
        listeners = BinaryListeners(core: core, settings: settings, control: control, logger: logger)
    }
}
