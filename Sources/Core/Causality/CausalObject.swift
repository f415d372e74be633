// One key's state at one replica: its siblings, each under the dot that wrote it, and the context, all that was seen.
//
// An object carries its own causal context, and only object contexts decide what is kept and what is discarded (Rules,
// section 4). This is the causal dot store of Almeida, Shoker and Baquero, "Delta state replicated data types" (2018),
// with a version vector as its context: exact, because within one incarnation a replica's knowledge of a key only grows.

import CoteriePrimitives
import NIOCore

/// Live dots with their payloads, and a context that covers them and all that was overwritten.
///
/// It holds at all times: siblings ascend strictly by dot, and the context covers each of them.
public struct CausalObject: Hashable, Sendable {
    /// For each replica the last event of this key that was seen.
    public internal(set) var context: VersionVector
    /// The concurrent values, ascending by dot.
    public internal(set) var siblings: SiblingList
    /// Nil unless the object is an excerpt.
    package var remainder: Remainder?

    /// Of a key that was never written, or whose marker is gone.
    public init() {
        context = VersionVector()
        siblings = SiblingList([])
    }

    init(context: VersionVector, siblings: [Sibling]) {
        self.context = context
        self.siblings = SiblingList(siblings)
    }

    init(context: VersionVector, sole sibling: Sibling) {
        self.context = context
        siblings = SiblingList(sole: sibling)
    }

    /// Deleted: nothing is live, and what was seen is still known.
    public var isTombstone: Bool { siblings.isEmpty && !context.isEmpty && remainder == nil }

    /// Of all siblings together. O(siblings).
    public var payloadBytes: Int { siblings.payloadBytes + (remainder?.payloadBytes ?? 0) }

    /// About what it takes in memory, in bytes. O(siblings).
    public var memory: Int { payloadBytes + siblings.count * MemoryLayout<Sibling>.stride }

    /// Never written, or reclaimed: nothing is live and nothing is known.
    public var isEmpty: Bool { context.isEmpty }

    /// A write or a delete at the replica that mints `dot` (Rules, section 4, rule 2): drops the siblings that the
    /// client has seen, takes the payload under its dot, joins both contexts and the dot. Siblings that the client has
    /// not seen stay beside it.
    ///
    /// - Parameters:
    ///   - dot: freshly minted, for this key: neither the object nor `observed` may cover it (`canMint`).
    ///   - payload: nil is a delete: the dot is seen and holds nothing.
    ///   - observed: the context that came with the request; empty from a client that never read the key.
    public mutating func write(dot: Dot, payload: ByteBuffer?, observed: VersionVector) {
        precondition(
            canMint(dot, observed: observed),
            "\(dot) is not fresh: the context is \(context), the client's \(observed); a new incarnation must mint")
        context.merge(observed)
        context.observe(dot)
        let written = payload.map { SiblingList(sole: Sibling(dot: dot, payload: $0)) } ?? SiblingList([])
        if siblings.anySatisfy({ !observed.covers($0.dot) }) {
            siblings.replace(observed.isEmpty ? [] : siblings.dots(where: observed.covers), with: written.array)
        } else {
            siblings = written
        }
    }

    /// Whether `dot` is an event that neither the object nor the client's context has seen. Where this is false, the
    /// replica has met its own identity beyond what it holds: it takes a new incarnation before it mints (INV 1, 2).
    public func canMint(_ dot: Dot, observed: VersionVector) -> Bool {
        !context.covers(dot) && !observed.covers(dot)
    }

    /// Whether the event was seen: its value is here, or was overwritten.
    @inlinable public func holdsOrCovers(_ dot: Dot) -> Bool { context.covers(dot) }

    /// Whether the event's value is here. O(log siblings).
    public func holds(_ dot: Dot) -> Bool { siblings.holds(dot) }

    /// Drops siblings while the context goes on covering them, so that they do not come back by a merge: how a rule
    /// that keeps one value discards the others.
    ///
    /// - Returns: what was dropped, ascending by dot.
    @discardableResult
    public mutating func retain(where keeps: (Sibling) -> Bool) -> [Sibling] {
        let dropped = siblings.filter { !keeps($0) }
        drop(dropped.map(\.dot))
        return dropped
    }

    /// The same of these dots, which ascend, without a look at the others.
    package mutating func drop(_ dots: [Dot]) { siblings.replace(dots) }

    /// Marks an entry of the context, none of whose dots may be live.
    package mutating func mark(_ last: Dot) { context.mark(last) }

    /// See `VersionVector.retiring`. An entry with a live dot stays, whatever marks a client has made up.
    package mutating func retire(where retires: (ReplicaID) -> Bool) {
        let marked = context.marked
        context = context.retiring { retires($0) && liveDot(of: $0, after: 0).map(marked.covers) != true }
    }

    /// The object with only these of its siblings, which ascend. O(1).
    package func keeping(_ siblings: [Sibling]) -> CausalObject { CausalObject(context: context, siblings: siblings) }
}

extension CausalObject {
    /// The live dots, ascending.
    public var liveDots: [Dot] { siblings.soleDot.map { [$0] } ?? siblings.dots { _ in true } }

    /// The events that the object names: its live dots and the last dot of each entry of its context, ascending. These,
    /// and never the dots in between, may enter a clock when the object is received (Rules, section 4, rule 4).
    public var namedDots: [Dot] {
        var dots: [Dot] = []
        dots.reserveCapacity(siblings.count + context.count)
        var entry = 0
        siblings.visit { sibling in
            let dot = sibling.dot
            while entry < context.count, context.dot(at: entry) <= dot {
                if context.dot(at: entry) != dot { dots.append(context.dot(at: entry)) }
                entry += 1
            }
            dots.append(dot)
        }
        for rest in entry ..< context.count { dots.append(context.dot(at: rest)) }
        return dots
    }

    /// A live dot of the replica of `dot` that lies strictly between the replica's previous event of this key and
    /// `dot`. There is none, unless the minter has forgotten an event of its own (Rules, section 4, rule 3). O(log siblings).
    ///
    /// - Parameter previous: the counter of the minter's previous event of this key; 0 where it has none.
    public func liveDot(forgottenBy dot: Dot, after previous: UInt64) -> Dot? {
        liveDot(of: dot.replica, after: previous).flatMap { $0 < dot ? $0 : nil }
    }

    /// The replica's first live dot behind this counter. O(log siblings).
    public func liveDot(of replica: ReplicaID, after counter: UInt64) -> Dot? {
        guard counter < Dot.maximumCounter else { return nil }
        let place = siblings.position(of: Dot(replica, counter + 1))
        guard place < siblings.count else { return nil }
        let dot = siblings.dot(at: place)
        return dot.replica == replica ? dot : nil
    }

    /// Traps, with the values, where the structure is broken.
    public func checkInvariants() {
        context.checkInvariants()
        var previous: Dot?
        for sibling in siblings {
            precondition(context.covers(sibling.dot), "the context \(context) does not cover live \(sibling.dot)")
            if let previous { precondition(previous < sibling.dot, "out of order: \(previous), \(sibling.dot)") }
            previous = sibling.dot
        }
    }
}

extension CausalObject: CustomStringConvertible {
    public var description: String {
        let live = siblings.map { "\($0.dot)[\($0.payload.readableBytes)]" }.joined(separator: ", ")
        return "(\(live.isEmpty ? "nothing live" : live); \(context))"
    }
}
