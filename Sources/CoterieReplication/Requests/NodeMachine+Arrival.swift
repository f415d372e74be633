// A request arrives: it is checked, and then read, written here, or passed to an owner.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

extension NodeMachine {
    /// Takes a client's request, from whatever door.
    func arrive(
        _ request: ClientRequest, for target: ReplyTarget, timeLeft: TimeSpan?, id: RequestID?, _ now: Now,
        _ effects: inout Effects
    ) {
        var request = request
        if let id, request.operation.isWrite, replay(id, for: target, &effects) { return }
        let plan: RequestPlan
        let isQueued = target.isDoor && keyQueues.isHeld(request.key)
        do {
            try checkPatience(timeLeft, now)
            if request.operation.isWrite, !isQueued,
                writePlainly(request, for: target, timeLeft: timeLeft, now, &effects)
            {
                return
            }
            plan = try self.plan(request)
        } catch {
            let reply = refuse(target, error, now, &effects)
            if let id, request.operation.isWrite { remembered.remember(id, reply) }
            return
        }
        var timeout = plan.options.timeout
        if let timeLeft { timeout = min(timeout, timeLeft) }
        if request.options.head { omitValues(of: &request, plan.rule) }
        if defers(request, plan, for: target, timeLeft: timeout, &effects) { return }
        if !isQueued, !lacksClock(for: plan.rule), let owner = confirmer(of: request, plan, timeout, now),
            let object = objectToConfirm(request.key, plan, now, &effects)
        {
            let read = Confirmations.Read(
                request, for: target, consume plan, consume object, started: now.monotonic,
                deadline: now.monotonic + timeout)
            return confirm(read, by: owner, now, &effects)
        }
        let coordination = Coordination(
            target: target, request: request, plan: consume plan, started: now.monotonic,
            deadline: now.monotonic + timeout)
        coordination.lookAt = whenToLook(coordination)
        let slot = reserve(for: coordination)
        count(request.operation)
        if let id, request.operation.isWrite { remembered.begin(id, slot: slot) }
        let ranks = mayAskForContexts(coordination, now)
        if target.isDoor { coordination.turn = keyQueues.join(request.key, slot, holds: ranks) }
        if ranks {
            askForContexts(coordination, slot, now)
        } else if coordination.turn.isWaiting {
            coordination.phase = .queued
            requests.put(coordination, at: slot)
        } else {
            dispatch(coordination, slot, now, &effects)
        }
    }

    /// A request of another member: a write for which this node is asked as an owner.
    func receive(
        _ request: Request, from member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) {
        let target = ReplyTarget.member(member, request.id)
        // What became of the first copy counts, whatever the layout is by now.
        if request.request.operation.isWrite, replay(request.id, for: target, &effects) { return }
        if request.epoch < layout.epoch {
            counters.staleEpochs += 1
            sendLayout(to: member, &effects)
            refuse(target, Failure(.wrongEpoch, "epoch \(request.epoch) is over: it is \(layout.epoch)"), now, &effects)
            return
        }
        if isEarly(request.epoch, .request(request), from: member, now, &effects) { return }
        if request.epoch > layout.epoch {
            // A copy that comes when it is known must not be carried then: whoever hears this goes to another owner.
            let failure = Failure(.wrongEpoch, "epoch \(request.epoch) is not known here yet")
            remembered.remember(request.id, refuse(target, failure, now, &effects))
            return
        }
        arrive(request.request, for: target, timeLeft: request.timeLeft, id: request.id, now, &effects)
    }

    /// Whether so much patience at the sending is used up by now, as far as this node can tell.
    func isOver(_ timeLeft: TimeSpan, _ now: Now) -> Bool {
        timeLeft <= lateness.estimate(at: now.monotonic) && !settings.omitted.contains(.shedding)
    }

    /// What nobody waits for any more is dropped before anything is done for it. `timeLeft`: when it was sent; nil: a door
    /// of this process asks, which has no patience of its own.
    private func checkPatience(_ timeLeft: TimeSpan?, _ now: Now) throws(Failure) {
        guard let timeLeft, isOver(timeLeft, now) else { return }
        counters.expired += 1
        let waited = lateness.estimate(at: now.monotonic)
        if timeLeft <= .zero { throw Failure(.timeout, "request timed out before it arrived") }
        throw Failure(.overloaded, "this node is \(waited) behind, and the request had \(timeLeft) left")
    }

