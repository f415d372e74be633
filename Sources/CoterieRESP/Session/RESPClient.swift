// What a connection is to its commands: who the client is, what it has chosen, and how keys are read.

import CoterieAccess
import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieTransport
import CoterieTypes
import CoterieWire
import NIOCore

/// One client. Confined to the event loop of its connection.
final class RESPClient: @unchecked Sendable {
    let node: ClientGateway
    let statistics: ListenerStatistics
    let rankings: Rankings
    /// Counts connections.
    let id: Int
    /// Draws a number from 0 up to one below the given one.
    let draw: @Sendable (Int) -> Int

    var version = RESPVersion.two
    var name = ByteBuffer()
    var library = ByteBuffer()
    /// What the client has chosen with `COTERIE.OPT`.
    var options: RequestOptions
    /// Those of a new connection.
    let defaultOptions: RequestOptions
    /// What the last command that asked for a key was worth.
    var lastReceipt: Receipt?
    /// What a GET makes of its reply: made once, not for each.
    let answerString: @Sendable (ClientReply) throws(RESPError) -> Step

    init(
        node: ClientGateway, statistics: ListenerStatistics, rankings: Rankings, id: Int,
        timeout: TimeSpan = RESPListener.Settings().requestTimeout,
        draw: @escaping @Sendable (Int) -> Int = { Int.random(in: 0 ..< $0) }
    ) {
        self.node = node
        self.statistics = statistics
        self.rankings = rankings
        self.id = id
        self.draw = draw
        var options = RequestOptions()
        options.timeLimit = timeout
        (self.options, defaultOptions) = (options, options)
        answerString = { (reply) throws(RESPError) in .answer(try Self.string(in: reply, of: node)) }
    }

    /// As it was when it came.
    func reset() {
        version = .two
        name = ByteBuffer()
        options = defaultOptions
        node.session.logOut()
    }

    /// How long a command may wait for replicas, in all its steps together.
    var timeLimit: TimeSpan { options.timeLimit ?? node.limits.defaultTimeout }

    // MARK: Keys

    /// All keys lie in one bucket, of the bucket type and the type of the same name.
    static let place = ByteBuffer(string: RedisUnion.name)

    /// What their keys begin with.
    static let bucket = ObjectKey.bucketPrefix(type: place, bucket: place)

    static func key(_ name: ByteBuffer) -> ObjectKey { ObjectKey(in: bucket, key: name) }

    /// - Parameter needsValues: false if presence or length is enough, as it is for an outline (`RedisUnion.omittingValues`).
    func reading(_ name: ByteBuffer, _ selection: RedisSelection = .all, needsValues: Bool = true) -> ClientRequest {
        var options = options
        options.projection = selection.projection
        options.head = !needsValues || selection.sufficientNames?.isEmpty == true
        return ClientRequest(key: Self.key(name), operation: .get, options: options)
    }

    func reading(_ key: consuming ObjectKey) -> ClientRequest {
        ClientRequest(key: key, operation: .get, options: options)
    }

    /// What was found, if its time is not over, and what a write must have seen that builds on it.
    struct Found: Sendable {
        /// Nil where nothing is there.
        private let state: RedisState?
        private let object: CausalObject
        private let isWhole: Bool

        init(_ reply: ClientReply, _ selection: RedisSelection = .all, on node: ClientGateway) throws(RESPError) {
            let stored = try RESPClient.object(reply)
            guard node.isClockAgreed || RedisUnion.end(of: stored) == nil else { throw .unconfirmedClock }
            let now = node.now
            object = RedisUnion.withoutExpiredAdditions(stored, at: now)
            isWhole = selection.sufficientNames == nil
            let state = try RESPClient.state(of: object, selection)
            self.state = state.isThere(at: now) ? state : nil
        }

        var context: VersionVector { object.context }
        var entries: Int { object.siblings.count }
        var isThere: Bool { state != nil }
        var until: WallTime? { state?.until }
        /// All that was selected, and perhaps more: of what has many parts that takes time.
        var content: RedisValue.Content { state.map { RedisValue($0).content } ?? .nothing }

        /// The key, where it is of that family or nothing is there.
        func state(of family: RedisFamily) throws(RESPError) -> RedisState? {
            guard state == nil || state?.family == family else { throw .wrongType }
            return state
        }

        /// Empty where nothing is there.
        func whole(of family: RedisFamily) throws(RESPError) -> CausalObject {
            precondition(isWhole, "only a part of the key was asked for")
            return try state(of: family) == nil ? CausalObject() : object
        }

