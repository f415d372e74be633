// Words for tests of what becomes of deletes.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import NIOCore
import Testing

extension ReplicationSettings {
    /// Rounds follow each other as fast as all members can.
    static func fastRounds(without omitted: OmittedRule? = nil) -> ReplicationSettings {
        var settings = ReplicationSettings()
        settings.roundInterval = .zero
        // Each rule stands for itself.
        settings.scrubInterval = .zero
        settings.omitted = omitted
        return settings
    }
}

extension TestCluster {
    func reclaim(_ number: Int) -> ReclaimStatus { status(number).reclaim }

    /// How many nodes hold a record of the key.
    func copies(_ name: String) -> Int { owners(name).count { held($0, name) != nil } }

    /// An object as a repair brings it.
    func repair(_ name: String, _ object: CausalObject, round: UInt64) -> Message {
        .store(
            Store(
                exchange: 0, epoch: layout.epoch, round: round, group: layout.group(for: key(name), n: 3),
                key: key(name), object: object.encoded(), event: nil, durable: false))
    }

    func deliver(_ message: Message, from: Int, to: Int) {
        feed(.peer(message, from: MemberNumber(UInt32(from))), to: MemberNumber(UInt32(to)))
        settle()
    }

    /// What an operator is told who writes a lost record off.
    func writeOff(_ key: ObjectKey, at owner: Int) throws -> ClientReply {
        let token = 9_000 + UInt64(self[owner].notes.count) + UInt64(clock)
        feed(.writeOff(ReplyToken(rawValue: token), key), to: MemberNumber(UInt32(owner)))
        pass(.seconds(6))
        return try #require(reply(token))
    }

    /// Writes to "k" at node 1, which nobody else gets, and loses the record. Returns what was on its way to node 2, for later.
    func loseWriteThatOneNodeHas(_ value: String) throws -> Message {
        var late: Message?
        swallow { message, _, to in
            if message.isStore, to == 2 { late = message }
            return message.isStore
        }
        #expect(call(1, put("k", value) { $0.w = .one }).isStored)
        onSend = nil
        self[1].engine.corrupt.insert(key("k").bytes)
        return try #require(late)
    }

    func swallow(_ condition: @escaping (Message, Int, Int) -> Bool) {
        onSend = { message, from, to in !condition(message, Int(from.rawValue), Int(to.rawValue)) }
    }

    /// Nothing passes between these members and the others; connections stay.
    func part(_ side: Int...) { swallow { _, from, to in side.contains(from) != side.contains(to) } }
}

extension Message {
    var isRoundReport: Bool { if case .roundReport = self { true } else { false } }
    var isStore: Bool { if case .store = self { true } else { false } }
    /// An owner is asked what it has of a key.
    var isFetch: Bool { if case .fetch = self { true } else { false } }
    var isPull: Bool { if case .pull = self { true } else { false } }
    var isScanReply: Bool { if case .scanReply = self { true } else { false } }
}
