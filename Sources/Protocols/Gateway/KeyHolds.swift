// The requests of one connection run side by side, and the client sees what it would see one by one: a request waits for an earlier
// one that touches the same key, unless both read or the node itself puts them in order.

import CoteriePrimitives
import DequeModule
import NIOCore

/// Numbers the requests of one connection in their order.
public typealias Ticket = UInt64

/// What a request touches.
public enum Reach: Sendable {
    /// The connection alone.
    case nothing
    case key(KeyMark, isWrite: Bool)
    case keys([KeyMark], isWrite: Bool)
    case everything

    /// Tells whether it touches a key.
    @usableFromInline var keyTest: (KeyMark) -> Bool {
        switch self {
        case .nothing: { _ in false }
        case .key(let key, _): { $0 == key }
        case .keys(let keys, _): Set(keys).contains
        case .everything: { _ in true }
        }
    }
}

/// A hash of a key. A collision only makes a request wait needlessly.
public struct KeyMark: Hashable, Sendable {
    @usableFromInline let value: UInt64

    @inlinable public init(_ key: borrowing ObjectKey) { value = key.bytes.withUnsafeReadableBytes { quickHash($0) } }
}

/// The keys of the requests in progress that later ones may have to wait for.
@usableFromInline struct KeyHolds: ~Copyable {
    // Not private: Swift 6.3 then crashes in the debug build ("Global is external").
    struct Hold {
        let key: KeyMark
        let isWrite: Bool
        let ticket: Ticket
        /// Released holds are removed when they reach either end.
        var isReleased = false
    }

    /// In the order of their tickets.
    private var holds = UniqueDeque<Hold>()
    /// Unreleased holds of writes: a read can wait only for those.
    private(set) var heldWrites = 0
    private var touchingEverything: Ticket?
    private var unanswered = 0

    /// Bounds the search in `admits`. A single request may exceed it.
    private static let mostHolds = 4_096

    @usableFromInline init() {}

    /// Whether a request may begin now. O(its keys + held keys); the latter do not count for a read among reads.
    @usableFromInline func admits(_ reach: Reach) -> Bool {
        switch reach {
        case .nothing: return touchingEverything == nil
        case .everything: return unanswered == 0
        case .key(let key, let isWrite): return admits(isWrite: isWrite) { $0 == key }
        case .keys(let keys, let isWrite):
            let marks = holds.isEmpty ? [] : Set(keys)
            return admits(isWrite: isWrite, marks.contains)
        }
    }

    private func admits(isWrite: Bool, _ touches: (KeyMark) -> Bool) -> Bool {
        guard touchingEverything == nil, holds.count < Self.mostHolds else { return false }
        guard isWrite || heldWrites > 0 else { return true }
        for place in 0 ..< holds.count {
            let hold = holds[place]
            if hold.isWrite || isWrite, !hold.isReleased, touches(hold.key) { return false }
        }
        return true
    }

    @usableFromInline mutating func begin(_ reach: Reach, _ ticket: Ticket) {
        unanswered += 1
        switch reach {
        case .nothing: break
        case .everything: touchingEverything = ticket
        case .key(let key, let isWrite): hold(key, isWrite: isWrite, for: ticket)
        case .keys(let keys, let isWrite):
            for key in keys { hold(key, isWrite: isWrite, for: ticket) }
        }
    }

    private mutating func hold(_ key: KeyMark, isWrite: Bool, for ticket: Ticket) {
        holds.append(Hold(key: key, isWrite: isWrite, ticket: ticket))
        if isWrite { heldWrites += 1 }
    }

    /// Frees the request's keys, and returns the last of them. O(log holds).
    @discardableResult
    @usableFromInline mutating func release(_ ticket: Ticket) -> KeyMark? {
        var last: KeyMark?
        var place =
            holds.isEmpty || holds[0].ticket >= ticket
            ? 0 : (0 ..< holds.count).partitionPoint { holds[$0].ticket < ticket }
        while place < holds.count, holds[place].ticket == ticket {
            if holds[place].isWrite, !holds[place].isReleased { heldWrites -= 1 }
            holds[place].isReleased = true
            last = holds[place].key
            place += 1
        }
        // Mostly it was the oldest, which is answered, or the newest, which the node has written itself.
        while !holds.isEmpty, holds[0].isReleased { _ = holds.removeFirst() }
        while !holds.isEmpty, holds[holds.count - 1].isReleased { _ = holds.removeLast() }
        return last
    }

    /// The request is answered.
    @usableFromInline mutating func end(_ ticket: Ticket) {
        unanswered -= 1
        release(ticket)
        if touchingEverything == ticket { touchingEverything = nil }
    }
}
