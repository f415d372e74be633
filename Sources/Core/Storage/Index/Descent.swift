// A look-up in the index follows five references, each to memory that the one before has named. Taken level by level for several keys,
// they wait for that memory side by side.

import CoteriePrimitives

/// How far the look-up of one key has been prefetched. Its places are guesses, but of something that is there until the index changes.
struct Descent {
    /// What is asked for, in this order. Each level reads what the one before has asked for.
    enum Level {
        case branches, heads, reference, slots, cell
    }

    /// See `Access.key`.
    let key: Range<Int>
    /// Among the groups that have an index.
    let group: Int
    let isWrite: Bool
    /// Where the key's record lies among the recent ones.
    var recentRecord: Int?
    /// Whether its places are those that the key had at its last write: nothing is searched then.
    var isRemembered = false
    var branch = 0
    var page = 0
    var slot = 0

    /// To a page that is there.
    @inline(__always)
    mutating func go(to place: IndexPlace) {
        (branch, page, slot, isRemembered) = (place.branch, place.page, place.slot, true)
    }
}

extension GroupIndex {
    /// Whether the key is where a descent has ended, whatever has changed since.
    @inline(__always)
    func has(_ key: UnsafeRawBufferPointer, at descent: Descent) -> Bool {
        guard descent.branch < branches.count, descent.page < branches[descent.branch].count else { return false }
        return branches[descent.branch].pages[descent.page].bytes.withUnsafeBytes {
            descent.slot < PageView($0).count && PageView($0).compareKey(at: descent.slot, with: key) == 0
        }
    }

    /// It reads what the level `branches` has asked for.
    @inline(__always)
    func hasPage(of place: IndexPlace) -> Bool {
        place.branch < branches.count && branches[place.branch].hasPage(place.page)
    }

    /// Of an index that has keys.
    @inline(__always)
    func prefetch(_ level: Descent.Level, of key: UnsafeRawBufferPointer, _ descent: inout Descent) {
        switch level {
        case .branches:
            heads.prefetch()
            branches.prefetch(bytes: MemoryLayout<Branch>.stride)
        case .heads where descent.isRemembered: branches[descent.branch].prefetchReference(to: descent.page)
        case .reference where descent.isRemembered: break
        case .slots where descent.isRemembered: branches[descent.branch].prefetchSlot(descent.slot, of: descent.page)
        case .heads:
            descent.branch = heads.likelyPlace(for: key)
            branches[descent.branch].prefetchHeads()
        case .reference:
            descent.page = branches[descent.branch].prefetchReference(for: key)
        case .slots: branches[descent.branch].prefetchSlots(of: descent.page)
        case .cell:
            descent.slot = branches[descent.branch].pages[descent.page].bytes.withUnsafeBytes {
                PageView($0).prefetchCell(of: key, likelyAt: descent.isRemembered ? descent.slot : .max)
            }
        }
    }
}
