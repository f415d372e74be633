// The time of day as the machine takes it, for other threads. Where this node's clock is not that of most members the machine corrects
// it (`WallClocks`), and keys must end by the same time at every door.

import CCoterieSystem
import CoteriePrimitives
import CoterieTransport
import NIOCore
import Synchronization

/// Any thread.
final class SharedClock: Sendable {
    /// Milliseconds by which the machine's time is ahead of the monotonic clock: a jump of the system's does not show in that.
    private let lead = Atomic(coterie_wall_clock() - monotonic)
    private let agreed = Atomic(false)

    /// See `NodeMachine.isClockAgreed`. Who sees it true also sees the time that was set with it.
    var isAgreed: Bool { agreed.load(ordering: .acquiring) }

    /// The machine took it to be so late at that instant.
    func set(to time: WallTime, at instant: Instant, isAgreed: Bool) {
        lead.store(time.milliseconds - instant.nanoseconds / 1_000_000, ordering: .relaxed)
        agreed.store(isAgreed, ordering: .releasing)
    }

    var now: WallTime {
        let (told, own) = (Self.monotonic + lead.load(ordering: .relaxed), coterie_wall_clock())
        // Rounding would let the time step back and forth.
        return WallTime(milliseconds: abs(own - told) <= 2 ? own : told)
    }

    private static var monotonic: Int64 { Instant(.now()).nanoseconds / 1_000_000 }
}
