// A look-up in the index follows five references, each to memory that the one before has named. Taken level by level for several keys,
// they wait for that memory side by side.

import CoteriePrimitives

/// How far the look-up of one key has been prefetched. Its places are guesses, but always of something that is there.
struct Descent {
    /// What is asked for, in this order. Each level reads what the one before has asked for.
    enum Level {
        case branches, heads, reference, slots, cell
    }

    /// See `Access.key`.
    let key: Range<Int>
    /// Among the groups that have an index.
    let group: Int
    var branch = 0
    var page = 0
}

extension GroupIndex {
    /// Of an index that has keys.
    @inline(__always)
    func prefetch(_ level: Descent.Level, of key: UnsafeRawBufferPointer, _ descent: inout Descent) {
        switch level {
        case .branches:
            heads.prefetch()
            branches.prefetch(bytes: MemoryLayout<Branch>.stride)
        case .heads:
            descent.branch = heads.likelyPlace(for: key)
            branches[descent.branch].prefetchHeads()
        case .reference:
            descent.page = branches[descent.branch].prefetchReference(for: key)
        case .slots: branches[descent.branch].prefetchSlots(of: descent.page)
        case .cell:
            branches[descent.branch].pages[descent.page].bytes.withUnsafeBytes { PageView($0).prefetchCell(of: key) }
        }
    }
}
