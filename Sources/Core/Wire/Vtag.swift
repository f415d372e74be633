// The vtag: a short printable name of one sibling, a function of its dot and of nothing else. Riak's clients know it as
// the ETag of a value and as the `vtag` query parameter; conditions (`Condition.anyVtag`) name siblings by it.
//
//     vtag := 22 base62 digits of 128 bits: two SipHash-2-4 of (member, sub-number, nonce, counter), 24 bytes
//             little-endian, under two fixed keys
//
// The two keys are fixed for ever: clients hold vtags across upgrades.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// The vtag of the sibling that `dot` wrote: 22 characters of `0-9 A-Z a-z`.
public func vtag(of dot: Dot) -> String { String(atMost: ByteWriter.vtagBytes) { $0.vtag(of: dot) } }

/// The entity tag of an object with several siblings: a function of all that its context has seen.
public func vtag(ofContext context: VersionVector) -> String {
    CausalContext(context.unmarked).encoded().withUnsafeReadableBytes {
        base62(stableHash128($0, domain: 0x636f_6e74_6578_7420))
    }
}

/// 22 base62 digits, the most significant first: 62^22 is just above 2^128.
public func base62(_ number: UInt128) -> String { String(atMost: ByteWriter.vtagBytes) { $0.base62(number) } }

extension ByteWriter {
    package static var vtagBytes: Int { 22 }

    package mutating func vtag(of dot: Dot) {
        let replica = UInt64(dot.replica.member.rawValue) | UInt64(dot.replica.incarnation.sub) << 32
        let words = (replica.littleEndian, dot.replica.incarnation.nonce.littleEndian, dot.counter.littleEndian)
        base62(withUnsafeBytes(of: words) { stableHash128($0, domain: 0x7674_6167_206f_6620) })
    }

    fileprivate mutating func base62(_ number: UInt128) {
        let digits: StaticString = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
        let out = room(Self.vtagBytes)
        @inline(__always) func write(_ part: UInt128, to places: Range<Int>) {
            var rest = UInt64(part)
            for place in places.reversed() { (out[place], rest) = (digits.utf8Start[Int(rest % 62)], rest / 62) }
        }
        // A division of 128 bits is a call, so ten digits are split off at once.
        let ten: UInt128 = 839_299_365_868_340_224
        let (middle, high) = (number / ten, number / (ten * ten))
        write(number &- middle &* ten, to: 12 ..< 22)
        write(middle &- high &* ten, to: 2 ..< 12)
        write(high, to: 0 ..< 2)
    }
}

private func stableHash128(_ bytes: UnsafeRawBufferPointer, domain: UInt64) -> UInt128 {
    UInt128(stableHash(bytes, key: HashKey(domain, 0))) << 64 | UInt128(stableHash(bytes, key: HashKey(domain, 1)))
}
