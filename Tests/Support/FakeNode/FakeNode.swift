// A node in memory with the real semantics of causal objects, one copy of each key, and as many of its replicas
// "reachable" as a test says: enough to reach every answer of a protocol without a cluster.

import CoterieCausality
import CoterieGateway
import CoterieHTTP
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieTransport
import CoterieTypes
import CoterieWire
import NIOCore
import Synchronization

package final class FakeNode: AdminGateway {
    package struct State {
        package var objects: [ObjectKey: CausalObject] = [:]
        package var overrides: [ByteBuffer: BucketProperties] = [:]
        package var nextCounter: UInt64 = 1
        /// Milliseconds; each write is a second and a quarter later than the one before it.
        package var clock: Int64 = 1_767_322_800_000
        package var reachable = 3
        package var round: UInt64 = 0
        /// Of the last ordered command.
        package var position: UInt64 = 0
        /// Answered instead of the next request's own result.
        package var nextFailure: Failure?
        package var requests: [ClientRequest] = []
        package var listed: [ListPage] = []
        package var receivers: [BroadcastReceiver] = []
        package var durability = "fsync"
        package var faults = FaultTable()
        package var merges: [ReplicaView.Merge] = []
        /// By node.
        package var staged: [String: StagedChange] = [:]
        package var lost: [MemberNumber] = []
        package var lostRecords: [ObjectKey] = []
        package var suspendedGroups = 0
        package var background = BackgroundRateDescription(operationsPerSecond: 50_000, bytesPerSecond: 64 << 20)
        /// Requests wait until this is called.
        package var gate: Gate?
        /// What the node predicts.
        package var freshness: FreshnessReport?
        package var measurements = Measurements()
        /// Makes what runs scripts; nil: none are run.
        package var scripts: (@Sendable () -> any ScriptEngine)?
        package var isClockAgreed = true

        package init() {}
    }

    package let member = MemberNumber(1)
    /// The newest that was decided; not within `state`, under whose lock it is asked for.
    private let newest: Mutex<Layout>
    package var layout: Layout { newest.withLock { $0 } }
    package let limits: Limits
    package let state: Mutex<State>
    package let allowsFaults: Bool
    package static let incarnation = Incarnation(nonce: 0x0123_4567_89ab_cdef)

    /// - Parameter types: a program's own ones beside the built-in ones; each has a bucket type of its name.
    package init(
        limits: Limits = Limits(), defaultKind: TypeKind = .siblings, allowsFaults: Bool = false,
        types: TypeRegistry = .standard, placesRedisBySlot: Bool = true
    ) {
        self.allowsFaults = allowsFaults
        self.types = types
        let own = types.names.filter { !TypeRegistry.standard.names.contains($0) }
            .map { BucketType(name: $0, n: 3, kind: TypeKind(rawValue: $0)) }
        let members = (1 ... 5).map { number in
            Member(
                number: MemberNumber(UInt32(number)), name: "n\(number)", zone: "z\(number)", weight: 1,
                peer: Endpoint(host: "127.0.0.1", port: 7100 + number),
                http: Endpoint(host: "127.0.0.1", port: 8100 + number))
        }
        var definition = ClusterDefinition(
            name: "test", partitions: 64, replicas: 3, members: members,
            bucketTypes: Self.bucketTypes(defaultKind) + own)
        definition.placesRedisBySlot = placesRedisBySlot
        do {
            newest = Mutex(try Layout(first: definition))
        } catch {
            preconditionFailure("\(error)")
        }
        self.limits = limits
        state = Mutex(State())
    }

    /// Those of every cluster, and one of each replicated type that these have not.
    private static func bucketTypes(_ defaultKind: TypeKind) -> [BucketType] {
        var types = ClusterDefinition.standardBucketTypes(replicas: 3, defaultKind: defaultKind)
        let wanted = [
            ("counters", "counter"), ("sets", "set"), ("maps", "map"), ("gsets", "gset"), ("hlls", "hll"),
            ("flags", "flag"), ("registers", "register"), ("maxima", "max"), ("bcounters", "bcounter"),
        ]
        for (name, kind) in wanted where !types.contains(where: { $0.name == name }) {
            types.append(BucketType(name: name, n: 3, kind: TypeKind(rawValue: kind)))
        }
        return types
    }

    /// The value of a key as a concurrent client would have stored it: without having seen anything.
    package func putConcurrently(_ bucket: String, _ key: String, _ value: String, type: String = "default") {
        state.withLock { state in
            let key = ObjectKey(type: type, bucket: bucket, key: key)
            var object = state.objects[key] ?? CausalObject()
            let content = Content(ByteBuffer(string: value), contentType: "text/plain")
            Self.write(content, context: nil, to: &object, &state)
            state.objects[key] = object
        }
    }

    package let types: TypeRegistry

    /// This node has all there is; of merges it remembers what a test says.
    package func replica(of key: ObjectKey) async -> ReplicaView {
        state.withLock { ReplicaView(object: .success($0.objects[key] ?? CausalObject()), merges: $0.merges) }
    }

    package var requests: [ClientRequest] { state.withLock { $0.requests } }

    package var info: NodeInfo {
        NodeInfo(
            member: member, name: "n1", version: "0.0.0", limits: limits, types: types,
            isDurable: state.withLock { $0.durability == "fsync" })
    }

    package var now: WallTime { state.withLock { WallTime(milliseconds: $0.clock) } }
    package var isClockAgreed: Bool { true }

    package func perform(
        _ request: ClientRequest, from client: ClientFlow?, _ done: ReplyHandler
    ) -> Bool {
        let gate = state.withLock { state in
            state.requests.append(request)
            return state.gate
        }
        Task {
            await gate?.wait()
            done(state.withLock { answer(request, &$0) })
        }
        return false
    }

    /// The same at once, for tests without threads.
    package func performNow(_ request: ClientRequest) -> ClientReply {
        state.withLock { state in
            state.requests.append(request)
            return answer(request, &state)
        }
    }

    package func list(
        _ page: ListPage, until deadline: NIODeadline, _ done: @escaping @Sendable (ListedPage.Status) -> Void
    ) {
        Task { done(listNow(page)) }
    }

    /// Keys page by page, and anything else at once.
    package func listNow(_ page: ListPage) -> ListedPage.Status {
        let live = state.withLock { state in
            state.listed.append(page)
            let partitions = Set(page.groups.map(\.partition))
            let time = WallTime(milliseconds: state.clock)
            return state.objects.filter { key, object in
                guard !object.siblings.isEmpty, !key.isReserved, partitions.contains(layout.partition(for: key))
                else { return false }
                let kind = layout.bucketType(named: key.type)?.kind ?? .siblings
                return kind.holdsContents || (try? types[kind.rawValue].isThere(object, at: time)) ?? true
            }
        }.sorted { $0.key < $1.key }
        switch page.question {
        case .buckets(let type):
            return .items(live.filter { $0.key.type == type }.map { ListedPage.Item(name: $0.key.bucket) }, next: nil)
        case .count(let bucket): return .count(within(bucket, live).count)
        case .keys(let bucket):
            let (keys, most) = (
                within(bucket, live).map(\.key).filter { !$0.bytes.isOrderedBefore(page.start) }, Int(page.maxItems)
            )
            return .items(
                keys.prefix(most).map { ListedPage.Item(name: $0.key) }, next: keys.dropFirst(most).first?.bytes)
        case .terms(let bucket, let range):
            return .items(
                within(bucket, live).flatMap { key, object in
                    range.ordered(object.siblings.flatMap { range.terms(of: $0.payload, key: key.key) })
                        .map { ListedPage.Item(name: key.key, term: $0) }
                }, next: nil)
        }
    }

    private func within(
        _ bucket: ByteBuffer, _ objects: [(key: ObjectKey, value: CausalObject)]
    ) -> [(key: ObjectKey, value: CausalObject)] {
        objects.filter { ObjectKey.bucketPrefix(type: $0.key.type, bucket: $0.key.bucket) == bucket }
    }

    package func properties(
        bucket: ByteBuffer, of type: BucketType, _ done: @escaping @Sendable (BucketProperties) -> Void
    ) {
        let ofType = ObjectKey.bucketPrefix(type: ByteBuffer(string: type.name), bucket: ByteBuffer())
        let overrides = state.withLock { $0.overrides }
        let effective = [ofType, bucket].compactMap { overrides[$0] }.reduce(type.properties) {
            $0.merging(overrides: $1)
        }
        done(effective)
    }

    /// Delivers to this node alone, and answers, before it returns.
    package func broadcast(_ broadcast: Broadcast, answers: (@Sendable ([ByteBuffer]) -> Void)?) {
        let given = state.withLock { $0.receivers }.compactMap { $0(broadcast) }
        answers?(given)
    }

    package func receiveBroadcasts(_ receiver: @escaping BroadcastReceiver) {
        state.withLock { $0.receivers.append(receiver) }
    }

    package func setProperties(
        _ patch: PropertiesPatch, bucket: ByteBuffer, _ done: @escaping @Sendable (ClientReply) -> Void
    ) {
        let result: ClientResult = state.withLock { state in
            if let failure = state.nextFailure.take() { return .failed(failure) }
            state.overrides[bucket] = patch.applied(to: state.overrides[bucket] ?? BucketProperties())
            return .stored(context: VersionVector(), object: nil)
        }
        done(ClientReply(result: result, receipt: Receipt(coordinator: member, epoch: layout.epoch)))
    }

    package func stagedChanges() async -> [StagedChange] {
        state.withLock { $0.staged.values.sorted { $0.node < $1.node } }
    }

    package func stage(_ change: StagedChange) async -> Failure? {
        state.withLock { $0.staged[change.node] = $0.staged[change.node]?.merging(change) ?? change }
        return nil
    }

    package func unstage(_ node: String?) async -> Failure? {
        state.withLock { state in state.staged = state.staged.filter { node != nil && $0.key != node } }
        return nil
    }

    package func propose(_ layout: Layout) async -> Failure? {
        let failure = state.withLock { state in
            defer { state.nextFailure = nil }
            return state.nextFailure
        }
        if failure == nil { newest.withLock { $0 = layout } }
        return failure
    }

    package func recover(without lost: [MemberNumber]) async -> Failure? {
        state.withLock { $0.lost = lost }
        return nil
    }

    package func lostRecords() async -> [ObjectKey] { state.withLock { $0.lostRecords } }

    package func writeOff(_ key: ObjectKey) async -> Failure? {
        state.withLock { $0.lostRecords.removeAll { $0 == key } }
        return nil
    }

    package func suspendedGroups() async -> Int { state.withLock { $0.suspendedGroups } }

    package func resumeOrdering() async -> Failure? {
        state.withLock { $0.suspendedGroups = 0 }
        return nil
    }

    package func setBackgroundRate(_ change: BackgroundRateDescription) async -> BackgroundRateDescription {
        state.withLock { state in
            if let operations = change.operationsPerSecond { state.background.operationsPerSecond = operations }
            if let bytes = change.bytesPerSecond { state.background.bytesPerSecond = bytes }
            return state.background
        }
    }

    package func status() async -> NodeStatus {
        let (durability, count) = state.withLock { ($0.durability, $0.requests.count) }
        return NodeStatus(
            node: "n1", number: 1, incarnation: Self.incarnation.description, cluster: "test", epoch: 1,
            version: "0.0.1", uptimeMilliseconds: 1234, durability: durability, engine: "memory",
            peers: [NodeStatus.Peer(name: "n2", number: 2, state: .alive, sinceMilliseconds: 10, connected: true)],
            counters: ["get.ok": count, "read_repairs": 7],
            latencies: ["get": LatencySummary(count: 3, p50: 100, p90: 200, p99: 300, p999: 400, max: 500)],
            storage: ["keys": 1])
    }

    package func measurements() async -> Measurements { state.withLock { $0.measurements } }

    package func requestReport() async -> RequestReport { RequestReport() }

    package func records(of source: RecordSource, in group: Group, from start: ByteBuffer) async -> RecordPage {
        RecordPage(epoch: layout.epoch, rounds: 1 ... 1)
    }

    package func propertyOverrides() async -> [PropertiesUpdate] { [] }

    package func freshness(n: Int) async -> FreshnessReport? { state.withLock { $0.freshness } }

    package var faults: (any FaultInjection)? { allowsFaults ? FakeFaults(node: self) : nil }

    private struct FakeFaults: FaultInjection {
        let node: FakeNode
        func table() async -> FaultTable { node.state.withLock { $0.faults } }
        func set(_ table: FaultTable) async { node.state.withLock { $0.faults = table } }
    }
}

