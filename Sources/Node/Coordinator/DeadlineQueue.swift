// The deadlines of requests in progress, as a binary heap: deadlines come nearly in order, so an insertion is O(1), unlike in a min-max
// heap. Most requests finish long before their deadline. Their entries are dropped lazily, or all at once when they are the majority.

import CoteriePrimitives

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

    private var heap: [Entry] = []
    private var inserted: UInt64 = 0

    var earliest: Instant? { heap.first?.at }
    var count: Int { heap.count }

    /// O(log n).
    mutating func insert(_ request: UInt64, at instant: Instant) {
        inserted += 1
        heap.append(Entry(at: instant, sequence: inserted, request: request))
        siftUp(heap.count - 1)
    }

    /// Takes the earliest request whose deadline is not after `now`. O(log n).
    mutating func popDue(at now: Instant) -> UInt64? {
        guard let first = heap.first, first.at <= now else { return nil }
        removeFirst()
        return first.request
    }

    /// Also drops finished requests: after nil is returned, `earliest` belongs to a live request. Amortised O(log n).
    mutating func popDue(at now: Instant, isLive: (UInt64) -> Bool) -> UInt64? {
        while let first = heap.first, !isLive(first.request) { removeFirst() }
        return popDue(at: now)
    }

    private mutating func removeFirst() {
        let last = heap.removeLast()
        if !heap.isEmpty {
            heap[0] = last
            siftDown(0)
        }
    }

    /// Drops the entries of finished requests if there are many. Amortised O(1) per insertion.
    mutating func prune(live: Int, isLive: (UInt64) -> Bool) {
        guard heap.count > 1024, heap.count > 3 * live else { return }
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
