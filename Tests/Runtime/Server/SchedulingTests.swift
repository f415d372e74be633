// A node's threads ask for short time slices, and nothing else about their scheduling may change.

import CCoterieSystem
import Foundation
import NIOCore
import NIOPosix
import Testing

#if os(Linux)
    @Suite struct SchedulingTests {
        @Test func aThreadKeepsItsPolicyAndPriority() async throws {
            let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
            let seen = try await group.next().submit {
                let niceness = nice(1)
                coterie_thread_takes_short_turns()
                return [sched_getscheduler(0) == SCHED_OTHER, nice(0) == niceness]
            }.get()
            try await group.shutdownGracefully()
            #expect(seen == [true, true])
        }
    }
#endif
