// The local replica: the only owner of the storage engine, the clocks, the minter, the disk reads and the barriers.
//
// Peers' messages come through `handle`. The coordinator and repair lie above the replica, and call its parts directly. An
// acknowledgement exists only behind a durability barrier that has completed.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// One node's copies of its keys, and the hints that it keeps for other nodes.
package final class Replica: NodePart {
    package let view: ClusterView
    package let events = EventQueue<ReplicaEvent>()
    package let store: LocalStore
    package let barriers: Barriers
    package let state: ServiceState
    package let disk: DiskHealth
    package let indexQuota: IndexQuota
    package let hints: HintStore
    package let retirement: Retirement
    package let merger: Merger
    package let writer: Minting
    package let reader: Reader
    package let acceptors: AcceptorRecords
    private let acknowledger: Acknowledger
    /// What the engine has reported, and what has waited for a completed barrier, until `resume` has gone through them.
    private var storageEvents: [StorageEvent] = []
    private var nextStorageEvent = 0

    package init(
        _ view: ClusterView, engine: any StorageEngine, clocks: ReplicaClocks, isDoubtful: Bool, fsyncLinger: TimeSpan
    ) {
        self.view = view
        store = LocalStore(view, events, engine: engine, clocks: clocks)
        barriers = Barriers(view, store, linger: fsyncLinger)
        state = ServiceState(view, events, store, barriers, isDoubtful: isDoubtful)
        acceptors = AcceptorRecords(view, store)
        disk = DiskHealth(view, store, barriers, acceptors)
        indexQuota = IndexQuota(view, clocks)
        acknowledger = Acknowledger(view, events, store, barriers, state, disk)
        hints = HintStore(view, events, store, barriers, state, disk, acknowledger)
        retirement = Retirement(view, store)
        merger = Merger(view, events, store, barriers, state, disk, acknowledger, retirement)
        writer = Minting(view, events, store, disk, hints, merger, retirement)
        reader = Reader(view, store, state, disk, acceptors)
    }

    package func handle(_ input: ReplicaInput, _ now: Now, _ effects: inout Effects) {
        switch input {
        case .start: state.start(&effects)
        case .stop: barriers.takeLast()
        case .timer(.flush): barriers.flushInterval(now, &effects)
        case .timer(.linger): barriers.endLinger()
        case .timer(let name): preconditionFailure("\(name) is no timer of the replica")
        case .tick: merger.giveUpEarlyEvents(&effects)
        case .retry:
            state.retry(&effects)
            hints.retryRemovals()
            if disk.isReadOnly { store.engine.probeWritable() }
        case .store(let store, let member): receive(store, from: member, now, &effects)
        case .fetch(let fetch, let member, let lateness): receive(fetch, from: member, lateness: lateness, &effects)
        case .contextQuery(let query, let member): reader.receive(query, from: member, &effects)
        case .held(let store): state.lag.miss(store)
        case .unsent(let reply, let member): reader.unsent(reply, to: member, &effects)
        case .inspect(let token, let key): reader.inspect(key, for: token, &effects)
        case .inspectHints(let token, let key, let group):
            if let found = hints.collect(group, key, for: .inspect(token), &effects) {
                answer(.inspect(token, found), &effects)
            }
        case .disk(let completion): store.engine.complete(completion, into: &storageEvents)
        case .acknowledge:
            disk.logFullness(&effects)
            merger.retryEarlyEvents(now, &effects)
            acknowledger.sendAcknowledgements(&effects)
        case .commit:
            reader.sendReplies(&effects)
            barriers.commit(now, &effects)
            disk.look(hintBytesLoading: hints.bytesLoading, now)
            state.look(at: now.monotonic)
        case .layoutAdopted:
            store.followLayout()
            acceptors.followLayout()
            state.lag.prolong()
            barriers.releaseFenced()
        case .fencesFell: barriers.releaseFenced()
        case .mayHaveMissedWrites: state.lag.doubtAll()
        case .storeIsNew: state.serve(&effects)
        case .storeWasLost: state.storeWasLost(&effects)
        case .storeIsOldCopy:
            // A fallback does not mint over its old hints, so it must not cover their dots.
            hints.renewIdentities()
            state.rebuildOldCopy(&effects)
        }
    }

    /// Takes a write, a repair or a hint, from a peer or from this node.
    package func receive(_ incoming: Store, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        counters.stores += 1
        if disk.isBacklogged {
            acknowledger.refuse(incoming, .overloaded, member, &effects)
        } else if let target = incoming.hintFor {
            hints.keep(incoming, for: target, from: member, now, &effects)
        } else {
            merger.receive(incoming, from: member, now, &effects)
        }
    }

    /// - Parameter lateness: about how long the fetch has waited at this node.
    package func receive(_ fetch: Fetch, from member: MemberNumber, lateness: TimeSpan, _ effects: inout Effects) {
        counters.fetches += 1
        if fetch.timeLeft <= lateness, !omits(.shedding) {
            // Nothing is read for it, but it is answered: a silent node would be suspected.
            counters.expired += 1
            reader.answer(fetch, .refused(.overloaded), member, &effects)
        } else if !fetch.hints {
            reader.receive(fetch, from: member, &effects)
        } else if let code = view.objection(to: fetch.group, fetch.key, epoch: fetch.epoch, asFallback: true)
            ?? (disk.isBacklogged ? .overloaded : nil)
        {
            reader.answer(fetch, .refused(code), member, &effects)
        } else if let found = hints.collect(fetch.group, fetch.key, for: .fetch(fetch, from: member), &effects) {
            reader.answer(fetch, with: found, member, &effects)
        }
    }

    // MARK: Going on after the disk

    /// Goes on with what has waited for the disk, up to the next event. The node routes that event before it calls this again, so
    /// that all machines see completions in their order.
    /// - Returns: false if nothing was left.
    package func resume(_ now: Now, _ effects: inout Effects) -> Bool {
        while events.isEmpty {
            if let passed = barriers.nextPassed(at: now.monotonic) {
                resume(passed, &effects)
            } else if let waiter = acceptors.nextReleased() {
                resume(waiter, &effects)
            } else if nextStorageEvent < storageEvents.count {
                nextStorageEvent += 1
                resume(storageEvents[nextStorageEvent - 1], now, &effects)
            } else {
                storageEvents.removeAll(keepingCapacity: true)
                nextStorageEvent = 0
                return false
            }
        }
        return true
    }

    /// Tries the first write that waits for room, if it fits now or never will. The node routes the events, and calls this again.
    /// - Returns: false if no write can go on.
    package func resumeWriteAwaitingRoom(_ now: Now, _ effects: inout Effects) -> Bool {
        switch disk.nextWaiter() {
        case nil: return false
        case .write(let id, _): events.append(.roomChanged(write: id))
        case .store(let store, let member): receive(store, from: member, now, &effects)
        }
        return true
    }

    private func resume(_ waiter: AcceptorRecords.Waiter, _ effects: inout Effects) {
        switch waiter {
        case .own(let id): events.append(.batchSettled(read: id))
        case .fetch(var fetch, let member):
            fetch.wait = .none
            reader.receive(fetch, from: member, &effects)
        }
    }

    private func resume(_ event: StorageEvent, _ now: Now, _ effects: inout Effects) {
        switch event {
        case .barrierCompleted(let ticket):
            disk.writeEnded()
            barriers.completed(ticket, nil)
        case .barrierFailed(let ticket, let failure):
            disk.writeEnded()
            barriers.completed(ticket, failure)
        case .loaded(let ticket, let result):
            disk.readEnded()
            if let (entry, current) = store.loaded(result, ticket) {
                resume(entry, with: current, now, &effects)
                events.append(.loadEnded(entry.group))
            } else if let collected = hints.loaded(result, ticket, now, &effects) {
                answer(collected, &effects)
            }
        case .writableChanged(.writable):
            disk.setReadOnly(false, now)
            effects.append(.note(.writesAccepted))
            events.append(.writable)
        case .writableChanged(.readOnly(let failure)):
            disk.setReadOnly(true, now)
            effects.append(.note(.writesRefused(failure)))
        case .faultFound(let fault):
            counters.faults += 1
            effects.append(.note(.recordCorrupt(fault)))
            guard fault.extent == .unknownKeys else { return }
            hints.recount()
            events.append(.unknownRecordsLost)
        }
    }

    private func answer(_ collected: HintStore.Collected, _ effects: inout Effects) {
        switch collected {
        case .fetch(let fetch, let member, let found): reader.answer(fetch, with: found, member, &effects)
        case .inspect(let token, let found): reader.reply(.object(found.object ?? CausalObject()), to: token, &effects)
        }
    }

    /// What was asked under an older layout is refused: another member may own the key by now.
    private func resume(_ entry: LoadTable.Entry, with result: ReadResult, _ now: Now, _ effects: inout Effects) {
        let isOvertaken = entry.epoch != layout.epoch
        switch entry.awaited {
        case .store(let store, let member) where isOvertaken: acknowledger.refuse(store, .wrongEpoch, member, &effects)
        case .store(let incoming, let member):
            merger.merge(incoming, over: store.interpret(result, entry.key, &effects), from: member, now, &effects)
        case .fetch(let fetch, let member) where isOvertaken:
            reader.answer(fetch, .refused(.wrongEpoch), member, &effects)
        case .fetch(let fetch, let member): reader.answer(fetch, from: result, member, &effects)
        case .inspect(let token): reader.inspected(result, entry.group, entry.key, for: token, &effects)
        case .emptyPages: store.removeEmptyPages(result, entry.group, entry.key)
        case .token(let token, _):
            events.append(.loaded(token, entry.group, entry.key, result, isOvertaken: isOvertaken))
        }
    }

    private func resume(_ passed: Barriers.Passed, _ effects: inout Effects) {
        let failure = passed.failure
        switch passed.wait {
        case .ownWrites(let ids):
            events.append(
                .acknowledged(ids, failure != nil ? .failed : passed.strength == .durable ? .durable : .stored))
        case .store(let ack): acknowledger.passed(ack, passed.strength, failure, &effects)
        case .token(let token): events.append(.durable(token, failure))
        case .started: state.startRecorded(failure, &effects)
        case .serviceResumed: state.resumeService(&effects)
        case .serving(let rebuilds): state.servingRecorded(rebuilds: rebuilds, failure, &effects)
        case .hintsRemoved(let removals): if failure == nil { hints.removalsAreDurable(upTo: removals) }
        case .stopped: events.append(.stopped)
        case .nothing: break
        case .fenced: preconditionFailure("a fenced acknowledgement is held or unwrapped")
        }
    }

    // MARK: Status

    /// Whether something that the disk has refused is to be tried again.
    package var needsRetry: Bool {
        state.service != .serving || state.hasUnrecordedMark || disk.isReadOnly || hints.table.hasLeaving
    }

    package func checkInvariants() {
        store.clocks.checkInvariants()
        hints.table.checkInvariants(store.engine)
    }
}

