// What the live dots of a key of the type redis come to.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

/// A key, decoded: what a command asks for is looked up, and the whole is only put together where it is wanted.
public struct RedisState: Sendable {
    struct Live {
        let dot: Dot
        let entry: RedisEntry
    }

    /// Ascending by dot; without notes and leftovers, which outlast a removal.
    private(set) var live: [Live] = []
    /// Nil where nothing is there.
    public private(set) var family: RedisFamily?
    /// Whether entries of other families are hidden behind it.
    private(set) var isMixed = false
    /// Of each tally that is selected what was taken of it last.
    private(set) var taken: [Dot: RedisTaken] = [:]
    /// The family of which fields or members may have been left out.
    private(set) var abridged: RedisFamily?

    /// Decodes what is selected, and enough else to tell the key's family and end: of what is not selected one entry at least, so that
    /// the key is still there when all that is selected is taken away. O(live dots) at worst.
    public init(_ object: CausalObject, _ selection: RedisSelection = .all) throws(TypeFault) {
        let object = RedisUnion.withoutRemoved(object)
        // Of a string the outline is all but the notes that nobody needs.
        let isWhole = selection.names == nil && RedisUnion.possibleFamilies(in: object) != 0
        let names = NameTable(selection.names ?? [])
        if isWhole { live.reserveCapacity(object.siblings.count) }
        let siblings = isWhole ? object.siblings : RedisUnion.candidates(in: object, named: names)
        var hasNotes = !isWhole && RedisUnion.hasNotesAside(object)
        for page in siblings.pages {
            for slot in page.indices {
                let unwanted = page[slot].payload.withUnsafeReadableBytes {
                    isWhole ? nil : RedisUnion.family(in: $0, unlessIn: names)
                }
                if let unwanted {
                    if unwanted == abridged { continue }
                    abridged = abridged ?? unwanted
                } else if page[slot].isNote {
                    hasNotes = true
                    continue
                } else if page[slot].isLeftover {
                    continue
                }
                live.append(Live(dot: page[slot].dot, entry: try RedisEntry(page[slot])))
            }
        }
        if hasNotes {
            taken = try RedisNotes.taken(
                by: isWhole ? RedisNotes.all(in: object) : RedisUnion.notes(in: object, about: siblings, named: names))
        }
        findFamily()
    }

    /// Leaves out what fits.
    mutating func remove(where isRemoved: (Live) -> Bool) {
        live.removeAll(where: isRemoved)
        findFamily()
    }

    private mutating func findFamily() {
        (family, isMixed) = (nil, false)
        for place in live.indices {
            guard let next = live[place].entry.family, next != family else { continue }
            (family, isMixed) = (min(family ?? next, next), family != nil)
        }
    }

    /// Until when the key is there; nil: for ever. Of concurrent lifetimes the longest counts.
    public var until: WallTime? { RedisTTL(self).until }

    /// Whether the key's lifetime is over.
    public func hasEnded(at time: WallTime) -> Bool { until.map { $0 <= time } ?? false }

    /// Whether a client finds anything.
    public func isThere(at time: WallTime) -> Bool { family != nil && !hasEnded(at: time) }

    /// What a cell holds. O(live dots).
    func reading(of cell: RedisCell) -> RedisReading {
        var reading = RedisReading()
        for each in live { if each.entry.cell == cell { add(each, to: &reading) } }
        return reading
    }

    /// All cells of a family whose names are wanted, ascending by name. O(n log n).
    func readings(
        of family: RedisFamily, where isWanted: (ByteBuffer) -> Bool = { _ in true }
    ) -> [(name: ByteBuffer, reading: RedisReading)] {
        var (names, places): ([ByteBuffer], [Int]) = ([], [])
        for place in live.indices {
            guard let cell = live[place].entry.cell, cell.family == family, isWanted(cell.name) else { continue }
            names.append(cell.name)
            places.append(place)
        }
        var readings: [(name: ByteBuffer, reading: RedisReading)] = []
        for index in names.order() {
            if readings.last?.name != names[index] { readings.append((names[index], RedisReading())) }
            add(live[places[index]], to: &readings[readings.count - 1].reading)
        }
        return readings
    }

