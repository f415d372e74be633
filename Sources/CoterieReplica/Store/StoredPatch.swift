// A patch as it is stored: behind the digest of the object that it makes. A patch says nothing of the state that it was made
// of. Where rot has taken one out of the middle, those behind it would make an object that never was, in which values are
// missing as if they had been deleted; and merges would delete them everywhere.
//
//     stored := 2 (1 byte), digest (8, big-endian), patch
//
// Records of before there were digests are a patch alone, which begins with its version, 1.

import CoterieCausality
import NIOCore

/// What the record of a patch holds.
struct StoredPatch {
    private static let formatVersion: UInt8 = 2

    let content: ObjectPatch
    /// Of the whole object once the patch is applied; nil in an old record.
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
