// The one step by which every request enters: it is checked, recognised as a retry, deferred for its size, or given its plan.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// Turns requests into `Coordination`s, or answers them at once.
final class Admission: NodePart {
    let view: ClusterView
    private let replica: Replica
    private let requests: RequestTable
    private var lastRead = LastResolved()
    private var lastWrite = LastResolved()

    init(_ view: ClusterView, _ replica: Replica, _ requests: RequestTable) {
        self.view = view
        self.replica = replica
        self.requests = requests
    }

    /// Nil if the request has been answered or handed back.
    /// - Parameters:
    ///   - place: of the request's key, if that was resolved on its arrival.
    ///   - timeLeft: when the request was sent; nil for a listener's request.
    func admit(
        _ request: consuming ClientRequest, at place: KeyPlace?, for target: ReplyTarget, timeLeft: TimeSpan?,
        _ now: Now,
        _ effects: inout Effects
    ) -> Coordination? {
        let writeID = request.operation.isWrite ? target.requestID : nil
        let plan: RequestPlan
        let rule: TypeRule
        do {
            if let timeLeft { try checkTime(timeLeft, now) }
            (plan, rule) = try self.plan(&request, at: place, forwardedBy: omits(.askersZone) ? nil : target.member)
        } catch {
            let reply = requests.refuse(target, error, &effects)
            if let writeID { requests.deduplication.remember(writeID, reply) }
            return nil
        }
        let timeout = min(plan.options.timeout, timeLeft ?? plan.options.timeout)
        if request.options.head, !request.operation.isWrite,
            var projection = request.options.projection ?? (rule.isTyped ? nil : Projection(onto: []))
        {
            projection.omitsValues = true
            request.options.projection = projection
        }
        if !request.options.isAdmitted, defers(request, plan, for: target, timeLeft: timeout, &effects) { return nil }
        requests.count(request.operation)
        let coordination = requests.make(request, for: target, plan, rule, started: now.monotonic, timeout: timeout)
        coordination.lookAt = requests.whenToLook(coordination, from: now.monotonic)
        requests.begin(coordination)
        return coordination
    }

    /// Answers a retried write from memory, or lets it wait for the first try's answer (INV 5). False if the write is new.
    func replays(_ id: RequestID, for target: ReplyTarget, _ effects: inout Effects) -> Bool {
        switch requests.deduplication[id] {
        case nil where !requests.deduplication.mayHaveForgotten(id): return false
        case nil, .forgotten:
            counters.unknown += 1
            requests.deliver(
                Failure(.ownerLost, "the request is older than what this node remembers", outcome: .unknown),
                to: target, &effects)
        case .answered(let reply):
            counters.replayed += 1
            requests.deliver(reply, to: target, &effects)
        case .underWay(let first):
            // The answer goes where the write was asked last: the first try's connection may be gone.
            guard let coordination = requests[first] else { return false }
            counters.replayed += 1
            coordination.target = target
        }
        return true
    }

    /// Refuses a member's request under another epoch. False if the epochs are equal.
    func refuses(_ request: Request, for target: ReplyTarget, _ effects: inout Effects) -> Bool {
        if request.epoch < layout.epoch {
            requests.refuse(
                target, Failure(.wrongEpoch, "epoch \(request.epoch) is over: it is \(layout.epoch)"), &effects)
        } else if request.epoch > layout.epoch {
            // The sender goes to another owner, so a copy that comes later must not be applied.
            let reply = requests.refuse(
                target, Failure(.wrongEpoch, "epoch \(request.epoch) is not known here yet"), &effects)
            requests.deduplication.remember(request.id, reply)
        }
        return request.epoch != layout.epoch
    }

    /// A request that nobody waits for any more is dropped before any work is done for it.
    private func checkTime(_ timeLeft: TimeSpan, _ now: Now) throws(Failure) {
        let waited = requests.lateness.estimate(at: now.monotonic)
        guard timeLeft <= waited, !omits(.shedding) else { return }
        counters.expired += 1
        if timeLeft <= .zero { throw Failure(.timeout, "request timed out before it arrived") }
        throw Failure(.overloaded, "this node is \(waited) behind, and the request had \(timeLeft) left")
    }

