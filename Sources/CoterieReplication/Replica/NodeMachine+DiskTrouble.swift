// A node whose disk is full, has failed or does not answer. The others reach their quorums without it, so nothing slows down what it
// is sent; and its clients have no reason to leave it.
//
// What must hold: what waits for the disk in memory is bounded; a write that this owner cannot take goes to another before it has a
// dot (INV 5); and what is refused here comes later, by hints and anti-entropy. No safety rests on these times.

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire

/// What is wrong with a node's disk, in the words of its status.
public enum DiskTrouble: String, Sendable {
    /// New data does not fit; deletes are taken.
    case full
    /// It has failed, or has no room even for deletes.
    case readOnly = "read-only"
    /// It has finished no read, or no write, for `diskStalledAfter`.
    case stalled
    /// `maxDiskBacklogBytes` wait for it.
    case backlogged
}

/// For how long the disk has finished none of the work of one kind.
struct DiskSilence {
    private(set) var since: Instant?
    /// As of the last tick's end.
    private(set) var isStalled = false

    /// Something is finished.
    mutating func end() { since = nil }

    mutating func look(isAwaited: Bool, at now: Instant, patience: TimeSpan) {
        since = isAwaited ? since ?? now : nil
        isStalled = since.map { now - $0 >= patience } ?? false
    }
}

/// How the own disk keeps up.
struct DiskWatch {
    var reads = DiskSilence()
    var writes = DiskSilence()
    var room = DiskRoom()
    /// `maxDiskBacklogBytes` wait for it: the replica takes no part in requests.
    fileprivate(set) var isBacklogged = false
}

extension NodeMachine {
    var diskTrouble: DiskTrouble? {
        if isReadOnly { return .readOnly }
        if disk.isBacklogged { return .backlogged }
        if disk.room.isFull { return .full }
        return disk.reads.isStalled || disk.writes.isStalled ? .stalled : nil
    }

    var diskTakesMore: Bool { !isReadOnly && !disk.isBacklogged }

    /// The end of a tick. Writes of any size may wait for a disk that gets on, since it takes all of them at once; reads it does not.
    func lookAtDisk(_ now: Now) {
        let unread = loads.bytes + hintLoads.bytes
        disk.reads.look(isAwaited: unread > 0, at: now.monotonic, patience: settings.diskStalledAfter)
        disk.writes.look(isAwaited: barriers.areUnderWay, at: now.monotonic, patience: settings.diskStalledAfter)
        let unwritten = disk.writes.isStalled ? engine.statistics.waitingBytes : 0
        disk.isBacklogged = unread + unwritten >= settings.maxDiskBacklogBytes
    }

    /// The others refuse what is asked under an older layout: while the disk does not take the newer one, a request could only time out.
    func checkDiskForLayout() throws(Failure) {
        guard isReadOnly || disk.writes.isStalled, let diskTrouble else { return }
        throw Failure(
            .notInSync,
            "\(name(of: me)) cannot record layout \(newestTold.rawValue), for its disk is \(diskTrouble.rawValue): ask another node"
        )
    }

    /// Passes on or refuses a write that the own disk stands in the way of. False where it is to be tried here.
    func avoidDisk(_ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects) -> Bool {
        guard !diskTakesMore || disk.reads.isStalled else { return false }
        let othersWillDo = coordination.owners(where: isWell) >= coordination.plan.options.asked.most
        switch coordination.target {
        case .door where othersWillDo, .connection where othersWillDo:
            startForward(coordination, slot, now, &effects)
        // A store that is read-only tells why itself.
        case _ where disk.isBacklogged, .member where othersWillDo && !isReadOnly:
            let failure = Failure(.overloaded, "nothing was written: the disk of \(name(of: me)) does not keep up")
            reject(coordination, slot, failure, now, &effects)
        default: return false
        }
        return true
    }
}