extension FakeNode {
    private func answer(_ request: ClientRequest, _ state: inout State) -> ClientReply {
        guard let type = layout.bucketType(named: request.key.type) else {
            return failed(.unknownBucketType, "no such bucket type")
        }
        let asked = asked(request, n: type.n)
        if let failure = state.nextFailure {
            state.nextFailure = nil
            return ClientReply(result: .failed(failure), receipt: receipt(asked, state))
        }
        if let refusal = refusal(request, type, asked) { return refusal }
        var receipt = receipt(asked, state)
        if receipt.met < asked.quorum || receipt.metPrimary < asked.primary || receipt.metDurable < asked.durable {
            let unknown = request.operation.isWrite && state.reachable > 0
            return ClientReply(
                result: .failed(
                    Failure(
                        .insufficientReplicas, "\(state.reachable) of \(type.n) replicas answered",
                        outcome: unknown ? .unknown : .notApplied)), receipt: receipt)
        }
        if let reply = run(procedureOf: request, type, receipt, &state) { return reply }
        var object = state.objects[request.key] ?? CausalObject()
        switch request.operation {
        case .get:
            let answer: Responder.Answer = object.siblings.isEmpty ? .notFound : .value
            receipt.responders = receipt.responders.map { Responder(member: $0.member, role: $0.role, answer: answer) }
            return ClientReply(result: .object(object), receipt: receipt)
        case .put(let content, let context, let condition):
            if let condition, !Self.holds(condition, object) { return failed(.preconditionFailed, "not as expected") }
            Self.write(content, context: context, to: &object, &state)
            if type.kind == .lww, let last = object.siblings.map(\.dot).max() { object.retain { $0.dot == last } }
            guard object.siblings.count <= limits.maxSiblings else {
                return failed(.tooManySiblings, "the key has \(limits.maxSiblings) siblings; resolve them first")
            }
        case .update(let operation, let context, let id):
            let isOrdered = isOrdered(operation, request.options, type)
            if isOrdered { (state.position, receipt.position) = (state.position + 1, state.position + 1) }
            let id = id ?? request.options.operationID
            switch update(&object, type, operation, context, id, isOrdered: isOrdered, &state) {
            case .success(let last): receipt.written = last
            case .failure(let refusal):
                var reply = refusal.reply
                reply.receipt.position = receipt.position
                return reply
            }
        case .delete(let context, let condition):
            if let condition, !Self.holds(condition, object) { return failed(.preconditionFailed, "not as expected") }
            Self.write(nil, context: context ?? object.context, to: &object, &state)
        }
        state.objects[request.key] = object
        let shown = request.options.returnBody ? object : nil
        return ClientReply(result: .stored(context: object.context, object: shown), receipt: receipt)
    }