    private func add(_ each: Live, to reading: inout RedisReading) {
        switch each.entry {
        case .assigned(_, let value, let time, let until, _):
            reading.offer(.init(dot: each.dot, value: value, time: time, until: until))
        case .tally(_, let number, let origin):
            let dot = Dot(each.dot.replica, origin ?? each.dot.counter)
            reading.add(number, without: taken[dot]?.number ?? .zero)
        case .member, .sketch, .sketchFolding, .taken, .lifetime, .mark, .continuation, .list, .tree, .leftover: break
        }
    }

    /// What a string or a field is to its readers; nil where it is not there. O(live dots).
    public func text(of cell: RedisCell) -> ByteBuffer? { reading(of: cell).text }
    public func score(of member: ByteBuffer) -> Double? { reading(of: .score(member)).score }
    public func hasMember(_ name: ByteBuffer) -> Bool {
        live.contains { if case .member(name, _) = $0.entry { true } else { false } }
    }

    var members: [ByteBuffer] {
        live.compactMap { if case .member(let member, _) = $0.entry { member } else { nil } }.ascending()
    }

    var sketch: DistinctSketch {
        var all = DistinctSketch()
        for each in live {
            switch each.entry {
            case .sketch(let sketch, _), .sketchFolding(.fold(_, let sketch)): all.merge(sketch)
            default: break
            }
        }
        return all
    }
}

/// What one cell holds: what was assigned last, and what was added to it.
struct RedisReading {
    struct Assignment {
        let dot: Dot
        let value: ByteBuffer
        let time: HybridTime
        let until: WallTime?

        var precedence: ValueRank { ValueRank(time, of: dot) }
    }

    private(set) var assignment: Assignment?
    /// Nil without a tally. Wraps around where hostile tallies are beyond all numbers, so that their order never matters.
    private var added: Int128?
    private(set) var isThere = false

    /// Assignments come in the order of their dots.
    fileprivate mutating func offer(_ assignment: Assignment) {
        isThere = true
        if let known = self.assignment, assignment.precedence < known.precedence { return }
        self.assignment = assignment
    }

    fileprivate mutating func add(_ number: RedisNumber, without taken: RedisNumber) {
        isThere = true
        added = (added ?? 0) &+ (number.units - taken.units)
    }

    /// What a string or a field is to its readers; nil where it is not there. Additions to what is no number do not show.
    var text: ByteBuffer? { isThere ? Self.text(assignment?.value, plus: added) : nil }

    /// Any addition, also of zero, leaves the number in its usual form.
    static func text(_ assigned: ByteBuffer?, plus added: Int128?) -> ByteBuffer {
        guard let assigned else { return ByteBuffer(string: RedisNumber(sum: added ?? 0).description) }
        guard let added, let base = RedisNumber(assigned) else { return assigned }
        return ByteBuffer(string: RedisNumber(sum: base.units &+ added).description)
    }

    /// The same of a score.
    var score: Double? {
        guard isThere else { return nil }
        let bits: UInt64 = assignment?.value.getInteger(at: assignment?.value.readerIndex ?? 0) ?? 0
        return Self.score(Double(bitPattern: bits), plus: added ?? 0)
    }

    static func score(_ assigned: Double, plus added: Int128) -> Double {
        added == 0 ? assigned : assigned + RedisNumber(sum: added).double
    }
}

extension RedisEntry {
    var isSketchFolding: Bool { if case .sketchFolding = self { true } else { false } }

    var cell: RedisCell? {
        switch self {
        case .assigned(let cell, _, _, _, _), .tally(let cell, _, _): cell
        case .member, .sketch, .sketchFolding, .taken, .lifetime, .mark, .continuation, .list, .tree, .leftover: nil
        }
    }
}