    /// Where the request goes. Throws what is wrong with it. Afterwards `options.operationID` is left only for the ledger.
    @inline(__always)
    func plan(_ request: inout ClientRequest, at known: KeyPlace? = nil, forwardedBy member: MemberNumber? = nil)
        throws(Failure) -> (
            RequestPlan, TypeRule
        )
    {
        if view.isStopping { throw Failure(.shuttingDown, "this node is stopping") }
        if requests.underWay >= limits.maxRequestsInFlight {
            throw Failure(
                .overloaded,
                "\(requests.underWay) requests are under way (maxRequestsInFlight=\(limits.maxRequestsInFlight))")
        }
        if view.newestToldEpoch > layout.epoch { try checkDiskForLayout() }
        try checkSizes(request)
        // Only a member sweeps a ledger: a client's request is refused at its first node.
        let isReserved = request.key.isReserved
        if isReserved, member == nil || request.key.isPage {
            throw Failure(.badRequest, "the bucket's name is reserved for the store's own keys")
        }
        let resolved =
            known?.epoch == layout.epoch ? known : request.key.bytes.withUnsafeReadableBytes { layout.place(ofKey: $0) }
        guard let place = resolved else {
            let known = layout.bucketTypes.map(\.name).joined(separator: ", ")
            throw Failure(
                .unknownBucketType, "there is no bucket type '\(String(buffer: request.key.type))'; there are: \(known)"
            )
        }
        let rule = isReserved ? view.rule(of: request.key) : view.rules[place.type]
        let traits = try rule.check(request.operation)
        if let ttl = request.options.ttl { try rule.check(ttl) }
        if let procedure = request.options.procedure { try check(procedure, of: request, rule) }
        var options = try options(of: request, traits, at: place, asker: member ?? me)
        options.overwrites = rule.overwrites(request.operation, traits)
        if let id = request.options.operationID,
            !options.isOrdered || !request.operation.isWrite || traits?.keepsID == true
        {
            request.options.operationID = nil
            if case .update(let operation, let context, _) = request.operation {
                request.operation = .update(operation, context: context, id: id)
            }
        }
        return (
            view.plan(for: place.group, options, isRead: !request.operation.isWrite), rule
        )
    }

    /// Most requests leave all choices to their bucket, and are like the request before.
    @inline(__always)
    private func options(
        of request: ClientRequest, _ traits: OperationTraits?, at place: KeyPlace, asker: MemberNumber
    ) throws(Failure) -> ResolvedOptions {
        let question = LastResolved.Question(
            request, traits, at: place, asker: asker, overrides: view.properties.changes)
        let isWrite = request.operation.isWrite
        if let question,
            let known = isWrite
                ? lastWrite.options(for: question, request.key) : lastRead.options(for: question, request.key)
        {
            return known
        }
        let options = try resolve(request, traits, layout.bucketTypes[place.type], asker: asker)
        guard let question else { return options }
        let last = LastResolved(
            options, for: question, in: view.properties.isEmpty ? nil : request.key.prefixes.bucket.detached)
        if isWrite { lastWrite = last } else { lastRead = last }
        return options
    }

    @inline(never)
    private func resolve(_ request: ClientRequest, _ traits: OperationTraits?, _ type: BucketType, asker: MemberNumber)
        throws(Failure) -> ResolvedOptions
    {
        try ResolvedOptions.resolve(
            request, traits: traits, type: type, properties: view.properties.effective(for: request.key, of: type),
            asker: asker, durability: settings.durability, limits: limits)
    }

    private func check(_ procedure: Procedure, of request: borrowing ClientRequest, _ rule: TypeRule) throws(Failure) {
        guard rule.leavingPages != nil, request.options.operationID == nil else {
            throw Failure(.badRequest, "a procedure needs a key of the type redis, and takes no operation id")
        }
        let bytes = procedure.body.readableBytes
        guard bytes > limits.maxFrameBytes else { return }
        throw Failure(
            .valueTooLarge,
            "the command has \(bytes) bytes; at most \(limits.maxFrameBytes) are allowed (limits.maxFrameBytes)")
    }

