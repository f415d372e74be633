// Two replicas of a large object that is written all the time always differ, by what is on its way. Who has seen most of the other's state
// is sent a *delta*: that state without the payloads that were seen. Their dots are still named, so that it tells what is gone too, and its
// sender needs no history.
//
// What must hold: **to merge a delta is to merge the whole, or it is refused and nothing changes.**
//
//     delta := the whole's digest (8 bytes), object (the context, and the siblings that were not seen), and for each entry of that context
//              its other live dots: how far each lies above the one before, varints, then 0

import CoteriePrimitives
import NIOCore

extension CausalObject {
    /// This state for one who has `seen` so much. O(siblings), and a byte or two for each that was seen.
    ///
    /// - Parameter digest: this state's.
    package func delta(beyond seen: VersionVector, digest: UInt64) -> ByteBuffer {
        var unseen: [Sibling] = []
        let widest = varintSize(context.lastDots.map(\.counter).max() ?? 0)
        let others = ByteBuffer(atMost: siblings.count * widest + context.count) { out in
            var (entry, replica, previous, lastSeen) = (0, nil as ReplicaID?, 0 as UInt64, 0 as UInt64)
            for page in siblings.pages {
                for slot in page.indices {
                    let dot = page[slot].dot
                    if dot.replica != replica {
                        while context.dot(at: entry).replica != dot.replica {
                            out.byte(0)
                            entry += 1
                        }
                        (replica, previous, lastSeen) = (dot.replica, 0, seen[dot.replica])
                    }
                    if dot.counter > lastSeen { unseen.append(page[slot]) } else { out.varint(dot.counter - previous) }
                    previous = dot.counter
                }
            }
            for _ in entry ..< context.count { out.byte(0) }
        }
        var delta = ByteBuffer(integer: digest)
        keeping(unseen).encode(into: &delta)
        delta.writeImmutableBuffer(others)
        return delta
    }

    /// Joins the state that a delta was made of. O(siblings of both); pages without a change are shared.
    ///
    /// - Returns: that state's digest and context.
    /// - Throws: where it is malformed, or leaves out a payload that was not seen here.
    package mutating func merge(delta: ByteBuffer) throws(EncodingFault) -> (digest: UInt64, context: VersionVector) {
        var rest = delta
        guard let digest: UInt64 = rest.readInteger() else { throw .truncated(.digest, offset: 0) }
        let sent = try CausalObject(decoding: &rest)
        let unnamed = try rest.parse { (cursor) throws(EncodingFault) in
            try liveDots(notIn: &cursor, of: sent.context)
        }
        siblings.replace(
            unnamed.filter { sent.context.covers($0) && !sent.holds($0) }, with: sent.siblings(unseenBy: context))
        context.merge(sent.context)
        return (digest, sent.context)
    }

    private func liveDots(notIn cursor: inout ByteCursor, of other: VersionVector) throws(EncodingFault) -> [Dot] {
        var named = NamedDots(cursor, of: other, seen: context)
        var unnamed: [Dot] = []
        for page in siblings.pages {
            for slot in page.indices where try !named.has(page[slot].dot) { unnamed.append(page[slot].dot) }
        }
        cursor = try named.end()
        return unnamed
    }
}

/// The dots at the end of a delta, read as far as they are asked for.
private struct NamedDots {
    private var cursor: ByteCursor
    /// The entries of the delta's context that are still to come, each with its `bound`.
    private var entries: ArraySlice<(replica: ReplicaID, bound: UInt64)>
    /// Of the entry that is being read; nil behind the last.
    private var replica: ReplicaID?
    /// The counter that was read last, and how far both ends have seen.
    private var counter: UInt64 = 0
    private var bound: UInt64 = 0

    init(_ cursor: ByteCursor, of context: VersionVector, seen: VersionVector) {
        (self.cursor, entries) = (cursor, context.entries.map { ($0.replica, min($0.counter, seen[$0.replica])) }[...])
        beginEntry()
    }

    /// Of dots that ascend.
    @inline(__always)
    mutating func has(_ dot: Dot) throws(EncodingFault) -> Bool {
        if replica != dot.replica, try !reach(dot.replica) { return false }
        while counter < dot.counter { guard try step() else { return false } }
        return counter == dot.counter
    }

    /// Passes the entries of lower replicas. False if the replica has none, or it is passed.
    @inline(never)
    private mutating func reach(_ wanted: ReplicaID) throws(EncodingFault) -> Bool {
        while let replica, replica < wanted { _ = try step() }
        return replica == wanted
    }

    mutating func end() throws(EncodingFault) -> ByteCursor {
        while replica != nil { _ = try step() }
        return cursor
    }

    /// False if the entry has ended.
    @inline(__always)
    private mutating func step() throws(EncodingFault) -> Bool {
        let distance = try cursor.varint(.siblingDistance, in: 0 ... bound - counter)
        if distance == 0 { beginEntry() } else { counter += distance }
        return distance != 0
    }

    private mutating func beginEntry() {
        let last = entries.popFirst()
        (replica, counter, bound) = (last?.replica, 0, last?.bound ?? 0)
    }
}
