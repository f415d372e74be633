// Of two members the one with the smaller number dials. One that was wiped, or away, may have a layout whose other members have all
// left: it dials nobody who answers, and nobody dials it. So a member tells its layout to those with smaller numbers that are not
// connected, over a client's connection, which they take from any node of the cluster.

import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore

/// Calls on the absent members in turn, from `begin` to `end`. Confined to the node's event loop.
final class LayoutAnnouncer: @unchecked Sendable {
    private let network: Network
    private let tick: EndOfTick
    private var timer: Scheduled<Void>?
    private var connection: NativeConnection?
    private var attempts = 0

    private static let pause = TimeAmount.milliseconds(500)

    init(_ network: Network) {
        self.network = network
        tick = EndOfTick(eventLoop: network.eventLoop)
    }

    func begin() {
        timer = network.eventLoop.assumeIsolated().scheduleTask(in: Self.pause) { [self] in
            call()
            begin()
        }
    }

    func end() {
        timer.take()?.cancel()
        connection.take()?.close()
    }

    private func call() {
        let layout = network.layout
        // Every member knows the first layout.
        guard connection == nil, layout.epoch > Epoch(1) else { return }
        let absent = network.statistics.peers.filter { !$0.isConnected && $0.member < network.local.number }
            .compactMap { layout.member($0.member) }.filter { $0.standing != .lost }
        guard !absent.isEmpty else { return }
        attempts += 1
        let hello = Hello(
            clusterName: layout.clusterName, speaker: .client(name: network.local.name), epoch: layout.epoch,
            layoutDigest: 0)
        let connection = NativeConnection(
            to: absent[attempts % absent.count].peer, hello: hello, tick: tick, settings: network.settings, owner: self)
        self.connection = connection
        connection.connect()
    }
}

extension LayoutAnnouncer: NativeConnectionOwner {
    func connected(_ connection: NativeConnection, _ hello: Hello) {
        if hello.epoch < network.layout.epoch {
            _ = connection.send(.layoutReply(LayoutReply(layout: network.layout.encoded())))
        }
        self.connection.take()?.close()
    }

    func received(_ message: Message, on connection: NativeConnection) {}

    func ended(_ connection: NativeConnection, _ end: ConnectionEnd) { self.connection = nil }
}
