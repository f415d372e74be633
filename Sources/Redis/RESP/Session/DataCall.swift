// Where a data command runs (docs/internals/ordered-commands.md, "Procedures"):
//
//   - A read of one key runs here, over what a plain read has found. If it comes to pages, it runs again at the key's holder.
//   - A write, and any command of several keys in one slot, travels as a procedure.
//   - Across slots a command is refused, run key by key, or run here over gathered values.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieTransport
import CoterieTypes
import CoterieWire
import NIOCore

/// One call of a data command outside of a transaction.
struct DataCall: Sendable {
    typealias Then = @Sendable (RESPValue) throws(RESPError) -> Step

    let command: DataCommand
    let arguments: Arguments
    let client: RESPClient
    let places: [Int]
    /// Each once, in the order of the arguments.
    let keys: [ObjectKey]

    init(_ command: DataCommand, _ arguments: Arguments, for client: RESPClient) {
        (self.command, self.arguments, self.client, places) = (
            command, arguments, client, command.keys.places(in: arguments)
        )
        let mayBlock = command.timeout != nil
        keys = KeyList(places.map { mayBlock ? client.database.key(arguments[$0]) : client.key(arguments[$0]) }).keys
    }

    var requests: Requests { client.requests }
    var crossesSlots: Bool {
        guard keys.count > 1 else { return false }
        let layout = client.node.layout
        return !keys.dropFirst().allSatisfy { layout.areTogether(keys[0], $0) }
    }
    /// A script without keys runs where the empty key lies.
    private var home: ObjectKey { keys.first ?? client.database.key(ByteBuffer()) }
    private var procedure: RedisProcedure { RedisProcedure(.commands([arguments]), seed: requests.seed) }

    /// A command that sets a TTL begins once the clock is confirmed. A node that has just started holds a read back until it has heard
    /// the other members' time, so a read of the key serves as the wait.
    func begin(then: @escaping Then = { .answer($0) }) throws(RESPError) -> Step {
        guard let setsTTL = command.setsTTL, !client.node.isClockAgreed, setsTTL(arguments) else {
            return try route(then)
        }
        return .ask(requests.reading(home, names: [], needsValues: false)) { (_) throws(RESPError) in
            guard client.node.isClockAgreed else { throw .unconfirmedClock }
            return try route(then)
        }
    }

    /// One try of a blocking command within a slot.
    /// - Parameter then: gets every answer, also an error; nil if nothing was applied and a later try may succeed.
    func attempt(then: @escaping @Sendable (RESPValue?) -> Step) -> Step {
        .ask(requests.running(procedure, at: home, isWrite: true, .always)) { reply in
            if let failure = reply.result.failure, failure.isTransient, failure.outcome == .notApplied {
                return then(nil)
            }
            do throws(RESPError) {
                return try finish(Requests.orderedAnswer(reply, isWrite: true)) { then($0) }
            } catch {
                return then(.error(error))
            }
        }
    }

    private func route(_ then: @escaping Then) throws(RESPError) -> Step {
        if crossesSlots { return try SlotCrossing(self).begin(then) }
        switch command.access {
        case .writes(let route): return route(arguments).map { write($0, then) } ?? order(then)
        case .reads(.holder): return order(then)
        case .reads where keys.isEmpty: return try finish(requests.evaluate([arguments]), then)
        case .reads where keys.count > 1 || client.loop.isPaged(KeyMark(home)):
            return .ask(requests.running(procedure, at: home, isWrite: false, .read)) { (reply) throws(RESPError) in
                guard let answer = try Requests.answer(reply, isWrite: false) else { return read(then) }
                return try finish(answer, then)
            }
        case .reads: return read(then)
        }
    }

    private func write(_ route: RedisOperation.Route, _ then: @escaping Then) -> Step {
        let request = requests.running(procedure, at: home, isWrite: true, .write(route))
        let next: @Sendable (ClientReply) throws(RESPError) -> Step = { (reply) throws(RESPError) in
            if let answer = try Requests.answer(reply, isWrite: true) { return try finish(answer, then) }
            return keys.count > 1 && command.acrossSlots == .keyByKey ? try SlotCrossing(self).begin(then) : order(then)
        }
        // Any other write may come back, to be ordered. Later commands must not pass it meanwhile.
        let isLast = keys.count == 1 && (command.group == .string || command.group == .generic)
        return isLast ? .write(request, then: next) : .ask(request, then: next)
    }

    private func order(_ then: @escaping Then) -> Step {
        requests.order(procedure, at: home, isWrite: command.isWrite) { (answer) throws(RESPError) in
            try finish(answer, then)
        }
    }

    private func read(_ then: @escaping Then) -> Step { readPlainly(then) { order(then) } }

    /// - Parameter otherwise: if the command needs more than its keys' own objects.
    func readPlainly(_ then: @escaping Then, otherwise: @escaping @Sendable () throws(RESPError) -> Step) -> Step {
        let need: DataCommand.Need = if case .reads(let need) = command.access { need } else { .whole }
        let names =
            need == .outline ? [] : need == .named || need == .namedLengths ? Array(arguments.dropFirst(2)) : nil
        let omitsValues = need == .outline || need == .namedLengths
        let reads = keys.map { requests.reading($0, names: names, needsValues: !omitsValues) }
        let evaluate: @Sendable ([ClientReply]) throws(RESPError) -> Step = { (replies) throws(RESPError) in
            let objects = try replies.map(Requests.object)
            guard let answer = try requests.evaluate([arguments], over: objects, of: keys, omitsValues: omitsValues)
            else {
                return try otherwise()
            }
            client.statistics.usage.add(answer.lookups)
            return try then(answer.replies[0])
        }
        guard reads.count == 1 else { return .askAll(reads, then: evaluate) }
        return .ask(reads[0]) { (reply) throws(RESPError) in try evaluate([reply]) }
    }

    private func finish(_ answer: ProcedureAnswer?, _ then: @escaping Then) throws(RESPError) -> Step {
        guard let answer, answer.replies.count == 1 else { throw .bad("the command has not been answered") }
        if keys.count == 1, answer.hasUsedPages || client.loop.isPaged(KeyMark(home)) {
            client.loop.note(KeyMark(home), isPaged: answer.hasUsedPages)
        }
        return try client.announce(answer) { (replies) throws(RESPError) in try then(replies[0]) }
    }
}
