// The requests under way: their ids, their deadlines and their answers. Every request begins and ends here.
//
// A few bytes of request can load and move megabytes, and only an owner knows how many. So a request starts with an *allowance*, its
// share of `allowanceBytes`. A node that finds the request larger reports the size, and the coordinator hands the request back to the
// shell (`Effect.deferred`). What must hold: **a deferred request has had no effect**, and a request is deferred at most once.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieWire

/// Owns the requests under way.
final class RequestTable: NodePart {
    let view: ClusterView
    private let replica: Replica
    private let events: EventQueue<CoordinatorEvent>
    private var table: SlotTable<Coordination>
    private var deadlines = DeadlineQueue()
    /// The objects of ended requests, for later ones. The first `cleared` are ready for that; callers may still look at the others.
    private var spare: [Coordination] = []
    private var cleared = 0
    private static let mostSpare = 1_024
    var deduplication: DeduplicationCache
    var keyQueues: KeyQueues
    /// Reads that are answered, and kept for late answers.
    private var lingering = Lingering()
    /// By the id under which another owner was asked: forwarded writes and demands.
    var forwards: [RequestID: UInt64] = [:]
    private var lastForward: UInt64 = 0
    private(set) var latencies = Latencies()
    private(set) var slowLog = SlowLog()
    private(set) var hotKeys = HotKeys()
    var foreground: ForegroundWatch
    var lateness = Lateness()
    /// Members that have not answered requests which timed out, until control is told.
    private var timedOut: [MemberNumber] = []

    init(_ view: ClusterView, _ replica: Replica, _ events: EventQueue<CoordinatorEvent>) {
        let settings = view.node.settings
        self.view = view
        self.replica = replica
        self.events = events
        table = SlotTable(life: view.node.nonce)
        keyQueues = KeyQueues(seed: UInt32(truncatingIfNeeded: view.node.nonce))
        deduplication = DeduplicationCache(limit: settings.rememberedRequests, bytes: settings.rememberedBytes)
        foreground = ForegroundWatch(slowPercent: settings.background.slowPercent)
    }

    /// Requests that wait for their answer.
    var underWay: Int { table.count - lingering.count }
    var lingeringCount: Int { lingering.count }
    var ids: [UInt64] { table.ids }

    subscript(id: UInt64) -> Coordination? { table[id] }
    func contains(_ id: UInt64) -> Bool { table.contains(id) }

    // MARK: Objects

    /// A request without an id.
    @inline(__always)
    func make(
        _ request: consuming ClientRequest, for target: ReplyTarget, _ plan: consuming RequestPlan, _ rule: TypeRule,
        started: Instant, timeout: TimeSpan
    ) -> Coordination {
        let coordination: Coordination
        if cleared > 0, cleared == spare.count {
            cleared -= 1
            coordination = spare.removeLast()
            coordination.plan = plan
        } else {
            coordination = Coordination(plan: plan)
        }
        coordination.begin(request, for: target, rule, started: started, deadline: started + timeout)
        return coordination
    }

    /// Call it only between two inputs, when nobody looks at an ended request any more.
    @inline(__always)
    func clearEnded() {
        while cleared < spare.count {
            spare[cleared].clear()
            cleared += 1
        }
    }

    /// A node at rest keeps no spare objects.
    func dropSpare() { (spare, cleared) = ([], 0) }

    // MARK: Ids

    /// Gives the request an id, and has it looked at by its deadline at the latest.
    func begin(_ coordination: Coordination) {
        coordination.id = table.insert(coordination)
        deadlines.insert(coordination.id, at: coordination.lookAt ?? coordination.deadline)
        if coordination.isWrite, let id = coordination.target.requestID {
            deduplication.begin(id, slot: coordination.id)
        }
    }

    /// Gives the request another id and the present layout's plan, so that answers to what it has asked count no more.
    /// - Parameter start: from when on owners are waited for.
    func renumber(_ coordination: Coordination, from start: Instant) {
        release(coordination)
        coordination.plan = view.plan(for: coordination.plan.group, coordination.plan.options)
        coordination.lookAt = whenToLook(coordination, from: start)
        begin(coordination)
    }

