// Patterns mean what the C library's do, and their length has a limit.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieWire
import Foundation
import NIOCore
import Testing

@testable import CoterieRESP

@Suite struct PatternTests {
    /// Each with something that it fits.
    private let parts = [
        ("a", "a"), ("b", "b"), ("?", "c"), ("*", ""), ("*", "ab"), ("[a-c]", "b"), ("[^a]", "c"), ("[ca]", "a"),
        ("\\*", "*"),
    ]

    /// The longer ones take several words of bits.
    @Test(arguments: [0, 1, 3, 8, 82, 170]) func itFitsWhatFnmatchDoes(length: Int) throws {
        var draws = SeededGenerator(seed: 1)
        for _ in 0 ..< 50 {
            let drawn = (0 ..< length).map { _ in draws.pick(parts)! }
            let text = drawn.map(\.0).joined()
            let pattern = try Pattern(ByteBuffer(string: text))
            var pieces = drawn.map(\.1) + [""]
            for _ in 0 ..< 4 {
                let name = pieces.joined()
                try #require(
                    pattern.matches(ByteBuffer(string: name)) == (fnmatch(text, name, 0) == 0), "\(text) \(name)")
                pieces[draws.below(pieces.count)] = draws.pick(parts)!.1
            }
        }
    }

    @Test(arguments: ["KEYS", "SCAN 0 MATCH", "SSCAN s 0 MATCH", "CONFIG GET"])
    func oneThatIsTooLongIsRefused(command: String) throws {
        let talk = try Conversation()
        _ = try talk.say("SADD s a\r\n")
        #expect(try talk.say("\(command) \(String(repeating: "a", count: 8_000))\r\n").hasPrefix("*"))
        let refusal = try talk.say("\(command) \(String(repeating: "a", count: 8_193))\r\n")
        #expect(refusal == "-ERR a pattern has at most 8192 bytes\r\n")
    }
}
