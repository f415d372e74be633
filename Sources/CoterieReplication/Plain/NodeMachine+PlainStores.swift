// The other owners of a plain write (NodeMachine+PlainWrites.swift): mostly they hold what its minter held, and store its bytes as they come.
//
// What must hold: **an object is taken so only where a merge would give that very object, bring no other event than its own, and find
// nothing wrong** (design, section 4, rules 3 to 5). All others are merged (NodeMachine+Merge.swift).

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

extension NodeMachine {
    /// Whether nothing is the matter with this replica that a write would have to mind.
    @inline(__always)
    var mayStorePlainly: Bool {
        service == .serving && !disk.isBacklogged && corruptKeys.isEmpty && transition.fences.isEmpty
            && settings.omitted.isEmpty && hasAmpleRoom
    }

    /// Many writes of another coordinator.
    func receive(_ batch: StoreBatch, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        counters.storeBatches += 1
        let list = batch.writes.list
        let isInTime = batch.epoch == layout.epoch && !refuses(batch.round)
        var taken: Exchanges?
        batch.writes.bytes.withUnsafeReadableBytes { bytes in
            for place in list.indices {
                if place.isMultiple(of: Prefetch.keysAtOnce) { prefetch(list, from: place, n: batch.n, in: bytes) }
                let write = list[place]
                let group = Group(partition: write.partition, n: batch.n)
                if isInTime, takePlainly(bytes[in: write.object], write.event, group, bytes[in: write.key]) {
                    taken.append(write.exchange, of: list.count)
                } else {
                    receive(batch.store(write), from: member, now, &effects)
                }
            }
        }
        guard let taken else { return }
        counters.stores += taken.count
        barriers.await(
            .stores(taken, to: member, isPatient: batch.isPatient), strength(forcedDurable: batch.durable),
            isPatient: batch.mayPutOffFsync && fsyncPatience > .zero)
    }

    /// The same of a write that has come by itself, and in time.
    func takePlainly(_ store: Store) -> Bool {
        guard store.digest == nil, let event = store.event, event.count == 1 else { return false }
        return store.object.withUnsafeReadableBytes { object in
            store.key.bytes.withUnsafeReadableBytes { takePlainly(object, event, store.group, $0) }
        }
    }

    /// False, and nothing done, where it has to be merged or refused.
    private func takePlainly(
        _ object: UnsafeRawBufferPointer, _ event: Store.Event, _ group: Group, _ key: UnsafeRawBufferPointer
    ) -> Bool {
        guard mayStorePlainly, let incoming = SoleObject(object), incoming.dot == event.dot,
            let type = layout.typeIndex(ofKey: key), layout.bucketTypes[type].n == Int(group.n),
            Int(group.partition.rawValue) < layout.partitionCount, layout.isOwner(me, of: group),
            let entry = rules[type].entry(plain: incoming.payload), !minter.isAhead(incoming.context, in: group),
            knowledge.lacksOnly(event.dot, of: incoming.context, in: group)
        else { return false }
        var isReplaced = false
        engine.look(group, key) { stored in
            guard let own = SoleObject(stored) else { return }
            isReplaced = incoming.context.descends(own.context) && own.context[event.dot.replica] <= event.previous
        }
        return isReplaced && applyPlainly(object, entry, of: incoming.payload.count, event.dot, group, key)
    }

    /// What `apply` and `noteLeavings` do, of an object with one plain payload of so many bytes. False where the store does not take it.
    func applyPlainly(
        _ object: UnsafeRawBufferPointer, _ entry: PlainEntry, of payloadBytes: Int, _ dot: Dot, _ group: Group,
        _ key: UnsafeRawBufferPointer
    ) -> Bool {
        guard !knowledge.hasTakenBack(dot, in: group),
            knowledge.withNote(handled: dot, in: group, { (try? engine.put(object, note: $0, group, key)) != nil })
        else { return false }
        knowledge.handle(dot, of: key, in: group)
        if entry.end != nil || !loads.isEmpty || !earlyEvents.isEmpty {
            noteStored(ObjectKey(copying: key), entry, payloadBytes, group)
        }
        return true
    }

    @inline(never)
    private func noteStored(_ key: ObjectKey, _ entry: PlainEntry, _ payloadBytes: Int, _ group: Group) {
        loads.changed(key)
        earlyEvents.changed(key)
        if let end = entry.end { noteEnd(end, payloadBytes: payloadBytes, group, key) }
    }
}
