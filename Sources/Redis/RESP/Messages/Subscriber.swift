// The subscriptions of one connection.
//
// What must hold: **a message comes after its subscription's confirmation, and before that of its end.** A command that changes
// subscriptions runs alone, so its confirmation is ready to be written at once, and a message is written behind all that is ready.

import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieTransport
import CoterieTypes
import NIOCore

/// Its client holds it while there is a subscription. Confined to the event loop.
final class Subscriber {
    typealias Limits = (subscriptions: Int, unsentBytes: Int)

    private let client: RESPClient
    private let session: PipelinedSession
    private var names: [SubscriptionKind: Set<ByteBuffer>] = [:]

    init(_ client: RESPClient, on session: PipelinedSession) { (self.client, self.session) = (client, session) }

    var version: RESPVersion { client.version }
    private var total: Int { names.values.reduce(0) { $0 + $1.count } }

    func count(of kind: SubscriptionKind) -> Int { names[kind]?.count ?? 0 }

    /// Subscribes to all, or to none.
    /// - Returns: the confirmations.
    func subscribe(to kind: SubscriptionKind, _ wanted: [ByteBuffer]) throws(RESPError) -> [[RESPValue]] {
        let new = Set(wanted).filter { names[kind]?.contains($0) != true }
        let most = client.loop.subscriberLimits.subscriptions
        guard total + new.count <= most else {
            throw .bad("a connection has at most \(most) subscriptions (resp.maxSubscriptions)")
        }
        try session.hold.take(new.reduce(0) { $0 + Self.memory(of: kind, $1) })
        client.subscriber = self
        return wanted.map(\.detached).map { name in
            if names[kind, default: []].insert(name).inserted { client.loop.subscriptions.add(self, to: kind, name) }
            return confirmation("subscribe", kind, name)
        }
    }

    /// - Parameter given: none stands for all of the kind.
    /// - Returns: the confirmations.
    func unsubscribe(from kind: SubscriptionKind, _ given: [ByteBuffer]) -> [[RESPValue]] {
        let ending = given.isEmpty ? Array(names[kind] ?? []).ascending() : given
        guard !ending.isEmpty else { return [confirmation("unsubscribe", kind, nil)] }
        return ending.map { name in
            remove(kind, name)
            return confirmation("unsubscribe", kind, name)
        }
    }

    /// Ends all subscriptions without a word.
    func end() {
        for (kind, all) in names { for name in all { remove(kind, name) } }
    }

    /// Rights are checked for each message: a pattern spans channels, and a grant may be revoked.
    /// - Returns: whether the client gets the message.
    func receive(_ frame: ByteBuffer, of channel: ByteBuffer) -> Bool {
        client.mayRead(channel: channel) && session.push(frame, unsentAtMost: client.loop.subscriberLimits.unsentBytes)
    }

    private func remove(_ kind: SubscriptionKind, _ name: ByteBuffer) {
        guard names[kind]?.remove(name) != nil else { return }
        client.loop.subscriptions.remove(self, from: kind, name)
        session.hold.addResults(-Self.memory(of: kind, name))
        if total == 0 { client.subscriber = nil }
    }

    /// Redis counts channels and patterns together, and shard channels apart.
    private func confirmation(_ verb: String, _ kind: SubscriptionKind, _ name: ByteBuffer?) -> [RESPValue] {
        let shards = count(of: .shard)
        return [.string(kind.prefix + verb), .bulkOrNull(name), .count(kind == .shard ? shards : total - shards)]
    }

    /// About. A compiled pattern has a table of 2 KiB for each 64 bytes.
    private static func memory(of kind: SubscriptionKind, _ name: ByteBuffer) -> Int {
        512 + name.readableBytes + (kind == .pattern ? (name.readableBytes / 64 + 1) << 11 : 0)
    }
}
