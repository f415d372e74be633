// Connections that pipeline two writes: a job's data, and then a signal that the job is there. Production's `SlotOrder` decides when the
// second begins. Meanwhile a consumer at another node reads the signal, and then the data.
//
// What must hold: **whoever sees the signal finds the data, if the data was acknowledged.** The signal is a push in any slot, or any write
// in the data's slot.

import CoterieHistory
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// The workload `pipelines`.
final class Pipelines: Workload {
    private final class Job {
        let data: ObjectKey
        let signal: ObjectKey
        /// The data is a plain `SET` and the signal lies in its slot. Else the data is a hash, and the signal a list elsewhere.
        let isInOneSlot: Bool
        var order = SlotOrder<ObjectKey>()
        var isSignalBegun = false
        var isSignalAnswered = false
        var isDataAssured = false
        var isDataMissed = false

        init(_ number: Int, isInOneSlot: Bool) {
            func key(_ name: String) -> ObjectKey {
                ObjectKey(type: RedisDatabase.typeName, bucket: RedisDatabase.bucketName(0), key: name)
            }
            (data, self.isInOneSlot) = (key("{\(number)}job"), isInOneSlot)
            signal = key(isInOneSlot ? "{\(number)}done" : "ready\(number)")
        }
    }

    private unowned let world: World
    private let pacer: Pacer
    private let jobs: [Job]

    init(in world: World) {
        (self.world, pacer) = (world, Pacer(.pipelines, in: world))
        jobs = (0 ..< world.plan.sides[.pipelines, default: 0]).map { Job($0, isInOneSlot: $0.isMultiple(of: 2)) }
        for job in jobs { for key in [job.data, job.signal] { world.keys.add(key, mayHavePages: true) } }
    }

    var isDone: Bool { pacer.isDone }

    func start() {
        var jobs = jobs
        pacer.start { [self] in
            guard let job = jobs.popLast(), let node = pacer.pickNode() else { return }
            let assignment = RedisOperation.assign(job.data.key).canonicalBytes()
            let request =
                job.isInOneSlot
                ? ClientRequest(key: job.data, operation: .update(assignment, context: nil, id: nil))
                : ClientRequest("HSET", job.data, "field", "1")
            job.order.begin(footprint(job.isInOneSlot ? "SET" : "HSET", job.data), 0)
            node.ask(request) { [self] answer in
                job.isDataAssured = world.assurance(of: request, answer) == .majority
                job.order.end(0)
                signal(job, at: node)
            }
            signal(job, at: node)
        }
    }

    private func footprint(_ name: String, _ key: ObjectKey) -> Footprint<ObjectKey> {
        let arguments = Arguments([ByteBuffer(string: name), key.key, ByteBuffer()])
        guard let command = DataCommand.named(arguments[0]) else { preconditionFailure("there is no command \(name)") }
        let slot =
            world.saboteur.strikes(.overtakingCommand, oneIn: 1) ? name.utf8.count : RedisDatabase.hashSlot(of: key.key)
        var footprint = Footprint(
            command.group, command.keys, isWrite: command.isWrite, route: command.route(arguments), key: key, slot: slot
        )
        if world.saboteur.strikes(.overtakingPush, oneIn: 1) { footprint.isSignal = false }
        return footprint
    }

    private func signal(_ job: Job, at node: SimulatedNode) {
        let name = job.isInOneSlot ? "APPEND" : "RPUSH"
        guard !job.isSignalBegun, job.order.admits(footprint(name, job.signal)) else { return }
        job.isSignalBegun = true
        node.ask(ClientRequest(name, job.signal, "1")) { [self] _ in
            job.isSignalAnswered = true
            consume(job)
        }
        world.after(Int64(pacer.draws.below(2_000_000))) { [self] in if !job.isSignalAnswered { consume(job) } }
    }

    private func consume(_ job: Job) {
        guard world.stage == .safety, let node = pacer.pickNode() else { return }
        node.ask(ClientRequest("EXISTS", job.signal)) { [self] answer in
            guard answer.procedure?.replies == [.integer(1)] else { return }
            node.ask(ClientRequest("EXISTS", job.data)) { [self] answer in
                world.probes.reach(.pipelineChecked)
                if answer.procedure?.replies == [.integer(0)] { job.isDataMissed = true }
            }
        }
    }

    func check() -> [Violation] {
        jobs.filter { $0.isDataAssured && $0.isDataMissed }.flatMap { job in
            let text = "a reader has seen \(job.signal), and then missed this earlier write of the same connection"
            return OrderingLimits.excusing(
                [Violation(.pipelines, key: job.data, text)], in: world, isMixed: job.isInOneSlot)
        }
    }
}