    /// Other nodes refuse what is asked under an older layout. While the disk does not take the newer one, a request could only time out.
    private func checkDiskForLayout() throws(Failure) {
        guard replica.disk.isReadOnly || replica.disk.writesAreStalled, let trouble = replica.disk.trouble else {
            return
        }
        throw Failure(
            .notInSync,
            "\(view.name(of: me)) cannot record layout \(view.newestToldEpoch.rawValue), for its disk is \(trouble.rawValue): ask another node"
        )
    }

    // MARK: Sizes

    private func checkSizes(_ request: borrowing ClientRequest) throws(Failure) {
        // Only a key near the limits is taken apart.
        if request.key.bytes.readableBytes > min(limits.maxTypeBytes, limits.maxBucketBytes, limits.maxKeyBytes) {
            try checkParts(of: request.key)
        }
        guard request.operation.isWrite else {
            if let floor = request.options.floor { try checkContext(floor, of: request.key) }
            return
        }
        if let context = request.operation.context { try checkContext(context, of: request.key) }
        let size = request.operation.valueBytes
        switch request.operation {
        case .get, .delete: break
        case .update:
            guard size > limits.maxValueBytes else { return }
            throw Failure(
                .valueTooLarge, "the operation has \(size) bytes; at most \(limits.maxValueBytes) are allowed")
        case .put(let content, _, _):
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
        }
    }

    private func checkParts(of key: ObjectKey) throws(Failure) {
        let parts = [
            ("bucket type", key.type, limits.maxTypeBytes), ("bucket", key.bucket, limits.maxBucketBytes),
            ("key", key.key, limits.maxKeyBytes),
        ]
        for (name, part, limit) in parts where part.readableBytes > limit {
            throw Failure(.keyTooLarge, "the \(name) has \(part.readableBytes) bytes; at most \(limit) are allowed")
        }
        let bytes = key.bytes.readableBytes
        if bytes > 2 * parts.reduce(0, { $0 + $1.2 }) {
            throw Failure(.keyTooLarge, "the encoded key has \(bytes) bytes")
        }
    }

    /// Refuses a context with too many entries that this cluster never wrote. Only an owner can tell; other nodes pass the request on.
    private func checkContext(_ context: VersionVector, of key: ObjectKey) throws(Failure) {
        guard context.count > limits.maxContextEntries, replica.service == .serving,
            let group = view.ownGroup(of: key)
        else { return }
        let unknown = context.lastDots.count { !replica.store.clocks.hasHandled($0, in: group) }
        guard unknown > limits.maxContextEntries else { return }
        throw Failure(
            .contextTooLarge,
            "the context has \(unknown) entries that the key does not have; at most \(limits.maxContextEntries) are allowed"
        )
    }

    /// Defers a request if it, or this node's replica of its key, exceeds its allowance.
    private func defers(
        _ request: borrowing ClientRequest, _ plan: borrowing RequestPlan, for target: ReplyTarget, timeLeft: TimeSpan,
        _ effects: inout Effects
    ) -> Bool {
        let isWhole = !request.operation.isWrite && request.options.projection == nil
        let stored = plan.ownPlace != nil ? replica.store.cost(plan.group, request.key, isWhole: isWhole) : 0
        if case .member(_, let id) = target {
            guard let allowance = request.options.allowance, stored > allowance else { return false }
            var failure = Failure(.overloaded, "the object has \(stored) bytes; the allowance is \(allowance)")
            failure.storedBytes = UInt32(clamping: stored)
            // The answer is remembered, so that a late copy of the write is not applied either.
            let reply = requests.deliver(failure, to: target, &effects)
            requests.deduplication.remember(id, reply)
            return true
        }
        // Here a deferral costs no round trip, so the bar is lower.
        let bytes = max(stored, request.valueBytes)
        guard bytes > min(requests.share, settings.allowanceBytes / 64), let origin = target.origin else {
            return false
        }
        effects.append(
            .deferred(DeferredRequest(origin: origin, request: copy request, bytes: bytes, timeLeft: timeLeft)))
        return true
    }
}
