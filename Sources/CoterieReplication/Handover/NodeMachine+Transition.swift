// A version of the layout begins: what it gives to this node, what it takes from it, and what all tell each other of it.
//
// What must hold (design, section 7):
//   - Nothing of a partition stays where its node has no slot of it and gets none (rule 7). A node that gets one back begins
//     with nothing, and mints under a new identity.
//   - A slot that this node got acknowledges nothing before its former owner has learnt the version (rule 5): a coordinator
//     that has the old layout would else read a quorum without this node.
//   - A move that goes on in the next version is not begun anew; one that was given up and begun again is. Whoever has missed
//     a version cannot tell, and begins anew. So a move is complete only in the version in which its successor has said so.
//   - A move of a partition whose owner is declared lost is begun anew: its sources are others from then on (rule 8).
//   - A successor that may have said so removes nothing in that version, whatever it finds lost: the next may be decided already.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

extension Layout {
    /// No version was decided since the cluster's creation.
    var isFirst: Bool { epoch.rawValue <= 1 }

    /// The moves that are under way: one of each partition at most, ascending.
    var movesUnderWay: [SlotMove] { moves.filter { handover(in: $0.partition) == $0 } }
}

extension MetadataName {
    /// How far this node's taking over of a slot has come.
    static func takeover(_ partition: PartitionIndex) -> String { "takeover/\(partition.rawValue)" }
    /// The epoch and the attempt of which this node, as owner, recorded that its successor has everything (8 bytes each).
    static func handover(_ partition: PartitionIndex) -> String { "handover/\(partition.rawValue)" }
    /// Names the state of the store that its clocks vouch for, where it is not the first one.
    static let vouching = "vouching"
}

extension NodeMachine {
    /// Whether this node takes over a slot of the group and takes what is written there.
    func takesOver(_ group: Group) -> Bool {
        !transition.takeovers.isEmpty
            && transition.takeovers[group.partition].map { $0.isCleared && $0.move.slot < Int(group.n) } ?? false
    }

    /// A newer layout is adopted.
    /// - Returns: false where this node owns a slot now of which it has not everything.
    func beginTransition(after older: Layout, _ now: Now, _ effects: inout Effects) -> Bool {
        let isNext = older.epoch.rawValue + 1 == layout.epoch.rawValue
        let goingOn = layout.movesUnderWay.filter { isNext && older.handover(in: $0.partition) == $0 }
        let lasting = Set(goingOn.map(\.partition).filter { !hasLostOwner($0, since: older) })
        transition.begin(with: peers.keys)
        transition.since = now.monotonic
        if older.isFirst { transition.hasMissedFirstChange = !isNext || chain.votes?.pledge.accepted == nil }
        for partition in lasting { transition.takeovers[partition]?.interrupt() }
        raiseFences(now, &effects)
        var isWhole = true
        for partition in transition.takeovers.keys.sorted() where !lasting.contains(partition) {
            guard let takeover = transition.takeovers.removeValue(forKey: partition) else { continue }
            transition.changes.append(MetadataChange(name: MetadataName.takeover(partition), value: ByteBuffer()))
            if layout.owner(of: partition, slot: takeover.move.slot) == me {
                isWhole = isWhole && takeover.isDone
                // It has what the former owner had, who may have missed writes.
                arrears.doubt(partition)
                renewIdentityIfMinted(in: partition, &effects)
            }
        }
        let before = Set(layout.partitions.filter { older.slots(of: $0).contains(me) })
        leaveAndEnter(lasting: lasting, before: before, now)
        recordTransition(&effects)
        tellTransition(&effects)
        scheduleHandover(now, &effects)
        return isWhole
    }

    private func hasLostOwner(_ partition: PartitionIndex, since older: Layout) -> Bool {
        !settings.omitted.contains(.sourcesAfterLoss)
            && layout.slots(of: partition).contains {
                layout.member($0)?.standing == .lost && older.member($0)?.standing != .lost
            }
    }

    /// A life begins under a layout that is not the first one.
    func resumeTransition(_ now: Now, _ effects: inout Effects) {
        guard !layout.isFirst else { return }
        if !layout.moves.isEmpty || !layout.dropped.isEmpty { transition.begin(with: peers.keys) }
        raiseFences(now, &effects)
        for move in layout.movesUnderWay {
            let partition = move.partition
            if move.to == me, let record = engine.metadata(MetadataName.takeover(partition)),
                let takeover = Takeover(decoding: record, of: partition, at: layout.epoch), takeover.move == move
            {
                transition.takeovers[partition] = takeover
            } else if let record = engine.metadata(MetadataName.handover(partition)),
                record.getInteger(at: 0) == layout.epoch.rawValue, let attempt: UInt64 = record.getInteger(at: 8)
            {
                transition.complete(partition, attempt: attempt)
            }
        }
        leaveAndEnter(lasting: Set(transition.takeovers.keys), before: [], now)
        // Rot at the log's end looks like a torn tail: the record of what was told may be gone, and nothing says so.
        for partition in transition.leftovers { transition.takeovers[partition]?.awaitsVersion = true }
        for owner in transition.leftovers.flatMap(unheardOwners) { transition.isBehind(owner) }
        recordTransition(&effects)
        scheduleHandover(now, &effects)
    }

