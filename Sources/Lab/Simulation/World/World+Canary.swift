// Where the planted bugs sit: between the machine's effects and what the world makes of them.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

extension World {
    /// A message as the canary sends it; nil: as it is.
    @inline(__always)
    func spoiled(_ message: Message) -> Message? {
        guard let canary = plan.canary else { return nil }
        switch (canary, message) {
        case (.droppedSibling, .store(var store)):
            store.object = without(\.first, of: store.object)
            return .store(store)
        case (.droppedNote, .store(var store)) where removedSums[store.key] != nil:
            store.object = without(noteOfLiveSum, of: store.object)
            return .store(store)
        case (.shortProjection, .fetchReply(var reply)):
            guard case .projection(let part) = reply.status else { return nil }
            reply.status = .projection(without(\.last, of: part))
            return .fetchReply(reply)
        case (.shortDelta, .fetchReply(var reply)):
            guard case .delta(let delta) = reply.status, let short = shortened(delta: delta) else { return nil }
            reply.status = .delta(short)
            return .fetchReply(reply)
        case (.heedlessVoter, .promised(var promise)):
            promise.outcome = .promised(Pledge())
            statistics.canaries += 1
            return .promised(promise)
        case (.heedlessVoter, .accepted(var accepted)):
            accepted.refused = nil
            statistics.canaries += 1
            return .accepted(accepted)
        default: return nil
        }
    }

    private func without(_ sibling: (SiblingList) -> Sibling?, of bytes: ByteBuffer) -> ByteBuffer {
        guard var object = try? CausalObject(decoding: bytes), object.siblings.count > 1,
            canaryDraws.chance(1, in: 8), let victim = sibling(object.siblings)?.dot
        else { return bytes }
        object.retain { $0.dot != victim }
        statistics.canaries += 1
        return object.encoded()
    }

    private func noteOfLiveSum(among all: SiblingList) -> Sibling? {
        let origins = all.compactMap(\.tallyOrigin)
        return all.first { (try? $0.takenParts().contains { origins.contains($0.origin) }) == true }
    }

    private func shortened(delta: ByteBuffer) -> ByteBuffer? {
        var rest = delta
        guard var short = rest.readSlice(length: 8), let unseen = try? CausalObject(decoding: &rest) else { return nil }
        short.writeImmutableBuffer(without(\.last, of: unseen.encoded()))
        short.writeImmutableBuffer(rest)
        return short
    }

    /// A store as the canary opens it.
    func forget(_ engine: LogEngine) {
        guard plan.canary == .forgottenHints else { return }
        for group in engine.groups where group.n == 0 {
            let keys = engine.keys(in: group, from: ByteBuffer(), limit: engine.count(in: group))
            let removals = keys.map { Change(group: group, key: $0, action: .remove) }
            if (try? engine.apply(Batch(removals))) != nil { statistics.canaries += removals.count }
        }
    }

    /// Disk work as the canary performs it.
    @inline(__always)
    func broken(_ work: consuming DiskWork) -> DiskWork {
        guard plan.canary == .skippedFsync, work.lane == .write || work.lane == .sync else { return work }
        let kept = work.steps.filter { if case .fsync = $0 { false } else { true } }
        statistics.canaries += work.steps.count - kept.count
        return DiskWork(id: work.id, lane: work.lane, steps: kept)
    }

    /// Hands a member's message to the machine, or does with it what the canary does.
    @inline(__always)
    func receive(_ message: consuming Message, from member: MemberNumber, at node: SimulatedNode) {
        if let canary = plan.canary, spoils(message, from: member, at: node, canary) {
            statistics.canaries += 1
        } else {
            feed(node, .peer(consume message, from: member))
        }
    }

    private func spoils(
        _ message: Message, from member: MemberNumber, at node: SimulatedNode, _ canary: Canary
    ) -> Bool {
        switch (canary, message) {
        case (.inventedAcknowledgement, .store(let store)) where store.exchange != 0:
            guard canaryDraws.chance(1, in: 8) else { return false }
            let reply = StoreReply(exchange: store.exchange, epoch: store.epoch, status: .stored(durable: true))
            return sendBack(.storeReply(reply), to: member, from: node)
        case (.swallowedHint, .store(let store))
        where store.exchange != 0 && store.event == nil && store.hintFor == nil:
            let reply = StoreReply(exchange: store.exchange, epoch: store.epoch, status: .stored(durable: true))
            return sendBack(.storeReply(reply), to: member, from: node)
        case (.forgottenRead, .fetch(let fetch)):
            guard canaryDraws.chance(1, in: 8) else { return false }
            let reply = FetchReply(exchange: fetch.exchange, epoch: fetch.epoch, status: .absent)
            return sendBack(.fetchReply(reply), to: member, from: node)
        // The parts of a batch are spoiled one by one, and the others arrive by themselves.
        case (.inventedAcknowledgement, .storeBatch(let batch)):
            return spoil(batch.stores.map { .store($0) }, from: member, at: node, canary)
        case (.forgottenRead, .fetchBatch(let batch)):
            return spoil(batch.fetches.map { .fetch($0) }, from: member, at: node, canary)
        default: return false
        }
    }

    private func spoil(_ parts: [Message], from member: MemberNumber, at node: SimulatedNode, _ canary: Canary) -> Bool
    {
        let intact = parts.filter { !spoils($0, from: member, at: node, canary) }
        guard intact.count < parts.count else { return false }
        for part in intact { feed(node, .peer(part, from: member)) }
        return true
    }

    private func sendBack(_ message: Message, to member: MemberNumber, from node: SimulatedNode) -> Bool {
        let isSent = send(message, from: node, to: RunPlan.index(of: member))
        flush(process: node.index)
        return isSent
    }

    /// Hands a client's message to the machine; the canary may have it done twice.
    @inline(__always)
    func receive(_ message: consuming Message, over token: ConnectionToken, at node: SimulatedNode) {
        let again = plan.canary == .doubledWrite ? repeated(message) : nil
        feed(node, .connection(consume message, from: token))
        guard let again else { return }
        statistics.canaries += 1
        feed(node, .connection(again, from: token))
    }

    private func repeated(_ message: Message) -> Message? {
        guard case .request(var request) = message, request.request.operation.isWrite, canaryDraws.chance(1, in: 8)
        else { return nil }
        request.id.sequence |= 1 << 63
        return .request(request)
    }
}
