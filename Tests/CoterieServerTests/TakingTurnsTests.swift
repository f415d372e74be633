// A node that its clients keep busy among others on one host waits for its turn; no other does.

import CCoterieSystem
import CoteriePrimitives
import Foundation
import NIOCore
import NIOPosix
import Testing

@testable import CoterieServer

@Suite struct TakingTurnsTests {
    /// What is to change after each of so many inputs, in so many milliseconds.
    private func changes(
        _ loads: [(inputs: Int, milliseconds: Int64)], isAlone: Bool = false, isOpenLoop: Bool = false,
        clientsUntil: Int = .max
    ) -> [Bool?] {
        var (turns, now) = (TakingTurns(), Instant(nanoseconds: 0))
        return loads.enumerated().map { place, load in
            if place < clientsUntil { turns.hasClients = true }
            turns.inputs += load.inputs
            now = now + .milliseconds(load.milliseconds)
            return turns.change(at: now, isOpenLoop: isOpenLoop, isAlone: isAlone)
        }
    }

    @Test func itWaitsForAsLongAsItIsBusy() {
        #expect(changes([(50, 100), (5_000, 100), (5_000, 100), (50, 100)]) == [nil, true, nil, false])
    }

    @Test func aBurstIsNoLoad() { #expect(changes([(500, 1), (0, 99), (5_000, 1_000)]) == [nil, nil, nil]) }

    @Test func itWaitsNoLongerThanItHasClients() {
        #expect(changes([(5_000, 100), (5_000, 100), (5_000, 100)], clientsUntil: 1) == [true, false, nil])
    }

    @Test func itDoesNotWaitInAnOpenLoop() { #expect(changes([(5_000, 100)], isOpenLoop: true) == [nil]) }

    #if os(Linux)
        /// Whatever the kernel makes of slices, a thread must get its policy back, and keep its priority.
        @Test func aThreadIsScheduledAsItAsks() async throws {
            let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
            let seen = try await group.next().submit {
                let niceness = nice(1)
                coterie_thread_takes_short_turns()
                return [true, false].map { waits in
                    coterie_thread_waits_its_turn(waits)
                    return [sched_getscheduler(0) == SCHED_OTHER, nice(0) == niceness]
                }
            }.get()
            try await group.shutdownGracefully()
            #expect(seen == [[false, true], [true, true]])
        }
    #endif

    @Test func aNodeWithAHostOfItsOwnNeverWaits() { #expect(changes([(5_000, 100)], isAlone: true) == [nil]) }
}
