// For each replica the last event that was seen: the summary that an object carries as its context.
//
// It is exact, not an approximation, because within one incarnation a replica's knowledge of each key only grows: who
// has seen its event 7 has seen all its earlier events of that key (Rules, section 4, rule 1). Parker et al.,
// "Detection of mutual inconsistency in distributed systems" (1983).
//
// Most contexts have an entry for each of three owners. Three entries therefore lie inline, and only further ones in an array.

import CoteriePrimitives

/// For each replica that was seen the counter of its last event, ordered by replica.
public struct VersionVector: Hashable, Sendable {
    /// The first entries, ascending. The counter of an absent one is 0.
    @usableFromInline private(set) var first = Dot(absent: ())
    @usableFromInline private(set) var second = Dot(absent: ())
    @usableFromInline private(set) var third = Dot(absent: ())
    /// All further entries, ascending; never empty.
    @usableFromInline private(set) var rest: [Dot]?

    /// Nothing seen.
    @inlinable public init() {}

    /// What one has seen who has seen these dots and all that their replicas minted before them.
    @inlinable public init(_ dots: some Sequence<Dot>) {
        for dot in dots { observe(dot) }
    }

    /// Takes so many entries, which must ascend strictly by replica.
    @inline(__always)
    init<Failure>(count: Int, ascending next: () throws(Failure) -> Dot) throws(Failure) {
        if count > 0 { first = try next() }
        if count > 1 { second = try next() }
        if count > 2 { third = try next() }
        guard count > 3 else { return }
        var entries: [Dot] = []
        entries.reserveCapacity(count - 3)
        for _ in 3 ..< count { entries.append(try next()) }
        rest = entries
    }

    @inlinable public var isEmpty: Bool { first.counter == 0 }

    /// How many replicas have an entry.
    @inlinable @inline(__always) public var count: Int {
        third.counter != 0 ? 3 &+ (rest?.count ?? 0) : second.counter != 0 ? 2 : first.counter != 0 ? 1 : 0
    }

    /// The last event of the entry at `position`, in `0 ..< count`.
    @inlinable @inline(__always) public func dot(at position: Int) -> Dot {
        position == 0 ? first : position == 1 ? second : position == 2 ? third : (rest ?? [])[position &- 3]
    }

    /// The last counter that was seen of `replica`; 0 where none was. O(log count).
    @inlinable public subscript(_ replica: ReplicaID) -> UInt64 {
        @inline(__always) get {
            if first.replica == replica { return first.counter }
            if second.replica == replica { return second.counter }
            if third.replica == replica { return third.counter }
            return rest.map { Self.counter(of: replica, in: $0) } ?? 0
        }
    }

    /// Whether the event was seen.
    @inlinable @inline(__always) public func covers(_ dot: Dot) -> Bool { self[dot.replica] >= dot.counter }

    /// Whether the last event of each entry fits. It looks at the entries in their order.
    @inlinable @inline(__always) package func allSatisfy(_ fits: (Dot) -> Bool) -> Bool {
        for position in 0 ..< count where !fits(dot(at: position)) { return false }
        return true
    }

    /// Marks the event as seen, and with it all that its replica minted before.
    public mutating func observe(_ dot: Dot) {
        var dot = dot
        if Self.take(&dot, into: &first) || Self.take(&dot, into: &second) || Self.take(&dot, into: &third) { return }
        var entries = rest.take() ?? []
        let position = Self.position(of: dot.replica, in: entries)
        if position == entries.count || entries[position].replica != dot.replica {
            entries.insert(dot, at: position)
        } else if entries[position].counter < dot.counter {
            entries[position] = dot
        }
        rest = entries
    }

    /// True if the entry has taken the dot. Otherwise `dot` is what belongs behind the entry.
    @inline(__always)
    private static func take(_ dot: inout Dot, into entry: inout Dot) -> Bool {
        guard entry.counter == 0 || entry.replica == dot.replica else {
            if dot.replica < entry.replica { swap(&dot, &entry) }
            return false
        }
        if entry.counter < dot.counter { entry = dot }
        return true
    }

    @usableFromInline static func counter(of replica: ReplicaID, in entries: [Dot]) -> UInt64 {
        let position = position(of: replica, in: entries)
        return position < entries.count && entries[position].replica == replica ? entries[position].counter : 0
    }

    /// Where the first entry lies that is not below `replica`.
    private static func position(of replica: ReplicaID, in entries: [Dot]) -> Int {
        entries.indices.partitionPoint { entries[$0].replica < replica }
    }
}

extension VersionVector {
    /// The entries in the order of their replicas. Takes no memory of its own.
    public struct Entries: RandomAccessCollection, Sendable {
        @usableFromInline let vector: VersionVector
        @inlinable init(_ vector: VersionVector) { self.vector = vector }

        public var startIndex: Int { 0 }
        @inlinable public var endIndex: Int { vector.count }
        @inlinable public subscript(position: Int) -> (replica: ReplicaID, counter: UInt64) {
            let dot = vector.dot(at: position)
            return (dot.replica, dot.counter)
        }
    }

    @inlinable public var entries: Entries { Entries(self) }

    /// The last event of each entry, ascending.
    public var lastDots: [Dot] {
        var dots: [Dot] = []
        dots.reserveCapacity(count)
        for position in 0 ..< count { dots.append(dot(at: position)) }
        return dots
    }

    /// Traps, with the values, where the structure is broken: entries out of order, a counter out of range. O(count).
    public func checkInvariants() {
        precondition(rest.map { !$0.isEmpty && third.counter != 0 } ?? true, "entries lie behind a gap: \(self)")
        var previous: Dot?
        for dot in lastDots {
            precondition(dot.counter <= Dot.maximumCounter && dot.counter >= 1, "counter out of range: \(dot)")
            if let previous { precondition(previous.replica < dot.replica, "out of order: \(previous), \(dot)") }
            previous = dot
        }
    }
}

extension VersionVector: CustomStringConvertible {
    public var description: String {
        "{" + entries.map { "\($0.replica)≤\($0.counter)" }.joined(separator: ", ") + "}"
    }
}
