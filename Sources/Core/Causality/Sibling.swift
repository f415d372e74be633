// A value under its dot, and arrays of them that ascend by dot.

import CoteriePrimitives
import NIOCore

/// One of several concurrent values, with the event that wrote it.
public struct Sibling: Hashable, Sendable {
    /// Names the payload: equal dots have equal payloads.
    public let dot: Dot
    public let payload: ByteBuffer

    @inlinable public init(dot: Dot, payload: ByteBuffer) {
        self.dot = dot
        self.payload = payload
    }
}

extension [Sibling] {
    var payloadBytes: Int {
        var sum = 0
        for place in indices { sum += self[place].payload.readableBytes }
        return sum
    }

    /// Where the first one lies that is not below `dot`.
    func position(of dot: Dot) -> Int { indices.partitionPoint { self[$0].dot < dot } }

    /// See `SiblingList.holds(_:near:)`.
    @inline(__always)
    func holds(_ dot: Dot, near next: inout Int) -> Bool {
        if next == count || self[next].dot != dot { next = position(of: dot) }
        guard next < count, self[next].dot == dot else { return false }
        next += 1
        return true
    }

    /// So many are dropped or inserted one by one: each moves what lies behind it, and copies nothing.
    private static let few = 8

    /// Drops these, which ascend, as far as they are there.
    mutating func drop(_ dots: [Dot]) {
        if dots.count > Self.few { return removeAll { dots.containsAscending($0.dot) } }
        for dot in dots.reversed() {
            let place = position(of: dot)
            if place < count, self[place].dot == dot { remove(at: place) }
        }
    }

    /// Takes in others, which ascend, as far as they are not there yet.
    mutating func insert(_ new: [Sibling]) {
        if isEmpty { return self = new }
        if new.count <= Self.few {
            for sibling in new {
                let place = position(of: sibling.dot)
                if place == count || self[place].dot != sibling.dot { insert(sibling, at: place) }
            }
            return
        }
        var (result, next) = ([Sibling](), 0)
        result.reserveCapacity(count + new.count)
        for sibling in new {
            while next < count, self[next].dot < sibling.dot {
                result.append(self[next])
                next += 1
            }
            if next == count || self[next].dot != sibling.dot { result.append(sibling) }
        }
        result += self[next...]
        self = result
    }
}

extension [Dot] {
    /// Whether an ascending list has the dot. O(log count).
    fileprivate func containsAscending(_ dot: Dot) -> Bool {
        let point = indices.partitionPoint { self[$0] < dot }
        return point < count && self[point] == dot
    }
}
