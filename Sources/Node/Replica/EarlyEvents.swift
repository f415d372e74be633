// Events that arrived without their object, and before their base. Of two consecutive writes at different owners, the second may arrive
// first. Such an event waits for its base, which is usually on its way. If the base does not come, the whole object is sent.

import CoteriePrimitives
import CoterieWire

/// Stores of events that lack their base here.
struct EarlyEvents {
    struct Event {
        let store: Store
        let member: MemberNumber
        /// The event was already waiting at the last anti-entropy tick.
        var isOld = false
    }

    /// In the order in which they came.
    private var events: [Event] = []
    /// Keys that were written since the last `takeChanged`.
    private var changed: Set<ObjectKey> = []

    /// The most events that may wait.
    static let limit = 1_024

    @inline(__always)
    var isEmpty: Bool { events.isEmpty }

    /// Returns false if the queue is full.
    mutating func add(_ event: Event) -> Bool {
        guard events.count < Self.limit else { return false }
        events.append(event)
        return true
    }

    @inline(__always)
    mutating func changed(_ key: ObjectKey) {
        if !events.isEmpty { changed.insert(key) }
    }

    /// Removes and returns the events whose key was written.
    mutating func takeChanged() -> [Event] {
        guard !changed.isEmpty else { return [] }
        let ready = events.filter { changed.contains($0.store.key) }
        events.removeAll { changed.contains($0.store.key) }
        changed.removeAll()
        return ready
    }

    /// Removes and returns the events that have waited since the previous tick.
    mutating func takeOld() -> [Event] {
        let old = events.filter(\.isOld)
        events.removeAll(where: \.isOld)
        for place in events.indices { events[place].isOld = true }
        return old
    }
}
