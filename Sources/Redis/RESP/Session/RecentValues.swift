// A cache of bounded size in two generations. It drops what was not used for longest, roughly, without keeping a list.

/// The values that were stored or found lately.
struct RecentValues<Key: Hashable, Value> {
    private var young: [Key: (value: Value, bytes: Int)] = [:]
    private var old: [Key: (value: Value, bytes: Int)] = [:]
    private var youngBytes = 0
    private let limit: Int

    /// About what an entry takes beside the bytes that are given for it.
    private static var bytesOfEntry: Int { 256 }

    /// - Parameter limit: the bytes of both generations together.
    init(limit: Int) { self.limit = limit }

    mutating func find(_ key: Key) -> Value? {
        if let entry = young[key] { return entry.value }
        guard let entry = old.removeValue(forKey: key) else { return nil }
        store(entry.value, bytes: entry.bytes, for: key)
        return entry.value
    }

    mutating func store(_ value: Value, bytes: Int, for key: Key) {
        if let replaced = young.removeValue(forKey: key) { youngBytes -= replaced.bytes + Self.bytesOfEntry }
        if youngBytes + bytes + Self.bytesOfEntry > limit / 2 { (old, young, youngBytes) = (young, [:], 0) }
        young[key] = (value, bytes)
        youngBytes += bytes + Self.bytesOfEntry
    }

    mutating func removeAll() { self = Self(limit: limit) }
}
