// A few bytes of request can load and move megabytes, and only an owner knows how many. So a request starts with an *allowance*: its
// share of `allowanceBytes`. Whichever node finds that the request needs more stops it and reports the size. The coordinator then hands
// it back to the shell (`Effect.deferred`), which admits large requests as fast as the cluster and their clients take them.
//
// What must hold: **a deferred request has had no effect**, so it is carried out once. A write is deferred before it has a dot, and an
// owner remembers that answer as any other, so a repeated copy is not applied either. A request is deferred at most once.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

extension NodeMachine {
    /// It shrinks as requests pile up, so the sum of all allowances grows only with the logarithm of their number, until each is a thousandth.
    private var share: Int { settings.allowanceBytes / min(underWay + 1, 1_024) }

    /// What another node may load or send for a request; nil: any size.
    func allowance(of coordination: Coordination) -> UInt32? {
        if coordination.request.options.isAdmitted || coordination.isAnswered || coordination.isInDoubt { return nil }
        switch coordination.target {
        // An owner has promised the listener that later requests for the key come after its write.
        case .door where coordination.request.operation.isWrite && coordination.plan.owners.contains(me): return nil
        case .door: return UInt32(clamping: share)
        // A write of a native client keeps its id, under which the owner would repeat the deferral.
        case .connection: return coordination.request.operation.isWrite ? nil : UInt32(clamping: share)
        case .member, .none: return nil
        }
    }

    /// Defers a request that has just arrived, if it or this node's replica of its key is too large.
    func defers(
        _ request: ClientRequest, _ plan: RequestPlan, for target: ReplyTarget, timeLeft: TimeSpan,
        _ effects: inout Effects
    ) -> Bool {
        if request.options.isAdmitted { return false }
        let isWhole = !request.operation.isWrite && request.options.projection == nil
        let stored = plan.owners.contains(me) ? engine.cost(plan.group, request.key.bytes, isWhole: isWhole) : 0
        if case .member(_, let id) = target {
            guard let allowance = request.options.allowance, stored > allowance else { return false }
            var failure = Failure(.overloaded, "the object has \(stored) bytes; the allowance is \(allowance)")
            failure.storedBytes = UInt32(clamping: stored)
            let reply = ClientReply(result: .failed(failure), receipt: Receipt(coordinator: me, epoch: layout.epoch))
            remembered.remember(id, reply)
            deliver(reply, to: target, &effects)
            return true
        }
        // Here a deferral costs no round trip, and requests that are answered at once never count as under way.
        let bytes = max(stored, request.operation.valueBytes)
        guard bytes > min(share, settings.allowanceBytes / 64), let origin = target.origin else { return false }
        effects.append(.deferred(DeferredRequest(origin: origin, request: request, bytes: bytes, timeLeft: timeLeft)))
        return true
    }

    /// Ends a request that another node has found too large.
    /// - Returns: false if it cannot be deferred any more; the refusal then counts as any other.
    func defers(
        _ coordination: Coordination, _ slot: UInt64, storedBytes: UInt32, _ now: Now, _ effects: inout Effects
    ) -> Bool {
        guard storedBytes > 0, allowance(of: coordination) != nil, let origin = coordination.target.origin else {
            return false
        }
        let deferred = DeferredRequest(
            origin: origin, request: coordination.request, bytes: Int(storedBytes),
            timeLeft: coordination.deadline - now.monotonic)
        effects.append(.deferred(deferred))
        // It is counted when it comes again.
        count(coordination.request.operation, by: -1)
        keyQueues.release(coordination.key, &coordination.turn)
        end(slot, coordination)
        return true
    }

    /// Refuses a fetch whose allowance does not cover so many bytes.
    func refuses(_ fetch: Fetch, needing bytes: Int, from member: MemberNumber, _ effects: inout Effects) -> Bool {
        guard let allowance = fetch.allowance, bytes > allowance else { return false }
        var reply = FetchReply(
            exchange: fetch.exchange, epoch: layout.epoch, round: rounds.current, status: .refused(.overloaded))
        reply.storedBytes = UInt32(clamping: bytes)
        effects.append(.send(.fetchReply(reply), to: member))
        return true
    }

    /// The request as an owner is sent it.
    func forwarded(_ coordination: Coordination) -> ClientRequest {
        var request = coordination.request
        var options = request.options
        (options.allowance, options.isAdmitted, options.timeLimit) = (allowance(of: coordination), false, nil)
        request.options = options
        return request
    }
}

extension ReplyTarget {
    fileprivate var origin: DeferredRequest.Origin? {
        switch self {
        case .door(let token): .door(token)
        case .connection(let connection, let id): .connection(connection, id)
        case .member, .none: nil
        }
    }
}

extension Operation {
    /// The bytes that a write brings.
    package var valueBytes: Int {
        switch self {
        case .get, .delete: 0
        case .put(let content, _, _): content.bytes
        case .update(let operation, _, _): operation.readableBytes
        }
    }
}
