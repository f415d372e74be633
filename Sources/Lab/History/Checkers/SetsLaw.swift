// Sets: an element is known once its add was acknowledged or it was first read; then it is stable (every later read has
// it), stale (some later read has not) or lost (no read has it any more).
//
// Source: the set-full checker of Kyle Kingsbury's Jepsen; `Strength` says which reads must have an acknowledged
// element. An element that somebody may have removed is not owed to anybody; one that was removed on a context that has
// seen its only addition is shown to nobody any more who must know of the remove (INV 8). Each element is added by one
// operation. O(elements read + (adds + removes) × reads) per key.

import CoterieCausality
import CoteriePrimitives
import CoterieWire

/// What became of the elements of one set.
public struct SetSummary: Hashable, Sendable {
    /// In every read that began after it was known.
    public var stable = 0
    /// Missing in some read that began after it was known, and back later.
    public var stale = 0
    /// Missing in the last read that began after it was known, and in all since it was last seen.
    public var lost = 0
    /// Not known, or never read after it was.
    public var neverRead = 0

    public init(stable: Int = 0, stale: Int = 0, lost: Int = 0, neverRead: Int = 0) {
        self.stable = stable
        self.stale = stale
        self.lost = lost
        self.neverRead = neverRead
    }
}

struct SetsLaw {
    /// An element as a key of tables: the workload numbers them.
    private struct Value: OwnNumber { let rawValue: UInt64 }

    private struct Element {
        let value: UInt64
        let add: SharedRecord
        let strength: Int
        /// Whether it must be there in the end.
        let isKept: Bool
        /// Somebody may have removed it.
        var isRemoved = false
        /// Acknowledged, or returned by a read: the order of that.
        var known: Int?
        var present = 0
        var presentOwed = 0
        var lastPresent: Int?
        /// The last look at a read that has it, counted over all looks: so that it counts once where a read has it twice.
        var lastLook = 0
    }

    private struct Read {
        /// Nil for the end of the run.
        let record: SharedRecord?
        let called: Int
        let returned: Int
        let strength: Int
        let elements: [UInt64]

        var ids: [RecordID] { record.map { [$0.id] } ?? [] }
        var name: String { record.map { "\($0.id)" } ?? "the final state" }
    }

    private let history: KeyHistory
    private var elements: [Element] = []
    /// Where each value is in `elements`.
    private var places: [Value: Int] = [:]
    private var looks = 0
    /// What may have removed an element.
    private var removes: [UInt64: [SharedRecord]] = [:]
    private var reads: [Read] = []
    private var found: Findings

    static func check(_ history: KeyHistory, end: Reply?) -> (violations: [Violation], summary: SetSummary) {
        var law = SetsLaw(history, end)
        guard !law.reads.isEmpty else { return ([], SetSummary()) }
        law.judgeReads()
        law.judgeRemoves()
        law.countPresence()
        let summary = law.judgeElements()
        return (law.found.violations, summary)
    }

    private init(_ history: KeyHistory, _ end: Reply?) {
        self.history = history
        found = Findings(.sets, history)
        for record in history.records {
            if case .add(let value) = record.action {
                add(
                    Element(
                        value: value, add: record, strength: record.value.strength(history.promise, history.rule),
                        isKept: record.value.isKept(history.promise, history.rule),
                        known: record.outcome == .ok ? record.returned?.order : nil))
            } else if case .remove(let element) = record.action {
                if record.outcome.mayHaveApplied { removes[element, default: []].append(record) }
            } else if let seen = record.reply?.elements, let returned = record.returned {
                let strength = record.value.strength(history.promise, history.rule)
                reads.append(
                    Read(
                        record: record, called: record.called.order, returned: returned.order, strength: strength,
                        elements: seen))
            }
        }
        for place in removes.keys.compactMap(place) { elements[place].isRemoved = true }
        if let seen = end?.elements {
            reads.append(
                Read(record: nil, called: .max, returned: .max, strength: history.rule.n, elements: seen))
        }
    }

    private func place(of value: UInt64) -> Int? { places[Value(rawValue: value)] }

    private mutating func add(_ element: Element) {
        if let place = place(of: element.value) {
            elements[place] = element
        } else {
            places[Value(rawValue: element.value)] = elements.count
            elements.append(element)
        }
    }

