// What a node remembers of its peers' answers.

import CoteriePrimitives
import CoterieRing
import Testing

@testable import CoterieCoordinator

@Suite struct MessageTimesTests {
    private let peer = MemberNumber(2)

    @Test func someAnswersAreCountedAndTheirQuantilesAreNear() throws {
        var times = MessageTimes()
        for microseconds in 1 ... 4_000 {
            times.note(.read, by: peer, after: .microseconds(Int64(microseconds)))
            times.note(.write, by: MemberNumber(3), after: .microseconds(10 * Int64(microseconds)))
        }
        #expect(times.members == [peer, MemberNumber(3)])
        let fair = 4_000 / MessageTimes.sampled
        #expect((fair * 9 / 10 ... fair * 11 / 10).contains(times.count(.read, of: [peer])))
        #expect((fair * 9 / 10 ... fair * 11 / 10).contains(times.count(.write, of: [MemberNumber(3)])))
    }

    @Test func quantilesAreThoseOfWhatWasRecorded() throws {
        var times = MessageTimes()
        for microseconds in 1 ... 4_000 {
            for _ in 0 ..< MessageTimes.sampled {
                times.note(.read, by: peer, after: .microseconds(Int64(microseconds)))
            }
        }
        let quantiles = times.quantiles(.read, of: [peer], 100)
        #expect(quantiles.count == 100)
        #expect(quantiles == quantiles.sorted())
        #expect(abs(quantiles[50] - 2) < 0.25, "\(quantiles[50])")
        #expect(times.quantiles(.write, of: [peer]).isEmpty)
        #expect(times.quantiles(.read, of: [MemberNumber(9)]).isEmpty)
    }

    @Test func oldAnswersFade() {
        var times = MessageTimes()
        func note(_ span: TimeSpan, _ count: Int) {
            for _ in 0 ..< count * MessageTimes.sampled { times.note(.read, by: peer, after: span) }
        }
        note(.milliseconds(1), MessageTimes.remembered)
        note(.milliseconds(50), 4 * MessageTimes.remembered)
        #expect(times.count(.read, of: [peer]) <= MessageTimes.remembered)
        #expect(times.quantiles(.read, of: [peer], 10)[1] > 40)
    }

    @Test func anythingMayBeNoted() {
        var times = MessageTimes()
        for span in [TimeSpan.zero, .microseconds(-5), .seconds(100_000), .seconds(1 << 32)] {
            for _ in 0 ..< 100 * MessageTimes.sampled { times.note(.write, by: peer, after: span) }
        }
        #expect((300 ... 500).contains(times.count(.write, of: [peer])))
    }
}
