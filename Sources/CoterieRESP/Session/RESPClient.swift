// What a connection is to its commands: who the client is, what it has chosen, and how keys are read and written.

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
    let node: any NodeGateway
    let statistics: ListenerStatistics
    let rankings: Rankings
    /// Counts connections.
    let id: Int
    let address: String
    /// Draws a number from 0 up to one below the given one.
    let draw: @Sendable (Int) -> Int

    var version = RESPVersion.two
    var name = ByteBuffer()
    var library = ByteBuffer()
    /// Quorums that the client has chosen, for reads and for writes.
    var options: RequestOptions
    /// Those of a new connection.
    let defaultOptions: RequestOptions
    /// What the last command that asked for a key was worth.
    var lastReceipt: Receipt?
    /// What a GET makes of its reply: made once, not for each.
    let answerString: @Sendable (ClientReply) throws(RESPError) -> Step

    init(
        node: any NodeGateway, statistics: ListenerStatistics, rankings: Rankings, id: Int, address: String = "",
        timeout: TimeSpan = RESPListener.Settings().requestTimeout,
        draw: @escaping @Sendable (Int) -> Int = { Int.random(in: 0 ..< $0) }
    ) {
        self.node = node
        self.statistics = statistics
        self.rankings = rankings
        self.id = id
        self.address = address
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

        init(_ reply: ClientReply, _ selection: RedisSelection = .all, on node: any NodeGateway) throws(RESPError) {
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

    func readAll(
        _ names: some Sequence<ByteBuffer>, _ selection: RedisSelection = .all,
        _ then: @escaping @Sendable ([Found]) throws(RESPError) -> Step
    ) -> Step {
        .askAll(names.map { reading($0, selection) }) { (replies) throws(RESPError) in
            var found: [Found] = []
            for reply in replies { found.append(try Found(reply, selection, on: self.node)) }
            return try then(found)
        }
    }

    // MARK: Writing

    /// What a write made.
    struct Written: Sendable {
        /// The key as it is afterwards, where that was asked for: at least what the operation names.
        let object: CausalObject
        /// The last dot of the write; nil where it changed nothing.
        let last: Dot?

        func state(_ selection: RedisSelection = .all) throws(RESPError) -> RedisState {
            try RESPClient.state(of: object, selection)
        }
    }

    /// - Parameter seen: the context of what the operation builds on: an owner that lacks some of it takes it in first.
    func writing(
        _ name: ByteBuffer, _ operation: RedisOperation, seen: VersionVector? = nil, returnsObject: Bool = false
    ) -> ClientRequest {
        writing(Self.key(name), operation, seen: seen, returnsObject: returnsObject)
    }

    @inline(__always)
    func writing(
        _ key: consuming ObjectKey, _ operation: RedisOperation, seen: VersionVector? = nil, returnsObject: Bool = false
    ) -> ClientRequest {
        var options = options
        options.returnBody = returnsObject
        if returnsObject { options.projection = operation.selection.projection }
        let size =
            switch operation {
            case .assign(let value, _, _): value.readableBytes + 24
            default: 64
            }
        return ClientRequest(
            key: key, operation: .update(operation.canonicalBytes(expecting: size), context: seen, id: nil),
            options: options)
    }

    static func written(_ reply: ClientReply) throws(RESPError) -> Written {
        try checkWritten(reply)
        let object: CausalObject? = if case .stored(_, let object) = reply.result { object } else { nil }
        return Written(object: object ?? CausalObject(), last: reply.receipt.written)
    }

    static func checkWritten(_ reply: ClientReply) throws(RESPError) {
        switch reply.result {
        case .stored: return
        case .failed(let failure): throw RESPError(failure)
        case .object: throw .bad("a write was answered as a read")
        }
    }

    func write(
        _ name: ByteBuffer, _ operation: RedisOperation, seen: VersionVector? = nil, returnsObject: Bool = false,
        _ then: @escaping @Sendable (Written) throws(RESPError) -> RESPValue
    ) -> Step {
        .write(writing(name, operation, seen: seen, returnsObject: returnsObject)) { (reply) throws(RESPError) in
            .answer(try then(try Self.written(reply)))
        }
    }
}

extension RedisSelection {
    fileprivate var projection: Projection? { sufficientNames.flatMap { Projection(onto: $0) } }
}

/// What a command makes of what it has found.
enum Replacement {
    case nothing(RESPValue)
    case write(RedisOperation, RESPValue, if: RedisOperation.Guard = .unchanged)
}

extension RESPClient {
    /// Reads, and writes over what was found. Where the owner has more by then it begins anew: somebody else has got on meanwhile.
    /// - Parameter deadline: until when; nil: as long as a request may take.
    func replace(
        _ name: ByteBuffer, _ selection: RedisSelection = .all, until deadline: NIODeadline? = nil,
        _ decide: @escaping @Sendable (Found) throws(RESPError) -> Replacement
    ) -> Step {
        let deadline = deadline ?? .now() + timeLimit.timeAmount
        return read(name, selection) { (found) throws(RESPError) in
            let (operation, answer): (RedisOperation, RESPValue)
            switch try decide(found) {
            case .nothing(let answer): return .answer(answer)
            case .write(let wanted, let then, let rule): (operation, answer) = (.guarded(rule, wanted), then)
            }
            let request = self.writing(name, operation, seen: found.context)
            return .write(request) { (reply) throws(RESPError) in
                if reply.result.failure?.unmet == .modified, NIODeadline.now() < deadline {
                    return self.replace(name, selection, until: deadline, decide)
                }
                try Self.checkWritten(reply)
                return .answer(answer)
            }
        }
    }
}

extension RESPError {
    static let wrongType = Self(RedisUnion.Refusal.wrongType)

    /// The word at the beginning says what kind of failure it is; where the write may have been applied, the end says so.
    init(_ failure: Failure) {
        let outcome = failure.outcome == .unknown ? " (the write may have been applied)" : ""
        switch failure.code {
        // What the type refuses is in Redis' words.
        case .operationRefused: self.init(failure.message)
        case .insufficientReplicas, .timeout, .ownerLost: self.init("NOREPLICAS \(failure.message)\(outcome)")
        case .overloaded, .notInSync, .wrongEpoch, .notOwner, .shuttingDown:
            self.init("TRYAGAIN \(failure.message)\(outcome)")
        case .readOnly, .diskFull, .ioError: self.init("MISCONF \(failure.message)\(outcome)")
        case .unknownBucketType:
            self.init(
                "ERR this cluster has no bucket type '\(RedisUnion.name)', in which the keys of this protocol lie; its "
                    + "definition must name one of the type \(RedisUnion.name)")
        default: self.init("ERR \(failure.message)\(outcome)")
        }
    }
}
