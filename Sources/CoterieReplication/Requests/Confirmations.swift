// Reads that need no more than another owner's word: which keys are asked about together, and what became of each.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// The questions to other owners whether they hold the same (NodeMachine+Confirming.swift).
struct Confirmations {
    /// A read whose own replica has answered. A class: it goes from hand to hand.
    final class Read {
        let request: ClientRequest
        /// Nobody: it is answered, and looks for stale replicas only.
        let target: ReplyTarget
        let plan: RequestPlan
        /// What the own replica has; empty: nothing.
        let object: CausalObject
        let started: Instant
        let deadline: Instant

        init(
            _ request: ClientRequest, for target: ReplyTarget, _ plan: RequestPlan, _ object: CausalObject,
            started: Instant, deadline: Instant
        ) {
            self.request = request
            self.target = target
            self.plan = plan
            self.object = object
            self.started = started
            self.deadline = deadline
        }

        /// The same for nobody, who waits no longer than this.
        func forRepair(within timeout: TimeSpan) -> Read {
            Read(request, for: .none, plan, object, started: started, deadline: min(deadline, started + timeout))
        }
    }

    enum Entry {
        case read(Read)
        /// It has become a request like any other, which this node began without the key, or with it.
        case request(UInt64, isAbsent: Bool)
        case settled
    }

    /// All that one owner is asked in one message.
    struct Question {
        let owner: MemberNumber
        /// When it was begun: the own round, and how many lost records were known.
        let round: UInt64
        let losses: UInt64
        var entries: [Entry] = []
        var keys: [Confirm.Key] = []
        var keyBytes = 0
        /// Of the least patient read, and of the most patient one.
        var earliest = Instant(nanoseconds: .max)
        var deadline = Instant(nanoseconds: 0)
        /// When it left, and when it counts as late.
        var sent = Instant(nanoseconds: 0)
        var due = Instant(nanoseconds: 0)

        init(to owner: MemberNumber, round: UInt64, losses: UInt64) {
            self.owner = owner
            self.round = round
            self.losses = losses
            entries.reserveCapacity(16)
            keys.reserveCapacity(16)
        }

        /// One frame has to hold them, and what differs of them comes back in another.
        var isFull: Bool { entries.count >= 1_024 || keyBytes >= 64 << 10 }

        mutating func add(_ read: Read, as key: consuming Confirm.Key) {
            keyBytes += key.bytes
            earliest = min(earliest, read.deadline)
            deadline = max(deadline, read.deadline)
            keys.append(key)
            entries.append(.read(read))
        }
    }

    /// Those of this tick.
    var open: [Question] = []
    var sent: SlotTable<Question>
    /// When questions count as late; some are answered.
    var late = DeadlineQueue()
    /// Reads that wait for their answer; reads that are answered.
    var waiting = 0
    var lingering = Lingering()
    /// Until then reads go the usual way.
    private(set) var restsUntil = Instant(nanoseconds: 0)
    /// Grows while more than a fifth of the records that are read lie on disk.
    private var misses = 0

    init(life: UInt64) { sent = SlotTable(life: life) }

    /// Where many records lie on disk, those of other owners do too, and a question in between only costs time.
    mutating func foundOnDisk(at now: Instant) {
        if misses >= 16 { restsUntil = now + .milliseconds(100) } else { misses += 4 }
    }

    mutating func foundInMemory() { misses = max(0, misses - 1) }

    /// It belongs to a question from now on.
    mutating func count(_ read: Read) {
        if read.target == .none { lingering.add(bytes: read.object.memory) } else { waiting += 1 }
    }

    /// It belongs to no question any more.
    mutating func forget(_ read: Read) {
        if read.target == .none { lingering.remove(bytes: read.object.memory) } else { waiting -= 1 }
    }
}
