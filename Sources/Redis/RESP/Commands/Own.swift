// What Redis has no words for: quorums, contexts, receipts, and why a key is as it is.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

extension Command {
    static let own: [Command] = [
        // It may change `ordered`, so it waits for the writes that began under the old mode.
        .init(
            "COTERIE.OPT", "[R|W|PR|PW|DW quorum] [TIMEOUT milliseconds] [ORDERED all|default|off] [DEFAULT]", .coterie,
            .runsAlone, "Chooses quorums and ordering for this connection", RESPClient.choose),
        .init("COTERIE.GET", "key", .coterie, keys: .first, [], "A string and its context", RESPClient.getWithContext),
        .init(
            "COTERIE.PUT", "key value [CONTEXT context]", .coterie, keys: .first, writes: true, [],
            "Assigns a string, with a context only over what was read", RESPClient.putWithContext),
        .init(
            "COTERIE.RECEIPT", "", .coterie, .runsAlone, "What the answer to the last command was worth",
            RESPClient.receipt),
        .init(
            "COTERIE.EXPLAIN", "key", .coterie, keys: .first, [], "Where a key lives, and why it is as it is",
            RESPClient.explain),
    ]
}

extension RESPClient {
    /// Without options it tells those that were chosen.
    func choose(_ arguments: Arguments) throws(RESPError) -> Step {
        var chosen = options
        var reader = OptionReader(arguments, from: 1)
        while let option = reader.next() {
            switch option {
            case "R": chosen.r = try Self.quorum(try reader.value())
            case "W": chosen.w = try Self.quorum(try reader.value())
            case "PR": chosen.pr = try Self.quorum(try reader.value())
            case "PW": chosen.pw = try Self.quorum(try reader.value())
            case "DW": chosen.dw = try Self.quorum(try reader.value())
            case "TIMEOUT":
                let milliseconds = try reader.whole()
                guard milliseconds > 0, milliseconds <= node.limits.maxTimeout.milliseconds else {
                    throw .bad("TIMEOUT takes milliseconds, 1 to \(node.limits.maxTimeout.milliseconds)")
                }
                chosen.timeout = .milliseconds(milliseconds)
                chosen.timeLimit = chosen.timeout
            case "ORDERED": chosen.ordered = try Self.orderedMode(try reader.value())
            case "DEFAULT": chosen = defaultOptions
            default: throw .bad("COTERIE.OPT has R, W, PR, PW, DW, TIMEOUT, ORDERED and DEFAULT")
            }
        }
        options = chosen
        if arguments.count > 1 { return .answer(.ok) }
        let quorums = [("r", chosen.r), ("w", chosen.w), ("pr", chosen.pr), ("pw", chosen.pw), ("dw", chosen.dw)]
        let told =
            quorums.map { ($0, $1?.description ?? "default") }
            + [
                ("timeout", chosen.timeout?.description ?? "default"),
                ("ordered", chosen.ordered?.rawValue ?? "bucket"),
            ]
        return .answer(.map(told.flatMap { [.string($0), .string($1)] }))
    }

    private static func quorum(_ word: ByteBuffer) throws(RESPError) -> Quorum {
        do throws(QuorumError) {
            return try Quorum.parse(String(buffer: word).lowercased())
        } catch {
            throw .bad("\(error)")
        }
    }

    private static func orderedMode(_ word: ByteBuffer) throws(RESPError) -> OrderedMode {
        guard let mode = OrderedMode(rawValue: String(buffer: word).lowercased()) else {
            throw .bad("ORDERED takes all, default or off")
        }
        return mode
    }

    /// A string and its context.
    func getWithContext(_ arguments: Arguments) throws(RESPError) -> Step {
        let key = database.key(arguments[1])
        return .ask(requests.reading(key)) { (reply) throws(RESPError) in
            let context = CausalContext(try Requests.object(reply).context, of: key)
            return .answer(.array([try self.requests.answer(in: reply, isWrite: false), .string(context.text)]))
        }
    }

    /// With the context of an earlier read: only where nothing was written since.
    func putWithContext(_ arguments: Arguments) throws(RESPError) -> Step {
        let (key, value) = (database.key(arguments[1]), arguments[2])
        guard arguments.count > 3 else { return requests.write(.assign(value), to: key, bytes: value.readableBytes) }
        guard arguments.count == 5, arguments.word(3) == "CONTEXT" else { throw .syntax }
        let context: VersionVector
        do throws(ContextError) {
            context = try CausalContext(text: arguments.text(4)).vector(for: key)
        } catch {
            throw .bad("CONTEXT: \(error)")
        }
        return requests.write(.guarded(.unchanged, .assign(value)), to: key, bytes: value.readableBytes, seen: context)
    }

    /// Of the last command that asked for a key.
    func receipt(_ arguments: Arguments) throws(RESPError) -> Step {
        guard let receipt = lastReceipt else { return .answer(.null) }
        let layout = node.layout
        func name(_ member: MemberNumber) -> String { layout.member(member)?.name ?? "\(member)" }
        let responders = receipt.responders.map { "\(name($0.member)) \($0.role) \($0.answer)" }
        return .answer(
            .map(
                [
                    .string("coordinator"), .string(name(receipt.coordinator)),
                    .string("epoch"), .integer(Int64(clamping: receipt.epoch.rawValue)),
                    .string("n"), .count(receipt.asked.n), .string("asked"), .count(receipt.asked.quorum),
                    .string("met"), .count(receipt.met), .string("primary"), .count(receipt.metPrimary),
                    .string("durable"), .count(receipt.metDurable),
                    .string("responders"), .array(responders.map { .string($0) }),
                    .string("microseconds"), .integer(receipt.duration.microseconds),
                    .string("ordered"), .flag(receipt.isOrdered),
                    .string("position"), receipt.position.map { .integer(Int64(clamping: $0)) } ?? .null,
                ] + (receipt.zone.map(Self.fields) ?? [])))
    }

    private static func fields(of zone: Receipt.Zone) -> [RESPValue] {
        [
            .string("zone"), .string(zone.name), .string("zone_owners"), .count(zone.owners), .string("zone_met"),
            .count(zone.met),
        ]
    }

    /// Where a key lives, and what its live events say.
    func explain(_ arguments: Arguments) throws(RESPError) -> Step {
        let key = database.key(arguments[1])
        return .ask(requests.reading(key)) { (reply) throws(RESPError) in
            let object = try Requests.object(reply)
            let type: String =
                if case .simple(let name) = try self.requests.reply(of: "TYPE", to: object) { name } else { "" }
            let ends = try self.requests.reply(of: "PEXPIRETIME", to: object)
            let layout = self.node.layout
            let n = layout.bucketType(named: Database.type)?.n ?? 0
            let group = layout.group(for: key, n: n)
            let owners = layout.preferenceList(for: group).primaries.map { layout.member($0)?.name ?? "\($0)" }
            let events = object.siblings.map { sibling in
                let text = RedisUnion.summary(of: sibling).text ?? "cannot be read"
                let minter = layout.member(sibling.dot.replica.member)?.name ?? "\(sibling.dot.replica.member)"
                return RESPValue.string("\(minter) #\(sibling.dot.counter): \(text)")
            }
            return .answer(
                .map([
                    .string("type"), .string(type),
                    .string("ends"), ends == .integer(-1) || ends == .integer(-2) ? .null : ends,
                    .string("partition"), .integer(Int64(group.partition.rawValue)),
                    .string("owners"), .array(owners.map { .string($0) }), .string("events"), .array(events),
                    .string("context"), .string(CausalContext(object.context, of: key).text),
                ]))
        }
    }
}
