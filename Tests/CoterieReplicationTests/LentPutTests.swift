// A native client's put that is lent is taken only where its request would have joined an open batch, as in LentWriteTests.swift.

import CoterieCausality
import CoteriePrimitives
import CoterieReplication
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct LentPutTests {
    private let connection = ConnectionToken(rawValue: 1)

    private func message(_ request: ClientRequest, _ sequence: UInt64, timeLeft: TimeSpan = .seconds(1)) -> Message {
        .request(
            Request(id: RequestID(origin: 7, sequence: sequence), epoch: Epoch(0), timeLeft: timeLeft, request: request)
        )
    }

    /// Within one tick of the first node, behind a request that has the sequence 1.
    private func areTaken(_ puts: [Message], behind first: ClientRequest?) throws -> [Bool] {
        let cluster = try TestCluster(nodes: 3)
        cluster.pass(.seconds(5))
        let machine = cluster[1].machine
        var effects = Effects()
        if let first {
            machine.handle(.connection(message(first, 1), from: connection), at: cluster.now, into: &effects)
        }
        return try puts.map { message in
            let before = machine.underWay
            let isTaken = machine.put(lent: try #require(BarePut(message)), from: connection, at: cluster.now)
            #expect(machine.underWay == before + (isTaken ? 1 : 0))
            return isTaken
        }
    }

    /// What the other owners are sent has all that was minted and stored.
    @Test(arguments: ["default", "lww"]) func itComesToTheSameAsItsRequest(type: String) throws {
        let seen = VersionVector([Dot(ReplicaID(member: MemberNumber(2), incarnation: Incarnation(nonce: 1)), 5)])
        var requests = [put("a", "v", type: type), put("b", "", type: type), put("c", "w", context: seen, type: type)]
        if type == "lww" { requests.append(put("c", "x", type: type)) }
        let sent = try [false, true].map { lends in
            let cluster = try TestCluster(nodes: 3)
            cluster.pass(.seconds(5))
            let machine = cluster[1].machine
            var effects = Effects()
            for (place, request) in requests.enumerated() {
                let message = message(request, UInt64(place))
                if lends, place > 0 {
                    #expect(machine.put(lent: try #require(BarePut(message)), from: connection, at: cluster.now))
                } else {
                    machine.handle(.connection(message, from: connection), at: cluster.now, into: &effects)
                }
            }
            machine.handle(.tickEnded, at: cluster.now, into: &effects)
            var sent: [Message] = []
            while let effect = effects.next() { if case .send(let message, _) = effect { sent.append(message) } }
            return sent
        }
        #expect(sent[0] == sent[1] && sent[0].contains { $0.kind == .storeBatch })
    }

    @Test func itNeedsAnOpenBatchOfPutsWithItsOptions() throws {
        let hasty: (inout RequestOptions) -> Void = { $0.timeout = .milliseconds(300) }
        let set = update("a", RedisUnion.self, .assign(ByteBuffer(string: "v")), bucketType: "redis")
        for (first, second, isTaken) in [
            (put("a", "v"), put("b", "v"), true), (put("a", "v", hasty), put("b", "v", hasty), true),
            (nil, put("b", "v"), false), (put("a", "v", hasty), put("b", "v"), false),
            (put("a", "v"), put("b", "v", hasty), false), (put("a", "v") { $0.w = .all }, put("b", "v"), false),
            (set, ClientRequest(key: set.key, operation: put("b", "v").operation), false),
        ] {
            #expect(try areTaken([message(second, 2)], behind: first) == [isTaken])
        }
    }

    @Test func oneThatHasBeenHereIsNotMintedAgain() throws {
        let puts = [message(put("b", "v"), 1), message(put("c", "v"), 2), message(put("d", "v"), 2)]
        #expect(try areTaken(puts, behind: put("a", "v")) == [false, true, false])
    }

    @Test func whatWouldBeRefusedOrLeaveASiblingIsNotTaken() throws {
        let crowd = VersionVector(
            (0 ... Limits().maxContextEntries).map {
                Dot(ReplicaID(member: MemberNumber(UInt32(9 + $0)), incarnation: Incarnation(nonce: 1)), 1)
            })
        let puts = [
            message(put("b", "v"), 2, timeLeft: .zero), message(put("b", String(repeating: "v", count: 9_000)), 3),
            message(put(String(repeating: "b", count: Limits().maxKeyBytes + 1), "v"), 4),
            message(put("b", "v", context: crowd), 5), message(put("a", "w"), 6), message(put("b", "v"), 7),
        ]
        #expect(try areTaken(puts, behind: put("a", "v")) == [false, false, false, false, false, true])
    }
}
