// The answers that ordered commands leave behind for their retries.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore
import Testing

@Suite struct LedgerTests {
    private static let key = ObjectKey(type: "t", bucket: "b", key: "k")
    private static let (start, minute, day): (Int64, Int64, Int64) = (1_000_000, 60_000, 86_400_000)

    private struct Ledger {
        var keeper = Keeper(1, OperationLedger.self)
        var maxBytes = Int.max
        private var number: UInt64 = 0

        var count: Int { keeper.object.siblings.count }

        /// Records answers to new ids.
        @discardableResult
        mutating func record(_ count: Int = 1, idRound: UInt64, in round: UInt64, at clock: Int64 = start)
            throws(TypeFault) -> [OperationID]
        {
            var ids: [OperationID] = []
            for _ in 0 ..< count {
                number += 1
                let id = OperationID(client: 7, number: number, round: idRound)
                let record = OperationLedger.Record(id: id, key: key, answer: ByteBuffer(string: "\(id)"), round: round)
                try keeper.order(record, at: clock, maxBytes: maxBytes)
                keeper.page()
                ids.append(id)
            }
            return ids
        }

        func remembered(of ids: [OperationID]) -> Int {
            ids.count { OperationLedger.answer(to: $0, of: key, in: keeper.object) == ByteBuffer(string: "\($0)") }
        }
    }

    @Test func anAnswerBelongsToOneIDAndOneKey() throws {
        var ledger = Ledger()
        let ids = try ledger.record(300, idRound: 5, in: 5)
        #expect(ledger.remembered(of: ids) == 300)
        #expect(ledger.remembered(of: [OperationID(client: 7, number: 1, round: 4)]) == 0)
        let other = ObjectKey(type: "t", bucket: "b", key: "l")
        #expect(OperationLedger.answer(to: ids[0], of: other, in: ledger.keeper.object) == nil)
        let again = OperationLedger.Record(id: ids[0], key: Self.key, answer: "another", round: 5)
        #expect(try OperationLedger.Record(decoding: again.canonicalBytes(), as: "a record") == again)
        try ledger.keeper.order(again)
        #expect(ledger.count == 300 && ledger.remembered(of: ids) == 300)
    }

    /// A member in round 6 still runs an id of round 5, and another one may be in round 7 meanwhile.
    @Test func anIDStaysUntilEveryMemberRefusesIt() throws {
        var ledger = Ledger()
        let ids = try ledger.record(5, idRound: 5, in: 5)
        try ledger.record(idRound: 7, in: 7, at: 9 * Self.day)
        #expect(ledger.remembered(of: ids) == 5)
        try ledger.record(idRound: 8, in: 8, at: 0)
        #expect(ledger.remembered(of: ids) == 0 && ledger.count == 2)
    }

    @Test(arguments: [0, 1_000 as UInt64])
    func aMadeUpIDStaysForADay(idRound: UInt64) throws {
        var ledger = Ledger()
        let ids = try ledger.record(5, idRound: idRound, in: 5)
        try ledger.record(idRound: 2_000, in: 2_000, at: Self.start + Self.day - 1)
        try ledger.record(idRound: 2_000, in: 2_000, at: 0)
        #expect(ledger.remembered(of: ids) == 5)
        try ledger.record(idRound: 2_000, in: 2_000, at: Self.start + Self.day)
        #expect(ledger.remembered(of: ids) == 0)
    }

    @Test func theDayOfAnIDWithoutAClockBeginsWhenThereIsOne() throws {
        var ledger = Ledger()
        let ids = try ledger.record(2, idRound: 0, in: 5, at: 0)
        for clock in [5 * Self.day, 6 * Self.day - 1] { try ledger.record(idRound: 5, in: 5, at: clock) }
        #expect(ledger.remembered(of: ids) == 2)
        try ledger.record(idRound: 5, in: 5, at: 6 * Self.day)
        #expect(ledger.remembered(of: ids) == 0)
    }

    @Test func aFullLedgerRefusesUntilTenMinutesHavePassed() throws {
        var ledger = Ledger()
        ledger.maxBytes = 100_000
        #expect(throws: TypeFault.refused(OperationLedger.noRoom)) { try ledger.record(5_000, idRound: 0, in: 5) }
        #expect(ledger.count > 500 && !ledger.keeper.object.isLarger(than: ledger.maxBytes))
        #expect(throws: TypeFault.self) { try ledger.record(idRound: 0, in: 5, at: Self.start + 10 * Self.minute - 1) }
        let ids = try ledger.record(100, idRound: 0, in: 5, at: Self.start + 10 * Self.minute)
        #expect(ledger.remembered(of: ids) == 100)
    }

    @Test func steadyLoadKeepsItSmallBehindIDsThatStay() throws {
        var ledger = Ledger()
        let lasting = try ledger.record(100, idRound: 0, in: 1)
        #expect(!OperationLedger.wantsRound(ledger.keeper.object), "rounds do not end these")
        for round in 1 ... 40 as ClosedRange<UInt64> { try ledger.record(100, idRound: round, in: round) }
        #expect(OperationLedger.wantsRound(ledger.keeper.object))
        #expect(ledger.remembered(of: lasting) == 100)
        #expect((400 ... 550).contains(ledger.count), "three rounds must stay: \(ledger.count)")
    }

    @Test func onlyTheStoresOwnKeysAreReserved() {
        let reserved = ObjectKey(reservedIn: "t", number: 0)
        #expect(reserved.isReserved && reserved.type == "t" && ObjectKey(reservedIn: "", number: .max).isReserved)
        var tail = reserved.bytes
        tail.moveReaderIndex(forwardBy: 1)
        let others = [
            Self.key, ObjectKey(type: "", bucket: "", key: ""),
            ObjectKey(type: "t", bucket: "coterie-reserved", key: "00000000"),
            ObjectKey(type: "t", bucket: "b", key: tail),
        ]
        #expect(others.filter(\.isReserved).isEmpty)
        #expect(!TypeRegistry.builtIn.names.contains(OperationLedger.name))
    }
}
