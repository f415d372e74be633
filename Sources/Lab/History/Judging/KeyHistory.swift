// All that happened to one key, in the forms that checkers need: its writes with what is known of their dots and of
// what they replace, its answers in the order in which they came, and its dots per replica.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// A record where it lies in its history: handing it on copies nothing, and counts no reference.
@dynamicMemberLookup
struct SharedRecord {
    private let place: UnsafePointer<Record>

    var value: Record { unsafeAddress { place } }

    @inline(__always)
    subscript<Part>(dynamicMember part: KeyPath<Record, Part>) -> Part { place.pointee[keyPath: part] }

    /// Lends all records of a history, in their order. None may outlive `body`.
    static func withAll<Result>(of history: History, _ body: ([SharedRecord]) -> Result) -> Result {
        history.records.withUnsafeBufferPointer { records in
            body(records.baseAddress.map { first in records.indices.map { Self(place: first + $0) } } ?? [])
        }
    }
}

/// One write or delete of a key that may have been applied.
struct WriteEvent {
    let record: SharedRecord
    /// What it wrote; nil for a delete.
    let value: ValueID?
    /// Where it is known: from an answer that shows the value, or from the write's own receipt.
    var dot: Dot?
    /// What it replaces for certain; nil where the store chose.
    let replaces: VersionVector?
    /// What it may have replaced; nil where that may be everything.
    var mayReplace: VersionVector?
    /// See `Record.strength`.
    let strength: Int
}

/// One object that a client was shown, or the end of the run.
struct Answer {
    /// Nil for the end of the run.
    let record: SharedRecord?
    let called: Int
    let returned: Int
    let context: VersionVector
    /// Nil where only the context was shown.
    let siblings: [SeenValue]?
    /// How many owners a read stands on; 0 for what is no read.
    let strength: Int

    var ids: [RecordID] { record.map { [$0.id] } ?? [] }
    var name: String { record.map { "\($0.id)" } ?? "the final state" }
}

/// One key's part of a history. A class, since all laws hold it, and what several of them need is worked out once.
final class KeyHistory {
    let key: ObjectKey
    let rule: BucketRule
    let promise: Promise
    /// In the order of the calls.
    let records: [SharedRecord]
    /// In the order of the calls.
    private(set) var writes: [WriteEvent] = []
    /// In the order in which they returned; the end of the run last.
    private(set) var answers: [Answer] = []
    /// Whether the last answer is the end of the run.
    let hasEnd: Bool
    /// By value.
    private(set) var writers: [ValueID: Int] = [:]
    private(set) var lanes = Lanes()
    private(set) lazy var dotless = Dotless(writes)
    /// The same of all writes, whether their dots were seen or not.
    private(set) lazy var byTime = Dotless(writes, all: true)
    private(set) lazy var discards = Discards(writes, lanes)
    /// Each read and the end of the run, by its place among the answers, with what it must have seen; in the order of their calls.
    private(set) lazy var obligations = QuorumSweep.obligations(self)
    private lazy var marked = answers.reduce(promise.marked[key] ?? VersionVector()) {
        $0.merged(with: $1.context.marked)
    }

    /// O(records × log records), times the entries of a context.
    init(key: ObjectKey, rule: BucketRule, promise: Promise, records: [SharedRecord], end: Reply?) {
        self.key = key
        self.rule = rule
        var promise = promise
        promise.hasOrderedWrites = records.contains { $0.action.isWrite && $0.value.isOrdered }
        self.promise = promise
        self.records = records
        hasEnd = end?.context != nil
        collectAnswers(end)
        collectWrites()
        learnDotsFromValues()
        learnDotsFromReceipts()
        lanes = Lanes(writes, isLastWriterWins: rule.kind == .lww, times: seenTimes())
    }

    /// The entries that an answer must cover: all but marks, and marked entries that it may have retired. `ResurrectionLaw` still
    /// checks that their values do not show.
    func withoutRetired(_ owed: VersionVector, by answer: Answer) -> VersionVector {
        if marked.isEmpty { return owed }
        let named = answer.context.unmarked
        return VersionVector(
            owed.lastDots.filter { !$0.replica.isMark && (named[$0.replica] > 0 || !marked.covers($0)) })
    }

    /// Whether a put replaces, beside what its client had seen, every write that a majority had acknowledged before it began.
    func overwrites(_ write: WriteEvent) -> Bool {
        write.value != nil && write.record.value.isRanked
            && (rule.kind == .lww || promise.overwriting.contains(String(buffer: key.type)))
    }

