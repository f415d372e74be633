// The objects that a batch's commands have read, and what the commands have made of them. Nothing here is stored.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieWire
import NIOCore

/// The scratch copies of one attempt.
final class BatchCopies {
    private struct Copy {
        let key: ObjectKey
        let base: CausalObject
        var object: CausalObject
        var runs: [DotRun] = []
        /// Nil once a change cannot travel as an event.
        var events: [CausalEvent]? = []

        init(_ key: ObjectKey, _ base: CausalObject) { (self.key, self.base, object) = (key, base, base) }
    }

    /// All that it takes to go back to an earlier moment.
    private struct Savepoint {
        let nextDot: Dot
        let bytes: Int
        let dots: Int
        /// The copies from here on were made later, and go back to their bases.
        let count: Int
        var copies: [Int: Copy] = [:]
    }

    private let context: GroupContext
    private var copies: [Copy] = []
    private var keys = KeyList()
    private var savepoint: Savepoint?
    private(set) var nextDot: Dot
    /// About how many bytes the commands have written.
    private(set) var bytes = 0
    private(set) var dots = 0
    /// About the bytes of the base with its objects, as a promise carries them.
    private(set) var baseBytes = 0

    /// For the contexts and dots that travel with each key.
    private static let bytesOfEachKey = 256

    init(_ context: GroupContext) {
        self.context = context
        nextDot = context.replica.writer.nextOrderedDot(in: context.group)
    }

    /// Whether a takeover could not learn of the batch, and the group would stay blocked. One promise holds the batch, its base's objects
    /// and those of its predecessor.
    var isTooLarge: Bool { bytes + baseBytes > Limits.maxMessageBytes / 3 }

    var base: [OrderedBatch.Base] {
        copies.map { OrderedBatch.Base(key: $0.key, context: $0.base.context, siblings: $0.base.siblings.count) }
    }

    var writes: [OrderedBatch.Write] {
        copies.compactMap { copy in
            guard !copy.runs.isEmpty else { return nil }
            return OrderedBatch.Write(
                key: copy.key, runs: copy.runs, object: copy.events == nil ? copy.object.encoded() : nil,
                events: copy.events?.map { $0.encoded() } ?? [])
        }
    }

    subscript(place: Int) -> CausalObject { copies[place].object }
    func key(at place: Int) -> ObjectKey { copies[place].key }

    /// Makes the key a part of the base. It must be pinned, and not lost.
    func place(of key: ObjectKey) -> Int {
        if let place = keys.place(of: key) { return place }
        guard let object = context.object(key) else {
            preconditionFailure("a command is run on the lost record of \(key)")
        }
        keys.add(key)
        baseBytes += object.payloadBytes + key.bytes.readableBytes + Self.bytesOfEachKey
        copies.append(Copy(key, object))
        return copies.count - 1
    }

    func draft(_ intent: WriteIntent, over object: CausalObject, first: Dot, _ now: Now, _ effects: inout Effects)
        throws(Failure) -> OrderedDraft
    {
        guard !object.context.covers(first) else {
            context.replica.store.renewIdentity("a context names an ordered write of it that was never made", &effects)
            return .other(.elsewhere("this owner has just taken a new identity"))
        }
        return try context.replica.writer.draft(intent, over: object, first: first, now, &effects)
    }

    func keep(_ change: OrderedDraft, at place: Int) {
        guard case .changed(let object, let run, let event) = change else { return }
        if place < savepoint?.count ?? 0, savepoint?.copies[place] == nil { savepoint?.copies[place] = copies[place] }
        // A small object travels whole, once however often it changes.
        let counted = copies[place].events == nil ? copies[place].object.payloadBytes : 0
        copies[place].object = object
        if let last = copies[place].runs.last, last.following == run.first,
            last.count + run.count <= Limits.maxEventDots
        {
            copies[place].runs[copies[place].runs.count - 1] = DotRun(last.first, count: last.count + run.count)
        } else {
            copies[place].runs.append(run)
        }
        if let event { copies[place].events?.append(event) } else { copies[place].events = nil }
        bytes += event.map { $0.payloads.reduce(0) { $0 + $1.readableBytes } } ?? object.payloadBytes
        if savepoint != nil, event == nil { bytes -= counted }
        (dots, nextDot) = (dots + run.count, run.following)
    }

    /// The changes from here on can be undone, until `end`.
    func begin() { savepoint = Savepoint(nextDot: nextDot, bytes: bytes, dots: dots, count: copies.count) }

    /// What was read stays in the base either way: the answer rests on it.
    func end(undoing: Bool) {
        guard let savepoint = savepoint.take(), undoing else { return }
        for (place, copy) in savepoint.copies { copies[place] = copy }
        for place in savepoint.count ..< copies.count { copies[place] = Copy(copies[place].key, copies[place].base) }
        (nextDot, bytes, dots) = (savepoint.nextDot, savepoint.bytes, savepoint.dots)
    }
}

extension DotRun {
    var following: Dot { Dot(replica, last.counter + 1) }
}
