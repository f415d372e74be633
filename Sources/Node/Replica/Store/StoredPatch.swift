// A stored patch carries the digest of the object that it produces. A patch does not name the state that it applies to. If rot took one
// from the middle, the later ones would produce an object that never existed. Values would be missing as if deleted, and merges would
// delete them everywhere.
//
//     stored := 2 (1 byte), digest (8, big-endian), patch
//
// A record of format 1 is a bare patch, which begins with its own version, 1.

import CoterieCausality
import NIOCore

/// What the record of a patch holds.
struct StoredPatch {
    private static let formatVersion: UInt8 = 2

    let content: ObjectPatch
    /// The digest of the whole object after the patch; nil in a record of format 1.
    let digest: UInt64?

    init(decoding bytes: ByteBuffer) throws {
        var bytes = bytes
        if bytes.getInteger(at: bytes.readerIndex) == Self.formatVersion {
            bytes.moveReaderIndex(forwardBy: 1)
            digest = bytes.readInteger()
        } else {
            digest = nil
        }
        content = try ObjectPatch(decoding: bytes)
    }

    static func encoded(_ patch: ByteBuffer, making digest: UInt64) -> ByteBuffer {
        var out = ByteBufferAllocator().buffer(capacity: 9 + patch.readableBytes)
        out.writeInteger(formatVersion)
        out.writeInteger(digest)
        out.writeImmutableBuffer(patch)
        return out
    }
}
