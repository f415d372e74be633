// Plays schedules of ordered commands step by step. A test names the owner that orders each command, and the members between which
// requests and ordering steps pass. Everything else of that kind is held, and is lost unless the test releases it.
//
// Gossip, layouts, rounds, adverts and scans always pass. Anti-entropy waits for `heal`.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

final class OrderingSchedule {
    /// The messages that a schedule controls.
    enum Kind: CaseIterable {
        case prepare, promise, accept, accepted, chosen, otherStep
        case store, fetch, otherRequest, antiEntropy

        static let steps: Set<Kind> = [.prepare, .promise, .accept, .accepted, .chosen, .otherStep]
    }

    private struct Held {
        let message: Message
        let from: Int
        let to: Int
    }

    let cluster: TestCluster
    /// Of the key "k", before any move.
    let owners: [Int]
    /// Members that exchange nothing at all with the others.
    var cutOff: Set<Int> = []

    /// Requests arrive as if this member had forwarded them, so that an owner cannot pass them on.
    private let stranger: Int
    private var side: Set<Int> = []
    private var blocked: Set<Kind> = []
    private var isHealed = false
    private var held: [Held] = []
    private var requests: UInt64 = 0
    private var replies: [UInt64: ClientReply] = [:]
    private var sent: [String] = []

    private static let origin: UInt64 = 0xC0FFEE
    /// Longer than any back-off under `tune`.
    private static let backOff = TimeSpan.milliseconds(20)

    /// Back-offs are short. Nothing is sent again, and no acceptor loses patience, within the few seconds of a schedule.
    private static func tune(_ settings: inout ReplicationSettings) {
        (settings.hintInterval, settings.hintAfter) = (.milliseconds(1), .seconds(20))
        // No clock is corrected.
        settings.maxClockSkew = .seconds(60)
    }

    private init(_ cluster: TestCluster, owners: [Int], besides successor: Int? = nil) throws {
        (self.cluster, self.owners) = (cluster, owners)
        stranger = try #require((1 ... cluster.numbers.count).first { !owners.contains($0) && $0 != successor })
        cluster.swallow { [unowned self] message, from, to in !passes(message, from, to) }
        allowAll()
    }

    /// The owners are in the order of their numbers, which break ties between ballots.
    convenience init(without omitted: OmittedRule?, replicas: Int = 3, kind: TypeKind = .siblings) throws {
        var settings = ReplicationSettings.fastRounds(without: omitted)
        Self.tune(&settings)
        let cluster = try TestCluster(
            nodes: replicas + 1, replicas: replicas, settings: settings,
            types: [BucketType(name: "default", n: replicas, kind: kind)])
        try self.init(cluster, owners: cluster.owners("k").sorted())
    }

    /// The owners are those of Redis' database 1.
    static func ofDatabase(without omitted: OmittedRule?) throws -> OrderingSchedule {
        var settings = ReplicationSettings.fastRounds(without: omitted)
        tune(&settings)
        let cluster = try TestCluster(nodes: 4, settings: settings, types: BucketType.redisDatabases)
        return try Self(cluster, owners: cluster.databaseOwners.sorted())
    }

    /// The first owner's slot can be moved.
    static func moving(without omitted: OmittedRule?) throws -> (OrderingSchedule, Handover) {
        let move = try Handover(nodes: 5, without: omitted, tune)
        return (try Self(move.cluster, owners: [move.owner, move.second, move.third], besides: move.successor), move)
    }

    var three: (Int, Int, Int) { (owners[0], owners[1], owners[2]) }

    /// Other keys of the group.
    var neighbours: [String] { cluster.neighbours(of: "k", "n") }

    /// The ordering steps so far, for the message of a failed expectation.
    var trace: Comment { Comment(rawValue: sent.suffix(80).joined(separator: "\n")) }

    // MARK: The network

    private func passes(_ message: Message, _ from: Int, _ to: Int) -> Bool {
        if case .response(let response) = message, response.id.origin == Self.origin {
            replies[response.id.sequence] = response.reply
            sent.append("\(from) answers request \(response.id.sequence): \(response.reply.result)")
            return false
        }
        guard cutOff.contains(from) == cutOff.contains(to) else { return false }
        guard let kind = message.scheduleKind else { return true }
        let passes = kind == .antiEntropy ? isHealed : side.isSuperset(of: [from, to]) && !blocked.contains(kind)
        if case .ordering(let steps) = message { sent.append("\(from) to \(to)\(passes ? "" : ", held"): \(steps)") }
        if !passes, kind != .antiEntropy { held.append(Held(message: message, from: from, to: to)) }
        return passes
    }

    /// From now on messages pass between these members only. Takeovers that have waited for that go on.
    func allow(_ members: Int..., never blocked: Set<Kind> = []) { allow(members, never: blocked) }
    func allowAll(never blocked: Set<Kind> = []) { allow(Array(1 ... cluster.numbers.count), never: blocked) }

    func allow(_ members: [Int], never blocked: Set<Kind> = []) {
        (side, self.blocked) = (Set(members), blocked)
        if !blocked.contains(.prepare) { deliver(takeHeld(.prepare)) }
    }

