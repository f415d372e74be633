// Lost records: what a replica does when it finds one, and how it gets them back without waiting for clients or the scrub.
//
// What must hold:
//   - **No identity mints on a key after forgetting one of its own dots of that key** (INV 1, 2): the new dot would cover a write that
//     it never saw. A record is replaced by what all other owners hold, so a dot that all of them have handled is not forgotten.
//   - **One loss costs one new identity**, however many records it takes. Each identity adds an entry to the context of every key
//     that it writes, for good.
//
// Lost records are read from the other owners in the steps of reclaiming, within the budget for repairs. The walk of reclaiming reads
// the whole store, at every start and once several records are found lost, and so finds the rest.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage

extension NodeMachine {
    /// At most this many queued keys are looked at in one step.
    private static let looksPerStep = 1_024

    /// A record cannot be read.
    func lost(_ key: ObjectKey, _ fault: RecordFault, _ effects: inout Effects) {
        let group = layout.typeIndex(of: key).map { layout.group(for: key, n: layout.bucketTypes[$0].n) }
        // What was known of it in memory is not what is stored: it would hide the loss, and be patched.
        if let group { engine.forget(group, key.bytes) }
        guard corruptKeys[key] == nil else { return }
        let key = key.detached
        losses += 1
        corruptKeys[key] = losses
        counters.faults += 1
        if let group { knowledge.recordLost(in: group) }
        withdrawFromWrites(of: key)
        let isNewLoss = scrub.restoration.found == 0
        if scrub.restoration.add(key, in: fault.file) { effects.append(.note(.recordCorrupt(fault))) }
        if isNewLoss || settings.omitted.contains(.oneIdentityPerLoss) || mayForgetOwnDot(of: key) {
            renewIdentity("a record that it minted on is lost", &effects)
        }
    }

    /// Whether the current identity may have minted a dot of the key that another owner lacks. A record without other owners is
    /// only ever replaced by a write-off, which takes care of the identity.
    private func mayForgetOwnDot(of key: ObjectKey) -> Bool {
        guard let group = ownGroup(of: key), minter.last(in: group) > 0 else { return false }
        let others = otherOwners(of: group)
        let last = Dot(minter.identity, minter.last(in: group))
        return !others.isEmpty && knowledge[group].mayLack(others, aDotOf: key.bytes, upTo: last)
    }

    /// At each tick of anti-entropy.
    func tendLostRecords(_ effects: inout Effects) {
        searchForLostRecords()
        guard let found = scrub.restoration.tick(isSearching: markers.walk != nil) else { return }
        effects.append(.note(.lossEnded(records: found, stillLost: corruptKeys.count)))
    }

    private func searchForLostRecords() {
        guard scrub.restoration.wantsSearch(isSearching: markers.walk != nil) else { return }
        markers.walk = MarkerWalk(findsMarkers: false)
    }

    /// A step of reclaiming: reads the next lost records from the other owners.
    func restoreLostRecords(_ now: Now, _ effects: inout Effects) {
        guard scrub.restoration.hasWork else { return }
        searchForLostRecords()
        collectRestoringReads()
        guard diskTakesMore, mayBegin(.repairs, now) else { return }
        for _ in 0 ..< Self.looksPerStep {
            guard let key = scrub.restoration.next() else { return }
            guard corruptKeys[key] != nil, let group = ownGroup(of: key),
                !settings.omitted.contains(.restoringLostRecords)
            else { continue }
            let others = otherOwners(of: group)
            if others.isEmpty { continue }
            if others.allSatisfy(isReachable),
                let slot = readAllOwners(group, key, then: .nothing, for: .none, now, &effects),
                case .reading(let machine, _)? = requests[slot]?.phase
            {
                scrub.restoration.reads.append(LostRecordQueue.Read(slot: slot, key: key, machine: machine))
            } else {
                scrub.restoration.postpone(key)
            }
        }
    }

    /// Takes the reads that have ended. A key that all owners have answered for, and that cannot be restored, is left to an operator.
    private func collectRestoringReads() {
        let reads = scrub.restoration.reads
        scrub.restoration.reads = []
        var largest: Int?
        for read in reads {
            let machine = read.machine
            if requests.contains(read.slot) {
                scrub.restoration.reads.append(read)
            } else if corruptKeys[read.key] == nil {
                largest = max(largest ?? 0, machine.merged.memory)
            } else if !machine.silent.isEmpty || machine.stale.contains(me) && machine.isComplete(but: me) {
                scrub.restoration.postpone(read.key)
            }
        }
        if let largest { scrub.restoration.restored(largest: largest) }
    }
}
