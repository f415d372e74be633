// To answer with a whole collection, or to rank it. Decoding its entries into a `RedisState` would mostly count references.
//
// What must hold: it tells what `RedisValue` would.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

/// The different fields or members of one family, numbered in no order, with what they hold.
package struct RedisTable: Sendable {
    private(set) var names: NameTable
    /// By number; only of a hash.
    package private(set) var texts: [ByteBuffer] = []
    /// By number; only of a sorted set.
    private(set) var scores: [Double] = []

    /// What is known of a field or a score while entries are read.
    private struct Cell {
        var added: Int128?
        var assigned: ValueRank?

        /// Takes an assignment; false if an earlier one is shown instead.
        mutating func offer(_ precedence: ValueRank) -> Bool {
            if let assigned, precedence < assigned { return false }
            assigned = precedence
            return true
        }
    }

    /// O(live dots). Entries are read where they lie; it throws where one of this family makes no sense.
    package init(of family: RedisFamily, in object: CausalObject) throws(TypeFault) {
        let most = object.siblings.count
        names = NameTable(expecting: most)
        if family == .hash { texts.reserveCapacity(most) }
        if family == .sortedSet { scores.reserveCapacity(most) }
        var cells = Array(repeating: Cell(), count: family == .set ? 0 : most)
        let taken = try RedisNotes.taken(by: RedisNotes.all(in: object))
        for page in object.siblings.pages {
            for slot in page.indices {
                let dot = page[slot].dot
                let found: (Int, RedisEntry.Holding?)? = page[slot].payload.withUnsafeReadableBytes { payload in
                    guard case (family, let name)? = RedisEntry.name(in: payload) else { return nil }
                    return (names.insert(name), RedisEntry.holding(in: payload, under: dot))
                }
                guard let (number, holding) = found else { continue }
                switch holding {
                case nil: throw .malformed("a payload of the type redis: that of \(dot) holds no value")
                case .membership: break
                case .text(let start, let time):
                    guard cells[number].offer(ValueRank(time, of: dot)) else { continue }
                    texts.put(page[slot].behind(head: start).payload, at: number)
                case .score(let score, let time):
                    if cells[number].offer(ValueRank(time, of: dot)) { scores.put(score, at: number) }
                case .tally(let sum, let origin):
                    let added = sum.units - (taken[origin]?.number.units ?? 0)
                    cells[number].added = (cells[number].added ?? 0) &+ added
                    if family == .hash, number == texts.count { texts.append(ByteBuffer()) }
                    if family == .sortedSet, number == scores.count { scores.append(0) }
                }
            }
        }
        addTallies(of: cells)
    }

    private mutating func addTallies(of cells: [Cell]) {
        for number in texts.indices where cells[number].added != nil {
            let assigned = cells[number].assigned == nil ? nil : texts[number]
            texts[number] = RedisReading.text(assigned, plus: cells[number].added)
        }
        for number in scores.indices {
            scores[number] = RedisScore.normal(RedisReading.score(scores[number], plus: cells[number].added ?? 0))
        }
    }

    /// Of those whose names fit. O(n).
    package func numbers(where fits: (UnsafeRawBufferPointer) -> Bool = { _ in true }) -> [Int] {
        names.indices.filter { names.withName($0, fits) }
    }

    /// These numbers by their names; nil: all. O(n log n).
    package func ascending(_ numbers: [Int]? = nil) -> [Int] {
        names.ascending(numbers)
    }

    /// The bytes must not outlive the call. It returns nothing: other modules could not specialise a generic one.
    package func withName(_ number: Int, _ body: (UnsafeRawBufferPointer) -> Void) { names.withName(number, body) }

    /// A copy.
    package func name(_ number: Int) -> ByteBuffer { names[number] }

    package func lengthOfName(_ number: Int) -> Int { names.withName(number) { $0.count } }

    /// Whether the other has that name too.
    package func shares(_ number: Int, with other: Self) -> Bool {
        names.withName(number) { other.names.number(of: $0) != nil }
    }

    /// Of sets. O(the other's members).
    package mutating func formUnion(_ other: Self) {
        precondition(texts.isEmpty && scores.isEmpty, "the new names would hold nothing")
        for number in other.names.indices { other.withName(number) { _ = names.insert($0) } }
    }
}

extension Array {
    /// In place of one, or behind the last.
    @inline(__always)
    fileprivate mutating func put(_ element: consuming Element, at place: Int) {
        if place == count { append(element) } else { self[place] = element }
    }
}
