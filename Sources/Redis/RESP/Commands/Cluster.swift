// CLUSTER: where cluster clients are to send each key. It is advice only. Any node takes any request, so none answers `MOVED`.
//
// Cluster clients ask every primary about its keys and channels, and add the answers up. So the addresses that `CLUSTER` names are those of
// a second port, at which a node answers such questions for itself alone.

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

    var servesOwnSlots: Bool { isClusterClient && isClusterEnabled }

    /// That to which the client has connected.
    var port: Int { isClusterClient ? statistics.clusterPort.load(ordering: .relaxed) : loop.settings.port }

    /// Makes a command about all keys cover only this node's slots where the client adds up the primaries. The command must run alone.
    static func withinOwnSlots(_ perform: @escaping Command.Perform) -> Command.Perform {
        { client in
            { (arguments) throws(RESPError) in
                client.share = nil
                guard client.servesOwnSlots else { return try perform(client)(arguments) }
                return try client.survey { (map) throws(RESPError) in
                    client.share = map.partitions(of: client.node.info.member)
                    guard client.share != nil else { throw RESPError("TRYAGAIN the node is starting or stopping") }
                    return try perform(client)(arguments)
                }
            }
        }
    }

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
        case ("SLOTS", 2): return try survey { .answer($0.slots) }
        case ("SHARDS", 2): return try survey { .answer($0.shards(isEncrypted: isEncrypted)) }
        case ("NODES", 2): return try survey { .answer($0.lines(at: me, epoch: epoch)) }
        case ("INFO", 2): return try survey { .answer($0.info(epoch: epoch)) }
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
    private func survey(_ then: @escaping @Sendable (ClusterMap) throws(RESPError) -> Step) throws(RESPError) -> Step {
        let connection = try statistics.clients.connection(of: self)
        return .call { [self] resume in
            node.findListeners(ownHost: connection.local?.host ?? "") { map in
                let eventLoop = connection.eventLoop
                guard map.nodes.count < self.node.layout.members.count,
                    self.statistics.isListening.load(ordering: .relaxed),
                    eventLoop.now < self.statistics.startedAt + Self.startUpGrace
                else { return resume { () throws(RESPError) in try then(map) } }
                eventLoop.scheduleTask(in: .milliseconds(100)) {
                    resume { () throws(RESPError) in try self.survey(then) }
                }
            }
        }
    }
}

extension ClientGateway {
    /// The map of the members that listen now.
    func findListeners(ownHost: String, _ done: @escaping @Sendable (ClusterMap) -> Void) {
        broadcast(ServerTopic.whoListens.broadcast()) { [self] answers in
            done(ClusterMap(layout, offers: answers.compactMap(ClusterMap.Offer.init), ownHost: ownHost))
        }
    }
}
