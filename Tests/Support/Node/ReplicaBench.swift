// A replica over a toy engine, for its own tests and for those of the machines above it.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// A replica that serves, and is empty at first.
package final class ReplicaBench {
    package let bench: Bench
    package let engine = ToyEngine()
    package let replica: Replica
    private var events: [ReplicaEvent] = []
    /// Member 2's last counter in each group.
    private var counters: [Group: UInt64] = [:]

    package init(_ bench: Bench) {
        self.bench = bench
        replica = Replica(bench.view, engine: engine, clocks: ReplicaClocks(), isDoubtful: false, fsyncLinger: .zero)
        for input in [ReplicaInput.start, .storeIsNew] {
            tell(input)
            finishDiskWork()
        }
        _ = (takeEvents(), bench.takeEffects())
    }

    /// One tick with these inputs.
    package func tell(_ inputs: ReplicaInput...) {
        bench.run { now, effects in
            for input in inputs { replica.handle(input, now, &effects) }
            while replica.resume(now, &effects) { events += replica.events.take() }
            replica.handle(.acknowledge, now, &effects)
            replica.handle(.commit, now, &effects)
        }
    }

    package func finishDiskWork() {
        while !bench.diskWork.isEmpty {
            tell(.disk(DiskCompletion(id: bench.diskWork.removeFirst().id, outcome: .done([]))))
        }
    }

    /// The replica's events since they were last taken.
    package func takeEvents() -> [ReplicaEvent] { exchange(&events, with: []) + replica.events.take() }

    /// The first write of a key, as member 2 mints and sends it.
    package func write(_ name: String, id: UInt64 = 1) -> (store: Store, object: CausalObject) {
        let group = bench.group(name)
        let counter = counters[group, default: 0] + 1
        counters[group] = counter
        let dot = Dot(ReplicaID(member: MemberNumber(2), incarnation: Incarnation(nonce: 1)), counter)
        var object = CausalObject()
        object.write(dot: dot, payload: Content(ByteBuffer(string: "v")).encoded(), observed: VersionVector())
        let store = Store(
            exchange: id, epoch: bench.epoch, round: bench.view.rounds.current, group: group, key: key(name),
            object: object.encoded(), event: Store.Event(dot: dot, previous: 0), durable: true)
        return (store, object)
    }

    /// Stores the first write of a key durably, and forgets the effects and events of that.
    @discardableResult
    package func hold(_ name: String) -> CausalObject {
        let (store, object) = write(name)
        tell(.store(store, from: MemberNumber(2)))
        finishDiskWork()
        _ = (takeEvents(), bench.takeEffects())
        return object
    }

    /// Lets the replica find that it cannot read the key's record.
    package func lose(_ name: String) {
        engine.corrupt.insert(key(name).bytes)
        tell(.inspect(ReplyToken(rawValue: 0), key(name)))
    }
}