    /// What is read was added, once.
    private mutating func judgeReads() {
        for read in reads.sorted(by: { $0.returned < $1.returned }) {
            looks += 1
            for value in read.elements {
                guard let place = place(of: value) else {
                    found.add(read.ids, "\(read.name) has \(value), which nobody has added")
                    continue
                }
                let add = elements[place].add
                if elements[place].lastLook == looks {
                    found.add(read.ids + [add.id], "\(read.name) has \(value) twice")
                }
                elements[place].lastLook = looks
                if !add.outcome.mayHaveApplied {
                    found.add(
                        read.ids + [add.id],
                        "\(read.name) has \(value) of \(add.id), which was not applied")
                } else if add.called.order >= read.returned {
                    found.add(
                        read.ids + [add.id], "\(read.name) has \(value) of \(add.id), which had not begun")
                }
                if read.returned < elements[place].known ?? .max { elements[place].known = read.returned }
            }
        }
    }

    /// What was removed with all that was ever added of it stays away.
    private mutating func judgeRemoves() {
        for (value, records) in removes.sorted(by: { $0.key < $1.key }) {
            guard let add = place(of: value).map({ elements[$0].add }), let dot = add.receipt?.written else {
                continue
            }
            for remove in records where remove.outcome == .ok && remove.context?.covers(dot) == true {
                let strength = remove.value.strength(history.promise, history.rule)
                for read in reads where read.called > remove.returnOrder && read.elements.contains(value) {
                    guard strength > 0, strength + read.strength > history.rule.n else { continue }
                    found.add(
                        read.ids + [add.id, remove.id],
                        "\(read.name) has \(value), added by \(add.id) as \(dot) and removed by \(remove.id), which had seen it"
                    )
                    break
                }
            }
        }
    }

    private mutating func countPresence() {
        for read in reads {
            looks += 1
            for value in read.elements {
                guard let place = place(of: value), elements[place].lastLook != looks else { continue }
                elements[place].lastLook = looks
                guard let known = elements[place].known, read.called > known else { continue }
                elements[place].present += 1
                elements[place].lastPresent = max(elements[place].lastPresent ?? 0, read.called)
                if isOwed(elements[place], read) { elements[place].presentOwed += 1 }
            }
        }
    }

    private func isOwed(_ element: Element, _ read: Read) -> Bool {
        guard !element.isRemoved, read.called > element.add.returnOrder else { return false }
        if read.record == nil { return element.isKept }
        return element.strength > 0 && element.strength + read.strength > history.rule.n
    }

    private mutating func judgeElements() -> SetSummary {
        var summary = SetSummary()
        let calls = reads.map(\.called).sorted()
        let byStrength = (0 ... history.rule.n).map { least in
            reads.filter { $0.record != nil && $0.strength >= least }.map(\.called).sorted()
        }
        let ends = reads.count { $0.record == nil }
        for element in elements.sorted(by: { $0.add.id < $1.add.id }) {
            guard let known = element.known else {
                summary.neverRead += 1
                continue
            }
            let later = Self.count(in: calls, after: known)
            let last = calls.last ?? 0
            if later == 0 {
                summary.neverRead += 1
            } else if element.present == later {
                summary.stable += 1
            } else if element.lastPresent ?? 0 < last {
                summary.lost += 1
            } else {
                summary.stale += 1
            }
            var owed = element.isKept ? ends : 0
            if element.strength > 0 {
                let least = history.rule.n - element.strength + 1
                owed += Self.count(in: byStrength[least], after: element.add.returnOrder)
            }
            if !element.isRemoved, element.presentOwed < owed { judgeAbsence(element) }
        }
        return summary
    }

    private mutating func judgeAbsence(_ element: Element) {
        let owed = reads.filter { isOwed(element, $0) }
        guard let missing = owed.first(where: { !$0.elements.contains(element.value) }),
            let last = owed.max(by: { $0.called < $1.called })
        else { return }
        let fate = last.elements.contains(element.value) ? "stale" : "lost"
        let add = element.add.id
        found.add(
            missing.ids + [add],
            "\(element.value), added by \(add) and acknowledged by \(element.strength) of \(history.rule.n) owners, is "
                + "\(fate): \(missing.name) stands on \(missing.strength) and has it not")
    }

    /// How many of the ascending numbers lie above `bound`.
    private static func count(in ascending: [Int], after bound: Int) -> Int {
        let point = ascending.indices.partitionPoint { ascending[$0] <= bound }
        return ascending.count - point
    }
}

/// The sets of a history.
public enum Sets {
    /// What became of the elements of one key, as reads show it. Only gets that answered elements count.
    public static func summary(of key: ObjectKey, in history: History, end: Reply? = nil) -> SetSummary {
        SharedRecord.withAll(of: history) { records in
            let part = KeyHistory(
                key: key, rule: history.rule(of: key), promise: Promise(), records: records.filter { $0.key == key },
                end: nil)
            return SetsLaw.check(part, end: end).summary
        }
    }
}
