// Writes spread over hundreds of groups, so the end of a group's index has left the CPU's caches before the group's next write. Events are
// therefore appended to one buffer first. Thousands of them, for a few groups, are then indexed at once: dozens for each cache miss.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// Events of one stripe, with their keys, that are in their groups' clocks and not yet in the indexes.
struct UnindexedEvents {
    private var events: [(dot: Dot, group: Group, keyLength: UInt32)] = []
    private var keys = ByteBuffer()

    var isEmpty: Bool { events.isEmpty }

    /// Indexing more events at once would delay requests.
    var isFull: Bool { events.count >= 2_048 || keys.writerIndex >= 128 << 10 }

    mutating func add(_ dot: Dot, of key: UnsafeRawBufferPointer, in group: Group) {
        events.append((dot, group, UInt32(key.count)))
        keys.write(atMost: key.count) { $0.raw(key) }
    }

    /// Passes all events to `body` in order, and empties the buffer.
    mutating func drain(_ body: (Group, Dot, _ key: UnsafeRawBufferPointer) -> Void) {
        keys.withUnsafeReadableBytes { keys in
            var start = 0
            for event in events {
                body(event.group, event.dot, keys[in: start ..< start + Int(event.keyLength)])
                start += Int(event.keyLength)
            }
        }
        events.removeAll(keepingCapacity: true)
        keys.clear()
    }
}