    /// What the request asks and where it goes; throws what is wrong with it.
    func plan(_ request: ClientRequest) throws(Failure) -> RequestPlan {
        if isStopping { throw Failure(.shuttingDown, "this node is stopping") }
        if underWay >= limits.maxRequestsInFlight {
            throw Failure(
                .overloaded, "\(underWay) requests are under way (maxRequestsInFlight=\(limits.maxRequestsInFlight))"
            )
        }
        if newestTold > layout.epoch { try checkDiskForLayout() }
        try checkSizes(request)
        guard let place = layout.typeIndex(of: request.key) else {
            let known = layout.bucketTypes.map(\.name).joined(separator: ", ")
            throw Failure(
                .unknownBucketType, "there is no bucket type '\(String(buffer: request.key.type))'; there are: \(known)"
            )
        }
        let (type, rule) = (layout.bucketTypes[place], rules[place])
        let options = try ResolvedOptions.resolve(
            request, type: type, properties: properties.effective(for: request.key, of: type),
            durability: settings.durability, limits: limits)
        try rule.check(request.operation)
        let group = layout.group(for: request.key, n: type.n)
        var owners = layout.preferenceList(for: group).primaries
        if settings.omitted.contains(.readsFromOwners), !request.operation.isWrite,
            let underWay = layout.slotInHandover(of: group, owners: owners)
        {
            owners[underWay.place] = underWay.successor
        }
        return RequestPlan(
            group: group, owners: owners, underWay: layout.slotInHandover(of: group, owners: owners), rule: rule,
            options: options, epoch: layout.epoch)
    }

    func checkSizes(_ request: ClientRequest) throws(Failure) {
        let bytes = request.key.bytes.readableBytes
        let most = limits.maxTypeBytes + limits.maxBucketBytes + limits.maxKeyBytes
        // Only a key near the limits is taken apart.
        if bytes > limits.surelyAllowedKeyBytes {
            for (name, part, limit) in [
                ("bucket type", request.key.type, limits.maxTypeBytes),
                ("bucket", request.key.bucket, limits.maxBucketBytes),
                ("key", request.key.key, limits.maxKeyBytes),
            ] where part.readableBytes > limit {
                throw Failure(.keyTooLarge, "the \(name) has \(part.readableBytes) bytes; at most \(limit) are allowed")
            }
            if bytes > 2 * most { throw Failure(.keyTooLarge, "the encoded key has \(bytes) bytes") }
        }
        switch request.operation {
        case .get: try checkContext(request.options.floor, of: request.key)
        case .delete(let context, _): try checkContext(context, of: request.key)
        case .put(let content, let context, _):
            try checkContext(context, of: request.key)
            let size = content.bytes
            if size > limits.maxValueBytes {
                throw Failure(
                    .valueTooLarge,
                    "the value with its metadata has \(size) bytes; at most \(limits.maxValueBytes) are allowed")
            }
            let entries = content.isBare ? 0 : content.metadata.count + content.indexes.count + content.links.count
            if entries > Content.maxWrittenEntries {
                throw Failure(
                    .valueTooLarge,
                    "the value has \(entries) metadata, indexes and links; at most \(Content.maxWrittenEntries) are allowed"
                )
            }
        case .update(let operation, let context, _):
            try checkContext(context, of: request.key)
            let size = operation.readableBytes
            if size > limits.maxValueBytes {
                throw Failure(
                    .valueTooLarge, "the operation has \(size) bytes; at most \(limits.maxValueBytes) are allowed")
            }
        }
    }

    /// Sends a checked request its way.
    func dispatch(
        _ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        if mayAskForContexts(coordination, now) { return askForContexts(coordination, slot, now) }
        if writePlainly(coordination, slot, now, &effects) { return }
        if !plain.open.isEmpty { sendBatches(&effects) }
        if park(coordination, slot, now) { return }
        if !coordination.request.operation.isWrite {
            startRead(coordination, slot, coordination.plan.options, .answer, now, &effects)
        } else if !servesAsOwner(coordination) {
            startForward(coordination, slot, now, &effects)
        } else if avoidDisk(coordination, slot, now, &effects) {
            return
        } else if coordination.request.operation.needsRead {
            startRead(coordination, slot, coordination.plan.options.readBefore(), .write, now, &effects)
        } else if coordination.ranking.stage == .mustRead {
            readToRank(coordination, slot, now, &effects)
        } else if coordination.ranking.stage != .unasked || arrears.isEmpty(at: now.monotonic)
            || !catchUp(coordination, slot, now, &effects)
        {
            startWrite(coordination, slot, now, &effects)
        }
    }

