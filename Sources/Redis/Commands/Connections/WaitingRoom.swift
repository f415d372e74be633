// The clients of one event loop that wait for elements, in a line for each key.
//
// A hint says that a key was created, and wakes the first of its line. Nothing depends on a hint alone: one is lost if its node dies, so
// the first of each line also looks at the key now and then.

import CoteriePrimitives

/// Confined to its event loop.
package final class WaitingRoom {
    /// Those who wait for a list do not stand behind those who wait for a sorted set of the same name.
    fileprivate struct LineName: Hashable {
        let key: ObjectKey
        let isList: Bool
    }

    /// A link in a line, so that a waiter leaves in O(1).
    final class Place {
        fileprivate let line: LineName
        fileprivate let waiter: Wait
        /// Which of the waiter's keys it is.
        fileprivate let source: Int
        /// Counts the arrivals in the room.
        fileprivate let number: Int
        fileprivate var next: Place?
        fileprivate weak var previous: Place?

        fileprivate init(_ line: LineName, _ waiter: Wait, _ source: Int, number: Int) {
            (self.line, self.waiter, self.source, self.number) = (line, waiter, source, number)
        }
    }

    private var lines: [LineName: (first: Place, last: Place)] = [:]
    /// The lines that have not been looked after in this round, the longest waiting last.
    private var round: [LineName] = []
    private var arrivals = 0

    /// How often `look` is due while somebody waits.
    package static let tick = TimeSpan.milliseconds(500)
    /// Bounds what idle waiters cost. With more keys than this, a lost hint takes longer to make up for.
    package static let looksPerTick = 128

    package init() {}

    package var isEmpty: Bool { lines.isEmpty }

    func enter(_ waiter: Wait, for key: ObjectKey, isList: Bool, source: Int) -> Place {
        arrivals += 1
        let place = Place(LineName(key: key, isList: isList), waiter, source, number: arrivals)
        let line = lines[place.line]
        place.previous = line?.last
        line?.last.next = place
        lines[place.line] = (line?.first ?? place, place)
        return place
    }

    func leave(_ place: Place) {
        guard let line = lines[place.line] else { return }
        let (previous, next) = (place.previous, place.next.take())
        previous?.next = next
        next?.previous = previous
        if let first = previous == nil ? next : line.first, let last = next == nil ? previous : line.last {
            lines[place.line] = (first, last)
        } else {
            lines[place.line] = nil
        }
    }

    /// The first of the line that this place is in.
    func first(at place: Place) -> Wait? { lines[place.line]?.first.waiter }

    /// One command or transaction has created these keys.
    package func hint(_ keys: [ObjectKey]) {
        wake(keys.flatMap { [LineName(key: $0, isList: true), LineName(key: $0, isList: false)] })
    }

    /// Wakes the first of each line that these places were in.
    func wakeNext(after places: [Place]) { wake(places.map(\.line)) }

    /// None tries before all know, or a waiter could pass an earlier one that is about to be woken.
    private func wake(_ names: [LineName]) {
        let firsts = names.compactMap { lines[$0]?.first }
        for first in firsts { first.waiter.expect(first.source) }
        for first in firsts { first.waiter.owner?.rouse() }
    }

    /// Has the first of some lines look at its key.
    package func look() {
        while let line = round.last, lines[line] == nil { round.removeLast() }
        if round.isEmpty { round = lines.sorted { $0.value.first.number > $1.value.first.number }.map(\.key) }
        var looks = 0
        while looks < Self.looksPerTick, let line = round.popLast() {
            guard let first = lines[line]?.first else { continue }
            first.waiter.owner?.look(at: first.source)
            looks += 1
        }
    }
}