    /// Whether a value of the type `lww` may be hidden whatever its time: an ordered put loses to a plain one that it has missed.
    func mayYieldToPlainPut(_ dot: Dot, before order: Int) -> Bool {
        dot.replica.isOrdered
            && writes.contains {
                $0.value != nil && $0.record.called.order < order && $0.dot?.replica.isOrdered != true
            }
    }

    /// Whether a plain put of a Redis string may have lost to a put that it had not seen, whose removal the answer has seen.
    /// The history does not show ranks, so either of the two puts may be the winner. O(deletes × writes).
    func mayBeHiddenByRemovedRank(_ index: Int, from answer: Answer) -> Bool {
        let loser = writes[index]
        guard promise.overwriting.contains(String(buffer: key.type)), loser.dot?.replica.isOrdered == false else {
            return false
        }
        func isSeen(_ write: WriteEvent) -> Bool {
            write.record.called.order < answer.returned && write.dot.map(answer.context.covers) ?? true
        }
        let rivals = writes.indices.filter { $0 != index }.map { writes[$0] }.filter { rival in
            rival.value != nil && isSeen(rival) && rival.dot.flatMap { loser.mayReplace?.covers($0) } != true
        }
        return writes.contains { removal in
            removal.value == nil && isSeen(removal)
                && rivals.contains { $0.dot.flatMap { removal.mayReplace?.covers($0) } ?? true }
        }
    }

    private func collectAnswers(_ end: Reply?) {
        answers.reserveCapacity(records.count + 1)
        // Places are sorted: answers are large.
        var order: [(returned: Int, place: Int)] = []
        for place in records.indices {
            if let returned = records[place].returned { order.append((returned.order, place)) }
        }
        order.sort { $0.returned < $1.returned }
        for (returned, place) in order {
            let record = records[place]
            guard let context = record.reply?.context else { continue }
            let isRead = !record.action.isWrite || record.outcome == .nothingToDelete
            // The object that a ranked write returns is as complete as a majority read.
            let ofWrite = record.value.isRanked && record.reply?.siblings != nil ? rule.n / 2 + 1 : 0
            answers.append(
                Answer(
                    record: record, called: record.called.order, returned: returned, context: context,
                    siblings: record.reply?.siblings, strength: isRead ? record.value.strength(promise, rule) : ofWrite)
            )
        }
        if let end, let context = end.context {
            answers.append(
                Answer(
                    record: nil, called: .max, returned: .max, context: context, siblings: end.siblings ?? [],
                    strength: rule.n))
        }
    }

    private func collectWrites() {
        for record in records where record.outcome.mayHaveApplied {
            let value: ValueID?
            switch record.action {
            case .put(let written): value = written
            case .delete: value = nil
            case .get, .add, .remove, .increment, .update: continue
            }
            let sent = record.context ?? (record.replacesFound ? nil : VersionVector())
            // What a store chose to replace lies under the context that it answered.
            let upper = record.replacesFound ? (record.outcome == .ok ? record.reply?.context : nil) : sent
            if let value { writers[value] = writes.count }
            writes.append(
                WriteEvent(
                    record: record, value: value, replaces: sent, mayReplace: upper,
                    strength: record.value.strength(promise, rule)))
        }
    }

    private func learnDotsFromValues() {
        for place in answers.indices {
            for sibling in answers[place].siblings ?? [] {
                guard let value = sibling.value, let writer = writers[value], writes[writer].dot == nil else {
                    continue
                }
                writes[writer].dot = sibling.dot
            }
        }
    }

    private func learnDotsFromReceipts() {
        for index in writes.indices {
            if writes[index].dot == nil { writes[index].dot = writes[index].record.receipt?.written }
            narrowWhatItMayReplace(index)
        }
    }

    /// A write does not replace itself.
    private func narrowWhatItMayReplace(_ index: Int) {
        guard writes[index].record.replacesFound, writes[index].value != nil, let upper = writes[index].mayReplace,
            let dot = writes[index].dot
        else { return }
        let others = upper.lastDots.compactMap { last -> Dot? in
            guard last.replica == dot.replica else { return last }
            let counter = min(last.counter, dot.counter - 1)
            return counter == 0 ? nil : Dot(last.replica, counter)
        }
        writes[index].mayReplace = VersionVector(others)
    }

    /// The hybrid times that answers show, by dot.
    private func seenTimes() -> [Dot: HybridTime] {
        guard rule.kind == .lww else { return [:] }
        var times: [Dot: HybridTime] = [:]
        for answer in answers {
            for sibling in answer.siblings ?? [] {
                if let written = sibling.written { times[sibling.dot] = written }
            }
        }
        return times
    }
}
