// A member that has moved needs a majority to have its address changed, and those that would dial it do not know where. So until the
// layout has its peer address, it calls on the others as a client and says where it is. Their hellos tell it in turn who is where,
// for those that have moved too. All this only chooses where to dial (`Network.suggest`).

import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore

/// Calls on the absent members and the seeds, from `begin` to `end`. Confined to the node's event loop.
final class AddressAnnouncer: @unchecked Sendable {
    private let network: Network
    /// This node, at the addresses where it listens.
    private let member: Member
    private let seeds: [Endpoint]
    private let tick: EndOfTick
    private var timer: Scheduled<Void>?
    private var calls: [Endpoint: NativeConnection] = [:]
    private var turn = 0

    private static let pause = TimeAmount.milliseconds(500)
    /// An old address may swallow a call until `connectTimeout`, and must not hold up the others.
    private static let callsAtOnce = 16

    init(_ network: Network, of member: Member, seeds: [Endpoint]) {
        self.network = network
        self.member = member
        self.seeds = seeds
        tick = EndOfTick(eventLoop: network.eventLoop)
    }

    func begin() {
        call()
        timer = network.eventLoop.assumeIsolated().scheduleTask(in: Self.pause) { [self] in begin() }
    }

    func end() {
        timer.take()?.cancel()
        for connection in exchange(&calls, with: [:]).values { connection.close() }
    }

    /// Wherever a member that is not connected may be.
    private var addresses: [Endpoint] {
        let absent = network.statistics.peers.filter { !$0.isConnected }.compactMap { network.layout.member($0.member) }
            .filter { $0.standing != .lost }
        guard !absent.isEmpty else { return [] }
        let configured = absent.compactMap { network.settings.configuredPeers[$0.name] }
        return Set(absent.map(\.peer) + configured + seeds).subtracting([member.peer]).sorted()
    }

    private func call() {
        let layout = network.layout
        guard layout.member(member.number)?.peer != member.peer else { return }
        let hello = Hello(
            clusterName: layout.clusterName, speaker: .client(name: member.name), epoch: layout.epoch, layoutDigest: 0)
        let addresses = addresses
        for _ in addresses.indices where calls.count < Self.callsAtOnce {
            turn += 1
            let address = addresses[turn % addresses.count]
            guard calls[address] == nil else { continue }
            let connection = NativeConnection(
                to: address, hello: hello, tick: tick, settings: network.settings, owner: self)
            calls[address] = connection
            connection.connect()
        }
    }
}

extension AddressAnnouncer: NativeConnectionOwner {
    func connected(_ connection: NativeConnection, _ hello: Hello) {
        if case .member(let number, _, _) = hello.speaker { network.suggest(connection.endpoint, for: number) }
        _ = connection.send(.joinRequest(JoinRequest(member: member.name, at: member.addresses)))
        calls.removeValue(forKey: connection.endpoint)?.close()
    }

    func received(_ message: Message, on connection: NativeConnection) {}

    func ended(_ connection: NativeConnection, _ end: ConnectionEnd) { calls[connection.endpoint] = nil }
}
