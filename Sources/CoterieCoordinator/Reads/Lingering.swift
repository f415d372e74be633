// Reads that are answered, and stay for late answers to repair stale replicas. Nobody waits for them, so while an owner is silent only
// a limit keeps them few.

import CoterieNodeBase

/// How many they are, and how much their objects take.
struct Lingering {
    private(set) var count = 0
    private var bytes = 0

    func hasRoom(_ settings: ReplicationSettings) -> Bool {
        count < settings.maxLingeringReads && bytes < settings.maxLingeringBytes
    }

    mutating func add(bytes more: Int) { (count, bytes) = (count + 1, bytes + more) }
    mutating func remove(bytes fewer: Int) { (count, bytes) = (count - 1, bytes - fewer) }
}
