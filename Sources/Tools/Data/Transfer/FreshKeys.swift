// Which keys of an import need no read before their write. A bucket with siblings must be told the context of what a write
// replaces, and reading it doubles the requests. An empty bucket has nothing to replace but what this import has written.

import NIOCore

struct FreshKeys {
    /// A listing asks one owner, which may be behind. So it is believed only after so many quorum reads have found nothing.
    static let readsToConfirm = 1_000
    /// 32 MiB. Of ten million keys one in fifty is read needlessly.
    private static let words = 1 << 22

    private var misses = 0
    /// A bit for the hash of each key so far; empty once the bucket is known to hold something.
    private var seen: [UInt64]

    init(bucketIsEmpty: Bool) { seen = bucketIsEmpty ? Array(repeating: 0, count: Self.words) : [] }

    /// Notes a key that is about to be written. True if it certainly has no value.
    mutating func admit(_ key: ByteBuffer) -> Bool {
        guard !seen.isEmpty else { return false }
        let hash = UInt(bitPattern: key.hashValue)
        let (word, bit) = (Int(hash >> 6) % Self.words, UInt64(1) << (hash % 64))
        defer { seen[word] |= bit }
        return misses >= Self.readsToConfirm && seen[word] & bit == 0
    }

    /// Takes what a finished write has found.
    mutating func note(wasThere: Bool) {
        guard misses < Self.readsToConfirm else { return }
        if wasThere { seen = [] } else { misses += 1 }
    }
}