    func isOrdered(_ operation: ByteBuffer, _ options: RequestOptions, _ type: BucketType) -> Bool {
        switch options.ordered ?? .default {
        case .all: true
        case .default: (try? types[type.kind.rawValue].traits(of: operation))?.ordering == .ordered
        case .off: false
        }
    }

    /// As an owner does it that has all there is: the last dot of what it wrote, if anything.
    private func update(
        _ object: inout CausalObject, _ type: BucketType, _ operation: ByteBuffer, _ context: VersionVector?,
        _ id: OperationID?, isOrdered: Bool, _ state: inout State
    ) -> Result<Dot?, Refusal> {
        let plain = ReplicaID(member: MemberNumber(1), incarnation: Self.incarnation)
        let replica = isOrdered ? plain.ordered : plain
        let occasion = Occasion(
            minter: replica, observed: context, now: WallTime(milliseconds: state.clock), id: id)
        state.clock += 1250
        do throws(TypeFault) {
            let event = try types[type.kind.rawValue].event(
                of: operation, on: object, first: Dot(replica, state.nextCounter), occasion)
            if let event {
                state.nextCounter += UInt64(event.run.count)
                object.apply(event)
            }
            return .success(event?.run.last)
        } catch {
            if case .unmet(let unmet, let why) = error {
                return .failure(Refusal(reply: failed(.operationRefused, why, unmet: unmet)))
            }
            let isRefused = if case .refused = error { true } else { false }
            return .failure(Refusal(reply: failed(isRefused ? .operationRefused : .badOperation, "\(error)")))
        }
    }

