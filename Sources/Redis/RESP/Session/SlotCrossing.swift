// A command whose keys lie in several slots. No step spans two of them, so only those commands are served that move nothing: a failure
// between two steps could lose what was moved.

import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieTransport
import CoterieTypes
import CoterieWire
import NIOCore

/// Runs one such command.
struct SlotCrossing: Sendable {
    private let call: DataCall

    init(_ call: DataCall) { self.call = call }

    private var requests: Requests { call.requests }

    func begin(_ then: @escaping DataCall.Then) throws(RESPError) -> Step {
        let deadline = NIODeadline.now() + call.client.timeLimit.timeAmount
        switch call.command.acrossSlots {
        case .refused: throw .crossSlot
        case .keyByKey: return try keyByKey(then)
        case _ where call.command.isWrite: return gather(until: deadline, then)
        case _: return call.readPlainly(then) { gather(until: deadline, then) }
        }
    }

    private func keyByKey(_ then: @escaping DataCall.Then) throws(RESPError) -> Step {
        let (arguments, step) = (call.arguments, call.command.keys.step)
        guard (arguments.count - 1) % step == 0 else { throw .wrongCount(for: call.command.name) }
        // They run side by side: of two for one key the first might come last.
        let writes = call.places.lastOfEach { arguments[$0] }.map { place in
            let own = Arguments([arguments[0]] + arguments.words[place ..< place + step])
            return requests.running(
                RedisProcedure(.commands([own])), at: call.client.database.key(own[1]), isWrite: true,
                call.command.route(own).map { .write($0) } ?? .always)
        }
        return .askAll(writes) { (replies) throws(RESPError) in
            var sum: Int64?
            for reply in replies {
                switch try Requests.orderedAnswer(reply, isWrite: true).replies.first {
                case .integer(let count): sum = (sum ?? 0) + count
                case .error(let error): throw RESPError("\(error) (other keys may have been written)")
                default: break
                }
            }
            return try then(sum.map { .integer($0) } ?? .ok)
        }
    }

    /// A destination that was read must be unchanged when it is replaced, or a write in between would be lost.
    /// - Parameter deadline: until when the command begins anew for that reason.
    private func gather(until deadline: NIODeadline, _ then: @escaping DataCall.Then) -> Step {
        let (command, arguments, database) = (call.command, call.arguments, call.client.database)
        let destination = command.destination.map { arguments[$0] }
        let read = call.places.filter { $0 != command.destination || command.acrossSlots == .gatheredWithDestination }
        let names = read.map { arguments[$0] }.ascending()
        let dumps = names.map { requests.running(RedisProcedure(.dump), at: database.key($0), isWrite: false, .always) }
        return .askAll(dumps) { (replies) throws(RESPError) in
            let terms = requests.terms(home: call.keys[0])
            guard replies.reduce(0, { $0 + ($1.answer?.readableBytes ?? 0) }) <= terms.maxBytes else {
                throw .bad("the command's keys have more than \(terms.maxBytes) bytes together (limits.maxFrameBytes)")
            }
            let found = try replies.map(Self.dump)
            let (reply, result) = try call.client.loop.runner.run(
                arguments, over: zip(names, found).map { ($0, $1.value) }, destination: destination,
                terms, seed: requests.seed)
            guard let destination, let result else { return try then(reply) }
            let watched = zip(names, found).filter { $0.0 == destination }.map { RedisPair($0, $1.version) }
            let storing = RedisProcedure(.store(result), watching: watched)
            return requests.order(storing, at: database.key(destination), isWrite: true) { (answer) throws(RESPError) in
                guard answer.ending == .changed else {
                    return try call.client.announce(answer) { (_) throws(RESPError) in try then(reply) }
                }
                guard NIODeadline.now() < deadline else { throw Self.destinationChanged }
                return gather(until: deadline, then)
            }
        }
    }

    private static func dump(_ reply: ClientReply) throws(RESPError) -> (version: ByteBuffer, value: RedisValue) {
        let replies = try Requests.orderedAnswer(reply, isWrite: false).replies
        guard case .bulk(let version) = replies.first, case .bulk(let bytes) = replies.last,
            let value = try? RedisValue(decoding: bytes, as: "a value")
        else { throw .bad("a key's value has not come whole") }
        return (version, value)
    }

    private static let destinationChanged = RESPError(
        "TRYAGAIN the destination is also a source, and other clients kept writing it: nothing was stored")
}
