// One connection's commands take effect in their order, however long each request and each answer is under way.

import CoterieFakeNode
import CoteriePrimitives
import CoterieWire
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@Suite struct ConnectionOrderTests {
    private enum Kind { case read, plainSet, dataWrite, collectionWrite }

    /// `#` stands for the command's key.
    private static let forms: [(line: String, kind: Kind)] = [
        ("GET #", .read), ("HGET # f", .read), ("LLEN #", .read), ("MGET # #x", .read), ("SET # v", .plainSet),
        ("SETEX # 9 v", .plainSet), ("SET # v NX", .dataWrite), ("HSET # f v", .dataWrite), ("INCR #", .dataWrite),
        ("MSET # v #x v", .dataWrite), ("DEL #", .dataWrite), ("RPUSH # v", .collectionWrite),
        ("SADD # v", .collectionWrite), ("ZADD # 1 v", .collectionWrite), ("LMOVE # #x LEFT LEFT", .collectionWrite),
    ]

    private static func mustFollow(_ later: Kind, _ earlier: Kind, areTogether: Bool) -> Bool {
        if areTogether { return later != earlier || later == .dataWrite || later == .collectionWrite }
        return later == .collectionWrite && (earlier == .plainSet || earlier == .dataWrite)
    }

    @Test(arguments: [0, 1], ["default", "off"])
    func commandsTakeEffectInTheirOrder(database: Int, ordered: String) throws {
        for seed in Fuzz.seeds(10) {
            var random = SeededGenerator(seed: seed)
            let client = try Conversation()
            _ = try client.say("SELECT \(database)\r\nCOTERIE.OPT ORDERED \(ordered)\r\n")
            let commands = (0 ..< 30).map { number in
                let (tag, form) = (random.below(3), Self.forms[random.below(Self.forms.count)])
                return (key: "{\(tag)}\(number)", tag: tag, line: form.line, kind: form.kind)
            }
            client.node.change { $0.delayed = [] }
            _ = try client.say(commands.map { $0.line.replacing("#", with: $0.key) + "\r\n" }.joined())
            while client.node.step(&random) { _ = try client.heard() }

            // A command may take several requests, for its key or for the one that ends in x.
            let applied = client.node.fake.requests.map { String(buffer: $0.key.key).replacing("x", with: "") }
            for (number, later) in commands.enumerated() {
                let begins = try #require(applied.firstIndex(of: later.key), "seed \(seed)")
                let passed = commands[..<number].filter { earlier in
                    Self.mustFollow(later.kind, earlier.kind, areTogether: database > 0 || earlier.tag == later.tag)
                        && applied[begins...].contains(earlier.key)
                }
                try #require(passed.isEmpty, "seed \(seed): \(later) has passed \(passed)")
            }
        }
    }

    /// How many requests are under way before the node has answered any.
    @Test(arguments: [
        ("SELECT 1;GET a;HGET b f;SCARD c", 3), ("SELECT 1;SET a 1;SETEX b 9 1;SET c 1", 3),
        ("SELECT 1;SET a 1;GET b", 1), ("HSET a f 1;INCR b;GET c;SET d 1", 4), ("RPUSH a 1;SADD b 1;HSET c f 1", 3),
        ("SET a 1;RENAME {t}new {t}queue", 1), ("MSET a 1 b 2;INCR {b}n", 2),
    ]) func whatNeedNotWaitGoesSideBySide(lines: String, underWay: Int) throws {
        let client = try Conversation()
        client.node.change { $0.isHeld = true }
        _ = try client.say(lines.replacing(";", with: "\r\n") + "\r\n")
        #expect(client.node.fake.requests.count == underWay)
    }
}