    private struct Refusal: Error { let reply: ClientReply }

    private func refusal(_ request: ClientRequest, _ type: BucketType, _ asked: AskedQuorum) -> ClientReply? {
        if let n = request.options.n, n != type.n {
            return failed(.nMismatch, "n_val is \(n), the bucket type \(type.name) has \(type.n)")
        }
        for (name, value) in [("r or w", asked.quorum), ("pr or pw", asked.primary), ("dw", asked.durable)]
        where value > type.n {
            return failed(.badQuorum, "\(name) is \(value), the bucket type \(type.name) has n_val \(type.n)")
        }
        if request.key.key.readableBytes > limits.maxKeyBytes {
            return failed(.keyTooLarge, "the key has \(request.key.key.readableBytes) bytes, of \(limits.maxKeyBytes)")
        }
        return nil
    }

    private func asked(_ request: ClientRequest, n: Int) -> AskedQuorum {
        let options = request.options
        let isWrite = request.operation.isWrite
        return AskedQuorum(
            n: n, quorum: ((isWrite ? options.w : options.r) ?? .quorum).resolved(n: n),
            primary: ((isWrite ? options.pw : options.pr) ?? .count(0)).resolved(n: n),
            durable: isWrite ? (options.dw ?? .count(0)).resolved(n: n) : 0, nodeConfirms: options.nodeConfirms ?? 0)
    }

