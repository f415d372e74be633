// Commands that are nearly right, in whatever pieces they come: each is answered, or ends its own connection.

import CoterieFakeNode
import CoteriePrimitives
import CoterieRedisCommands
import NIOCore
import NIOEmbedded
import Testing

@testable import CoterieRESP

@Suite struct FuzzTests {
    private static let words = [
        "k", "s", "h", "z", "", "0", "1", "-1", "9223372036854775807", "1e308", "inf", "(1", "*", "[a", "NX", "XX",
        "EX",
        "PX", "KEEPTTL", "GET", "MATCH", "COUNT", "CONTEXT", "AQ", "R", "all", "3", "WITHSCORES", "LIMIT", "\u{0}\r\n",
        "é",
    ]

    private func command(_ random: inout SeededGenerator) -> ByteBuffer {
        let name = random.pick(Command.all.map(\.name) + Refused.all.flatMap(\.names) + ["", "NONSENSE"]) ?? ""
        let words = [name] + (0 ..< random.below(6)).map { _ in random.pick(Self.words) ?? "" }
        if random.chance(1, in: 8) { return ByteBuffer(string: words.joined(separator: " ") + "\r\n") }
        return Conversation.command(words)
    }

    @Test func damagedBytesEndTheirOwnConnectionAtMost() throws {
        let node = ScriptedGateway()
        for seed in Fuzz.seeds(2_000) {
            let client = try Conversation(node) { $0.maxPipelined = 3 }
            var random = SeededGenerator(seed: seed)
            var bytes = ByteBuffer()
            for _ in 0 ..< 1 + random.below(8) { bytes.writeImmutableBuffer(command(&random)) }
            let damaged = random.damage(bytes)
            for piece in random.pieces(damaged) where client.channel.isActive { _ = try client.say(piece) }
            _ = try client.channel.finish(acceptAlreadyClosed: true)
            if seed % 100 == 0 { #expect(try Conversation(node).say("PING\r\n") == "+PONG\r\n", "seed \(seed)") }
        }
    }
}
