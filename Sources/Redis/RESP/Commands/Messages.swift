// The commands of pub/sub.

import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieTypes
import CoterieWire
import NIOCore

extension Command {
    static let messages: [Command] =
        subscribing(.channel, "channel") + subscribing(.pattern, "pattern") + subscribing(.shard, "shardchannel")
        + DataCommand.all.filter { $0.group == .pubsub }.map { Command($0, [], RESPClient.publish) } + [
            Command(
                "PUBSUB", "CHANNELS|NUMSUB|NUMPAT|SHARDCHANNELS|SHARDNUMSUB [argument ...]", .pubsub, .runsAlone,
                "The subscriptions in the whole cluster", RESPClient.pubsub)
        ]

    private static func subscribing(_ kind: SubscriptionKind, _ noun: String) -> [Command] {
        let (prefix, manners): (String, Manners) = (kind.prefix.uppercased(), [.runsAlone, .endsReadAhead])
        return [
            Command(prefix + "SUBSCRIBE", "\(noun) ...", .pubsub, manners, "Listens for messages") { client in
                { (arguments) throws(RESPError) in try client.subscribe(to: kind, Array(arguments.dropFirst(1))) }
            },
            Command(prefix + "UNSUBSCRIBE", "[\(noun) ...]", .pubsub, manners, "Stops listening") { client in
                { (arguments) throws(RESPError) in
                    .confirm(try client.asSubscriber().unsubscribe(from: kind, Array(arguments.dropFirst(1))))
                }
            },
        ]
    }
}

extension RESPClient {
    fileprivate func asSubscriber() throws(RESPError) -> Subscriber {
        // A command may begin on a connection that has just ended. Nothing would end its subscriptions.
        guard let connection, connection.isOpen else { throw .bad("the connection has ended") }
        return subscriber ?? Subscriber(self, on: connection)
    }

    fileprivate func subscribe(to kind: SubscriptionKind, _ names: [ByteBuffer]) throws(RESPError) -> Step {
        for name in names { try checkSubscribing(to: name, kind) }
        return .confirm(try asSubscriber().subscribe(to: kind, names))
    }

    /// RESP2 cannot tell answers from messages, so a subscriber has only a few commands.
    /// - Returns: nil if the command is performed as usual.
    func answerAsSubscriber(_ command: Command, _ arguments: Arguments) throws(RESPError) -> RESPValue? {
        if command.name.hasSuffix("SUBSCRIBE") || command.name == "QUIT" || command.name == "RESET" { return nil }
        guard command.name == "PING" else {
            throw .bad(
                "Can't execute '\(command.name.lowercased())': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / "
                    + "RESET are allowed in this context")
        }
        guard arguments.count < 3 else { throw .wrongCount(for: command.name) }
        return .array([.string("pong"), .bulk(arguments.dropFirst(1).first ?? ByteBuffer())])
    }

    fileprivate func publish(_ arguments: Arguments) throws(RESPError) -> Step {
        .call { resume in
            self.send(arguments[2].detached, to: arguments[1].detached, isSharded: arguments.word(0) == "SPUBLISH") {
                count in
                resume { .answer(count) }
            }
        }
    }

    // MARK: PUBSUB

    /// A cluster client asks each primary, and adds the answers up.
    private var soleMember: MemberNumber? { isClusterClient ? node.info.member : nil }

    fileprivate func pubsub(_ arguments: Arguments) throws(RESPError) -> Step {
        let (word, rest) = (arguments.word(1), Array(arguments.dropFirst(2)))
        let kind: SubscriptionKind = word == "SHARDCHANNELS" || word == "SHARDNUMSUB" ? .shard : .channel
        switch (word, rest.count) {
        case ("CHANNELS", 0 ... 1), ("SHARDCHANNELS", 0 ... 1):
            return try names(of: kind, matching: rest.first) { .array($0.ascending().map(RESPValue.bulk)) }
        case ("NUMPAT", 0): return try names(of: .pattern, matching: nil) { .count($0.count) }
        case ("NUMPAT", _): throw .wrongCount(for: "pubsub|numpat")
        case ("NUMSUB", _), ("SHARDNUMSUB", _): return subscribers(of: kind, rest)
        default:
            throw .bad(
                "unknown subcommand or wrong number of arguments for '\(arguments.text(1).prefix(64))'. PUBSUB has "
                    + "CHANNELS, NUMSUB, NUMPAT, SHARDCHANNELS and SHARDNUMSUB")
        }
    }

    private func names(
        of kind: SubscriptionKind, matching pattern: ByteBuffer?,
        _ reply: @escaping @Sendable ([ByteBuffer]) -> RESPValue
    ) throws(RESPError) -> Step {
        let pattern = pattern ?? ByteBuffer(string: "*")
        try Pattern.checkLength(pattern.readableBytes)
        return askAllLoops(MessageTopic.whichNames.question(about: kind, [pattern], only: soleMember)) { answers in
            var names: Set<ByteBuffer> = []
            for answer in answers {
                guard case .array(let parts) = answer else { return answer }
                for case .bulk(let name) in parts { names.insert(name) }
            }
            return reply(Array(names).filter(self.mayRead))
        }
    }

    private func subscribers(of kind: SubscriptionKind, _ names: [ByteBuffer]) -> Step {
        askAllLoops(MessageTopic.howMany.question(about: kind, names, only: soleMember)) { answers in
            var sums = [Int64](repeating: 0, count: names.count)
            for case .array(let counts) in answers {
                for case (let place, .integer(let count)) in zip(sums.indices, counts) { sums[place] += count }
            }
            return .array(zip(names, sums).flatMap { [.bulk($0), .integer(self.mayRead(channel: $0) ? $1 : 0)] })
        }
    }

    private func askAllLoops(_ question: Broadcast, _ reply: @escaping @Sendable ([RESPValue]) -> RESPValue) -> Step {
        .call { resume in
            self.node.broadcast(question) { answers in resume { .answer(reply(MessageTopic.values(of: answers))) } }
        }
    }
}