        /// All its fields or members; `undecoded` is enough.
        func names(of family: RedisFamily) throws(RESPError) -> RedisNames {
            RedisNames(of: family, in: try whole(of: family))
        }

        /// The same with what they hold.
        /// - Parameter names: others may be missing, or wrong; nil: all.
        func table(of family: RedisFamily, about names: [ByteBuffer]? = nil) throws(RESPError) -> RedisTable {
            let whole = try whole(of: family)
            let shown = names.map { RedisUnion.projection(of: whole, onto: $0) } ?? whole
            do throws(TypeFault) { return try RedisTable(of: family, in: shown) } catch { throw .bad("\(error)") }
        }
    }

    static func state(of object: CausalObject, _ selection: RedisSelection) throws(RESPError) -> RedisState {
        do throws(TypeFault) {
            return try RedisState(object, selection)
        } catch {
            throw .bad("\(error)")
        }
    }

    static func object(_ reply: ClientReply) throws(RESPError) -> CausalObject {
        switch reply.result {
        case .object(let object): return object
        case .failed(let failure): throw RESPError(failure)
        case .stored: throw .bad("a read was answered as a write")
        }
    }

    func read(
        _ name: ByteBuffer, _ selection: RedisSelection = .all, needsValues: Bool = true,
        _ then: @escaping @Sendable (Found) throws(RESPError) -> Step
    ) -> Step {
        .ask(reading(name, selection, needsValues: needsValues)) { (reply) throws(RESPError) in
            try then(try Found(reply, selection, on: self.node))
        }
    }

    /// Answers how many fields or members the key has.
    func count(_ name: ByteBuffer, _ family: RedisFamily) -> Step {
        read(name, .undecoded) { (found) throws(RESPError) in .answer(.count(try found.names(of: family).count)) }
    }

    /// Answers with all of them, ascending by name.
    func tell(_ name: ByteBuffer, _ family: RedisFamily, as form: TableAnswer.Form) -> Step {
        read(name, .undecoded) { (found) throws(RESPError) in
            let table = try found.table(of: family)
            return .answer(.table(TableAnswer(table: table, form: form, numbers: table.ascending())))
        }
    }

    /// - Parameter decidesWrite: the command is a write, so these reads are ordered as it is.
    func readAll(
        _ names: some Sequence<ByteBuffer>, _ selection: RedisSelection = .all, decidesWrite: Bool = false,
        _ then: @escaping @Sendable ([Found]) throws(RESPError) -> Step
    ) -> Step {
        let requests = names.map {
            var request = reading($0, selection)
            request.options.decidesWrite = decidesWrite
            return request
        }
        return .askAll(requests) { (replies) throws(RESPError) in
            var found: [Found] = []
            for reply in replies { found.append(try Found(reply, selection, on: self.node)) }
            return try then(found)
        }
    }
}

extension RedisSelection {
    var projection: Projection? { sufficientNames.flatMap { Projection(onto: $0) } }
}

extension RESPError {
    static let wrongType = Self(RedisUnion.Refusal.wrongType)

    /// The word at the beginning says what kind of failure it is; where the write may have been applied, the end says so.
    init(_ failure: Failure, isWrite: Bool = false) {
        let outcome = failure.outcome == .unknown ? " (the write may have been applied)" : ""
        switch failure.code {
        // What the type refuses is in Redis' words.
        case .operationRefused: self.init(failure.message)
        case .insufficientReplicas, .timeout, .ownerLost:
            let outcome = isWrite && outcome.isEmpty ? " (the write was not applied)" : outcome
            self.init("NOREPLICAS \(failure.message)\(outcome)")
        case .overloaded, .notInSync, .wrongEpoch, .notOwner, .shuttingDown:
            self.init("TRYAGAIN \(failure.message)\(outcome)")
        case .unauthenticated: self.init("NOAUTH Authentication required: \(failure.message)")
        case .forbidden: self.init("NOPERM \(failure.message)")
        case .readOnly, .diskFull, .ioError: self.init("MISCONF \(failure.message)\(outcome)")
        case .unknownBucketType:
            self.init(
                "ERR this cluster has no bucket type '\(RedisUnion.name)', in which the keys of this protocol lie; its "
                    + "definition must name one of the type \(RedisUnion.name)")
        default: self.init("ERR \(failure.message)\(outcome)")
        }
    }
}
