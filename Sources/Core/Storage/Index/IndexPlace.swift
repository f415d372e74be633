// Where a key was in its group's index, in four bytes. Other keys come and go: it is never more than a guess.

/// A branch, one of its pages, and one of that page's slots.
struct IndexPlace: Equatable {
    static let length = 4
    /// No branch has such a page.
    static let unknown = IndexPlace(bits: .max)

    let bits: UInt32

    @inline(__always) var branch: Int { Int(bits >> 16) }
    @inline(__always) var page: Int { Int(bits >> 8 & 0xff) }
    @inline(__always) var slot: Int { Int(bits & 0xff) }
}

extension IndexPlace {
    /// Of numbers that do not fit it is a wrong one.
    @inline(__always)
    init(branch: Int, page: Int, slot: Int) { bits = UInt32(truncatingIfNeeded: branch << 16 | page << 8 | slot) }
}
