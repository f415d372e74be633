// An answered read *lingers* for late answers, so that stale replicas are repaired. No client waits for such reads, so only a limit bounds
// them while an owner is silent.

import CoterieNodeBase

/// The number of lingering reads, and the memory of their objects.
struct Lingering {
    private(set) var count = 0
    private var bytes = 0

    func hasRoom(_ settings: ReplicationSettings) -> Bool {
        count < settings.maxLingeringReads && bytes < settings.maxLingeringBytes
    }

    mutating func add(bytes more: Int) { (count, bytes) = (count + 1, bytes + more) }
    mutating func remove(bytes fewer: Int) { (count, bytes) = (count - 1, bytes - fewer) }
}
