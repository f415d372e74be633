// The indexed events of one identity. Each write adds one at every owner, and while an owner is away there are millions. So all keys share
// one array, and an event needs no allocation of its own.

import CoterieCausality
import CoteriePrimitives
import DequeModule
import NIOCore

/// Counters in ascending order, each with its key.
struct DotLane {
    private struct Entry {
        let counter: UInt64
        /// The key's range in `keys`.
        let key: Range<Int>
    }

    let replica: ReplicaID
    private var entries: Deque<Entry> = []
    /// The keys, in the order of their arrival. At most half of the bytes belong to forgotten events.
    private var keys: [UInt8] = []
    private var forgottenBytes = 0

    init(_ replica: ReplicaID) { self.replica = replica }

    var count: Int { entries.count }
    var first: UInt64? { entries.first?.counter }

    /// The size of entries and keys, without spare capacity.
    var bytes: Int { count * Self.bytesOfEntry + keys.count - forgottenBytes }

    private static let bytesOfEntry = 24

    /// Returns false if the counter is already indexed.
    mutating func insert(_ counter: UInt64, _ key: UnsafeRawBufferPointer) -> Bool {
        let entry = Entry(counter: counter, key: keys.count ..< keys.count + key.count)
        if let last = entries.last, counter <= last.counter {
            let place = place(of: counter)
            guard entries[place].counter != counter else { return false }
            entries.insert(entry, at: place)
        } else {
            if entries.isEmpty {
                // Reserve room for a few short keys, instead of growing with each.
                entries.reserveCapacity(8)
                keys.reserveCapacity(224)
            }
            entries.append(entry)
        }
        keys.append(contentsOf: key)
        return true
    }

    func entries(in counters: ClosedRange<UInt64>) -> some Sequence<(counter: UInt64, key: ByteBuffer)> {
        entries[place(of: counters.lowerBound) ..< place(of: counters.upperBound + 1)].lazy.map { [keys] in
            (counter: $0.counter, key: ByteBuffer(bytes: keys[$0.key]))
        }
    }

    func visit(_ body: (Dot, _ key: UnsafeRawBufferPointer) -> Void) {
        keys.withUnsafeBytes { keys in
            for entry in entries {
                body(Dot(replica, entry.counter), UnsafeRawBufferPointer(rebasing: keys[entry.key]))
            }
        }
    }

    /// - Parameter ranges: ascending.
    mutating func forget(_ ranges: [ClosedRange<UInt64>]) {
        guard let first, let last = ranges.last, first <= last.upperBound else { return }
        var next = 0
        forget(upTo: last.upperBound) { entry in
            while ranges[next].upperBound < entry.counter { next += 1 }
            return ranges[next].contains(entry.counter)
        }
    }

    mutating func forget(_ key: UnsafeRawBufferPointer, upTo last: UInt64) {
        forget(upTo: last) { [keys] in $0.key.count == key.count && keys[$0.key].elementsEqual(key) }
    }

    /// Tests each entry up to `last`, in order. Amortised O(tested entries).
    private mutating func forget(upTo last: UInt64, where isForgotten: (Entry) -> Bool) {
        let end = place(of: last + 1)
        var kept = 0
        for place in 0 ..< end {
            let entry = entries[place]
            if isForgotten(entry) {
                forgottenBytes += entry.key.count
            } else {
                if kept < place { entries[kept] = entry }
                kept += 1
            }
        }
        guard kept < end else { return }
        entries.removeSubrange(kept ..< end)
        if 2 * forgottenBytes > keys.count { compact() }
    }

    /// Frees the memory of forgotten entries. O(remaining entries).
    private mutating func compact() {
        var rest = DotLane(replica)
        if count > 0 {
            rest.entries.reserveCapacity(2 * count)
            rest.keys.reserveCapacity(2 * (keys.count - forgottenBytes))
        }
        visit { _ = rest.insert($0.counter, $1) }
        self = rest
    }

    /// The first place whose counter is not below the given one.
    private func place(of counter: UInt64) -> Int { entries.indices.partitionPoint { entries[$0].counter < counter } }

    func checkInvariants() {
        precondition(!entries.isEmpty, "\(replica) has a queue and no event in it")
        for (a, b) in zip(entries, entries.dropFirst()) {
            precondition(a.counter < b.counter, "out of order: \(replica) \(a.counter), \(b.counter)")
        }
        let live = entries.reduce(0) { $0 + $1.key.count }
        precondition(
            live + forgottenBytes == keys.count && forgottenBytes <= live,
            "of \(keys.count) bytes of keys \(live) are needed and \(forgottenBytes) forgotten")
    }
}
