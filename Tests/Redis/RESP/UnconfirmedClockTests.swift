// A node whose clock no majority confirms sets no deadline and judges none.

import NIOCore
import Testing

@testable import CoterieRESP

@Suite struct UnconfirmedClockTests {
    @Test(arguments: [
        "SET k v EX 5", "SETEX k 5 v", "PSETEX k 5 v", "EXPIRE k 5", "PEXPIREAT k 5", "GETEX k EX 5", "GET timed",
        "MGET k timed", "TTL timed", "EXISTS timed", "SET k v NX pxat 5", "PEXPIRE k 5",
        "EXPIREAT k 5", "GETEX timed",
    ])
    func aCommandThatInvolvesATTLIsRefused(_ command: String) throws {
        let talk = try Conversation()
        #expect(try talk.say("SET k old\r\nSET timed v EX 100\r\n") == "+OK\r\n+OK\r\n")
        talk.node.change { $0.isClockAgreed = false }
        #expect(try talk.say(command + "\r\n").hasPrefix("-TRYAGAIN the command involves a TTL"))
        #expect(try talk.say("GET k\r\nTTL k\r\nSET k new NX\r\n") == "$3\r\nold\r\n:-1\r\n$-1\r\n")
    }

    @Test func aDeadlineIsComputedAfterTheClockIsCorrected() throws {
        let talk = try Conversation()
        talk.node.change { ($0.isClockAgreed, $0.isHeld) = (false, true) }
        #expect(try talk.say("SET k v EX 100\r\n") == "")
        talk.node.pass(milliseconds: -7_200_000)
        talk.node.change { ($0.isClockAgreed, $0.isHeld) = (true, false) }
        #expect(try talk.heard() == "+OK\r\n")
        #expect(try talk.say("TTL k\r\n") == ":100\r\n")
    }
}
