// CLUSTER: where cluster clients are to send each key. It is advice only. Any node takes any request, so none answers `MOVED`.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRing
import CoterieTransport
import NIOCore
import Synchronization

extension Command {
    static let cluster: [Command] = [
        .init(
            "CLUSTER", "SLOTS|SHARDS|NODES|INFO|KEYSLOT|MYID [argument ...]", .cluster, .mayQueue,
            "Which live node is the first owner of each hash slot", RESPClient.cluster),
        .init(
            "READONLY", "", .cluster, .mayQueue, "Changes nothing: any node takes any request", RESPClient.agreeToRoute),
        .init("READWRITE", "", .cluster, .mayQueue, "The same", RESPClient.agreeToRoute),
        .init("ASKING", "", .cluster, .mayQueue, "The same", RESPClient.agreeToRoute),
    ]
}

extension RESPClient {
    /// Only database 0 has slots. A client that has chosen another, and then probes for a cluster, stays a plain client.
    var isClusterEnabled: Bool { loop.settings.offersCluster && node.layout.placesRedisBySlot && database.number == 0 }

    private func checkClusterEnabled() throws(RESPError) {
        guard isClusterEnabled else { throw .bad("This instance has cluster support disabled") }
    }

    func agreeToRoute(_ arguments: Arguments) throws(RESPError) -> Step {
        try checkClusterEnabled()
        return .answer(.ok)
    }

    func cluster(_ arguments: Arguments) throws(RESPError) -> Step {
        try checkClusterEnabled()
        let (me, epoch, isEncrypted) = (
            node.info.member, node.layout.epoch, node.session.connection?.isEncrypted == true
        )
        switch (arguments.word(1), arguments.count) {
        case ("KEYSLOT", 3): return .answer(.count(RedisDatabase.hashSlot(of: arguments[2])))
        case ("MYID", 2): return .answer(.string(ClusterMap.id(of: me, in: node.layout)))
        case ("SLOTS", 2): return try survey { $0.slots }
        case ("SHARDS", 2): return try survey { $0.shards(isEncrypted: isEncrypted) }
        case ("NODES", 2): return try survey { $0.lines(at: me, epoch: epoch) }
        case ("INFO", 2): return try survey { $0.info(epoch: epoch) }
        case ("HELP", 2):
            return .answer(.help(for: "CLUSTER", ["INFO", "KEYSLOT <key>", "MYID", "NODES", "SHARDS", "SLOTS"]))
        case ("COUNTKEYSINSLOT", _), ("GETKEYSINSLOT", _):
            throw .bad("CLUSTER \(arguments.text(1)) is not served: keys are not indexed by slot. Use SCAN")
        case (let word, _) where Self.managingSubcommands.contains(word):
            throw .bad("CLUSTER \(arguments.text(1)) is not served: 'coterie cluster' manages members and slots")
        default:
            throw .subcommand(of: arguments, known: ["KEYSLOT", "MYID", "SLOTS", "SHARDS", "NODES", "INFO", "HELP"])
        }
    }

    private static let managingSubcommands: [Word] = [
        "ADDSLOTS", "ADDSLOTSRANGE", "BUMPEPOCH", "DELSLOTS", "DELSLOTSRANGE", "FAILOVER", "FLUSHSLOTS", "FORGET",
        "LINKS", "MEET",
        "REPLICAS", "REPLICATE", "RESET", "SAVECONFIG", "SET-CONFIG-EPOCH", "SETSLOT", "SLAVES",
    ]

    /// For so long after its start a node waits for all members. A client that is told of one node alone has no other to fail over to.
    private static let startUpGrace = TimeAmount.seconds(2)

    /// Asks all members anew each time: clients ask when a node has just failed them.
    private func survey(_ reply: @escaping @Sendable (ClusterMap) -> RESPValue) throws(RESPError) -> Step {
        let connection = try statistics.clients.connection(of: self)
        return .call { [self] resume in
            node.broadcast(ServerTopic.whoListens.broadcast()) { answers in
                let layout = self.node.layout
                let map = ClusterMap(
                    layout, offers: answers.compactMap(ClusterMap.Offer.init), ownHost: connection.local?.host ?? "")
                let eventLoop = connection.eventLoop
                guard map.nodes.count < layout.members.count, self.statistics.isListening.load(ordering: .relaxed),
                    eventLoop.now < self.statistics.startedAt + Self.startUpGrace
                else { return resume { [value = reply(map)] in .answer(value) } }
                eventLoop.scheduleTask(in: .milliseconds(100)) {
                    resume { () throws(RESPError) in try self.survey(reply) }
                }
            }
        }
    }
}