    /// Whether a crash has left a slot that this node owns now, and of which it has not everything.
    var ownsWhatIsIncomplete: Bool {
        !layout.isFirst
            && layout.partitions.contains { partition in
                guard layout.slots(of: partition).contains(me),
                    let record = engine.metadata(MetadataName.takeover(partition)),
                    let takeover = Takeover(decoding: record, of: partition)
                else { return false }
                return !takeover.isAdopted
            }
    }

    /// Partitions in which this node has no slot any more are emptied, and so are those that it enters.
    private func leaveAndEnter(lasting: Set<PartitionIndex>, before: Set<PartitionIndex>, _ now: Now) {
        var left: Set<PartitionIndex> = []
        transition.leftovers = Set(
            layout.partitions.filter { layout.slots(of: $0).contains(me) && hasLeftovers(in: $0) })
        for partition in layout.partitions where !layout.slots(of: partition).contains(me) {
            if lasting.contains(partition), transition.takeovers[partition]?.isCleared == true { continue }
            let isEmpty = !hasLeftovers(in: partition)
            let move = layout.handover(in: partition).flatMap { $0.to == me ? $0 : nil }
            if let move, !lasting.contains(partition) { enter(move, isCleared: isEmpty, now) }
            if isEmpty {
                transition.takeovers[partition]?.isCleared = true
            } else {
                transition.leftovers.insert(partition)
            }
            guard move != nil || !isEmpty || before.contains(partition) else { continue }
            left.insert(partition)
            let tenure = exchanges.nextExchange()
            transition.changes += knowledge.begin(tenure: tenure, of: partition, replicas: layout.replicas)
            transition.takeovers[partition]?.attempt = tenure
        }
        for takeover in transition.takeovers.values.sorted(by: { $0.move < $1.move }) { note(takeover) }
        if !corruptKeys.isEmpty { corruptKeys = corruptKeys.filter { !left.contains(layout.partition(for: $0.key)) } }
        if !left.isEmpty { markers.forget { group in left.contains(group.partition) } }
    }

    private func enter(_ move: SlotMove, isCleared: Bool, _ now: Now) {
        var takeover = Takeover(move, isCleared: isCleared)
        takeover.since = now.monotonic
        for group in layout.groups(of: move.partition) where move.slot < Int(group.n) {
            takeover.add(group, from: sources(of: move, in: group))
        }
        transition.takeovers[move.partition] = takeover
    }

    /// Where a slot's content is: at its owner; where that is lost for good, at all other owners together (rule 8).
    private func sources(of move: SlotMove, in group: Group) -> [MemberNumber] {
        let owner = layout.owner(of: move.partition, slot: move.slot)
        guard layout.member(owner)?.standing == .lost else { return [owner] }
        let others = layout.preferenceList(for: group).primaries.filter {
            $0 != owner && layout.member($0)?.standing != .lost
        }
        return settings.omitted.contains(.allSurvivors) ? Array(others.prefix(1)) : others
    }

    /// Within one identity what a replica knows of a key only grows: of what it minted before it lost the partition it may
    /// know nothing now.
    private func renewIdentityIfMinted(in partition: PartitionIndex, _ effects: inout Effects) {
        let hasMinted = layout.groups(of: partition).contains { minter.last(in: $0) > 0 }
        if hasMinted { renewIdentity("it has got a partition back in which it had minted", &effects) }
    }

    // MARK: Records

    /// Notes how far a takeover is; `recordTransition` makes it so.
    func note(_ takeover: Takeover) {
        transition.changes.append(
            MetadataChange(
                name: MetadataName.takeover(takeover.move.partition), value: takeover.encoded(at: layout.epoch)))
    }

    /// Writes what was noted, all or nothing. On a disk that is full it is tried again, and nothing is taken over before.
    func recordTransition(_ effects: inout Effects) {
        let changes = transition.changes.filter { $0.value.readableBytes > 0 || engine.metadata($0.name) != nil }
        guard !changes.isEmpty else {
            transition.changes = []
            return
        }
        do throws(StorageFailure) {
            try engine.apply(Batch(metadata: changes))
            transition.changes = []
        } catch {
            effects.append(.note(.writesRefused(error)))
        }
    }
}

extension Layout {
    /// Those of one partition, ascending.
    func groups(of partition: PartitionIndex) -> [Group] {
        Set(bucketTypes.map { UInt8($0.n) }).sorted().map { Group(partition: partition, n: $0) }
    }
}