    func count(_ operation: Operation, by step: Int = 1) {
        switch operation {
        case .get: counters.gets += step
        case .put: counters.puts += step
        case .delete: counters.deletes += step
        case .update: counters.updates += step
        }
    }
}

extension NodeMachine {
    /// Answers a request that never got a slot.
    @discardableResult
    func refuse(
        _ target: ReplyTarget, _ failure: Failure, _ now: Now, _ effects: inout Effects
    ) -> ClientReply {
        let reply = ClientReply(result: .failed(failure), receipt: Receipt(coordinator: me, epoch: layout.epoch))
        counters.failures[failure.code, default: 0] += 1
        if failure.code == .overloaded { background.foreground.refused() }
        deliver(reply, to: target, &effects)
        return reply
    }

    /// Answers a request under way; it may live on for its repair.
    func answer(
        _ coordination: Coordination, _ result: consuming ClientResult, _ receipt: consuming Receipt,
        _ effects: inout Effects
    ) {
        precondition(!coordination.isAnswered, "a request is answered once")
        coordination.isAnswered = true
        keyQueues.release(coordination.key, &coordination.turn)
        if coordination.isInDoubt { result = result.inDoubt }
        answer(coordination.target, coordination.request.operation, result, receipt, &effects)
    }

    @inline(__always)
    func answer(
        _ target: ReplyTarget, _ operation: Operation, _ result: consuming ClientResult, _ receipt: consuming Receipt,
        _ effects: inout Effects
    ) {
        if target != .none { count(result.failure, of: operation, after: receipt.duration) }
        let reply = ClientReply(result: result, receipt: receipt)
        if operation.isWrite, let id = target.requestID { remembered.finish(id, with: reply) }
        deliver(reply, to: target, &effects)
    }

    /// What a client has got. What a node does of its own accord is background work, which would else yield to itself.
    @inline(__always)
    private func count(_ failure: Failure?, of operation: Operation, after duration: TimeSpan) {
        if let failure {
            counters.failures[failure.code, default: 0] += 1
            if failure.outcome == .unknown { counters.unknown += 1 }
            guard failure.code == .timeout else { return }
        } else {
            latencies.record(duration, of: operation)
        }
        background.foreground.record(duration, isWrite: operation.isWrite)
    }

    func deliver(_ reply: consuming ClientReply, to target: ReplyTarget, _ effects: inout Effects) {
        switch target {
        case .door(let token): effects.append(.reply(token, reply))
        case .connection(let connection, let id):
            effects.append(.answer(.response(Response(id: id, reply: reply)), to: connection))
        case .member(let member, let id):
            effects.append(.send(.response(Response(id: id, reply: reply)), to: member))
        case .none: break
        }
    }

    func receipt(
        of coordination: Coordination, _ asked: AskedQuorum, met: Int = 0, metPrimary: Int = 0, metDurable: Int = 0,
        responders: [Responder] = [], written: Dot? = nil, _ now: Now
    ) -> Receipt {
        Receipt(
            coordinator: me, epoch: coordination.plan.epoch, asked: asked, met: met, metPrimary: metPrimary,
            metDurable: metDurable, responders: responders, duration: now.monotonic - coordination.started,
            written: written, round: rounds.current, isRanked: written != nil && coordination.ranking.isRanked)
    }
}

extension ClientResult {
    /// Of a write that an owner may have applied which is lost: no refusal of another says that it was not.
    fileprivate var inDoubt: ClientResult {
        guard case .failed(var failure) = self, failure.outcome == .notApplied else { return self }
        failure.outcome = .unknown
        failure.message += " (and the owner that had it first is lost)"
        return .failed(failure)
    }
}

extension ReplyTarget {
    var isDoor: Bool { if case .door = self { true } else { false } }

    var requestID: RequestID? {
        switch self {
        case .connection(_, let id), .member(_, let id): id
        case .door, .none: nil
        }
    }
}

extension Operation {
    /// Whether a quorum read comes first: to check a condition, or because a delete brought no context.
    var needsRead: Bool {
        switch self {
        case .get, .update: false
        case .put(_, _, let condition): condition != nil
        case .delete(let context, let condition): context == nil || condition != nil
        }
    }
}

extension Limits {
    /// No part of an encoded key of so many bytes is too long.
    var surelyAllowedKeyBytes: Int { min(maxTypeBytes, maxBucketBytes, maxKeyBytes) }
}
