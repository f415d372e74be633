// What Redis has no words for: quorums, contexts, receipts, and why a key is as it is.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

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
        read(arguments[1]) { (found) throws(RESPError) in
            let value = try Self.string(found.content)
            let context = CausalContext(found.context, of: Self.key(arguments[1]))
            return .answer(.array([.bulkOrNull(value), .string(context.text)]))
        }
    }

    /// With the context of an earlier read: only where nothing was written since.
    func putWithContext(_ arguments: Arguments) throws(RESPError) -> Step {
        guard arguments.count > 3 else { return write(arguments[1], .assign(arguments[2])) { _ in .ok } }
        guard arguments.count == 5, arguments.word(3) == "CONTEXT" else { throw .syntax }
        let context: VersionVector
        do throws(ContextError) {
            context = try CausalContext(text: arguments.text(4)).vector(for: Self.key(arguments[1]))
        } catch {
            throw .bad("CONTEXT: \(error)")
        }
        return write(arguments[1], .guarded(.unchanged, .assign(arguments[2])), seen: context) { _ in .ok }
    }

    /// Of the last command that asked for a key.
    func receipt(_ arguments: Arguments) throws(RESPError) -> Step {
        guard let receipt = lastReceipt else { return .answer(.null) }
        let layout = node.layout
        func name(_ member: MemberNumber) -> String { layout.member(member)?.name ?? "\(member)" }
        let responders = receipt.responders.map { "\(name($0.member)) \($0.role) \($0.answer)" }
        return .answer(
            .map([
                .string("coordinator"), .string(name(receipt.coordinator)),
                .string("epoch"), .integer(Int64(clamping: receipt.epoch.rawValue)),
                .string("n"), .count(receipt.asked.n), .string("asked"), .count(receipt.asked.quorum),
                .string("met"), .count(receipt.met), .string("primary"), .count(receipt.metPrimary),
                .string("durable"), .count(receipt.metDurable),
                .string("responders"), .array(responders.map { .string($0) }),
                .string("microseconds"), .integer(receipt.duration.microseconds),
                .string("ordered"), .flag(receipt.isOrdered),
                .string("position"), receipt.position.map { .integer(Int64(clamping: $0)) } ?? .null,
            ]))
    }

    /// Where a key lives, and what its live events say.
    func explain(_ arguments: Arguments) throws(RESPError) -> Step {
        .ask(reading(arguments[1])) { (reply) throws(RESPError) in
            let object = try Self.object(reply)
            let found = try Found(reply, on: self.node)
            let layout = self.node.layout
            let n = layout.bucketType(named: Self.place)?.n ?? 0
            let key = Self.key(arguments[1])
            let group = layout.group(for: key, n: n)
            let owners = layout.preferenceList(for: group).primaries.map { layout.member($0)?.name ?? "\($0)" }
            let events = object.siblings.map { sibling in
                let text = RedisUnion.summary(of: sibling).text ?? "cannot be read"
                let minter = layout.member(sibling.dot.replica.member)?.name ?? "\(sibling.dot.replica.member)"
                return RESPValue.string("\(minter) #\(sibling.dot.counter): \(text)")
            }
            return .answer(
                .map([
                    .string("type"), .string(Self.typeName(found.content)),
                    .string("ends"), found.until.map { .integer($0.milliseconds) } ?? .null,
                    .string("partition"), .integer(Int64(group.partition.rawValue)),
                    .string("owners"), .array(owners.map { .string($0) }), .string("events"), .array(events),
                    .string("context"), .string(CausalContext(object.context, of: key).text),
                ]))
        }
    }
}
