// Sessions that read and write values and replicated types. The checkers of histories hold them to the promise of the run.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// The workloads `values` and `types`.
final class Values: Workload {
    private unowned let world: World
    private let source: RequestSource
    private let sessions: Sessions
    private let embedding: Embedding?
    private let sums: RemovedSums

    init(in world: World) {
        let plan = world.plan.workload
        (self.world, embedding) = (world, plan.embedding)
        source = RequestSource(plan: plan, bucketTypes: world.plan.definition.bucketTypes)
        for key in source.keys { world.keys.add(key) }
        sessions = Sessions(plan, keys: source.keys.count, world.draws.workload, in: world)
        sums = RemovedSums(of: source, in: world)
        sessions.act = { [unowned self] in act($0) }
    }

    var isDone: Bool { sessions.isDone }

    private func act(_ session: Sessions.Session) {
        let drawn = source.draw(session.memory, from: &sessions.draws, wall: world.trueTime) {
            world.history.freshValue()
        }
        // Few are in such a hurry that they ask before the key's type was created.
        if sessions.isOfTypeToCome(drawn.request.key), !sessions.draws.chance(1, in: 20) {
            return sessions.think(session, atLeast: 5_000_000)
        }
        ask(drawn.request, key: drawn.key, thenPuts: drawn.isUpdate, session)
        askAside(drawn.request, key: drawn.key)
    }

    private func ask(_ request: ClientRequest, key: Int, thenPuts: Bool, _ session: Sessions.Session) {
        sessions.left -= 1
        let record = world.record(request, by: session.process, replacesHeld: embedding == .string)
        sessions.send(embedding?.translated(request) ?? request, record, by: session) { [self] answer in
            world.complete(record, with: answer, shown: embedding?.shown)
            if let reply = answer.reply { learn(reply, key: key, session) }
            if sessions.draws.chance(sessions.plan.forgetting, in: 1000) { session.memory.forget() }
            guard thenPuts, case .object? = answer.reply?.result else { return sessions.think(session) }
            let put = source.put(key, context: session.memory.contexts[key], from: &sessions.draws) {
                world.history.freshValue()
            }
            ask(put, key: key, thenPuts: false, session)
        }
    }

    /// A part of the key is read, or another entry of it is written. That is not recorded: the checkers tell if it does harm.
    private func askAside(_ request: ClientRequest, key: Int) {
        let (count, kind) = (world.statistics.operations, source.kinds[key])
        let node = world.members[count % world.members.count]
        guard node.state != .down else { return }
        var aside = ClientRequest(key: request.key, operation: .get, options: request.options)
        if request.operation.isWrite, let operation = embedding?.neighbouringOperation(&sessions.draws) {
            aside.operation = .update(operation, context: nil, id: nil)
        } else if kind == .redis {
            aside.options.projection = Projection(onto: request.operation.isWrite ? [] : [ByteBuffer(string: "a")])
        } else if world.plan.seed.isMultiple(of: 4), kind == .set || kind == .map {
            // Only in some runs, because the repairs that follow hide what a lagging owner does.
            let page = HashRanges(page: 1 + count % 3, of: 3).map(CollectionPart.entries)
            aside.options.projection = (request.operation.isWrite ? .count : page).flatMap(Projection.init(of:))
        } else {
            return
        }
        node.ask(aside) { [self] in world.note("aside", at: node.index, $0.line) }
    }

    private func learn(_ reply: ClientReply, key: Int, _ session: Sessions.Session) {
        session.memory.learn(reply, of: key, source.kinds[key])
        if sessions.plan.reusesWriteContexts, case .stored(let context, _) = reply.result {
            session.memory.contexts[key] = context
        }
        guard case .object(let object) = reply.result else { return }
        if object.siblings.count > 1 { world.probes.reach(.siblings) }
        if embedding?.isProjected != true { sums.watch(object, of: source.keys[key]) }
        if object.isTombstone { world.probes.reach(.markerRead) }
    }

    func check() -> [Violation] {
        // An ordered `INCRBY` is an assignment, so these counts rest on the order.
        let hasOrderedCounts = embedding?.stored == .redis && sessions.plan.ordered != .off
        return OrderingLimits.excusing(world.checkHistory(of: source.keys, shown: embedding?.shown), in: world) {
            hasOrderedCounts && $0.checker == .counters
        }
    }
}
