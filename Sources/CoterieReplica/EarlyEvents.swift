// Events that came by themselves, before something that they build on: of two that were written at different owners one
// after the other, the second may arrive first. They wait for the rest, which is on its way; what is not, is sent whole.

import CoteriePrimitives
import CoterieWire

/// Stores of events that lack their base here.
struct EarlyEvents {
    struct Event {
        let store: Store
        let member: MemberNumber
        /// It was here at the last tick of anti-entropy.
        var isOld = false
    }

    /// In the order in which they came.
    private var events: [Event] = []
    /// Keys over which something was stored since.
    private var changed: Set<ObjectKey> = []

    /// More do not wait.
    static let limit = 1_024

    @inline(__always)
    var isEmpty: Bool { events.isEmpty }

    /// False where there is no room.
    mutating func add(_ event: Event) -> Bool {
        guard events.count < Self.limit else { return false }
        events.append(event)
        return true
    }

    @inline(__always)
    mutating func changed(_ key: ObjectKey) {
        if !events.isEmpty { changed.insert(key) }
    }

    /// Takes those out of whose key something has come.
    mutating func takeChanged() -> [Event] {
        guard !changed.isEmpty else { return [] }
        let ready = events.filter { changed.contains($0.store.key) }
        events.removeAll { changed.contains($0.store.key) }
        changed.removeAll()
        return ready
    }

    /// Takes those out that have waited since the tick before.
    mutating func takeOld() -> [Event] {
        let old = events.filter(\.isOld)
        events.removeAll(where: \.isOld)
        for place in events.indices { events[place].isOld = true }
        return old
    }
}