    /// The same after a wait for owners. Fallbacks stand in no later than without the wait, and no timer is set in the past.
    func renumberAfterWait(_ coordination: Coordination, _ now: Now) {
        renumber(
            coordination,
            from: coordination.started + max(.zero, now.monotonic - coordination.started - settings.hintAfter))
    }

    func end(_ coordination: Coordination) {
        stopLingering(coordination)
        release(coordination)
        if coordination.isExpiry { events.append(.expiryEnded) }
        if spare.count < Self.mostSpare { spare.append(coordination) }
    }

    private func release(_ coordination: Coordination) {
        table.release(coordination.id)
        if exchange(&coordination.isAwaitingRoom, with: false) { replica.disk.stopWaiting(write: coordination.id) }
    }

    /// An id under which this node asks another owner.
    func nextForwardID() -> RequestID {
        lastForward += 1
        return RequestID(origin: view.node.nonce, sequence: lastForward)
    }

    /// Whether an answered read may stay for late answers. A request that is not answered stays anyway.
    func linger(_ coordination: Coordination, holding memory: @autoclosure () -> Int) -> Bool {
        guard coordination.isAnswered, coordination.lingeringBytes == nil else { return true }
        guard lingering.hasRoom(settings) else { return false }
        let bytes = memory()
        lingering.add(bytes: bytes)
        coordination.lingeringBytes = bytes
        return true
    }

    func stopLingering(_ coordination: Coordination) {
        if let bytes = coordination.lingeringBytes.take() { lingering.remove(bytes: bytes) }
    }

    // MARK: Time

    func wake(_ coordination: Coordination, at instant: Instant) { deadlines.insert(coordination.id, at: instant) }
    func nextDue(at now: Instant) -> UInt64? { deadlines.popDue(at: now) }

    func earliestDeadline() -> Instant? {
        deadlines.prune(live: table.count) { table.contains($0) }
        return deadlines.earliest
    }

    /// The next of few instants, so that one timer serves many requests.
    func coarse(_ instant: Instant) -> Instant {
        let step = settings.hintInterval.nanoseconds
        return Instant(nanoseconds: (instant.nanoseconds / step + 1) * step)
    }

    /// When to look whether owners are silent; nil if nobody may stand in for them.
    func whenToLook(_ coordination: Coordination, from start: Instant) -> Instant? {
        guard !coordination.plan.fallbacks.isEmpty else { return nil }
        let instant = coarse(start + settings.hintAfter)
        return instant < coordination.deadline ? instant : nil
    }

    /// Until when a write waits for owners that it can do without. It keeps most of its time.
    func endOfCourtesy(_ coordination: Coordination, from start: Instant) -> Instant {
        start + min(settings.hintAfter, TimeSpan(nanoseconds: (coordination.deadline - start).nanoseconds / 4))
    }

    /// A request has timed out that this member did not answer.
    func noteTimeout(of member: MemberNumber) {
        if member != me, !timedOut.contains(member) { timedOut.append(member) }
    }

    func reportTimeouts() { if !timedOut.isEmpty { events.append(.timedOut(exchange(&timedOut, with: []))) } }

    /// The member is asked something that nobody else is, or has kept a request waiting.
    func noteOwedAnswer(of member: MemberNumber) {
        if view.peers[member].map({ $0.silentSince == nil }) == true { events.append(.answerOwed(by: member)) }
    }

    // MARK: Answers

    /// Refuses a request that has no id here.
    @discardableResult
    func refuse(_ target: ReplyTarget, _ failure: Failure, _ effects: inout Effects) -> ClientReply {
        counters.failures[failure.code, default: 0] += 1
        if failure.code == .overloaded { foreground.refused() }
        return deliver(failure, to: target, &effects)
    }

    @discardableResult
    func deliver(_ failure: Failure, to target: ReplyTarget, _ effects: inout Effects) -> ClientReply {
        let reply = ClientReply(result: .failed(failure), receipt: Receipt(coordinator: me, epoch: layout.epoch))
        deliver(reply, to: target, &effects)
        return reply
    }

