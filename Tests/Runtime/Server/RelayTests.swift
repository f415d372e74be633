// What goes from one event loop to another, and the time that the other one reads.

import CoteriePrimitives
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import CoterieServer

@Suite struct RelayTests {
    private final class Received: Sendable {
        let numbers = Mutex<[Int]>([])
        var all: [Int] { numbers.withLock { $0 } }
    }

    private struct Numbered: Parcel {
        let number: Int
        let received: Received

        func deliver() { received.numbers.withLock { $0.append(number) } }
    }

    @Test func whatATickBringsLeavesAtItsEndAndIsDeliveredInOrderOnTheOtherLoop() {
        let (source, target, received) = (EmbeddedEventLoop(), EmbeddedEventLoop(), Received())
        let relay = Relay<Numbered>(from: source, to: target)
        func add(_ numbers: ClosedRange<Int>) {
            for number in numbers { relay.add(Numbered(number: number, received: received)) }
        }
        add(1 ... 3)
        target.run()
        #expect(received.all == [], "the tick is not over")
        source.run()
        #expect(received.all == [], "it is the other loop that delivers")
        add(4 ... 5)
        source.run()
        add(6 ... 6)
        target.run()
        #expect(received.all == [1, 2, 3, 4, 5])
        source.run()
        target.run()
        #expect(received.all == [1, 2, 3, 4, 5, 6])
    }

    @Test func otherThreadsReadTheTimeThatTheMachineHasCorrected() {
        let clock = SharedClock()
        let anHourAgo = clock.now.milliseconds - 3_600_000
        let instant = Instant(nanoseconds: Int64(NIODeadline.now().uptimeNanoseconds))
        clock.set(to: WallTime(milliseconds: anHourAgo), at: instant, isAgreed: true)
        #expect((anHourAgo ..< anHourAgo + 600_000).contains(clock.now.milliseconds))
    }
}
