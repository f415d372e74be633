// Draws the requests of a run of ordered commands.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire

/// What a run of ordered commands does beyond its `WorkloadPlan`.
public struct CommandPlan: Hashable, Sendable {
    /// Every second key, beginning with the first, also takes plain writes.
    public var hasMixedKeys = false
    /// Of 1000 ordered writes so many have an operation id, and are retried.
    public var identified = 300
    /// Of 1000 reads so many are ordered commands.
    public var orderedReads = 200
    /// Chooses whether the first Redis key is a number, a text or a set. The next keys take turns.
    public var firstShape = 0

    public init() {}
}

/// The commands of a run, and what their answers have shown of each key.
struct CommandSource {
    struct Drawn {
        let key: Int
        /// Nil for a key that holds no tokens.
        let command: Command?
        var request: ClientRequest
    }

    private struct Key {
        let name: ObjectKey
        let shape: CommandShape
        let isMixed: Bool
        var nextToken = 0
        var values: [ValueID: Int] = [:]
        /// The last answer to any session. Conditions name it, so that sessions race.
        var seen = CausalObject()
        var seenTokens = Tokens()
    }

    /// The others are left for the commands that follow the faults.
    private static let tokensOfWorkload = 50

    private let plan: CommandPlan
    private let workload: WorkloadPlan
    private var keys: [Key]
    private var round: UInt64 = 0
    private var identified: UInt64 = 0

    init(_ plan: CommandPlan, _ requests: RequestSource) {
        (self.plan, workload) = (plan, requests.plan)
        keys = requests.keys.indices.map { place in
            Key(
                name: requests.keys[place], shape: CommandShape(requests.kinds[place], choice: plan.firstShape + place),
                isMixed: plan.hasMixedKeys && place.isMultiple(of: 2))
        }
    }

    // MARK: Answers

    /// Nil for a key that holds no tokens.
    func tokens(of object: CausalObject, key: Int) -> Tokens? {
        keys[key].shape == .stock ? nil : keys[key].shape.tokens(of: object, values: keys[key].values)
    }

    /// What a reply says about its command; nil if it failed for another reason than its condition.
    mutating func learn(_ reply: ClientReply, to drawn: Drawn) -> CommandResult? {
        round = max(round, reply.receipt.round)
        switch reply.result {
        case .failed(let failure): return failure.unmet == nil ? nil : .unmet
        case .stored(_, nil): return .done()
        case .object(let object): return .done(before: see(object, key: drawn.key))
        case .stored(_, let object?): return .done(after: see(object, key: drawn.key))
        }
    }

    private mutating func see(_ object: CausalObject, key: Int) -> Tokens? {
        guard let tokens = tokens(of: object, key: key) else { return nil }
        (keys[key].seen, keys[key].seenTokens) = (object, tokens.subtracting(.garbled))
        return tokens
    }

    // MARK: Requests

    mutating func draw(
        _ kind: PlanChanges.OperationKind, of key: Int, _ draws: inout SeededGenerator, fresh: RequestSource.Fresh
    ) -> Drawn {
        if kind == .get || keys[key].nextToken >= Self.tokensOfWorkload {
            return read(key, isOrdered: draws.chance(plan.orderedReads, in: 1000), &draws)
        }
        if keys[key].shape == .stock { return changeStock(key, adds: kind == .put || kind == .blindPut, &draws) }
        let command = command(kind, of: key, &draws)
        var request = request(for: command, of: key, &draws, fresh)
        if command.isPlain {
            request.options.w = draws.chance(1, in: 6) ? .one : .quorum
        } else if draws.chance(plan.identified, in: 1000) {
            request.options.operationID = nextID()
        } else if draws.chance(workload.returnBody, in: 1000) {
            request.options.returnBody = true
        }
        return Drawn(key: key, command: command, request: request)
    }

    /// An ordered command that shows that the key's group still works: a write, as long as tokens are left.
    mutating func closingCommand(of key: Int, _ draws: inout SeededGenerator, fresh: RequestSource.Fresh) -> Drawn {
        guard keys[key].shape != .stock, keys[key].nextToken < Tokens.capacity else {
            return read(key, isOrdered: true, &draws)
        }
        let command = addition(to: key)
        var request = request(for: command, of: key, &draws, fresh)
        request.options.returnBody = true
        return Drawn(key: key, command: command, request: request)
    }

