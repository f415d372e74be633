// Messages that are nearly right, and frames that are nearly whole: each is answered, or ends its own connection.

import CoterieFakeNode
import CoteriePrimitives
import NIOCore
import NIOEmbedded
import Testing

@testable import CoterieRiak

/// Writes messages field by field, with what such fields may have and what they may not.
private struct Writer {
    var random: SeededGenerator

    static let texts = [
        "b", "k", "default", "counters", "sets", "maps", "hlls", "gsets", "lww", "", "field_bin", "field_int", "$key",
        "5",
        "\u{0}", "a/b", "é", "text/plain", "AQ", "9223372036854775808",
    ]
    static let numbers: [UInt64] = [
        0, 1, 2, 3, 4, 7, 255, 4_294_967_291, 4_294_967_293, 4_294_967_294, 4_294_967_295, 1 << 40, 1 << 63, .max,
    ]

    mutating func fields(_ out: inout ByteBuffer, depth: Int = 0) {
        for _ in 0 ..< random.below(9) {
            let field = 1 + random.below(18)
            switch random.below(depth < 4 ? 4 : 3) {
            case 0: out.writePresent(field, varint: random.pick(Self.numbers) ?? 0)
            case 1, 2: out.writeField(field, bytes: ByteBuffer(string: random.pick(Self.texts) ?? ""))
            default:
                var inner = ByteBuffer()
                fields(&inner, depth: depth + 1)
                out.writeField(field, bytes: inner)
            }
        }
    }

    /// A message that names a key, so that many get as far as the node.
    mutating func message() -> ByteBuffer {
        var out = ByteBuffer()
        let code = random.pick(RequestCode.allCases) ?? .ping
        out.writeFrame(random.chance(1, in: 20) ? UInt8(random.below(256)) : code.rawValue) { body in
            let type = random.pick(Self.texts.filter { $0.hasSuffix("s") } + ["default"]) ?? ""
            if random.chance(3, in: 4) {
                body.text(1, "b")
                body.text(2, "k")
                body.text([.updateTyped, .fetchTyped].contains(code) ? 3 : code == .put ? 16 : 13, type)
            }
            fields(&body)
        }
        return out
    }
}

struct FuzzTests {
    @Test func everyMessageIsAnsweredOnce() throws {
        let client = try Conversation()
        for seed in Fuzz.seeds(4_000) {
            var writer = Writer(random: SeededGenerator(seed: seed))
            let frames = try client.say(writer.message())
            #expect(!frames.isEmpty && client.channel.isActive, "seed \(seed)")
        }
        #expect(try client.ask(.ping).code == 2)
    }

    @Test func damagedBytesEndTheirOwnConnectionAtMost() throws {
        for seed in Fuzz.seeds(1_500) {
            let client = try Conversation { $0.maxPipelined = 3 }
            var writer = Writer(random: SeededGenerator(seed: seed))
            var bytes = ByteBuffer()
            for _ in 0 ..< 1 + writer.random.below(6) { bytes.writeImmutableBuffer(writer.message()) }
            let damaged = writer.random.damage(bytes)
            for piece in writer.random.pieces(damaged) where client.channel.isActive { _ = try client.say(piece) }
            _ = try client.channel.finish(acceptAlreadyClosed: true)
        }
    }
}
