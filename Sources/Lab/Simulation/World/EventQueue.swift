// What will happen, ordered by (time, sequence): a short sorted list for what comes soon, and a heap of four-way branches
// for timers. Events are small structs without references, and cost no allocation. The sequence number breaks ties in the
// order of insertion: equal seeds give equal runs.
//
// Events are never taken out before their time. Each carries what its subject needs to see that it is out of date (the
// life of a process, the serial number of a timer), and then nothing happens.

import BasicContainers

/// One thing that will happen at a virtual time.
struct Event {
    enum Kind: UInt8 {
        /// A node handles what has come to it.
        case tick
        /// A node's timer runs out; `detail` is the timer's serial number.
        case nodeTimer
        /// A piece of disk work is done; `detail` is its serial number.
        case disk
        /// The first segment on its way to a socket has arrived.
        case deliver
        /// What was written to a socket, and was in no hurry, leaves.
        case linger
        /// The process sees that the connection of its socket is no more.
        case notice
        /// A member tries to reach another; `detail` is the other's index.
        case dial
        /// A client's timer runs out; `detail` is the timer's serial number.
        case clientTimer
        /// Anything else; `detail` names a closure of the world.
        case action
    }

    let time: Int64
    let sequence: UInt64
    let kind: Kind
    /// A process or a socket.
    let subject: UInt32
    let detail: UInt64

    /// Time, which is never negative, and sequence as one number: compared without a branch that could be guessed wrong.
    @inline(__always)
    fileprivate var rank: UInt128 { UInt128(UInt64(bitPattern: time)) << 64 | UInt128(sequence) }

    @inline(__always)
    static func before(_ a: Event, _ b: Event) -> Bool {
        a.rank < b.rank
    }
}

/// The events that are due, the earliest first.
struct EventQueue: ~Copyable {
    /// Most events that wait are timers, and most that happen are none: these pass through a short list, the earliest last.
    private var soon = RigidArray<Event>(capacity: 32)
    /// Timers, and what the list has no room for.
    private var later = EventHeap()
    /// How many were ever inserted.
    private(set) var inserted: UInt64 = 0

    var count: Int { soon.count + later.count }
    var earliest: Int64? { isSoonNext ? soon[soon.count - 1].time : later.first?.time }

    private var isSoonNext: Bool { !soon.isEmpty && soon[soon.count - 1].rank < later.first?.rank ?? .max }

    /// O(log n).
    mutating func push(_ kind: Event.Kind, _ subject: Int, detail: UInt64 = 0, at time: Int64) {
        inserted += 1
        let event = Event(
            time: time, sequence: inserted, kind: kind, subject: UInt32(truncatingIfNeeded: subject), detail: detail)
        switch kind {
        case .tick, .disk, .deliver:
            guard !soon.isFull else { return later.push(event) }
            // Its turn comes after all of its time: they were inserted before.
            var place = soon.count
            soon.append(event)
            while place > 0, soon[place - 1].time <= time {
                soon[place] = soon[place - 1]
                place -= 1
            }
            soon[place] = event
        default: later.push(event)
        }
    }

    /// O(log n).
    mutating func pop() -> Event? { isSoonNext ? soon.popLast() : later.pop() }
}

private struct EventHeap {
    private var heap: ContiguousArray<Event> = []

    var count: Int { heap.count }
    var first: Event? { heap.first }

    mutating func push(_ event: Event) {
        heap.append(event)
        heap.withUnsafeMutableBufferPointer { heap in
            var place = heap.count - 1
            while place > 0 {
                let parent = (place - 1) / 4
                guard Event.before(event, heap[parent]) else { break }
                heap[place] = heap[parent]
                place = parent
            }
            heap[place] = event
        }
    }

    /// O(log n).
    mutating func pop() -> Event? {
        guard let first = heap.first, let last = heap.popLast() else { return nil }
        guard !heap.isEmpty else { return first }
        heap.withUnsafeMutableBufferPointer { heap in
            var place = 0
            while true {
                let child = 4 * place + 1
                guard child < heap.count else { break }
                // Where there are fewer than four, the last one stands for the others.
                let end = heap.count &- 1
                let (second, third, fourth) = (min(child &+ 1, end), min(child &+ 2, end), min(child &+ 3, end))
                let left = Event.before(heap[second], heap[child]) ? second : child
                let right = Event.before(heap[fourth], heap[third]) ? fourth : third
                let least = Event.before(heap[right], heap[left]) ? right : left
                guard Event.before(heap[least], last) else { break }
                heap[place] = heap[least]
                place = least
            }
            heap[place] = last
        }
        return first
    }
}
