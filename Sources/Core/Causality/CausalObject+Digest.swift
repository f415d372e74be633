// An object's state as one number: equal for equal states on every machine, and almost surely different otherwise. Digest
// reads compare it, replicas keep a running XOR of it, anti-entropy leaves out what the other has by it.
//
//     digest       := hash of the context XOR the hashes of the live dots; 0 of the empty object
//     hash of dot  := SipHash-2-4 of (member, sub-number, nonce, counter), 24 bytes little-endian, under a fixed key
//     of a context := the entries' hashes chained, each keyed by the one before it; 0 of the empty context
//
// A dot names its payload, so payloads need not be hashed; records carry checksums of their own against rot.

import CoteriePrimitives
import NIOCore

extension CausalObject {
    /// The state as one number; 0 of the empty object. O(siblings + entries), no allocation.
    public var digest: UInt64 {
        var sum = CausalDigest.hash(context) ^ (remainder?.digest ?? 0)
        siblings.visit { sum ^= CausalDigest.hash(liveDot: $0.dot) }
        return sum
    }

    /// The same, by way of another state whose digest is known: only dots that differ are hashed. As long as `SiblingList.lacking` takes.
    package func digest(near other: CausalObject, whoseDigestIs known: UInt64) -> UInt64 {
        guard min(siblings.count, other.siblings.count) > Self.fewToHash else {
            return isInTheState(of: other) ? known : digest
        }
        let different = siblings.differing(from: other.siblings)
        return different.reduce(known ^ CausalDigest.hash(other.context) ^ CausalDigest.hash(context)) {
            $0 ^ CausalDigest.hash(liveDot: $1.dot)
        }
    }

    private static let fewToHash = 8

    /// Whether both are the same state, as equal digests say: equal contexts and equal live dots. Payloads are not looked
    /// at, since a dot names its payload. O(siblings + entries).
    public func isInTheState(of other: CausalObject) -> Bool {
        context == other.context && hasSameDots(as: other)
    }

    /// The digest bound to the key under which the object is stored: what a replica's running XOR takes in, so that two
    /// keys with equal states do not cancel out and states do not trade places. 0 of the empty object.
    public func digest(under key: ByteBuffer) -> UInt64 { CausalDigest.bind(digest, to: key) }
}

/// The hashes that make up an object's digest.
public enum CausalDigest {
    private static let liveDomain: UInt64 = 0x6c69_7665_2064_6f74
    private static let contextDomain: UInt64 = 0x636f_6e74_6578_7421
    private static let keyDomain: UInt64 = 0x756e_6465_7220_6b65

    /// Binds an object's digest to its key; 0 stays 0.
    public static func bind(_ digest: UInt64, to key: ByteBuffer) -> UInt64 {
        if digest == 0 { return 0 }
        return key.withUnsafeReadableBytes { stableHash($0, key: HashKey(digest, keyDomain)) }
    }

    static func hash(liveDot dot: Dot) -> UInt64 { hash(dot, key: HashKey(liveDomain, 0)) }

    static func hash(_ context: VersionVector) -> UInt64 {
        var chain: UInt64 = 0
        for position in 0 ..< context.count { chain = hash(entry: context.dot(at: position), behind: chain) }
        return chain
    }

    /// - Parameter chain: the hash of the context's earlier entries.
    static func hash(entry: Dot, behind chain: UInt64) -> UInt64 { hash(entry, key: HashKey(contextDomain, chain)) }

    private static func hash(_ dot: Dot, key: HashKey) -> UInt64 {
        let member = UInt64(dot.replica.incarnation.sub) << 32 | UInt64(dot.replica.member.rawValue)
        return stableHash((member, dot.replica.incarnation.nonce, dot.counter), key: key)
    }
}
