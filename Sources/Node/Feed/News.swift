// The bodies of `feedQuery` and `feedReply` by which a `Lookout` learns which watched keys have changed at a member.

import CoteriePrimitives
import CoterieTypes
import NIOCore

/// A place in the sequence of keys that have changed at one member.
struct NewsPosition: Canonical {
    let nonce: UInt64
    let rebuilds: UInt64
    /// Whether the member answers polls. If that changes, other owners have to be read.
    let isAnswering: Bool
    let offset: UInt64

    init(nonce: UInt64, rebuilds: UInt64, isAnswering: Bool, offset: UInt64) {
        (self.nonce, self.rebuilds, self.isAnswering, self.offset) = (nonce, rebuilds, isAnswering, offset)
    }

    /// Whether both offsets count in the same sequence.
    func continues(_ earlier: NewsPosition) -> Bool {
        nonce == earlier.nonce && rebuilds == earlier.rebuilds && isAnswering == earlier.isAnswering
    }

    func append(to out: inout ByteBuffer) {
        nonce.append(to: &out)
        rebuilds.append(to: &out)
        isAnswering.append(to: &out)
        offset.append(to: &out)
    }

    init(from reader: inout TypeReader) throws(TypeFault) {
        self.init(
            nonce: try UInt64(from: &reader), rebuilds: try UInt64(from: &reader), isAnswering: try Bool(from: &reader),
            offset: try UInt64(from: &reader))
    }
}

/// Asks for the keys that have changed since the last answer. It begins with a zero byte, which no `FeedQuestion` does.
struct NewsQuestion: Canonical {
    let since: NewsPosition?

    init(since: NewsPosition?) { self.since = since }

    func append(to out: inout ByteBuffer) {
        out.writeInteger(0 as UInt8)
        since.append(to: &out)
    }

    init(from reader: inout TypeReader) throws(TypeFault) {
        guard try reader.byte("kind") == 0 else { throw reader.fault("another question") }
        since = try NewsPosition?(from: &reader)
    }
}

/// The answer to a `NewsQuestion`.
struct News: Canonical {
    let position: NewsPosition
    /// Encoded keys, each behind its length. Nil if any key may have changed.
    let keys: ByteBuffer?

    init(_ position: NewsPosition, keys: ByteBuffer?) { (self.position, self.keys) = (position, keys) }

    func append(to out: inout ByteBuffer) {
        position.append(to: &out)
        keys.append(to: &out)
    }

    init(from reader: inout TypeReader) throws(TypeFault) {
        self.init(try NewsPosition(from: &reader), keys: try ByteBuffer?(from: &reader))
    }
}