    private func read(_ key: Int, isOrdered: Bool, _ draws: inout SeededGenerator) -> Drawn {
        var request = ClientRequest(key: keys[key].name, operation: .get)
        request.options.timeout = workload.timeout
        if isOrdered {
            request.options.ordered = .all
        } else {
            request.options.r = draws.chance(1, in: 6) ? .one : .quorum
            request.options.sloppy = draws.chance(1, in: 4)
        }
        return Drawn(key: key, command: keys[key].shape == .stock ? nil : .read, request: request)
    }

    private mutating func changeStock(_ key: Int, adds: Bool, _ draws: inout SeededGenerator) -> Drawn {
        let amount = 1 + Int64(draws.below(3))
        let operation: BoundedCounterOperation = adds ? .add(2 * amount) : .take(amount)
        var request = ClientRequest(
            key: keys[key].name, operation: .update(operation.canonicalBytes(), context: nil, id: nil))
        request.options.timeout = workload.timeout
        if !adds { request.options.operationID = nextID() }
        return Drawn(key: key, command: nil, request: request)
    }

    private mutating func nextID() -> OperationID {
        identified += 1
        return OperationID(client: 1, number: identified, round: round)
    }

    private mutating func nextToken(of key: Int) -> Tokens {
        defer { keys[key].nextToken += 1 }
        return Tokens(token: keys[key].nextToken)
    }

    /// `INCRBY`, `APPEND`, `SADD`, or a put without a context.
    private mutating func addition(to key: Int) -> Command {
        Command(removes: keys[key].shape == .lww ? .all : [], adds: nextToken(of: key))
    }

    private mutating func command(_ kind: PlanChanges.OperationKind, of key: Int, _ draws: inout SeededGenerator)
        -> Command
    {
        let (shape, seen) = (keys[key].shape, keys[key].seenTokens)
        switch (kind, shape) {
        case (.blindPut, _) where keys[key].isMixed:
            return Command(
                removes: shape == .members || shape == .siblings ? [] : .all, adds: nextToken(of: key), isPlain: true)
        case (.blindDelete, _): return Command(if: shape.isRedis ? nil : .present, removes: .all)
        case (.delete, .members): return Command(removes: draws.pick(seen.numbers).map(Tokens.init(token:)) ?? .all)
        case (.delete, _): return Command(if: shape.isRedis ? nil : comparison(of: key, &draws), removes: .all)
        case (_, .members): return addition(to: key)
        case (.conditional, _): return Command(if: .absent, removes: .all, adds: nextToken(of: key))
        case (.update, _):
            let condition = shape.isRedis ? .present : comparison(of: key, &draws)
            return Command(if: condition, removes: .all, adds: nextToken(of: key))
        case (.put, .siblings): return Command(removes: seen, adds: nextToken(of: key))
        default: return addition(to: key)
        }
    }

    /// A plain write can change a key's context and not what the key shows, so mixed keys are compared by vtags only.
    private func comparison(of key: Int, _ draws: inout SeededGenerator) -> Command.Condition {
        let seen = keys[key].seenTokens
        if seen.isEmpty || draws.chance(1, in: 5) { return .present }
        return keys[key].isMixed || draws.chance(1, in: 2) ? .within(seen) : .equals(seen)
    }

    private mutating func request(
        for command: Command, of key: Int, _ draws: inout SeededGenerator, _ fresh: RequestSource.Fresh
    ) -> ClientRequest {
        let shape = keys[key].shape
        var options = RequestOptions()
        options.timeout = workload.timeout
        if shape == .members, command.isPlain { options.ordered = .off }
        if !shape.isRedis, !command.isPlain, command.condition == nil { options.ordered = .all }
        let operation: CoterieWire.Operation =
            shape.isRedis
            ? .update(shape.redisOperation(command).canonicalBytes(), context: nil, id: nil)
            : putOrDelete(command, of: key, &draws, fresh)
        return ClientRequest(key: keys[key].name, operation: operation, options: options)
    }

    private mutating func putOrDelete(
        _ command: Command, of key: Int, _ draws: inout SeededGenerator, _ fresh: RequestSource.Fresh
    ) -> CoterieWire.Operation {
        let seen = keys[key].seen
        let condition: Condition? =
            switch command.condition {
            case nil: nil
            case .absent?: .absent
            case .present?: .present
            case .within?: .anyVtag(seen.siblings.map { vtag(of: $0.dot) })
            case .equals?: .unmodified(seen.context)
            }
        let context = command.removes == .all || command.removes.isEmpty ? nil : seen.context
        guard let token = command.adds.numbers.first else { return .delete(context: context, condition: condition) }
        let value = fresh()
        keys[key].values[value] = token
        let bytes = workload.valueBytes.lowerBound + draws.below(workload.valueBytes.count)
        return .put(Content(value.payload(bytes: bytes)), context: context, condition: condition)
    }
}