    func deliver(_ reply: consuming ClientReply, to target: ReplyTarget, _ effects: inout Effects) {
        switch target {
        case .listener(let token): effects.append(.reply(token, reply))
        case .connection(let connection, let id):
            effects.append(.answer(.response(Response(id: id, reply: reply)), to: connection))
        case .member(me, let id): events.append(.toItself(.response(Response(id: id, reply: reply))))
        case .member(let member, let id): effects.append(.send(.response(Response(id: id, reply: reply)), to: member))
        case .none: break
        }
    }

    /// Answers a request. A read may live on for its repair.
    @inline(__always)
    func answer(
        _ coordination: Coordination, _ result: consuming ClientResult, _ receipt: consuming Receipt,
        _ effects: inout Effects
    ) {
        answer(coordination, with: ClientReply(result: result, receipt: receipt, answer: coordination.answer), &effects)
    }

    private func answer(_ coordination: Coordination, with reply: consuming ClientReply, _ effects: inout Effects) {
        precondition(!coordination.isAnswered, "a request is answered once")
        coordination.isAnswered = true
        keyQueues.release(&coordination.turn)
        let (duration, request) = (reply.receipt.duration, coordination.request)
        var code: ErrorCode?
        if case .failed = reply.result { (reply, code) = failed(coordination, reply) }
        // The node's own requests are background work, which must not yield to itself.
        if coordination.target != .none {
            if code == nil { latencies.record(duration, of: request.operation) }
            if code == nil || code == .timeout { foreground.record(duration, isWrite: coordination.isWrite) }
        }
        if coordination.target.isClient {
            hotKeys.count(request.key, at: coordination.started + duration)
            if duration >= settings.slowRequest {
                slowLog.add(request, began: coordination.started, code, reply.receipt)
            }
        }
        if coordination.isWrite, let id = coordination.target.requestID { deduplication.finish(id, with: reply) }
        deliver(reply, to: coordination.target, &effects)
    }

    /// Counts a failure, and returns the reply as it leaves: without a procedure's answer.
    @inline(never)
    private func failed(_ coordination: Coordination, _ reply: ClientReply) -> (ClientReply, ErrorCode?) {
        guard var failure = reply.result.failure else { return (reply, nil) }
        // Only a refusal that the ledger remembers speaks for the earlier try too. An id that the operation keeps is not in it.
        if coordination.isInDoubt, !reply.receipt.isOrdered || coordination.request.options.operationID == nil,
            failure.outcome == .notApplied
        {
            failure.outcome = .unknown
            failure.message += " (and the owner that had it first is lost)"
        }
        if coordination.target != .none {
            counters.failures[failure.code, default: 0] += 1
            if failure.outcome == .unknown { counters.unknown += 1 }
        }
        return (ClientReply(result: .failed(failure), receipt: reply.receipt), failure.code)
    }

    /// The result of a write whose answer brings an object.
    func stored(showing object: CausalObject, to coordination: Coordination, _ now: Now) -> ClientResult {
        // This process's listeners share the object's pages.
        let projection = coordination.target.requestID == nil ? nil : coordination.request.options.projection
        let live = coordination.rule.unexpired(object, at: now.wall)
        let part = replica.store.project(live, of: coordination.key, projection)
        return .stored(context: object.context, object: part ?? coordination.rule.shown(live, at: now.wall))
    }

    /// Answers with a failure that rests on no owner's answer, and ends the request.
    func reject(_ coordination: Coordination, _ failure: Failure, _ now: Now, _ effects: inout Effects) {
        answer(
            coordination, .failed(failure), receipt(of: coordination, coordination.plan.options.asked, counted: 0, now),
            &effects)
        end(coordination)
    }

    /// The request's time is up, and nothing was written.
    func expire(_ coordination: Coordination, _ failure: Failure? = nil, _ now: Now, _ effects: inout Effects) {
        counters.expired += 1
        reject(
            coordination, failure ?? Failure(.timeout, "request timed out before anything was written"), now, &effects)
    }

