// Long procedures take turns with everything else that an event loop does.

import CoterieFakeNode
import CoteriePrimitives
import CoterieRedisCommands
import NIOCore
import NIOEmbedded
import Testing

@testable import CoterieRESP

@Suite struct PaceTests {
    @Test func aLongRowOfProceduresIsFollowedByAPauseAndARest() {
        let loop = EmbeddedEventLoop()
        let pace = LoopPace(limit: .milliseconds(500), on: loop)
        pace.begin()
        loop.advanceTime(by: .milliseconds(400))
        pace.end()
        #expect(pace.isExhausted)
        loop.advanceTime(by: .milliseconds(1))
        #expect(!pace.isExhausted && pace.isResting)
        loop.advanceTime(by: .milliseconds(100))
        #expect(!pace.isResting)
    }

    @Test(arguments: [(3, ":1\r\n:2\r\n"), (Int.max, "-TRYAGAIN the key's owner is busy")])
    func whatABusyOwnerRefusesIsSentAgainUntilTheTimeout(refusals: Int, answer: String) throws {
        let client = try Conversation()
        client.node.change { $0.busyAnswers = refusals }
        var heard = try client.say("INCR n\r\nINCR n\r\n")
        for _ in 0 ..< 2_500 {
            client.channel.embeddedEventLoop.advanceTime(by: .milliseconds(1))
            heard += try client.heard()
        }
        #expect(heard.hasPrefix(answer))
    }
}
