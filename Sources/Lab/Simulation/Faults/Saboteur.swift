// Where the planted bugs sit: between the machine's effects and what the world makes of them.

import CoterieCausality
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieScripting
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// Passes everything on as it is, unless the plan has a canary.
final class Saboteur {
    private unowned(unsafe) let world: World
    private let canary: Canary?
    private var draws: SeededGenerator

    /// Production's interpreter, for all nodes. Only its count of steps limits a script, since CPU time differs between runs.
    private(set) lazy var scripts: any ScriptEngine = {
        let lua = LuaEngine(limits: LuaEngine.Limits(time: .seconds(3_600)))
        return canary == .repeatedScript ? RepeatingEngine(lua) { [unowned self] in strikes(.repeatedScript) } : lua
    }()

    init(in world: World) { (self.world, canary, draws) = (world, world.plan.canary, world.draws.canary) }

    /// Whether this canary is planted, and it is its turn.
    func strikes(_ meant: Canary, oneIn count: Int = 8) -> Bool {
        guard canary == meant, count == 1 || draws.chance(1, in: count) else { return false }
        world.statistics.canaries += 1
        return true
    }

    // MARK: Sending

    /// A message as the canary sends it; nil: as it is.
    @inline(__always)
    func spoiled(_ message: Message) -> Message? {
        guard let canary else { return nil }
        switch (canary, message) {
        case (.droppedSibling, .store(var store)):
            store.object = without(\.first, of: store.object)
            return .store(store)
        case (.droppedNote, .store(var store)):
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
            world.statistics.canaries += 1
            return .promised(promise)
        case (.heedlessVoter, .accepted(var accepted)):
            accepted.refused = nil
            world.statistics.canaries += 1
            return .accepted(accepted)
        default: return nil
        }
    }

    private func without(_ sibling: (SiblingList) -> Sibling?, of bytes: ByteBuffer) -> ByteBuffer {
        guard var object = try? CausalObject(decoding: bytes), object.siblings.count > 1,
            draws.chance(1, in: 8), let victim = sibling(object.siblings)?.dot
        else { return bytes }
        object.retain { $0.dot != victim }
        world.statistics.canaries += 1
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

    // MARK: Disks

    func opened(_ engine: LogEngine) {
        guard canary == .forgottenHints else { return }
        for group in engine.groups where group.n == 0 {
            let keys = engine.keys(in: group, from: ByteBuffer(), limit: engine.count(in: group))
            let removals = keys.map { Change(group: group, key: $0, action: .remove) }
            if (try? engine.apply(Batch(removals))) != nil { world.statistics.canaries += removals.count }
        }
    }

    /// Disk work as the canary performs it.
    @inline(__always)
    func broken(_ work: DiskWork) -> DiskWork {
        guard canary == .skippedFsync, work.lane == .write || work.lane == .sync else { return work }
        let kept = work.steps.filter { if case .fsync = $0 { false } else { true } }
        world.statistics.canaries += work.steps.count - kept.count
        return DiskWork(id: work.id, lane: work.lane, steps: kept)
    }

    // MARK: Receiving

    /// Hands a member's message to the machine, or does with it what the canary does.
    @inline(__always)
    func deliver(_ message: Message, from peer: SimulatedNode, to node: SimulatedNode) {
        if canary == nil || !swallows(message, from: peer, to: node) { node.feed(.peer(message, from: peer.number)) }
    }

    private func swallows(_ message: Message, from peer: SimulatedNode, to node: SimulatedNode) -> Bool {
        func sendBack(_ reply: Message) -> Bool {
            defer { world.network.flush(process: node.index) }
            return node.peers.send(reply, to: peer.index)
        }
        // The parts of a batch are spoiled one by one, and the others arrive by themselves.
        func swallowsSome(of parts: [Message]) -> Bool {
            let intact = parts.filter { !swallows($0, from: peer, to: node) }
            guard intact.count < parts.count else { return false }
            for part in intact { node.feed(.peer(part, from: peer.number)) }
            return true
        }
        switch message {
        case .store(let store) where store.exchange != 0:
            let isHint = store.event == nil && store.hintFor == nil
            guard strikes(.inventedAcknowledgement) || isHint && strikes(.swallowedHint, oneIn: 1) else { return false }
            let reply = StoreReply(exchange: store.exchange, epoch: store.epoch, status: .stored(durable: true))
            return sendBack(.storeReply(reply))
        case .fetch(let fetch) where strikes(.forgottenRead):
            return sendBack(.fetchReply(FetchReply(exchange: fetch.exchange, epoch: fetch.epoch, status: .absent)))
        case .storeBatch(let batch) where canary == .inventedAcknowledgement:
            return swallowsSome(of: batch.stores.map { .store($0) })
        case .fetchBatch(let batch) where canary == .forgottenRead:
            return swallowsSome(of: batch.fetches.map { .fetch($0) })
        default: return false
        }
    }

    /// Hands a client's message to the machine; the canary may have it done twice.
    @inline(__always)
    func deliver(_ message: Message, over token: ConnectionToken, to node: SimulatedNode) {
        node.feed(.connection(message, from: token))
        guard canary == .doubledWrite, case .request(var request) = message, request.request.operation.isWrite,
            strikes(.doubledWrite)
        else { return }
        request.id.sequence |= 1 << 63
        node.feed(.connection(.request(request), from: token))
    }
}

/// Runs some scripts twice, without undoing the first run.
private final class RepeatingEngine: ScriptEngine {
    private let engine: any ScriptEngine
    private let repeats: () -> Bool

    init(_ engine: any ScriptEngine, repeats: @escaping () -> Bool) { (self.engine, self.repeats) = (engine, repeats) }

    func run(_ call: ScriptCall, command: ([ByteBuffer]) throws(RESPError) -> RESPValue) throws(RESPError) -> RESPValue
    {
        if repeats() { _ = try engine.run(call, command: command) }
        return try engine.run(call, command: command)
    }
}
