// A bad sector or a missing segment takes many records, which are found one by one. They count as one loss until repair has dealt
// with all of them.

import CoteriePrimitives

/// The keys whose records cannot be read, until something is stored over them.
package struct LostRecords {
    /// Each with the number of its finding.
    private var numbers: [ObjectKey: UInt64] = [:]
    /// How many this incarnation has found.
    package private(set) var found: UInt64 = 0
    package private(set) var foundInPresentLoss = 0
    /// `found` when the present identity began.
    private var foundAtRenewal: UInt64 = 0
    /// The files in which the present loss has been logged.
    private var files: Set<String> = []

    package var count: Int { numbers.count }
    package var keys: [ObjectKey] { Array(numbers.keys) }

    package func contains(_ key: ObjectKey) -> Bool { !numbers.isEmpty && numbers[key] != nil }

    /// Whether the key's record was already known to be lost when `found` had this value.
    package func wasKnown(_ key: ObjectKey, at found: UInt64) -> Bool { numbers[key].map { $0 <= found } ?? false }

    /// Whether the present identity may have minted on the record before it was lost.
    func isSinceRenewal(_ key: ObjectKey) -> Bool { !wasKnown(key, at: foundAtRenewal) }

    /// Returns whether this is the first record of the present loss in its file.
    mutating func add(_ key: ObjectKey, in file: String) -> Bool {
        found += 1
        foundInPresentLoss += 1
        numbers[key] = found
        return files.insert(file).inserted
    }

    package mutating func remove(_ key: ObjectKey) { if !numbers.isEmpty { numbers[key] = nil } }
    mutating func identityIsRenewed() { foundAtRenewal = found }

    mutating func endLoss() -> Int {
        files = []
        return exchange(&foundInPresentLoss, with: 0)
    }
}
