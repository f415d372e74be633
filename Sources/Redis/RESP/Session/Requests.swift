// The requests that commands make of the node, and what their replies come to.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// Makes requests with one client's options.
struct Requests: Sendable {
    let client: RESPClient

    /// How a procedure is to be ordered.
    enum Ordering {
        case always
        /// Unless `ordered` is off. A read is then answered with its key's object.
        case read
        case write(RedisOperation.Route)
    }

    // MARK: Plain reads

    func reading(_ key: consuming ObjectKey) -> ClientRequest {
        ClientRequest(key: key, operation: .get, options: client.options)
    }

    /// - Parameter names: the elements that are wanted; nil: all.
    func reading(_ key: ObjectKey, names: [ByteBuffer]?, needsValues: Bool) -> ClientRequest {
        var options = client.options
        (options.projection, options.head) = (names.flatMap { Projection(onto: $0) }, !needsValues)
        return ClientRequest(key: key, operation: .get, options: options)
    }

    static func object(_ reply: ClientReply) throws(RESPError) -> CausalObject {
        switch reply.result {
        case .object(let object): return object
        case .failed(let failure): throw RESPError(failure)
        case .stored: throw .bad("a read was answered as a write")
        }
    }

    func terms(home: ObjectKey) -> SpaceTerms {
        let (node, isClockAgreed) = (client.node, client.node.isClockAgreed)
        let occasion = Occasion(
            minter: ReplicaID(member: node.info.member, incarnation: Incarnation(nonce: 0)), now: node.now)
        var terms = SpaceTerms(home: home, partition: PartitionIndex(0), occasion: occasion, within: node.limits)
        (terms.isClockAgreed, terms.maxBytes) = (isClockAgreed, min(terms.maxBytes, node.limits.maxHeldBytes))
        return terms
    }

    var seed: UInt64 { UInt64(client.draw(.max)) }

    /// Runs commands that only read, over the objects that reads have found. Nil if they need more.
    func evaluate(
        _ commands: [Arguments], over objects: [CausalObject] = [], of keys: [ObjectKey] = [], omitsValues: Bool = false
    ) throws(RESPError) -> ProcedureAnswer? {
        var terms = terms(home: keys.first ?? client.database.key(ByteBuffer()))
        terms.omitsValues = omitsValues
        // A command may do as much here as at a holder. But `MGET` only passes on what was gathered, and no frame carries its answer.
        if commands.count == 1, commands[0].word(0) == "MGET" { terms.maxBytes = client.node.limits.maxHeldBytes }
        var procedure = RedisProcedure(.commands(commands), seed: seed)
        procedure.countsLookups = true
        let answer: ProcedureAnswer
        do throws(ProcedureHalt) {
            answer = try client.loop.runner.run(
                procedure, rights: .all, isWrite: false,
                in: MemorySpace(objects, of: keys, terms, .oneChange))
        } catch {
            switch error {
            case .needsClock: throw .unconfirmedClock
            case .fault(let fault): throw .bad("\(fault)")
            case .needsHolder, .stalled, .refused: return nil
            }
        }
        return try answer.checked()
    }

    /// What a command whose only argument is a key answers for this object. It must be one that needs no pages.
    func reply(of command: String, to object: CausalObject, omitsValues: Bool = false) throws(RESPError) -> RESPValue {
        let arguments = Arguments([ByteBuffer(string: command), ByteBuffer()])
        let key = client.database.key(ByteBuffer())
        guard let reply = try evaluate([arguments], over: [object], of: [key], omitsValues: omitsValues)?.replies[0]
        else {
            preconditionFailure("\(command) needs more than its key's object")
        }
        if case .error(let error) = reply { throw error }
        return reply
    }

    // MARK: Procedures and operations

    func running(_ procedure: RedisProcedure, at home: ObjectKey, isWrite: Bool, _ ordering: Ordering) -> ClientRequest
    {
        var (options, route) = (client.options, RedisOperation.Route.conditional)
        var procedure = procedure
        procedure.countsLookups = true
        options.procedure = Procedure(procedure.canonicalBytes())
        switch ordering {
        case .always: options.ordered = .all
        case .read: options.decidesWrite = true
        case .write(let plain): route = plain
        }
        let operation = RedisOperation.procedure(route).canonicalBytes(expecting: 2)
        return ClientRequest(
            key: home, operation: isWrite ? .update(operation, context: nil, id: nil) : .get, options: options)
    }

    /// Nil if the procedure was not ordered, and must be.
    static func answer(_ reply: ClientReply, isWrite: Bool) throws(RESPError) -> ProcedureAnswer? {
        if let failure = reply.result.failure { throw RESPError(failure, isWrite: isWrite) }
        guard let bytes = reply.answer else { return nil }
        let answer: ProcedureAnswer
        do throws(TypeFault) { answer = try ProcedureAnswer(decoding: bytes, as: "an answer") } catch {
            throw .bad("\(error)")
        }
        return answer.ending == .needsHolder ? nil : try answer.checked()
    }

    static func orderedAnswer(_ reply: ClientReply, isWrite: Bool) throws(RESPError) -> ProcedureAnswer {
        guard let answer = try answer(reply, isWrite: isWrite) else { throw .bad("the command was not ordered") }
        return answer
    }

    /// Runs a procedure at its holder.
    func order(
        _ procedure: RedisProcedure, at home: ObjectKey, isWrite: Bool,
        _ then: @escaping @Sendable (ProcedureAnswer) throws(RESPError) -> Step
    ) -> Step {
        .ask(running(procedure, at: home, isWrite: isWrite, .always)) { (reply) throws(RESPError) in
            let answer = try Self.orderedAnswer(reply, isWrite: isWrite)
            guard answer.ending == .needsAudience else { return try then(answer) }
            // A script that names other channels at each run is told of all.
            return client.findAudience(of: procedure.audience == nil ? answer.publications : nil) { audience in
                var procedure = procedure
                procedure.audience = audience
                return order(procedure, at: home, isWrite: isWrite, then)
            }
        }
    }

    /// Performs an operation, and answers OK.
    /// - Parameter seen: the context for a guard `unchanged`.
    @inline(__always)
    func write(_ operation: RedisOperation, to key: consuming ObjectKey, bytes: Int, seen: VersionVector? = nil) -> Step
    {
        let update = Operation.update(operation.canonicalBytes(expecting: bytes + 24), context: seen, id: nil)
        return .write(ClientRequest(key: key, operation: update, options: client.options)) {
            (reply) throws(RESPError) in
            if let failure = reply.result.failure { throw RESPError(failure, isWrite: true) }
            return .answer(.ok)
        }
    }

    // MARK: The two commonest commands, which the connection reads without making words of them

    /// What a `GET` or a `SET` makes of its reply.
    @inline(__always)
    func answer(in reply: ClientReply, isWrite: Bool) throws(RESPError) -> RESPValue {
        switch reply.result {
        case .object(let object): try string(of: object)
        case .stored: .ok
        case .failed(let failure): throw RESPError(failure, isWrite: isWrite)
        }
    }

    private func string(of object: CausalObject) throws(RESPError) -> RESPValue {
        if object.siblings.isEmpty { return .null }
        if client.node.isClockAgreed, let value = RedisUnion.plainString(of: object, at: client.node.now) {
            return .bulk(value)
        }
        return try self.reply(of: "GET", to: object)
    }
}

extension ProcedureAnswer {
    fileprivate func checked() throws(RESPError) -> Self {
        if ending == .failed, case .error(let error) = replies.first { throw error }
        return self
    }
}