    /// Delivers the held messages of that kind between the allowed members.
    func release(_ kind: Kind, sourceLocation: SourceLocation = #_sourceLocation) {
        let messages = takeHeld(kind)
        #expect(!messages.isEmpty, "no \(kind) is held", sourceLocation: sourceLocation)
        deliver(messages)
    }

    private func takeHeld(_ kind: Kind) -> [Held] {
        func isMeant(_ each: Held) -> Bool {
            each.message.scheduleKind == kind && side.isSuperset(of: [each.from, each.to])
        }
        defer { held.removeAll(where: isMeant) }
        return held.filter(isMeant)
    }

    private func deliver(_ messages: [Held]) {
        for each in messages { cluster.deliver(each.message, from: each.from, to: each.to) }
    }

    /// Everything passes, for long enough that all which waits is sent again.
    func heal() {
        (isHealed, cutOff) = (true, [])
        allowAll()
        cluster.pass(.seconds(45))
    }

    /// Lets time pass while only the control plane works.
    func pause(_ span: TimeSpan = .seconds(3)) {
        allow()
        cluster.pass(span)
    }

    /// Returns when the member serves again. No step has passed meanwhile.
    func restart(_ member: Int, wiped: Bool = false, from backup: ToyEngine? = nil) throws {
        allow()
        held.removeAll { $0.from == member || $0.to == member }
        cluster.restart(member, wiped: wiped, from: backup)
        for _ in 0 ..< 200 where !cluster[member].machine.isServing { cluster.pass(.milliseconds(100)) }
        try #require(cluster[member].machine.isServing)
        cluster.pass(Self.backOff)
    }

    // MARK: Requests

    /// Hands the request to a member, and runs what follows at once. Returns the request's number.
    @discardableResult
    func begin(_ request: ClientRequest, at member: Int) -> UInt64 {
        cluster.pass(Self.backOff)
        var request = request
        (request.options.timeout, request.options.sloppy) = (.seconds(120), false)
        requests += 1
        let forwarded = Request(
            id: RequestID(origin: Self.origin, sequence: requests), epoch: cluster[member].machine.layout.epoch,
            timeLeft: .seconds(120), forwarded: true, request: request)
        cluster.deliver(.request(forwarded), from: stranger, to: member)
        return requests
    }

    /// Nil if the request is not answered within a few back-offs. No time passes if it is answered already.
    func answer(to request: UInt64) -> ClientReply? {
        for _ in 0 ..< 20 where replies[request] == nil { cluster.pass(Self.backOff) }
        return replies[request]
    }

    func call(_ request: ClientRequest, at member: Int) -> ClientReply? { answer(to: begin(request, at: member)) }

    /// A write that the schedule needs to succeed.
    @discardableResult
    func write(_ request: ClientRequest, at member: Int, sourceLocation: SourceLocation = #_sourceLocation) throws
        -> ClientReply
    {
        let reply = try #require(call(request, at: member), trace, sourceLocation: sourceLocation)
        try #require(reply.isStored, trace, sourceLocation: sourceLocation)
        return reply
    }

    /// The values of a key by an ordered read, which makes the member the holder.
    func values(at member: Int, of name: String = "k") -> [String]? { call(orderedGet(name), at: member)?.values }

    /// The member takes the group over, and all owners accept its first batch.
    func makeHolder(_ member: Int, sourceLocation: SourceLocation = #_sourceLocation) throws {
        allowAll()
        try #require(call(orderedGet("k"), at: member)?.object != nil, trace, sourceLocation: sourceLocation)
    }
}

extension Message {
    fileprivate var scheduleKind: OrderingSchedule.Kind? {
        switch self {
        case .ordering(let steps):
            switch steps.items.first?.step {
            case .prepare: .prepare
            case .promise: .promise
            case .accept: .accept
            case .accepted: .accepted
            case .chosen: .chosen
            default: .otherStep
            }
        case .store: .store
        case .fetch: .fetch
        case .storeReply, .fetchReply, .contextQuery, .contextReply, .request, .response: .otherRequest
        case .pull, .offer: .antiEntropy
        default: nil
        }
    }
}

/// A put that succeeds only if the key has no value.
func create(_ name: String, _ value: String, id: OperationID? = nil) -> ClientRequest {
    put(name, value, condition: .absent) { $0.operationID = id }
}

/// A put that replaces the key's values, and fails if it has none.
func replace(_ name: String, _ value: String) -> ClientRequest { put(name, value, condition: .present) }

func orderedGet(_ name: String) -> ClientRequest { get(name) { $0.ordered = .all } }
func orderedDelete(_ name: String) -> ClientRequest { delete(name) { $0.ordered = .all } }

/// A Redis operation on "k", in a cluster whose default bucket type is Redis'.
func redisCommand(_ operation: RedisOperation) -> ClientRequest {
    update("k", RedisUnion.self, operation, bucketType: "default") { $0.returnBody = true }
}

let increment = redisCommand(.add(RedisNumber(1), to: .string, isWhole: true))

extension ClientReply {
    var isUnmet: Bool { failure?.code == .preconditionFailed }

    /// The string of a Redis key.
    var redisText: String? { object.flatMap { try? RedisState($0).text(of: .string) }.map { String(buffer: $0) } }
}