extension Replica: ControlStore {
    package var service: Service { state.service }
    package var isDoubtful: Bool { state.isDoubtful }
    package var hasUnrecordedMark: Bool { state.hasUnrecordedMark }
    package var hintCount: Int { hints.table.count }
    package var oldestHintRound: UInt64? {
        if store.mayHoldDroppedValues, !omits(.roundsAwaitPurge) { return 0 }
        return [hints.table.oldestRound, acceptors.oldestUnappliedRound].compactMap(\.self).min()
    }
    package var hasLeftovers: Bool { state.incoming.hasLeftovers }
    package var awaitsNextLayout: Bool { state.incoming.awaitsNextLayout }

    package func metadata(_ name: String) -> ByteBuffer? { store.engine.metadata(name) }
    package func record(_ changes: [MetadataChange]) throws(StorageFailure) { try store.record(changes) }
    package func whenDurable(_ token: WaitToken?) { barriers.add(token.map { .token($0) } ?? .nothing, .durable) }
}

extension ClusterView {
    /// Why this node does not serve a message for a key, as an owner or as a fallback; nil if it does.
    func objection(to group: Group, _ key: ObjectKey, epoch: Epoch, asFallback: Bool = false) -> ErrorCode? {
        guard epoch == layout.epoch else { return .wrongEpoch }
        guard layout.has(group) else { return .badRequest }
        guard let n = layout.replicaCount(of: key) else { return .unknownBucketType }
        guard n == Int(group.n) else { return .nMismatch }
        return owns(group) != asFallback ? nil : .notOwner
    }
}
