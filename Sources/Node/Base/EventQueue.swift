// Machines never call upwards or sideways. A machine reports what has happened as an event, and the node routes the event.

import CoteriePrimitives

/// The events of one machine that the node has yet to route.
@usableFromInline package final class EventQueue<Event> {
    @usableFromInline var events: [Event] = []

    @inlinable package init() {}

    @inlinable package var isEmpty: Bool { events.isEmpty }

    @inlinable package func append(_ event: consuming Event) { events.append(event) }

    /// Removes and returns all events, the oldest first.
    @inlinable package func take() -> [Event] { exchange(&events, with: []) }
}

/// Says who waits for the disk. The replica returns the token in an event, and the node routes the event by it.
package enum WaitToken: Equatable {
    case control(UInt64)
    case repair(UInt64)
    /// The coordinator's read or write with this request id.
    case read(UInt64)
    case write(UInt64)
    /// A group of the ordering machine, and the number of its vote; 0 for a load.
    case ordering(Group, UInt64)
    case feed(UInt64)
}
