// Most records of a segment that is compacted are dead, and to look each one up in the index takes as long as it did to write it. One walk
// through the index finds those that are not, and only they are read.
//
// What must hold: each record that is alive at the search's end is found. None comes alive in a sealed segment, so the index may
// change between the steps.

import CoteriePrimitives

/// Where the live records of a segment lie, for compaction.
struct Survivors {
    /// To pass a key of the index takes less than to read so many bytes of a segment.
    private static let bytesForKey = 8

    private let segment: UInt32
    private let stepBytes: Int
    private var unsearched: [Group]
    /// By the stretch of `stepBytes` in which they begin, so that each step sorts its own.
    private var stretches: [[Range<Int>]]
    /// The first of those that is not begun, and what is left of the one before it, in order.
    private var nextStretch = 0
    private var current: ArraySlice<Range<Int>> = []

    /// Nil where the index is so large that the segment is better read whole.
    init?(of segment: Segment, _ index: KeyIndex, metadata: [String: MetadataRecord], stepBytes: Int) {
        guard Self.bytesForKey * index.count <= segment.length / 2 else { return nil }
        self.segment = segment.number
        self.stepBytes = stepBytes
        unsearched = index.groups
        stretches = Array(repeating: [], count: segment.length / stepBytes + 1)
        for record in metadata.values { note(record.location) }
    }

    var areFound: Bool { unsearched.isEmpty }

    /// One step of the search: whole groups, until it has taken as long as one that reads. Returns the bytes that it is worth.
    mutating func search(_ index: KeyIndex) -> Int {
        var worth = 0
        while worth < stepBytes, let group = unsearched.popLast() {
            worth += Self.bytesForKey * index.count(in: group)
            index.visitLocations(in: group) { note($0) }
        }
        return worth
    }

    /// From the first one at or behind an offset to the end of the last one in its stretch; nil where none is left. Those before it
    /// are forgotten.
    mutating func next(from offset: Int) -> Range<Int>? {
        while true {
            current = current.drop { $0.lowerBound < offset }
            if let first = current.first, let last = current.last { return first.lowerBound ..< last.upperBound }
            guard nextStretch < stretches.count else { return nil }
            current = stretches[nextStretch].sorted { $0.lowerBound < $1.lowerBound }[...]
            nextStretch += 1
        }
    }

    @inline(__always)
    private mutating func note(_ location: Location) {
        guard location.segment == segment else { return }
        // A file that has become shorter has some behind its end.
        let start = Int(location.offset)
        stretches[min(start / stepBytes, stretches.count - 1)].append(start ..< start + Int(location.length))
    }
}
