// The lost records of one replica that wait to be read from the other owners, and the loss that they belong to.
//
// A bad sector or a missing segment takes many records, which are found one by one. They count as one loss until all have been dealt
// with and none has been found for some ticks.

import CoteriePrimitives
import DequeModule

/// The queue and the pace of restoring lost records (NodeMachine+Restoring.swift).
struct LostRecordQueue {
    /// A read of all owners that is under way.
    struct Read {
        let slot: UInt64
        let key: ObjectKey
        let machine: ReadMachine
    }

    private static let widestWindow = 128
    /// The window is sized so that about this many bytes of objects are under way.
    private static let windowBytes = 2 << 20
    /// The longest wait, in ticks, before postponed keys are tried again.
    private static let longestPause = 16
    /// A loss is over after this many ticks without work.
    private static let quietTicks = 3
    /// This many lost records suggest that there are more: the store is searched for them.
    private static let lossesPerSearch = 4

    private var queue: Deque<ObjectKey> = []
    /// Keys that an owner did not answer for.
    private var postponed: [ObjectKey] = []
    var reads: [Read] = []
    /// How many reads may be under way.
    private var window = 1
    private var pause = 1
    private var ticksWaited = 0
    /// Records of the current loss; 0: there is none.
    private(set) var found = 0
    private var foundSinceSearch = 0
    /// The files in which the current loss has been reported.
    private var files: Set<String> = []
    /// `NodeMachine.losses` when the current identity began: it has minted on no record that was found lost until then.
    var lossesAtRenewal: UInt64 = 0

    var hasWork: Bool { !queue.isEmpty || !reads.isEmpty }

    /// Queues a key. Returns whether it is the first record of this loss in its file.
    mutating func add(_ key: ObjectKey, in file: String) -> Bool {
        queue.append(key)
        found += 1
        foundSinceSearch += 1
        ticksWaited = 0
        return files.insert(file).inserted
    }

    mutating func next() -> ObjectKey? { reads.count < window ? queue.popFirst() : nil }

    mutating func postpone(_ key: ObjectKey) { postponed.append(key) }

    /// Records have come back, the largest with this many bytes.
    mutating func restored(largest bytes: Int) {
        window = max(1, min(2 * window, Self.widestWindow, Self.windowBytes / max(1, bytes)))
        hurry()
    }

    /// Postponed keys are tried at the next tick.
    mutating func hurry() { pause = 1 }

    /// Whether to begin a search of the store now. Records that a running search finds do not call for another.
    mutating func wantsSearch(isSearching: Bool) -> Bool {
        let isWanted = !isSearching && foundSinceSearch >= Self.lossesPerSearch
        if isSearching || isWanted { foundSinceSearch = 0 }
        return isWanted
    }

    /// A tick of anti-entropy. Where the loss is over, returns how many records it took.
    mutating func tick(isSearching: Bool) -> Int? {
        guard found > 0, !hasWork else { return nil }
        ticksWaited += 1
        if !postponed.isEmpty {
            guard ticksWaited >= pause else { return nil }
            queue.append(contentsOf: postponed)
            (postponed, pause, ticksWaited) = ([], min(2 * pause, Self.longestPause), 0)
            return nil
        }
        guard !isSearching, ticksWaited >= Self.quietTicks else { return nil }
        defer { (found, files, window) = (0, [], 1) }
        return found
    }
}