    /// - Parameter counted: the answers that counted towards the request's own r or w; nil if `asked` is another quorum.
    @inline(__always)
    func receipt(
        of coordination: Coordination, _ asked: AskedQuorum, met: Int = 0, metPrimary: Int = 0, metDurable: Int = 0,
        counted: Int? = nil, responders: SmallList<Responder> = SmallList(), written: Dot? = nil, _ now: Now
    ) -> Receipt {
        var receipt = Receipt(
            coordinator: me, epoch: coordination.plan.epoch, asked: asked, met: met, metPrimary: metPrimary,
            metDurable: metDurable, duration: now.monotonic - coordination.started, written: written,
            round: view.rounds.current,
            isRanked: written != nil && coordination.ranking.isRanked)
        receipt.answers = responders
        if let counted, coordination.plan.options.localAsker != nil {
            receipt.zone = view.receiptZone(of: coordination.plan, met: counted)
        }
        return receipt
    }

    func count(_ operation: Operation, by step: Int = 1) {
        switch operation {
        case .get: counters.gets += step
        case .put: counters.puts += step
        case .delete: counters.deletes += step
        case .update: counters.updates += step
        }
    }

    // MARK: Large requests

    /// It shrinks as requests pile up, so the sum of all allowances grows only with the logarithm of their number.
    var share: Int { settings.allowanceBytes / min(underWay + 1, 1_024) }

    /// What another node may load or send for a request; nil for any size.
    func allowance(of coordination: Coordination) -> UInt32? {
        if coordination.request.options.isAdmitted || coordination.isAnswered || coordination.isInDoubt { return nil }
        switch coordination.target {
        // An owner has promised its listener that later requests for the key come after this write.
        case .listener where coordination.isWrite && coordination.plan.ownPlace != nil: return nil
        case .listener: return UInt32(clamping: share)
        // A write of a native client keeps its id, under which the owner would repeat the deferral.
        case .connection: return coordination.isWrite ? nil : UInt32(clamping: share)
        case .member, .none: return nil
        }
    }

    /// Hands a request back to the shell that another node has found too large.
    /// - Returns: false if it cannot be deferred any more. The refusal then counts like any other.
    func defers(_ coordination: Coordination, storedBytes: UInt32, _ now: Now, _ effects: inout Effects) -> Bool {
        guard storedBytes > 0, allowance(of: coordination) != nil, let origin = coordination.target.origin else {
            return false
        }
        effects.append(
            .deferred(
                DeferredRequest(
                    origin: origin, request: coordination.request, bytes: Int(storedBytes),
                    timeLeft: coordination.deadline - now.monotonic)))
        // It is counted when it comes again.
        count(coordination.request.operation, by: -1)
        keyQueues.release(&coordination.turn)
        end(coordination)
        return true
    }
}

extension ReplyTarget {
    var origin: DeferredRequest.Origin? {
        switch self {
        case .listener(let token): .listener(token)
        case .connection(let connection, let id): .connection(connection, id)
        case .member, .none: nil
        }
    }
}

extension ClusterView {
    /// Who has a part in a request for the group, under the present layout.
    func plan(for group: Group, _ options: ResolvedOptions, isRead: Bool = false) -> RequestPlan {
        let list = layout.preferenceList(for: group)
        var (owners, fallbacks) = (list.primaries, options.sloppy ? list.fallbacks : [])
        var options = options
        if let asker = options.localAsker { localize(&options, for: asker, owners: owners, fallbacks: &fallbacks) }
        let underWay = layout.slotInHandover(of: group, owners: owners)
        if let underWay {
            // A successor has a part in the group already.
            fallbacks.removeAll { $0 == underWay.successor }
            if isRead, node.settings.omitted == .readsFromOwners { owners[underWay.place] = underWay.successor }
        }
        return RequestPlan(
            group: group, owners: owners, underWay: underWay, fallbacks: fallbacks, options: options,
            epoch: layout.epoch, ownPlace: owners.firstIndex(of: node.me))
    }
}