    private func receipt(_ asked: AskedQuorum, _ state: State) -> Receipt {
        let met = min(state.reachable, max(asked.quorum, asked.primary, asked.durable))
        let responders = (0 ..< met).map { index in
            Responder(member: MemberNumber(UInt32(index + 1)), role: .primary, answer: .durable)
        }
        return Receipt(
            coordinator: member, epoch: layout.epoch, asked: asked, met: met, metPrimary: met, metDurable: met,
            responders: responders, duration: .microseconds(412))
    }

    func failed(_ code: ErrorCode, _ message: String, unmet: UnmetCondition? = nil) -> ClientReply {
        ClientReply(
            result: .failed(Failure(code, message, unmet: unmet)),
            receipt: Receipt(coordinator: member, epoch: layout.epoch))
    }

    private static func write(
        _ content: Content?, context: VersionVector?, to object: inout CausalObject, _ state: inout State
    ) {
        let replica = ReplicaID(member: MemberNumber(1), incarnation: incarnation)
        var content = content
        content?.written = HybridTime(milliseconds: state.clock)
        state.clock += 1250
        // A client may hold a context from beyond what was minted here.
        let observed = context ?? VersionVector()
        state.nextCounter = max(state.nextCounter, observed[replica] % (1 << 40) + 1)
        let dot = Dot(replica, state.nextCounter)
        state.nextCounter += 1
        guard object.canMint(dot, observed: observed) else { return }
        object.write(dot: dot, payload: content?.encoded(), observed: observed)
    }

    private static func holds(_ condition: Condition, _ object: CausalObject) -> Bool {
        let tags = object.siblings.map { vtag(of: $0.dot) }
        let times = object.siblings.compactMap { Content.written(in: $0.payload)?.wall }
        switch condition {
        case .absent: return object.siblings.isEmpty
        case .present: return !object.siblings.isEmpty
        case .unmodified(let context, _): return object.context == context
        case .anyVtag(let wanted): return !tags.isEmpty && tags.allSatisfy(wanted.contains)
        case .noVtag(let unwanted): return !tags.contains { unwanted.contains($0) }
        case .unmodifiedSince(let time): return times.allSatisfy { $0 <= time }
        case .modifiedSince(let time): return times.isEmpty || times.contains { $0 > time }
        }
    }
}

/// Holds requests back until it is opened.
package actor Gate {
    package init() {}

    private var isOpen = false
    private var waiting: [CheckedContinuation<Void, Never>] = []
    private var arrivals: [CheckedContinuation<Void, Never>] = []
    private var arrived = 0

    package func wait() async {
        arrived += 1
        for arrival in arrivals { arrival.resume() }
        arrivals = []
        if isOpen { return }
        await withCheckedContinuation { waiting.append($0) }
    }

    /// Returns when a request has come to the gate.
    package func someoneWaits() async {
        if arrived > 0 { return }
        await withCheckedContinuation { arrivals.append($0) }
    }

    /// Opens it from where one cannot wait for that.
    package nonisolated func openSoon() {
        Task { await open() }
    }

    package func open() {
        isOpen = true
        for continuation in waiting { continuation.resume() }
        waiting = []
    }
}
