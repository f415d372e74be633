// Writes fall into hundreds of groups in turn, and the end of a group's index has left the processor's caches by the time of its next one.
// So events are noted one behind the other first, and thousands of a few groups are indexed at once: dozens for each end that is fetched.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// Events of one stripe that their groups' clocks have, and their indexes not yet; each with its key.
struct UnindexedEvents {
    private var events: [(dot: Dot, group: Group, keyLength: UInt32)] = []
    private var keys = ByteBuffer()

    var isEmpty: Bool { events.isEmpty }

    /// To index more would keep requests waiting.
    var isFull: Bool { events.count >= 2_048 || keys.writerIndex >= 128 << 10 }

    mutating func add(_ dot: Dot, of key: UnsafeRawBufferPointer, in group: Group) {
        events.append((dot, group, UInt32(key.count)))
        keys.write(atMost: key.count) { $0.raw(key) }
    }

    /// Hands all on in their order, and forgets them.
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
