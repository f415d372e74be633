// The answers on a connection mostly tell of the same quorum and the same responders: sixteen of their fields, and an allocation. So those are
// read once, and then known by their bytes.
//
// What must hold: **a message is decoded to the same, or refused, whatever came before it.**

import CoteriePrimitives
import CoterieRing

/// How the last receipt that a connection has brought began.
public struct LastReceipt: Sendable {
    /// Whole fields, in its first `count` bytes. There is room for five responders.
    private var bytes = SIMD64<UInt8>()
    private var count = 0
    /// What they say.
    private var receipt = Receipt(coordinator: MemberNumber(0), epoch: Epoch(0))

    /// None has come.
    public init() {}

    /// Reads the fields that tell of the quorum, as far as they stand in front.
    /// - Parameter next: of which nothing is read yet.
    @inline(__always)
    mutating func readBeginning(of reader: inout ProtobufReader, into next: inout Receipt) throws(ProtobufError) {
        let all = reader.unread
        let isKnown = count > 0 && withUnsafeBytes(of: &bytes) { [count] in reader.skip(known: $0[in: 0 ..< count]) }
        if isKnown { next = receipt }
        if reader.hasNext(below: Receipt.firstOwnField) { try readAnew(all, with: &reader, into: &next) }
    }

    /// - Parameter all: of the receipt, also what `next` has already.
    @inline(never)
    private mutating func readAnew(
        _ all: UnsafeRawBufferPointer, with reader: inout ProtobufReader, into next: inout Receipt
    ) throws(ProtobufError) {
        while reader.hasNext(below: Receipt.firstOwnField), try reader.next() { try next.readField(&reader) }
        let read = all[in: 0 ..< all.count - reader.unread.count]
        guard read.count <= bytes.scalarCount else { return }
        withUnsafeMutableBytes(of: &bytes) { $0.copyMemory(from: read) }
        (count, receipt) = (read.count, next)
    }
}
