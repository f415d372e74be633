// The deadlines of requests in progress. Most come in order, and join a queue; the others join a binary heap. Most requests finish long
// before their deadline. Their entries are dropped lazily, or all at once when they are the majority.

import CoteriePrimitives
import DequeModule

/// Deadlines with their request ids, the earliest first. Ties are broken by insertion order.
struct DeadlineQueue {
    private struct Entry {
        let at: Instant
        let sequence: UInt64
        let request: UInt64

        static func before(_ a: Entry, _ b: Entry) -> Bool {
            a.at != b.at ? a.at < b.at : a.sequence < b.sequence
        }
    }

    private var inOrder: Deque<Entry> = []
    private var heap: [Entry] = []
    private var inserted: UInt64 = 0

    var earliest: Instant? { first?.at }
    var count: Int { inOrder.count + heap.count }

    private var isHeapFirst: Bool { !heap.isEmpty && (inOrder.isEmpty || Entry.before(heap[0], inOrder[0])) }
    private var first: Entry? { isHeapFirst ? heap[0] : inOrder.first }

    /// O(1) for the latest deadline, and otherwise O(log n).
    mutating func insert(_ request: UInt64, at instant: Instant) {
        inserted += 1
        let entry = Entry(at: instant, sequence: inserted, request: request)
        guard let last = inOrder.last, instant < last.at else { return inOrder.append(entry) }
        heap.append(entry)
        siftUp(heap.count - 1)
    }

    /// Takes the earliest request whose deadline is not after `now`. O(log n).
    mutating func popDue(at now: Instant) -> UInt64? {
        guard let first, first.at <= now else { return nil }
        removeFirst()
        return first.request
    }

    /// Also drops finished requests: after nil is returned, `earliest` belongs to a live request. Amortised O(log n).
    mutating func popDue(at now: Instant, isLive: (UInt64) -> Bool) -> UInt64? {
        while let first, !isLive(first.request) { removeFirst() }
        return popDue(at: now)
    }

    private mutating func removeFirst() {
        guard isHeapFirst else { return inOrder.removeFirst(1) }
        let last = heap.removeLast()
        if !heap.isEmpty {
            heap[0] = last
            siftDown(0)
        }
    }

    /// Drops the entries of finished requests if there are many. Amortised O(1) per insertion.
    mutating func prune(live: Int, isLive: (UInt64) -> Bool) {
        guard count > 1024, count > 3 * live else { return }
        inOrder.removeAll { !isLive($0.request) }
        heap.removeAll { !isLive($0.request) }
        for index in stride(from: heap.count / 2, through: 0, by: -1) { siftDown(index) }
    }

    private mutating func siftUp(_ start: Int) {
        var index = start
        while index > 0 {
            let parent = (index - 1) / 2
            guard Entry.before(heap[index], heap[parent]) else { return }
            heap.swapAt(index, parent)
            index = parent
        }
    }

    private mutating func siftDown(_ start: Int) {
        var index = start
        while true {
            var least = index
            for child in 2 * index + 1 ..< 2 * index + 3
            where child < heap.count && Entry.before(heap[child], heap[least]) {
                least = child
            }
            guard least != index else { return }
            heap.swapAt(index, least)
            index = least
        }
    }
}
